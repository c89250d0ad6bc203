/**
 * Inspects the operations that a program passes to `check`. Each fact in them is then checked, refused or named in a
 * note. Ids and times are inspected for every model, inputs and outputs for the built-in ones.
 */
import { fieldOf, functionOf, isClean, isRecord, oneOf, record, type Shape, type Signatures } from '../models/shape.ts'
import { isPending, type Operation } from '../operation.ts'
import { plural } from '../plural.ts'

type AnyOperation = Operation<unknown, unknown>

export interface Inspection<Op> {
  /** The given operations. Those with another spelling, such as `{ value: undefined }`, are replaced by copies. */
  readonly operations: readonly Op[]
  readonly notes: readonly string[]
  /** The completed operations that should show the state and do not, if no other operation shows it. Else empty. */
  readonly allBlind: readonly Op[]
}

/** Throws a `TypeError` that names the first operation of a wrong shape. */
export function inspect<Op extends AnyOperation>(
  given: readonly Op[],
  signatures: Signatures | undefined,
): Inspection<Op> {
  const operations = withIds(given)
  return signatures === undefined ? { operations, notes: [], allBlind: [] } : withShapes(operations, signatures)
}

/** `operation 3 ({ f: 'read' })`. */
export function nameOf({ id, input }: AnyOperation): string {
  return `operation ${id} (${shown(input)})`
}

/** Also refuses times that are not an interval. JavaScript programs may leave out ids, which are then the indexes. */
function withIds<Op extends AnyOperation>(given: readonly Op[]): readonly Op[] {
  let isAscending = true
  let latest = Number.NEGATIVE_INFINITY
  for (let index = 0; index < given.length; index++) {
    const each = given[index]
    if (typeof each !== 'object' || each === null)
      throw new TypeError(`item ${index} of the history is ${shown(each)}; expected an operation`)
    const { id, call, return: end } = each
    if (typeof call !== 'number' || typeof end !== 'number' || !(call <= end && call < Number.POSITIVE_INFINITY))
      throw new TypeError(`${nameOf({ ...each, id: id ?? index })}: ${problemOfTimes(call, end)}`)
    isAscending &&= id > latest
    latest = id
  }
  if (isAscending) return given
  const operations = given.map((each, index) => (each.id === undefined ? { ...each, id: index } : each))
  const ids = new Set<number>()
  for (const each of operations) {
    if (ids.has(each.id)) throw new TypeError(`${nameOf(each)}: an earlier operation has the same id`)
    ids.add(each.id)
  }
  return operations
}

function problemOfTimes(call: unknown, end: unknown): string {
  if (typeof call === 'bigint' || typeof end === 'bigint')
    return 'its times are bigints; expected numbers, such as Number(time - start)'
  if (typeof call !== 'number' || !(call < Number.POSITIVE_INFINITY)) return `call is ${shown(call)}; expected a number`
  if (typeof end !== 'number' || Number.isNaN(end))
    return `return is ${shown(end)}; expected a number, or Infinity if there was no response`
  return `it returns at ${end}, before its call at ${call}`
}

function withShapes<Op extends AnyOperation>(given: readonly Op[], signatures: Signatures): Inspection<Op> {
  let copy: Op[] | undefined
  const walk = new Walk()
  const blind: Op[] = []
  let isAnyShown = false
  for (let index = 0; index < given.length; index++) {
    const each = given[index] as Op
    const f = functionOf(signatures, each.input) ?? ''
    const signature = signatures.functions[f]
    walk.begin(each, f)
    walk.visit('input', each.input, signature?.input ?? unknownFunction(signatures))
    if (signature === undefined) continue
    const input = signature.normalInput?.(each.input) ?? each.input
    let { output } = each
    if (output !== undefined) {
      walk.visit('output', output, signature.output(input, output))
      if (!isPending(each)) output = signature.normalOutput?.(output) ?? output
      else if (saysSomething(output)) walk.ignore('output', ', because return: Infinity means that there was none')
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
  return { operations: copy ?? given, notes, allBlind: isAnyShown ? [] : blind }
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
  #operation: AnyOperation | undefined
  #f = ''
  /** The path to the value that is being visited. It is only joined for a message. */
  readonly #path: (string | number)[] = []
  readonly #ignored = new Map<string, { count: number; readonly first: number | undefined }>()

  begin(operation: AnyOperation, f: string): void {
    this.#operation = operation
    this.#f = f
  }

  visit(name: string | number, value: unknown, shape: Shape): void {
    if (isClean(shape, value)) return
    if (!shape.accepts(value)) throw this.#misfit(name, value, shape)
    if (shape.ignores?.(value)) this.ignore(name)
    if (typeof value !== 'object' || value === null) return
    const { fields } = shape
    this.#path.push(name)
    if (fields !== undefined) {
      for (const field in fields) this.visit(field, fieldOf(value, field), fields[field] as Shape)
      for (const field in value)
        if (!Object.hasOwn(fields, field) && fieldOf(value, field) !== undefined) this.ignore(field)
    } else if (shape.itemAt !== undefined && Array.isArray(value)) {
      for (let i = 0; i < value.length; i++) this.visit(i, value[i], shape.itemAt(i, value[i]))
    }
    this.#path.pop()
  }

  ignore(name: string | number, reason = ''): void {
    const subject = `${this.#pathTo(name).replace(/\[\d+\]/g, '[]')} of ${this.#f} was not checked${reason}`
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

  #misfit(name: string | number, value: unknown, { expected, adviceFor }: Shape): TypeError {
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
