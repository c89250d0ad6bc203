/** The memory of a Go program. Its numbers are little-endian, and its structures are those of Linux on amd64. */
import type { Exports } from './wasm.ts'

export class Memory {
  /** Valid until the program grows its memory. */
  bytes: Buffer
  #numbers: DataView
  readonly #exports: Exports

  constructor(exports: Exports) {
    this.#exports = exports
    this.bytes = Buffer.from(exports.mem.buffer)
    this.#numbers = new DataView(exports.mem.buffer)
  }

  refresh(): void {
    this.bytes = Buffer.from(this.#exports.mem.buffer)
    this.#numbers = new DataView(this.#exports.mem.buffer)
  }

  /** Returns the address of zeros that Go's heap does not use, or 0 if there is no room. */
  allocate(length: number): number {
    return this.#exports.allocate(length) >>> 0
  }

  free(address: number, length: number): void {
    this.#exports.free(address, length)
  }

  /** Valid until the program goes on. */
  view(address: number, length: number): Buffer {
    return this.bytes.subarray(address, address + length)
  }

  copy(address: number, length: number): Buffer {
    return Buffer.from(this.view(address, length))
  }

  /** Default of `length`: up to the first zero. */
  text(address: number, length = this.bytes.indexOf(0, address) - address): string {
    return this.bytes.toString('utf8', address, address + length)
  }

  int32(address: number): number {
    return this.#numbers.getInt32(address, true)
  }

  setInt32(address: number, value: number): void {
    this.#numbers.setInt32(address, value, true)
  }

  int64(address: number): number {
    return this.#numbers.getUint32(address, true) + this.int32(address + 4) * 2 ** 32
  }

  setInt64(address: number, value: number): void {
    this.setInt32(address, value)
    this.setInt32(address + 4, Math.floor(value / 2 ** 32))
  }

  /** Writes a structure whose fields all have 64 bits. */
  setFields(address: number, values: readonly number[]): void {
    for (const [at, value] of values.entries()) this.setInt64(address + 8 * at, value)
  }
}
