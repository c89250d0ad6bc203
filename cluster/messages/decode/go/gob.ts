/**
 * Reads a stream of Go's gob ("Encoding Details" in the documentation of `encoding/gob`). The stream consists of blocks,
 * each after its length. It defines each type before the first value that has it.
 */
import { isObject } from '../../../base/schema.ts'
import { Budget, checkSize, type Input, type Reading, Undecodable } from '../reading/input.ts'
import { keyOf, plainValue, stringOf } from '../reading/values.ts'

type Field = readonly [name: string, type: number]

type Type =
  | { readonly kind: 'bool' | 'int' | 'uint' | 'float' | 'bytes' | 'complex' | 'interface' }
  | { readonly kind: 'list'; readonly item: number }
  | { readonly kind: 'map'; readonly key: number; readonly item: number }
  | { readonly kind: 'struct'; readonly fields: readonly Field[] }

const [int, string, wireType, common] = [2, 6, 16, 18]
/** The description of a type that encodes itself, such as `time.Time`. Its id is never sent. */
const marshaler = 24
const basicKinds = ['bool', 'int', 'uint', 'float', 'bytes', 'bytes', 'complex', 'interface'] as const
const predefined: ReadonlyMap<number, Type> = new Map<number, Type>([
  ...basicKinds.map((kind, at) => [at + 1, { kind }] as const),
  [wireType, struct({ array: 17, slice: 19, struct: 20, map: 23, gob: marshaler, binary: marshaler, text: marshaler })],
  [17, struct({ common, item: int, length: int })],
  [common, struct({ name: string, id: int })],
  [19, struct({ common, item: int })],
  [20, struct({ common, fields: 22 })],
  [21, struct({ name: string, id: int })],
  [22, { kind: 'list', item: 21 }],
  [23, struct({ common, key: int, item: int })],
  [marshaler, struct({ common })],
])

/** One byte stands for a struct with all its fields and their names, so these are limited. */
const limits = { types: 1000, fields: 200, nameLength: 100 }

export class GobReader {
  readonly #input: Input
  readonly #types = new Map(predefined)
  #budget: Budget
  #typeBytes = 0
  /** The position in the stream at which the current block ends. The whole block has arrived. */
  #end: number

  constructor(input: Input) {
    this.#input = input
    this.#budget = new Budget(input)
    this.#end = input.offset
  }

  /** Reads what one call of `Encode` has written. */
  *read(): Reading<unknown> {
    const { heldBytes: ofLastValue } = this.#budget
    this.#budget = new Budget(this.#input)
    this.#input.readerBytes = () => this.#typeBytes + ofLastValue + this.heldBytes
    const value = yield* this.#topValue(yield* this.#typeId(), 0)
    return this.#left === 0 ? value : invalid()
  }

  /** The memory of the value that was read last. */
  get heldBytes(): number {
    return this.#budget.heldBytes
  }

  get #left(): number {
    return this.#end - this.#input.offset
  }

  /** Reads the definitions before the id. Each ends its block, even in the middle of a value with an interface. */
  *#typeId(): Reading<number> {
    for (;;) {
      if (this.#left === 0) yield* this.#nextBlock()
      const id = Number(this.#int())
      if (id >= 0) return id
      if (this.#types.has(-id) || this.#types.size >= limits.types) invalid()
      const before = this.heldBytes
      this.#types.set(-id, typeOf(yield* this.#value(wireType, 0)))
      this.#typeBytes += this.heldBytes - before
      // The blocks of an interface within an interface are nested in the outer block.
      if (this.#left > 0) this.#uint()
    }
  }

  *#nextBlock(): Reading {
    const input = this.#input
    const first = yield* input.uint(1)
    const length = first < 0x80 ? first : yield* input.uint(first >= 0xfc ? 0x100 - first : invalid())
    checkSize(length)
    while (input.length < length) yield
    this.#end = input.offset + length
  }

  /** A value that is no struct follows a zero. */
  *#topValue(id: number, depth: number): Reading<unknown> {
    if (this.#types.get(id)?.kind !== 'struct' && this.#uint() !== 0n) invalid()
    return yield* this.#value(id, depth)
  }

  *#value(id: number, depth: number): Reading<unknown> {
    this.#budget.spend(depth)
    const type = this.#types.get(id) ?? invalid()
    switch (type.kind) {
      case 'bool':
        return this.#uint() !== 0n
      case 'int':
        return plainValue(this.#int())
      case 'uint':
        return plainValue(this.#uint())
      case 'float':
        return this.#float()
      case 'complex':
        return [this.#float(), this.#float()]
      case 'bytes':
        return stringOf(this.#take(Number(this.#uint())))
      case 'interface':
        return yield* this.#interface(depth + 1)
      case 'struct':
        return yield* this.#struct(type.fields, depth + 1)
      case 'list': {
        const items: unknown[] = []
        for (let count = this.#uint(); count > 0; count--) items.push(yield* this.#value(type.item, depth + 1))
        return items
      }
      case 'map': {
        const pairs: [string, unknown][] = []
        for (let count = this.#uint(); count > 0; count--)
          pairs.push([keyOf(yield* this.#value(type.key, depth + 1)), yield* this.#value(type.item, depth + 1)])
        return Object.fromEntries(pairs)
      }
    }
  }

  /** An interface is the name of its type, the id, a length and the value. An empty name means nil. */
  *#interface(depth: number): Reading<unknown> {
    if (this.#take(Number(this.#uint())).length === 0) return null
    const id = yield* this.#typeId()
    this.#uint()
    return yield* this.#topValue(id, depth)
  }

  /** Each field follows its distance from the last one. Fields with a zero value are not sent, so they are filled in. */
  *#struct(fields: readonly Field[], depth: number): Reading<unknown> {
    const pairs = fields.map(([name, id]) => [name, this.#zero(id)])
    for (let at = -1, step = this.#uint(); step > 0; step = this.#uint()) {
      at += Number(step)
      const [name, id] = fields[at] ?? invalid()
      pairs[at] = [name, yield* this.#value(id, depth)]
    }
    return Object.fromEntries(pairs)
  }

  #zero(id: number): unknown {
    this.#budget.spend()
    const kind = this.#types.get(id)?.kind
    if (kind === 'int' || kind === 'uint' || kind === 'float') return 0
    if (kind === 'bool') return false
    if (kind === 'bytes') return ''
    return kind === 'list' ? [] : null
  }

  #float(): unknown {
    const bytes = Buffer.alloc(8)
    bytes.writeBigUInt64LE(this.#uint())
    return plainValue(bytes.readDoubleBE())
  }

  #int(): bigint {
    const bits = this.#uint()
    return bits & 1n ? ~(bits >> 1n) : bits >> 1n
  }

  /** A number from 128 on follows the negated count of its bytes. */
  #uint(): bigint {
    const first = this.#take(1).readUInt8()
    if (first < 0x80) return BigInt(first)
    return first < 0xf8 ? invalid() : BigInt(`0x${this.#take(0x100 - first).toString('hex')}`)
  }

  #take(count: number): Buffer {
    if (count > this.#left) invalid()
    const bytes = this.#input.peek(count)
    this.#input.skip(count)
    return bytes
  }
}

/** Converts a value of `wireType`. */
function typeOf(definition: unknown): Type {
  const { array, slice, map, struct } = isObject(definition) ? definition : invalid()
  const list = array ?? slice
  if (isObject(list)) return { kind: 'list', item: Number(list.item) }
  if (isObject(map)) return { kind: 'map', key: Number(map.key), item: Number(map.item) }
  if (!isObject(struct) || !Array.isArray(struct.fields)) return { kind: 'bytes' }
  const fields = struct.fields.map(({ name, id }): Field => [String(name), Number(id)])
  if (fields.length > limits.fields || fields.some(([name]) => name.length > limits.nameLength))
    throw new Undecodable('a struct has too many fields, or too long a name', 'too-large')
  return { kind: 'struct', fields }
}

function struct(fields: Readonly<Record<string, number>>): Type {
  return { kind: 'struct', fields: Object.entries(fields) }
}

function invalid(): never {
  throw new Undecodable('a value is not valid gob')
}
