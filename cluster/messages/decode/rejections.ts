/**
 * Finds the requests of one connection that its transport rejects. A server often does so before it has read the whole
 * request, which then never becomes a message.
 */
import type { Rejection, WireMessage } from '../../interfaces/wire.ts'
import type { Exchange } from './reading/frame.ts'

/** A connection that is closed later than this after a request may just have been idle. */
const promptUs = 1_000_000

export class Rejections {
  readonly #report: (rejection: Omit<Rejection, 'from' | 'to'>) => void
  /** The opener's bytes so far, the end of its last whole message, and the time of its last write. */
  #sentBytes = 0
  #wholeBytes = 0
  #sentUs = 0
  /** Its largest recent message since the last response. Heartbeats may follow the one that was too large. */
  #largest: Pick<WireMessage, 'id' | 'bytes' | 'path' | 'sentUs'> | undefined
  /** The end of the connection is explained, because the opener has ended it or has got an error. */
  #isExplained = false

  constructor(report: (rejection: Omit<Rejection, 'from' | 'to'>) => void) {
    this.#report = report
  }

  sent(count: number, timeUs: number): void {
    this.#sentBytes += count
    this.#sentUs = timeUs
  }

  requested(request: WireMessage, readableAt: number): void {
    const { id, bytes = readableAt - this.#wholeBytes, path, sentUs } = request
    this.#wholeBytes = readableAt
    if (bytes >= (this.#recent(sentUs)?.bytes ?? 0)) this.#largest = { id, bytes, sentUs, ...(path && { path }) }
  }

  responded(): void {
    this.#largest = undefined
    this.#isExplained = false
  }

  failed({ announcedBytes, path, request }: Exchange, status: NonNullable<Rejection['status']>, timeUs: number): void {
    const bytes = announcedBytes ?? request?.bytes
    this.#isExplained = true
    this.#report({
      timeUs,
      status,
      path,
      requestId: request?.id,
      ...(bytes === undefined ? this.#unfinished : { bytes }),
    })
  }

  ended(timeUs: number, { isByOpener }: { readonly isByOpener: boolean }): void {
    const isRejected = !isByOpener && !this.#isExplained && timeUs - this.#sentUs <= promptUs
    this.#isExplained = true
    if (!isRejected) return
    const { id: requestId, bytes = 0, path } = this.#recent(timeUs) ?? {}
    if (this.#unfinished.bytes > bytes) this.#report({ timeUs, ...this.#unfinished })
    else if (bytes > 0) this.#report({ timeUs, bytes, path, requestId })
  }

  get #unfinished(): Pick<Rejection, 'bytes' | 'isCutShort'> {
    return { bytes: this.#sentBytes - this.#wholeBytes, isCutShort: true }
  }

  #recent(nowUs: number): Pick<WireMessage, 'id' | 'bytes' | 'path'> | undefined {
    return this.#largest && nowUs - this.#largest.sentUs <= promptUs ? this.#largest : undefined
  }
}
