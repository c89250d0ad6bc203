/** Lets the models, which compare values with `===`, compare objects and bigints by their data. */
import { isLiteral } from './shape.ts'

/** Gives equal values one representative. Instances of other classes may have private state, and equal only themselves. */
export class DataValues {
  readonly #representatives = new Map<string, unknown>()
  readonly #instances = new Map<unknown, number>()

  get isEmpty(): boolean {
    return this.#representatives.size === 0
  }

  /** The number of objects so far that could only be compared by identity. */
  get instanceCount(): number {
    return this.#instances.size
  }

  has(value: unknown): boolean {
    return this.#representatives.has(this.#textOf(value, []))
  }

  /** Makes a value its own representative, as the initial value of a model must be. */
  keep(value: unknown): void {
    if (isData(value)) this.#representatives.set(this.#textOf(value, []), value)
  }

  representativeOf(value: unknown): unknown {
    const text = this.#textOf(value, [])
    if (!this.#representatives.has(text)) this.#representatives.set(text, standIn(value, text))
    return this.#representatives.get(text)
  }

  /** Two values have the same text exactly if they are equal. Fields have no order, and `undefined` ones are absent. */
  #textOf(value: unknown, parents: readonly unknown[]): string {
    if (typeof value === 'string') return JSON.stringify(value)
    if (typeof value === 'bigint') return `${value}n`
    if (!isData(value) && typeof value !== 'function') return String(value)
    if (parents.includes(value)) return `cycle ${parents.indexOf(value)}`
    const inner = (each: unknown) => this.#textOf(each, [...parents, value])
    if (Array.isArray(value)) return `[${Array.from(value, inner)}]`
    if (value instanceof Date) return `Date(${value.getTime()})`
    if (value instanceof Map || value instanceof Set)
      return `${value instanceof Map ? 'Map' : 'Set'}(${Array.from<unknown, string>(value, inner).sort()})`
    if (value instanceof ArrayBuffer) return `bytes(${new Uint8Array(value)})`
    if (ArrayBuffer.isView(value)) return `bytes(${new Uint8Array(value.buffer, value.byteOffset, value.byteLength)})`
    if (isLiteral(value)) {
      const fields = Object.entries(value).filter(([, each]) => each !== undefined)
      return `{${fields.map(([name, each]) => `${JSON.stringify(name)}:${inner(each)}`).sort()}}`
    }
    if (!this.#instances.has(value)) this.#instances.set(value, this.#instances.size + 1)
    return `instance ${this.#instances.get(value)}`
  }
}

export function isData(value: unknown): value is object | bigint | symbol {
  return typeof value === 'bigint' || typeof value === 'symbol' || (typeof value === 'object' && value !== null)
}

export function isEqualValue(a: unknown, b: unknown): boolean {
  if (!isData(a) || !isData(b)) return a === b
  const values = new DataValues()
  values.keep(a)
  return values.has(b)
}

/** The engines also name values by `String` and by JSON, so both must tell it from all other values, even strings. */
function standIn(value: unknown, text: string): object {
  const copy = !isJson(value, []) ? { $data: text } : Array.isArray(value) ? [...value] : { ...Object(value) }
  return Object.defineProperty(copy, 'toString', { value: () => `\0${text}` })
}

function isJson(value: unknown, parents: readonly unknown[]): boolean {
  if (!isData(value)) return value === null || ['string', 'boolean'].includes(typeof value) || Number.isFinite(value)
  const isPlain = Array.isArray(value) || (isLiteral(value) && typeof value.toString === 'function')
  return isPlain && !parents.includes(value) && Object.values(value).every((each) => isJson(each, [...parents, value]))
}
