/** Tells whether a loop may still be waiting for the end of a fault. */
import type { Clock } from '../../../base/clock.ts'
import type { SystemEvent } from '../../../interfaces/system-event.ts'

/** Shorter than the quiet second before the final reads, so each run that recovers gets there. */
const settleUs = 800_000

export class Calm {
  readonly #clock: Clock
  readonly #broken = new Set<string>()
  /** When the first write succeeded after the last fault. */
  #servedUs: number | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** No fault is active, and the cluster has been serving for a while. */
  get isReached(): boolean {
    return this.#servedUs !== undefined && this.#clock.monotonicUs() - this.#servedUs >= settleUs
  }

  onAcknowledgedWrite(): void {
    if (this.#broken.size === 0) this.#servedUs ??= this.#clock.monotonicUs()
  }

  observe(event: SystemEvent): void {
    const [part, isBroken] = changeIn(event) ?? []
    if (part === undefined) return
    if (isBroken) this.#broken.add(part)
    else if (!this.#broken.delete(part)) return
    this.#servedUs = undefined
  }
}

function changeIn(event: SystemEvent): readonly [part: string, isBroken: boolean] | undefined {
  switch (event.type) {
    case 'node-dead':
    case 'node-paused':
      return [event.node, true]
    case 'node-ready':
    case 'node-resumed':
      return [event.node, false]
    case 'member':
      return event.state === 'removed' || event.state === 'wiped' ? [event.node, false] : undefined
    case 'link-cut':
    case 'link-healed':
      return [`link ${event.link.from} ${event.link.to}`, event.type === 'link-cut']
    case 'disk-broken':
    case 'disk-healed':
      return [`disk ${event.node}`, event.type === 'disk-broken']
    case 'clock-set':
    case 'clock-reset':
      return [`clock ${event.node}`, event.type === 'clock-set']
    case 'message-held':
    case 'messages-released':
      return [`hold ${event.id}`, event.type === 'message-held']
    default:
      return undefined
  }
}
