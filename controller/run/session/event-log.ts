/** The events of the system, with their times on the history's clock. */
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'

/** Holds events back until time 0 is known. Those from before it have negative times. */
export class EventLog {
  readonly events: SystemEvent[] = []
  readonly #onEvent: (event: SystemEvent) => void
  #early: SystemEvent[] = []
  #startUs: number | undefined

  constructor(onEvent: (event: SystemEvent) => void) {
    this.#onEvent = onEvent
  }

  add(event: SystemEvent): void {
    if (this.#startUs === undefined) return void this.#early.push(event)
    const onHistoryClock = { ...event, timeUs: event.timeUs - this.#startUs }
    this.events.push(onHistoryClock)
    this.#onEvent(onHistoryClock)
  }

  /** Sets time 0, and passes on the events that were held back. */
  begin(startUs: number): void {
    this.#startUs = startUs
    for (const event of this.#early.splice(0)) this.add(event)
  }
}
