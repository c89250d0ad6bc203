/**
 * Inspects the operations that a program passes to `check`. Each fact in them is then checked, refused or named in a
 * note. Ids and times are inspected for every model, inputs and outputs for the built-in ones.
 */

import { isPending, type Operation } from '../base/operation.ts'
import { plural } from '../base/text/plural.ts'
import {
  fieldOf,
  fits,
  functionOf,
  isAcknowledgement,
  isClean,
  isLiteral,
  isRecord,
  oneOf,
  record,
  type Shape,
  type Signatures,
} from '../models/shape.ts'
import { DataValues, isData, isEqualValue } from '../models/shape-data.ts'

type AnyOperation = Operation<unknown, unknown>

export interface Inspection<Op> {
  /** The given operations. Those with another spelling, such as `{ value: undefined }`, are replaced by copies. */
  readonly operations: readonly Op[]
  readonly notes: readonly string[]
  /** The completed operations that should show the state and do not, if no other operation shows it. Else empty. */
  readonly allBlind: readonly Op[]
  /** The changes that returned `0` or `''`, unlike others of their function. They were taken as made, but may have failed. */
  readonly possiblyFailed: readonly AnyOperation[]
}

/** Throws a `TypeError` that names the first operation of a wrong shape. `initial` is a register's first value. */
export function inspect<Op extends AnyOperation>(
  given: readonly Op[],
  signatures: Signatures | undefined,
  initial?: unknown,
): Inspection<Op> {
  const { operations, notes } = withIds(given)
  if (signatures === undefined) return { operations, notes, allBlind: [], possiblyFailed: [] }
  const shaped = withShapes(operations, signatures, initial)
  return { ...shaped, notes: [...notes, ...shaped.notes] }
}

/** `operation 3 ({ f: 'read' })`. */
export function nameOf({ id, input }: AnyOperation): string {
  return `operation ${id} (${shown(input)})`
}

/** Also refuses times that are not an interval. JavaScript programs may use dates, and leave out or repeat ids. */
function withIds<Op extends AnyOperation>(given: readonly Op[]): Pick<Inspection<Op>, 'operations' | 'notes'> {
  let isAscending = true
  let latest = Number.NEGATIVE_INFINITY
  for (let index = 0; index < given.length; index++) {
    const each = given[index]
    if (typeof each !== 'object' || each === null)
      throw new TypeError(`item ${index} of the history is ${shown(each)}; expected an operation`)
    const { id, call, return: end } = each
    if (typeof call !== 'number' || typeof end !== 'number' || !(call <= end && call < Number.POSITIVE_INFINITY)) {
      if (isDate(call) || isDate(end)) return withIds(given.map(withoutDates))
      throw new TypeError(`${nameOf({ ...each, id: id ?? index })}: ${problemOfTimes(call, end)}`)
    }
    isAscending &&= id > latest
    latest = id
  }
  if (isAscending) return { operations: given, notes: [] }
  const operations = given.map((each, index) => (each.id === undefined ? { ...each, id: index } : each))
  const ids = new Set<number>()
  for (const each of operations) {
    if (ids.has(each.id)) {
      const note = `the id ${each.id} repeats, so all operations were taken as distinct, with their indexes as ids`
      return { operations: given.map((other, id) => ({ ...other, id })), notes: [note] }
    }
    ids.add(each.id)
  }
  return { operations, notes: [] }
}

function isDate(time: unknown): boolean {
  return time instanceof Date || (typeof time === 'string' && /^\d{4}-\d\d-\d\dT[\d:]+(\.\d{1,3})?Z$/.test(time))
}

function withoutDates<Op extends AnyOperation>(each: Op): Op {
  const inMs = (time: number) => (isDate(time) ? Number(new Date(time)) : time)
  return isRecord(each) ? { ...each, call: inMs(each.call), return: inMs(each.return) } : each
}

function problemOfTimes(call: unknown, end: unknown): string {
  if (typeof call === 'bigint' || typeof end === 'bigint')
    return 'its times are bigints; expected numbers, such as Number(time - start)'
  if (typeof call !== 'number' || !(call < Number.POSITIVE_INFINITY)) return `call is ${shown(call)}; expected a number`
  if (typeof end !== 'number' || Number.isNaN(end))
    return `return is ${shown(end)}; expected a number, or Infinity if there was no response`
  return `it returns at ${end}, before its call at ${call}`
}

function withShapes<Op extends AnyOperation>(
  given: readonly Op[],
  signatures: Signatures,
  initial: unknown,
): Inspection<Op> {
  let copy: Op[] | undefined
  const walk = new Walk(given, initial)
  const blind: Op[] = []
  let isAnyShown = false
  for (let index = 0; index < given.length; index++) {
    const each = given[index] as Op
    const f = functionOf(signatures, each.input) ?? ''
    const signature = signatures.functions[f]
    walk.begin(each, f)
    const visited = walk.visit('input', each.input, signature?.input ?? unknownFunction(signatures))
    if (signature === undefined) continue
    const input = signature.normalInput?.(visited) ?? visited
    let { output } = each
    if (output !== undefined) {
      // An output is compared with the input as it was given, because a representative may be a stand-in.
      const wanted = signature.output(each.input, output)
      if (isPending(each) && saysSomething(output))
        walk.ignore('output', ', because return: Infinity means that there was none')
      if (isPending(each) && !fits(wanted, output)) output = undefined
      else if (!isClean(wanted, output)) output = walk.visitOutput(output, wanted, signature.done)
      if (!isPending(each)) output = signature.normalOutput?.(output) ?? output
    }
    if (input !== each.input || output !== each.output) {
      copy ??= [...given]
      copy[index] = { ...each, input, output }
    }
    if (isPending(each) || signature.isBlind === undefined) continue
    if (signature.isBlind(output, input)) blind.push(each)
    else isAnyShown ||= signature.isBlind(undefined, input)
  }
  const notes = [...blindNotes(blind), ...walk.notes()]
  return {
    operations: copy ?? given,
    notes,
    allBlind: isAnyShown ? [] : blind,
    possiblyFailed: unlikeOthers(walk.falsy, given),
  }
}

/** If all writes return 0, that is their acknowledgement. If others return 1, it may be a count of changed rows. */
function unlikeOthers(falsy: readonly AnyOperation[], all: readonly AnyOperation[]): readonly AnyOperation[] {
  if (falsy.length === 0) return falsy
  const varying = new Set(all.filter((each) => each.output && !isPending(each)).map(({ input }) => fieldOf(input, 'f')))
  return falsy.filter(({ input }) => varying.has(fieldOf(input, 'f')))
}

/** A shape that refuses the input of a function that the model lacks. */
function unknownFunction({ by = 'f', functions }: Signatures): Shape {
  return record({ [by]: oneOf(...Object.keys(functions)) })
}

function saysSomething(output: unknown): boolean {
  return isRecord(output) ? Object.values(output).some((each) => each !== undefined) : output !== null
}

function blindNotes(blind: readonly AnyOperation[]): readonly string[] {
  const [first] = blind
  if (first === undefined) return []
  return [
    `the output of ${plural(blind.length, 'completed operation')} is missing or incomplete, so any result was ` +
      `accepted. The first is ${nameOf(first)}, with the output ${shown(first.output)}. ` +
      'Record null for an absent value, and return: Infinity for a timeout',
  ]
}

const maxNotes = 10

/** Compares values with their shapes, and counts the fields that the model ignores. */
class Walk {
  /** The changes whose bare result is `0`, `''` or the like. */
  readonly falsy: AnyOperation[] = []
  #operation: AnyOperation | undefined
  #f = ''
  /** The path to the value that is being visited. It is only joined for a message. */
  readonly #path: (string | number)[] = []
  readonly #ignored = new Map<string, { count: number; readonly first: number | undefined }>()
  readonly #values = new DataValues()
  /** Adds the values of all inputs. It runs once, before the first object in an output. */
  #addInputs: (() => void) | undefined

  constructor(operations: readonly AnyOperation[], initial: unknown) {
    this.#values.keep(initial)
    this.#addInputs = () => {
      // This only registers the instances within the values.
      for (const { input } of operations) this.#values.has(fieldOf(input, 'value'))
    }
  }

  begin(operation: AnyOperation, f: string): void {
    this.#operation = operation
    this.#f = f
  }

  /** Returns the value, or a copy in which equal data is identical. */
  visit(name: string | number, value: unknown, shape: Shape): unknown {
    if (isClean(shape, value)) return value
    if (!shape.accepts(value)) return this.visit(name, this.#converted(name, value, shape), shape)
    if (shape.ignores?.(value)) this.ignore(name)
    if (!isData(value)) return value
    if (shape.holdsData) return this.#representativeOf(name, value)
    return typeof value === 'object' ? this.#visitParts(name, value, shape) : value
  }

  #converted(name: string | number, value: unknown, shape: Shape): unknown {
    const converted = shape.convert ? shape.convert(value) : value
    if (!shape.accepts(converted)) throw this.#misfit(name, value, shape)
    this.#note(name, converted === undefined ? 'was not checked' : `was read as ${shape.expected}`)
    return converted
  }

  #visitParts(name: string | number, value: object, shape: Shape): object {
    let copy: object | undefined
    const visitPart = (part: string | number, given: unknown, wanted: Shape) => {
      const visited = this.visit(part, given, wanted)
      if (Object.is(visited, given)) return
      copy ??= Array.isArray(value) ? [...value] : { ...value }
      Reflect.set(copy, part, visited)
    }
    const { fields } = shape
    this.#path.push(name)
    if (fields !== undefined) {
      for (const field in fields) visitPart(field, fieldOf(value, field), fields[field] as Shape)
      for (const field in value)
        if (!Object.hasOwn(fields, field) && fieldOf(value, field) !== undefined) this.ignore(field)
    } else if (shape.itemAt !== undefined && Array.isArray(value)) {
      for (let i = 0; i < value.length; i++) visitPart(i, value[i], shape.itemAt(i, value[i]))
    }
    this.#path.pop()
    return copy ?? value
  }

  /** A change, which has `done`, may also have a bare result. One that reports a failure, such as `false`, is refused. */
  visitOutput(output: unknown, shape: Shape, done: unknown): unknown {
    if (done === undefined || shape.accepts(output)) return this.visit('output', output, shape)
    const advice = shape.adviceFor?.(output)
    const isEcho = isEqualValue(output, fieldOf(this.#operation?.input, 'value'))
    const isEmpty = isLiteral(output) && !saysSomething(output)
    if (advice === undefined && (isEcho || isEmpty || isAcknowledgement(output))) return done
    const isFailure = output instanceof Error || fieldOf(output, 'ok') === false
    if (isFailure || (advice === undefined && output === false)) throw this.#misfit('output', output, shape)
    if (advice === undefined && !output && this.#operation) this.falsy.push(this.#operation)
    this.ignore('output', advice === undefined ? '' : `. ${advice}`)
    return done
  }

  /** An instance that no input has may be a correct copy of one, so it is refused. */
  #representativeOf(name: string | number, value: unknown): unknown {
    if ((this.#path[0] ?? name) === 'input') return this.#values.representativeOf(value)
    this.#addInputs?.()
    this.#addInputs = undefined
    const known = this.#values.instanceCount
    const representative = this.#values.representativeOf(value)
    if (this.#values.instanceCount === known) return representative
    throw this.#misfit(name, value, { expected: 'plain data, or the same instances as in an input' })
  }

  ignore(name: string | number, reason = ''): void {
    this.#note(name, `was not checked${reason}`)
  }

  #note(name: string | number, text: string): void {
    const subject = `${this.#pathTo(name).replace(/\[\d+\]/g, '[]')} of ${this.#f} ${text}`
    const known = this.#ignored.get(subject)
    if (known === undefined) this.#ignored.set(subject, { count: 1, first: this.#operation?.id })
    else known.count++
  }

  notes(): readonly string[] {
    const all = Array.from(
      this.#ignored,
      ([subject, { count, first }]) => `${subject} (${plural(count, 'time')}, first in operation ${first})`,
    )
    const more = all.length - maxNotes
    return more > 1 ? [...all.slice(0, maxNotes), `${more} further fields were not checked`] : all
  }

  #pathTo(name: string | number): string {
    const steps = [...this.#path, name].map((each) => (typeof each === 'number' ? `[${each}]` : `.${each}`))
    return steps.join('').slice(1)
  }

  #misfit(name: string | number, value: unknown, { expected, adviceFor }: Omit<Shape, 'accepts'>): TypeError {
    const advice = adviceFor?.(value)
    const about = this.#operation === undefined ? '' : `${nameOf(this.#operation)}: `
    return new TypeError(
      `${about}${this.#pathTo(name)} is ${shown(value)}; expected ${expected}${advice === undefined ? '' : `. ${advice}`}`,
    )
  }
}

const maxShown = 120

/** Like JSON, but also for the values that JSON lacks or hides. */
export function shown(value: unknown, depth = 3): string {
  if (typeof value === 'bigint') return `${value}n`
  if (typeof value === 'function') return 'a function'
  if (typeof value !== 'object' || value === null) return cut(typeof value === 'string' ? `'${value}'` : String(value))
  if (depth === 0) return '…'
  const inner = (each: unknown) => shown(each, depth - 1)
  if (Array.isArray(value)) return cut(`[${value.slice(0, maxShown).map(inner).join(', ')}]`)
  if (!isRecord(value)) return `an instance of ${value.constructor?.name}`
  const fields = Object.entries(value).map(([name, each]) => `${name}: ${inner(each)}`)
  return fields.length === 0 ? '{}' : cut(`{ ${fields.join(', ')} }`)
}

function cut(text: string): string {
  return text.length > maxShown ? `${text.slice(0, maxShown)}…` : text
}
