/**
 * Replaces the numbers in the requests of `register` with payloads, and the payloads in their replies with numbers. The
 * history and the checker therefore see only numbers. Uses callbacks, never promises.
 */
import { seededRandom, type Weighted, weighted } from '../../cluster/base/random.ts'
import { masked } from '../../cluster/base/secrets.ts'
import type { Json, Output, Request } from '../../cluster/interfaces/operation.ts'
import type { AcceptedPayloads, PayloadKind, PayloadSample } from '../../cluster/interfaces/payloads.ts'
import type { Connection } from '../../cluster/interfaces/system.ts'
import { type Difference, differenceOf, numberIn, payloadOf } from './payload.ts'

/** What the history does not show of the payloads of a run. */
export interface PayloadFacts {
  /** The number that the empty string stands for, by key. */
  readonly empty: ReadonlyMap<string, number>
  /** The kind and the greatest size of the string that stands for each number. */
  readonly shapes: ReadonlyMap<number, PayloadSample & { readonly isNumber?: true }>
  /** By the string that the history has in place of the number. */
  readonly damaged: ReadonlyMap<string, Difference & { readonly number: number }>
}

/** The ordinary clients, or those that write on the cue of a scenario. */
export type Sender = 'ordinary' | 'cued'

/** A compare-and-set has two values, and must still be smaller than the largest request of the probe. */
export const shareOfAccepted = 0.45
const smallBytes = 32

/** Scenarios build a backlog with few requests, so most of their values are large. */
const sizes: Readonly<Record<Sender, readonly Weighted<number>[]>> = {
  ordinary: [
    { weight: 60, item: smallBytes },
    { weight: 25, item: 1000 },
    { weight: 10, item: 8000 },
    { weight: 5, item: Infinity },
  ],
  cued: [
    { weight: 5, item: smallBytes },
    { weight: 5, item: 8000 },
    { weight: 90, item: Infinity },
  ],
}

/** All further values of a run are small. A store that never compacts its log would otherwise seem to leak memory. */
const usualBudgetBytes: Readonly<Record<Sender, number>> = { ordinary: 2e6, cued: 6e6 }
/** With a low budget, large values become rarer after this many bytes. So the budget lasts until after a snapshot. */
const denseBytes = 300_000
/** The option `classic` repeats the numbers below this one without end, so no budget could limit them. */
const firstLarge = 5
/** Only a few values outside ASCII are cut within a character. */
const kindWeights: { readonly [kind in PayloadKind]?: number } = { unicode: 3, empty: 0 }
const emptyShare = 0.12
/** One in so many values is like a fatal sample of the probe. The first value always is. */
const fatalEvery = 4
const longestUnknown = 100

interface Shape {
  readonly kind: PayloadKind
  readonly bytes: number
  readonly mayBeEmpty: boolean
  /** The number is sent as it is. */
  readonly isNumber?: true
}

type Written = Pick<AcceptedPayloads, 'kinds' | 'bytes' | 'fatal'>

export class PayloadWrapper {
  readonly #accepted: Written
  readonly #seed: string
  readonly #budgetBytes: Readonly<Record<Sender, number>>
  readonly #sentBytes = { ordinary: 0, cued: 0 }
  /** A number keeps the shape of its first request. */
  readonly #shapes = new Map<number, Shape>()
  readonly #empty = new Map<string, number>()
  readonly #damaged = new Map<string, Difference & { readonly number: number }>()

  constructor(accepted: Written, seed: string, cuedBytes = usualBudgetBytes.cued) {
    this.#budgetBytes = { ...usualBudgetBytes, cued: cuedBytes }
    this.#accepted = accepted
    this.#seed = seed
  }

  get facts(): PayloadFacts {
    return { empty: this.#empty, shapes: this.#shapes, damaged: this.#damaged }
  }

  around(connection: Connection, sender: Sender): Connection {
    return {
      call: (request, timeoutMs, done, delivery) => {
        const sent = this.#wrapped(request, sender)
        const bytes = Buffer.byteLength(String(sent.value ?? ''))
        this.#sentBytes[sender] += bytes
        const ended: typeof done = (reply, response) => {
          if (reply.type === 'fail') this.#sentBytes[sender] -= bytes
          done(reply.type === 'ok' ? { ...reply, output: this.#unwrapped(request.key, reply.output) } : reply, response)
        }
        connection.call(sent, timeoutMs, ended, { ...delivery, hasPayloads: true })
      },
      close: () => connection.close(),
    }
  }

  #wrapped(request: Request, sender: Sender): Request {
    const { key, value } = request
    const wrap = (each: Json): Json => {
      if (typeof each !== 'number') return each
      const shape = this.#shapes.getOrInsertComputed(each, () => this.#drawShape(each, sender))
      if (shape.isNumber) return each
      // The empty string cannot hold a number, so it stands for only one number of each key.
      if (shape.mayBeEmpty && !this.#empty.has(key)) this.#empty.set(key, each)
      return this.#empty.get(key) === each ? '' : payloadOf(each, shape.kind, shape.bytes)
    }
    return value === undefined ? request : { ...request, value: Array.isArray(value) ? value.map(wrap) : wrap(value) }
  }

  #drawShape(number: number, sender: Sender): Shape {
    const { bytes, fatal = [] } = this.#accepted
    const random = seededRandom(`${this.#seed} payload ${number}`)
    const [sent, budget] = [this.#sentBytes[sender], this.#budgetBytes[sender]]
    const isLargeDrawn = random.fraction() < budget / usualBudgetBytes[sender]
    const hasRoom = sent < budget && (isLargeDrawn || sent < denseBytes)
    const turn = this.#shapes.size / fatalEvery
    const sample = Number.isInteger(turn) && sent < budget ? fatal[turn % fatal.length] : undefined
    if (sample?.kind === 'empty') return { kind: 'letters', bytes: smallBytes, mayBeEmpty: true }
    if (sample) return { kind: sample.kind, bytes: sample.bytes, mayBeEmpty: false }
    // A fix may refuse the fatal values. The other values must then still give the run its successful writes.
    const kinds = this.#accepted.kinds.filter((kind) => kind === 'large' || !fatal.some((each) => each.kind === kind))
    if (!kinds.includes('letters')) return { kind: 'letters', bytes: 0, mayBeEmpty: false, isNumber: true }
    const mayBeLarge = kinds.includes('large') && number >= firstLarge && hasRoom
    const most = Math.min(weighted(random, sizes[sender]), mayBeLarge ? bytes * shareOfAccepted : smallBytes)
    return {
      bytes: most * (1 - random.fraction() / 6),
      mayBeEmpty: random.chance(emptyShare) && kinds.includes('empty'),
      kind: weighted(
        random,
        kinds.map((item) => ({ item, weight: kindWeights[item] ?? 1 })),
      ),
    }
  }

  #unwrapped(key: string, output: Output): Output {
    const { found, value } = output
    return {
      ...output,
      ...(isScalar(value) && { value: this.#numberFor(key, String(value)) }),
      ...(isScalar(found) && { found: this.#numberFor(key, String(found)) }),
    }
  }

  /** Anything but a whole payload stays a string, which no operation of the history has written. */
  #numberFor(key: string, read: string): number | string {
    if (read === '') return this.#empty.get(key) ?? read
    const number = numberIn(read)
    const shape = number === undefined ? undefined : this.#shapes.get(number)
    if (number === undefined || shape === undefined)
      return read.length > longestUnknown ? `${masked(read).slice(0, longestUnknown)}…` : read
    const written = shape.isNumber ? String(number) : payloadOf(number, shape.kind, shape.bytes)
    if (read === written) return number
    // Masks first, because the difference quotes only a part, and a part of a secret would not be recognized later.
    const difference = differenceOf({ written: masked(written), read: masked(read) })
    const name = `${number}, damaged at byte ${difference.atByte}`
    if (!this.#damaged.has(name)) this.#damaged.set(name, { ...difference, number })
    return name
  }
}

function isScalar(value: Json | undefined): value is string | number {
  return typeof value === 'string' || typeof value === 'number'
}
