import type { WireMessage } from '../interfaces/wire.ts'

/** All maps use one property. With a symbol each, every run would add hidden classes, and slow down all readers of messages. */
const entries = Symbol('entries')

/** A list with the newest entry first. */
interface Entry {
  readonly key: symbol
  readonly value: unknown
  readonly next: Entry | undefined
}

type WithEntries = WireMessage & { [entries]?: Entry }

/**
 * Like a `WeakMap` with messages as its keys, but each message holds its values. Two weak maps with all messages of a run
 * double the cost of recording, in the garbage collector.
 */
export class MessageMap<Value> {
  readonly #key = Symbol()

  get(message: WithEntries): Value | undefined {
    let entry = message[entries]
    while (entry && entry.key !== this.#key) entry = entry.next
    return entry?.value as Value | undefined
  }

  set(message: WithEntries, value: Value): void {
    message[entries] = { key: this.#key, value, next: message[entries] }
  }
}
