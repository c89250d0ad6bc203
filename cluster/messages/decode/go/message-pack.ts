/** Reads a value of MessagePack (github.com/msgpack/msgpack, `spec.md`). Only its last byte shows where it ends. */
import { type Budget, type Input, type Reading, Undecodable } from '../reading/input.ts'
import { keyOf, plainValue, stringOf } from '../reading/values.ts'

/** Strings are read as bytes, because the first version of the format has one type for both. So are extensions. */
export function* readMessagePack(input: Input, budget: Budget, depth = 0): Reading<unknown> {
  budget.spend(depth)
  const first = yield* input.uint(1)
  if (first < 0x80) return first
  if (first >= 0xe0) return first - 0x100
  if (first === 0xc0) return null
  if (first === 0xc2 || first === 0xc3) return first === 0xc3
  if (first >= 0xca && first <= 0xd3) return plainValue(yield* readNumber(input, first))
  const [type, length] = yield* readHead(input, first)
  if (type === 'bytes') return stringOf(yield* input.take(length))
  const next = () => readMessagePack(input, budget, depth + 1)
  if (type === 'array') {
    const items: unknown[] = []
    while (items.length < length) items.push(yield* next())
    return items
  }
  const fields: [string, unknown][] = []
  while (fields.length < length) fields.push([keyOf(yield* next()), yield* next()])
  return Object.fromEntries(fields)
}

function* readNumber(input: Input, first: number): Reading<number | bigint> {
  const bytes = yield* input.take(1 << (first & 3))
  if (first === 0xca) return bytes.readFloatBE()
  if (first === 0xcb) return bytes.readDoubleBE()
  if (first === 0xcf) return bytes.readBigUInt64BE()
  if (first === 0xd3) return bytes.readBigInt64BE()
  return first < 0xd0 ? bytes.readUIntBE(0, bytes.length) : bytes.readIntBE(0, bytes.length)
}

/** The length of an extension includes the byte of its type. */
function* readHead(input: Input, first: number): Reading<['map' | 'array' | 'bytes', length: number]> {
  if (first < 0x90) return ['map', first - 0x80]
  if (first < 0xa0) return ['array', first - 0x90]
  if (first < 0xc0) return ['bytes', first - 0xa0]
  if (first === 0xc1) throw new Undecodable('a value is not valid MessagePack')
  if (first < 0xc7) return ['bytes', yield* input.uint(1 << (first - 0xc4))]
  if (first < 0xca) return ['bytes', 1 + (yield* input.uint(1 << (first - 0xc7)))]
  if (first < 0xd9) return ['bytes', 1 + (1 << (first - 0xd4))]
  if (first < 0xdc) return ['bytes', yield* input.uint(1 << (first - 0xd9))]
  return [first < 0xde ? 'array' : 'map', yield* input.uint(2 << (first & 1))]
}
