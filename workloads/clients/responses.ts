/** Keeps the raw responses of a run in bounded memory. Only those of an anomaly's example are ever stored. */
import type { HistoryEvent } from 'porcupine-ts/formats'
import { contactOf } from '../../cluster/definitions/clients/client-errors.ts'
import type { Contact, Response } from '../../cluster/interfaces/operation.ts'
import { type Outline, Outlines } from './outlines.ts'

/** The oldest responses get half of this, for the first anomaly. The newest get the other half, for the final reads. */
const defaultBytes = 32_000_000
/** An estimate of the memory of an entry besides its text. */
const entryBytes = 100

type Call = { readonly process: number; readonly callUs: number }

interface Malformed {
  readonly completion: HistoryEvent
  readonly response: Response
}

/** What became of the request of a completion. `undefined` unless the operation has failed. */
export function contactIn({ error, index, type }: HistoryEvent, responses: Responses | undefined): Contact | undefined {
  if (type === 'invoke' || type === 'ok') return undefined
  // A history that was read from its file has only the wording.
  return responses?.contacts.get(index) ?? contactOf(error)
}

export class Responses {
  /** By the index of each failed completion. They stay out of the history, whose format and hashes are released. */
  readonly contacts = new Map<number, Contact>()
  /** The responses whose result had the wrong type: the first one, and the times of all. */
  readonly malformed: { first?: Malformed; readonly timesUs: number[] } = { timesUs: [] }
  /** The oldest responses, and two generations of the newest ones. Texts are stored as JSON. */
  readonly #parts = [new Map<string, string>()]
  readonly #outlines = new Outlines()
  /** By the index of a successful completion. */
  readonly #outlineAt: (Outline | undefined)[] = []
  readonly #limitBytes: number
  #freeBytes: number

  constructor(limitBytes = defaultBytes) {
    this.#limitBytes = limitBytes
    this.#freeBytes = limitBytes / 2
  }

  add({ process, timeUs }: HistoryEvent, completion: HistoryEvent, response: Response): void {
    const { isMalformed, texts = [] } = response
    if (isMalformed) {
      this.malformed.first ??= { completion, response }
      this.malformed.timesUs.push(completion.timeUs)
    }
    if (completion.type === 'ok' && response.texts)
      this.#outlineAt[completion.index] = this.#outlines.of(response.last ?? { body: response.returned })
    if (texts.length === 0) return
    // A copy, because a slice of a string would keep the whole response alive.
    const json = JSON.stringify(texts)
    if (this.#freeBytes <= 0) {
      this.#parts.push(new Map())
      if (this.#parts.length > 3) this.#parts.splice(1, 1)
      this.#freeBytes = this.#limitBytes / 4
    }
    this.#freeBytes -= json.length + entryBytes
    this.#parts.at(-1)?.set(keyOf({ process, callUs: timeUs }), json)
  }

  outlineOf(completion: HistoryEvent): Outline | undefined {
    return this.#outlineAt[completion.index]
  }

  textsOf(call: Call): readonly string[] {
    return JSON.parse(this.#parts.map((part) => part.get(keyOf(call))).find((json) => json !== undefined) ?? '[]')
  }
}

function keyOf({ process, callUs }: Call): string {
  return `${process} ${callUs}`
}
