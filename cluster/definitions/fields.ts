/** Reads the fields of a definition, and reports exactly which one is wrong. */
import assert from 'node:assert/strict'
import { DefinitionError } from '../definition-error.ts'
import { nearest } from '../usage.ts'

type Scalar = string | number | boolean

/** The fields of one object. Each field that is read is remembered, so that `refuseOthers` finds misspelled ones. */
export class Fields {
  readonly #values: Readonly<Record<string, unknown>>
  readonly #place: string
  readonly #read = new Set<string>()
  #known: readonly string[] | undefined

  constructor(values: Readonly<Record<string, unknown>>, place: string) {
    this.#values = values
    this.#place = place
  }

  has(name: string): boolean {
    return this.any(name) !== undefined
  }

  any(name: string): unknown {
    assert(this.#known?.includes(name) ?? true, `${name} is not in the list of fields`)
    this.#read.add(name)
    return this.#values[name]
  }

  text(name: string): string {
    const value = this.any(name)
    return typeof value === 'string' ? value : this.#refuse(name, 'a text')
  }

  number(name: string): number {
    const value = this.any(name)
    return typeof value === 'number' ? value : this.#refuse(name, 'a number')
  }

  /** False if it is absent. */
  flag(name: string): boolean {
    const value = this.any(name) ?? false
    return typeof value === 'boolean' ? value : this.#refuse(name, 'true or false')
  }

  /** Throws an error if it is no function. */
  function(name: string): void {
    if (typeof this.any(name) !== 'function') this.#refuse(name, 'a function')
  }

  /** The list of numbers, empty if it is absent. */
  numbers(name: string): readonly number[] {
    const value = this.any(name) ?? []
    return Array.isArray(value) && value.every((each) => typeof each === 'number')
      ? value
      : this.#refuse(name, 'a list of numbers')
  }

  names(name: string): readonly string[] {
    const value = this.any(name)
    return Array.isArray(value) && value.every((each) => typeof each === 'string')
      ? value
      : this.#refuse(name, 'a list of names')
  }

  fields(name: string): Fields {
    return fieldsOf(this.any(name), `${this.#place}.${name}`)
  }

  /** An object of texts, empty if it is absent. */
  texts(name: string): Readonly<Record<string, string>> {
    const found = this.scalars(name)
    for (const value of Object.values(found)) if (typeof value !== 'string') this.#refuse(name, 'an object of texts')
    return found as Readonly<Record<string, string>>
  }

  /** An object of texts, numbers and booleans, empty if it is absent. */
  scalars(name: string): Readonly<Record<string, Scalar>> {
    const value = this.any(name) ?? {}
    const isScalar = (each: unknown): boolean => ['string', 'number', 'boolean'].includes(typeof each)
    return typeof value === 'object' && Object.values(value).every(isScalar)
      ? (value as Readonly<Record<string, Scalar>>)
      : this.#refuse(name, 'an object of texts and numbers')
  }

  /** `{ name: map(text) }`, or `{}` if the field is absent. */
  optional<Name extends string, Value>(name: Name, map: (text: string) => Value): { [Key in Name]?: Value } {
    return this.has(name) ? ({ [name]: map(this.text(name)) } as { [Key in Name]?: Value }) : {}
  }

  /** The values of all other fields. They do not count as read. */
  valuesExcept(names: readonly string[]): unknown[] {
    return Object.entries(this.#values).flatMap(([name, value]) => (names.includes(name) ? [] : [value]))
  }

  /** Throws an error if there are fields that were not read. */
  refuseOthers(): void {
    this.refuseUnknown([...this.#read])
  }

  /** Called before the fields are read, it finds a misspelled name before the right one is reported as missing. */
  refuseUnknown(known: readonly string[]): void {
    this.#known = known
    const unknown = Object.keys(this.#values).find((name) => !known.includes(name))
    if (unknown === undefined) return
    throw new DefinitionError(
      `${this.#place} has no field '${unknown}'; did you mean '${nearest(unknown, known)}'? Known: ${known.join(', ')}`,
    )
  }

  #refuse(name: string, expected: string): never {
    const given = this.#values[name] === undefined ? 'missing' : JSON.stringify(this.#values[name])
    throw new DefinitionError(`${this.#place}.${name} is ${given}; expected ${expected}`)
  }
}

export function fieldsOf(value: unknown, place: string): Fields {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    throw new DefinitionError(
      `${place} is ${value === undefined ? 'missing' : JSON.stringify(value)}; expected an object`,
    )
  }
  return new Fields({ ...value }, place)
}
