/**
 * Decodes the headers of HTTP/2 (RFC 7541, section 6). It uses the table and the Huffman decoder of hpack.js, but not its
 * stream, which would schedule callbacks and so disturb a simulation.
 */
import { createRequire } from 'node:module'
import { Undecodable } from './reading/input.ts'

interface Hpack {
  readonly decoder: { create(): BitDecoder }
  readonly table: { create(options: { maxSize: number }): Table }
}

interface BitDecoder {
  push(bytes: Buffer): void
  isEmpty(): boolean
  decodeBit(): number
  decodeInt(): number
  decodeStr(): Uint8Array | number[]
}

interface Table {
  readonly size: number
  lookup(index: number): { name: string; value: string }
  add(name: string, value: string, nameSize: number, valueSize: number): void
  updateSize(size: number): void
}

let hpack: Hpack | undefined

/** The headers of one direction of a connection. */
export class HeaderDecoder {
  readonly #bits: BitDecoder
  readonly #table: Table

  constructor() {
    hpack ??= createRequire(import.meta.url)('hpack.js') as Hpack
    this.#bits = hpack.decoder.create()
    // A table starts with 4,096 bytes. The sender announces any other size among its headers.
    this.#table = hpack.table.create({ maxSize: 2 ** 20 })
    this.#table.updateSize(4096)
  }

  get heldBytes(): number {
    return this.#table.size
  }

  decode(block: Buffer): Map<string, string> {
    const [bits, table] = [this.#bits, this.#table]
    const readString = (): string => Buffer.from(bits.decodeStr()).toString('latin1')
    const headers = new Map<string, string>()
    try {
      bits.push(block)
      while (!bits.isEmpty()) {
        if (bits.decodeBit()) {
          const { name, value } = table.lookup(bits.decodeInt())
          headers.set(name, value)
          continue
        }
        const isAddedToTable = bits.decodeBit()
        if (!isAddedToTable && bits.decodeBit()) {
          table.updateSize(bits.decodeInt())
          continue
        }
        if (!isAddedToTable) bits.decodeBit() // Whether proxies may add it to their tables.
        const index = bits.decodeInt()
        const name = index === 0 ? readString() : table.lookup(index).name
        const value = readString()
        if (isAddedToTable) table.add(name, value, name.length, value.length)
        headers.set(name, value)
      }
    } catch {
      throw new Undecodable('the headers of an HTTP/2 stream are not valid')
    }
    return headers
  }
}
