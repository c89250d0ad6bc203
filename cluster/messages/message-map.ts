import type { WireMessage } from './wire.ts'

/**
 * Like a `WeakMap` with messages as its keys, but each value is a property of its message. Two weak maps with all messages
 * of a run double the cost of recording, in the garbage collector (`npm run bench:messages`).
 */
export class MessageMap<Value> {
  readonly #key = Symbol()

  get(message: WireMessage): Value | undefined {
    return (message as WithValues<Value>)[this.#key]
  }

  set(message: WireMessage, value: Value): void {
    const holder = message as WithValues<Value>
    holder[this.#key] = value
  }
}

type WithValues<Value> = WireMessage & Record<symbol, Value>
