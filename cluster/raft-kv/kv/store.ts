/** The state machine and its commands: a map from keys to versioned values. Deterministic: equal commands in equal order give equal states. */

import type { KvRequest, TxnPart, Value } from '../../interfaces/operation.ts'
import { isSessionChunk, Sessions } from './sessions.ts'

/** Every request that changes something; reads do not go through the log. */
export type Command = Exclude<KvRequest, { f: 'read' }>

/** The result of applying a command; `version` is the key's version afterwards. */
export type CommandResult =
  | { readonly version: number }
  | { readonly swapped: true; readonly version: number }
  | { readonly swapped: false; readonly found: Value; readonly version: number }
  | { readonly value: readonly TxnPart[] }

export function encodeCommand(command: Command): string {
  return JSON.stringify(command)
}

/** The inverse of `encodeCommand`. */
export function decodeCommand(payload: string): Command {
  return JSON.parse(payload) as Command // Only `encodeCommand` writes payloads, and the log checks them by checksum.
}

/** `version` counts the changes of the key. It is kept when the key is deleted, so that no version is used twice. */
export interface Versioned {
  readonly value: Value
  readonly version: number
}

const absent: Versioned = { value: null, version: 0 }
const zeroCode = '0'.charCodeAt(0)
const maxExactDigits = 15

export class KvStore {
  readonly sessions = new Sessions()
  #values = new Map<string, Versioned>()
  /** The changes since a snapshot began; `undefined` if none is under way. */
  #changes: Map<string, Versioned> | undefined

  read(key: string): Versioned {
    return this.#changes?.get(key) ?? this.#values.get(key) ?? absent
  }

  apply(command: Command): CommandResult {
    const before = this.read(command.key)
    switch (command.f) {
      case 'write':
        return this.#put(command.key, command.value, before)
      case 'delete':
        return this.#put(command.key, null, before)
      case 'append':
        return this.#put(command.key, `${before.value ?? ''}${command.value}`, before)
      case 'cas': {
        const [from, to] = command.value
        if (before.value !== from) return { swapped: false, found: before.value, version: before.version }
        return { swapped: true, ...this.#put(command.key, to, before) }
      }
      case 'txn':
        return { value: command.value.map((part) => this.#applyPart(command.key, part)) }
      default:
        return command satisfies never
    }
  }

  /** A list is stored as text, with a space after each item, under the name of its store and its key. */
  #applyPart(store: string, part: TxnPart): TxnPart {
    const [f, name, item] = part
    const key = `${store}/${name}`
    if (f === 'r') return [f, name, integersIn(`${this.read(key).value ?? ''}`)]
    this.apply({ f, key, value: `${item} ` })
    return part
  }

  #put(key: string, value: Value, before: Versioned): { version: number } {
    const version = before.version + 1
    const values = this.#changes ?? this.#values
    values.set(key, { value, version })
    return { version }
  }

  /**
   * Encodes the state in chunks of at least `length` characters, except the last one. All chunks show the state at the
   * time of the first one, as later changes are kept apart until the last one is taken. Sessions come first, so that the
   * first chunk shows which version of the format the snapshot needs.
   */
  *snapshot(length: number): Generator<{ readonly data: string; readonly done: boolean }> {
    this.#changes = new Map()
    for (const data of this.sessions.snapshot(length)) yield { data, done: false }
    let rows: string[] = []
    let characters = 0
    for (const [key, { value, version }] of this.#values) {
      if (characters >= length) {
        yield { data: `[${rows}]`, done: false }
        rows = []
        characters = 0
      }
      const row = JSON.stringify([key, value, version])
      characters += row.length
      rows.push(row)
    }
    for (const [key, versioned] of this.#changes) this.#values.set(key, versioned)
    this.#changes = undefined
    yield { data: `[${rows}]`, done: true }
  }

  /** Adds the content of one chunk of a snapshot. */
  load(chunk: string): void {
    if (isSessionChunk(chunk)) return this.sessions.load(chunk)
    const rows = JSON.parse(chunk) as [string, Value, number][] // Written by `snapshot` and checked by checksum.
    for (const [key, value, version] of rows) this.#values.set(key, { value, version })
  }
}

/** Every replica reads whole lists. The usual ones, of short positive numbers, are read without a string for each item. */
function integersIn(text: string): number[] {
  const items: number[] = []
  let item = 0
  let digits = 0
  for (let at = 0; at < text.length; at++) {
    const digit = text.charCodeAt(at) - zeroCode
    if (digit >= 0 && digit <= 9 && digits < maxExactDigits) {
      item = 10 * item + digit
      digits++
    } else if (text[at] === ' ' && digits > 0) {
      items.push(item)
      if (at === text.length - 1) return items
      item = 0
      digits = 0
    } else break
  }
  return (text.match(/-?\d+/g) ?? []).map(Number)
}
