/** Reduces responses to their status, their shape and their recurring parts. A run has few outlines, so it keeps all. */
import { isSecretName, masked } from '../../cluster/base/secrets.ts'
import type { Received } from '../../cluster/interfaces/operation.ts'

/** A string is reduced to its first words. */
export type Part = boolean | number | readonly string[]

/** The parts by their paths in a condition, such as `$status`, `$body` or `error.code`. `null` counts as missing. */
export type Outline = ReadonlyMap<string, Part>

/** Stands for a word with a digit, such as an index, an id or the name of a node. */
export const anyNumber = '#'
/** Stands for a list, a secret, further words, and a word at a place that has had too many different ones. */
export const anyText = '*'
export const wordGap = /[\s:=,]+/

const maxWords = 3
const maxTextLength = 100
const maxFields = 24
const maxDepth = 3
const maxValuesPerPlace = 32
const maxOutlines = 10_000

export class Outlines {
  readonly #byText = new Map<string, Outline>()
  readonly #valuesByPlace = new Map<string, Set<string | number>>()

  /** Equal outlines are the same object. Returns `undefined` for a new one if there are too many. */
  of({ body, status }: Received): Outline | undefined {
    const parts: [string, Part][] = []
    if (status !== undefined) parts.push(['$status', typeof status === 'number' ? status : [status]])
    this.#collect(parts, body, '', maxDepth)
    const text = JSON.stringify(parts)
    // A copy, because a slice of a string would keep the whole response alive.
    if (!this.#byText.has(text) && this.#byText.size < maxOutlines) this.#byText.set(text, new Map(JSON.parse(text)))
    return this.#byText.get(text)
  }

  #collect(parts: [string, Part][], value: unknown, path: string, depth: number): void {
    if (value === null || value === undefined || parts.length >= maxFields) return
    if (depth === 0 || Object.getPrototypeOf(value) !== Object.prototype)
      return void parts.push([path || '$body', this.#partOf(value, path)])
    // Other names are data, such as keys. A getter of the user's object could throw.
    for (const [name, { value: each }] of Object.entries(Object.getOwnPropertyDescriptors(value)))
      if (/^[a-z_-]+$/i.test(name)) this.#collect(parts, each, path ? `${path}.${name}` : name, depth - 1)
  }

  #partOf(value: unknown, path: string): Part {
    if (typeof value === 'boolean') return value
    if (typeof value === 'number') return Number.isFinite(value) && this.#keeps(path, value) ? value : [anyNumber]
    if (typeof value !== 'string' || isSecretName(path)) return [anyText]
    const start = value.slice(0, maxTextLength).trim()
    // Advice prints words escaped and apart, where a secret would no longer be recognised.
    const shown = masked(start).split(wordGap, maxWords)
    return start.split(wordGap, maxWords + 1).map((word, at) => {
      if (word !== shown[at]) return anyText
      if (/\d/.test(word)) return anyNumber
      return word !== anyNumber && word.length < maxTextLength / 4 && this.#keeps(`${path} ${at}`, word)
        ? word
        : anyText
    })
  }

  #keeps(place: string, value: string | number): boolean {
    if (!this.#valuesByPlace.has(place) && this.#valuesByPlace.size < maxOutlines)
      this.#valuesByPlace.set(place, new Set())
    const values = this.#valuesByPlace.get(place)
    if (values && values.size < maxValuesPerPlace) values.add(value)
    return values?.has(value) === true
  }
}
