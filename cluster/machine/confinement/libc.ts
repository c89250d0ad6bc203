/** Calls the C library. The import of `node:ffi` prints a warning, so only the launcher and the watcher's thread load this. */
import { dlopen, getInt32, getRawPointer } from 'node:ffi'
import { getSystemErrorMessage } from 'node:util'

/** A buffer or a string is passed as its address. */
type Argument = number | bigint | string | Buffer

const { lib, functions } = dlopen(null, { __errno_location: { arguments: [], return: 'pointer' } })
const errnoAddress = functions.__errno_location()
const signature = { arguments: ['i64', 'i64', 'i64', 'i64', 'i64', 'i64'], return: 'i32' } as const
const loaded = new Map<string, (...values: bigint[]) => number>()

/** Returns the negated `errno` if the function fails. */
export function call(name: string, ...given: readonly Argument[]): number {
  const run = loaded.getOrInsertComputed(name, () => lib.getFunction(name, signature))
  const values = given.map((each) => (typeof each === 'string' ? Buffer.from(`${each}\0`) : each))
  const result = run(...signature.arguments.map((_type, at) => wordOf(values[at] ?? 0)))
  return result < 0 ? -getInt32(errnoAddress) : result
}

export function checked(what: string, result: number): number {
  if (result < 0) throw new Error(`${what}: ${getSystemErrorMessage(result)}`)
  return result
}

/** A C structure whose fields have 64 bits. It keeps the buffers alive to which it points. */
export function structOf(...fields: readonly (number | bigint | Buffer)[]): Buffer {
  return Object.assign(Buffer.from(BigUint64Array.from(fields, wordOf).buffer), { fields })
}

/** A `msghdr` that carries one descriptor, which is at byte 16 of `control`. See `cmsg(3)`. */
export function messageOf(payload: Buffer, fd = 0): { header: Buffer; control: Buffer } {
  const socketRights = (1n << 32n) | 1n
  const control = structOf(20, socketRights, fd)
  return { control, header: structOf(0, 0, structOf(payload, payload.length), 1, control, control.length, 0) }
}

function wordOf(value: number | bigint | Buffer): bigint {
  return typeof value === 'object' ? getRawPointer(value) : BigInt(value)
}
