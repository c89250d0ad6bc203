/**
 * Describes the inputs and outputs that a built-in model understands. A step trusts its types, and JavaScript does not
 * enforce them. So `check` compares each operation with its signature first.
 */

export interface Shape {
  /** What it accepts, for an error message: `a string`. */
  readonly expected: string
  accepts(value: unknown): boolean
  /** Reads another spelling of a value that is not accepted, which gives a note. Returns any other value as it is. */
  convert?(value: unknown): unknown
  /** The fields of an object that the model uses. Other fields are reported as unchecked. */
  readonly fields?: Readonly<Record<string, Shape>>
  /** The shape of each item of a list. */
  itemAt?(index: number, item: unknown): Shape
  /** Whether the model ignores this value, although it says something. */
  ignores?(value: unknown): boolean
  /** Whether an object or a bigint in this place is one value, which is compared by its data. */
  readonly holdsData?: boolean
  /** What to do instead, for a message about this value. */
  adviceFor?(value: unknown): string | undefined
  /** A fast test of an object or a list with all its contents. `true` means that nothing is refused or ignored. */
  readonly isClean?: (value: object) => boolean
}

/** The input and output of one function of a model. Its methods only get inputs that have the shape `input`. */
export interface Signature<I = unknown, O = unknown> {
  readonly input: Shape
  /** `output` has any shape. */
  output(input: I, output: unknown): Shape
  /** Whether a completed operation shows nothing, although this function observes the state. Default: false. */
  isBlind?(output: O | undefined, input: I): boolean
  /** Whether every state allows this output, although it is complete. A miss of a cache is one. Default: false. */
  isAlwaysLegal?(output: O): boolean
  /** For a change: the output that says only that it was made. It replaces an acknowledgement such as `'ok'`. */
  readonly done?: O | undefined
  /**
   * The output of a call that resolved to `result`. A result that it does not understand stays as it is. `isValue` tells
   * a stored object from a whole output.
   */
  outputOf(result: unknown, input: I, isValue?: (result: object) => boolean): unknown
  /** Convert other spellings to the ones that the model's step expects. They return their argument if it is fine. */
  normalInput?(input: I): I
  normalOutput?(output: O): O
}

export interface Signatures {
  /** The field of an input that names its function. Absent if the model has only one. */
  readonly by?: string
  readonly functions: Readonly<Record<string, Signature>>
}

/** A copy of a model with another step may have other inputs and outputs, so signatures belong to the step. */
const declared = new WeakMap<object, Signatures>()

export function declareSignatures(step: object, signatures: Signatures): void {
  declared.set(step, signatures)
}

/** `undefined` for a user's own model. */
export function signaturesOf({ step }: { readonly step: object }): Signatures | undefined {
  return declared.get(step)
}

/** The name of the function that an input calls, or `undefined` if the model has no such function. */
export function functionOf({ by, functions }: Signatures, input: unknown): string | undefined {
  const name = by === undefined ? Object.keys(functions)[0] : fieldOf(input, by)
  return typeof name === 'string' && Object.hasOwn(functions, name) ? name : undefined
}

export function signatureOf(signatures: Signatures, input: unknown): Signature | undefined {
  return signatures.functions[functionOf(signatures, input) ?? '']
}

export function fieldOf(value: unknown, name: string): unknown {
  return typeof value === 'object' && value !== null ? (value as Record<string, unknown>)[name] : undefined
}

/** An object with fields, unlike a list, a promise, an error or a map. */
export function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  if (typeof value !== 'object' || value === null) return false
  return value.constructor === Object || Object.prototype.toString.call(value) === '[object Object]'
}

/** An object literal. Some test runners have a second `Object.prototype`, so any root prototype counts. */
export function isLiteral(value: unknown): value is Readonly<Record<string, unknown>> {
  if (!isRecord(value)) return false
  const prototype: unknown = Object.getPrototypeOf(value)
  return prototype === null || Object.getPrototypeOf(prototype) === null
}

/**
 * Whether the result of a change says only that it was made: nothing, `true`, `'OK'`, or a handle such as the store
 * itself or a function that releases a lock. An error, an HTTP response with `ok: false` or a report is no such handle.
 */
export function isAcknowledgement(result: unknown): boolean {
  if (result === undefined || result === null || result === true || typeof result === 'function') return true
  if (typeof result !== 'object') return result === 'OK' || result === 'ok'
  if (isLiteral(result) || Array.isArray(result) || result instanceof Error || result instanceof Promise) return false
  return fieldOf(result, 'ok') !== false && !isReport(result)
}

const outcomeName = /deleted|removed|affected|rowCount|found|existed|matched|modified|applied|acquired|succe/i

/** Whether an instance carries facts: it has fields and no methods, or a number or a boolean that names an outcome. */
function isReport(instance: object): boolean {
  let hasMethod = false
  for (let owner = instance; Object.getPrototypeOf(owner) !== null; owner = Object.getPrototypeOf(owner)) {
    for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(owner))) {
      if (typeof value === 'function') hasMethod ||= !['constructor', 'toString', 'toJSON'].includes(name)
      else if (outcomeName.test(name) && ['number', 'bigint', 'boolean'].includes(typeof fieldOf(instance, name)))
        return true
    }
  }
  return !hasMethod && Object.keys(instance).length > 0
}

/** Whether a value and all its contents are accepted. */
export function fits(shape: Shape, value: unknown): boolean {
  if (isClean(shape, value)) return true
  if (!shape.accepts(value)) return false
  if (Array.isArray(value)) return value.every((each, i) => fits(shape.itemAt?.(i, each) ?? anything, each))
  return Object.entries(shape.fields ?? {}).every(([name, field]) => fits(field, fieldOf(value, name)))
}

/** Whether a value surely has this shape, and nothing in it is ignored. Most values need no other test. */
export function isClean(shape: Shape, value: unknown): boolean {
  if (shape.ignores?.(value)) return false
  if (typeof value === 'object' && value !== null) return shape.isClean?.(value) === true
  return typeof value !== 'bigint' && typeof value !== 'symbol' && shape.accepts(value)
}

export function shape(expected: string, accepts: (value: unknown) => boolean): Shape {
  return { expected, accepts }
}

export function oneOf(...values: readonly unknown[]): Shape {
  return shape(values.map((each) => JSON.stringify(each)).join(' or '), (value) => values.includes(value))
}

/** Accepts these values too. */
export function or(main: Shape, ...values: readonly unknown[]): Shape {
  const expected = [main.expected, ...values.map(String)].join(' or ')
  return { ...main, expected, accepts: (value) => main.accepts(value) || values.includes(value) }
}

/** For a place whose values the engines only compare, so that bigints work as they are. */
export function orBigint(main: Shape): Shape {
  return { ...main, accepts: (value) => main.accepts(value) || typeof value === 'bigint' }
}

export function optional(main: Shape): Shape {
  return { ...main, accepts: (value) => value === undefined || main.accepts(value) }
}

export function record(fields: Readonly<Record<string, Shape>>): Shape {
  const names = Object.keys(fields)
  const shapes = Object.values(fields)
  const isRequired = shapes.map((each) => !each.accepts(undefined))
  const required = isRequired.filter(Boolean).length
  return {
    expected: names.length === 0 ? '{}' : `an object like { ${names.join(', ')} }`,
    accepts: isRecord,
    fields,
    isClean(value) {
      if (value.constructor !== Object) return false
      let found = 0
      for (const name in value) {
        let place = 0
        while (place < names.length && names[place] !== name) place++
        const field = shapes[place]
        if (field === undefined || !isClean(field, (value as Record<string, unknown>)[name])) return false
        if (isRequired[place]) found++
      }
      return found === required
    },
  }
}

export function listOf(item: Shape | NonNullable<Shape['itemAt']>, length?: number): Shape {
  const itemAt = typeof item === 'function' ? item : () => item
  const accepts = (value: unknown): value is readonly unknown[] =>
    Array.isArray(value) && (length ?? value.length) === value.length
  return {
    expected: length === undefined ? 'a list' : `a list of length ${length}`,
    accepts,
    itemAt,
    isClean(value) {
      if (!accepts(value)) return false
      for (let i = 0; i < value.length; i++) if (!isClean(itemAt(i, value[i]), value[i])) return false
      return true
    },
  }
}

export function tuple(...items: readonly Shape[]): Shape {
  return listOf((index) => items[index] ?? anything, items.length)
}

/** The input of a function: `f`, an optional key, and these fields. */
export function inputWith(fields: Readonly<Record<string, Shape>> = {}): Shape {
  return record({ f: text, key, ...fields })
}

export const anything = shape('anything', () => true)
export const text = shape('a string', (value) => typeof value === 'string')
export const flag = shape('true or false', (value) => typeof value === 'boolean')
export const whole = shape('a whole number', Number.isSafeInteger)
export const finite = shape('a number', Number.isFinite)
/** JavaScript programs also use numbers as keys. */
export const name = shape('a string', (value) => typeof value === 'string' || Number.isFinite(value))
/** The models compare items with `===`, which would tell equal objects apart, and NaN from itself. */
export const item: Shape = {
  expected: 'a string, a number or a boolean',
  accepts: (value) =>
    typeof value === 'string' || typeof value === 'boolean' || (typeof value === 'number' && !Number.isNaN(value)),
  adviceFor: (value) => (typeof value === 'object' && value !== null ? 'Record objects as JSON strings' : undefined),
}
export const itemOrNull = { ...or(item, null), expected: 'a string, a number, a boolean or null' }
const key = optional(orBigint(itemOrNull))
/** The value of a register. A promise or an error is a mistake of the recording. */
export const stored: Shape = {
  expected: 'a string, a number, a boolean, null or an object with data',
  accepts: (value) =>
    typeof value === 'object'
      ? !(value instanceof Error || value instanceof Promise)
      : item.accepts(value) || typeof value === 'bigint' || typeof value === 'symbol',
  holdsData: true,
}
export const storedItem: Shape = {
  ...stored,
  expected: 'a string, a number, a boolean or an object with data',
  accepts: (value) => value !== null && stored.accepts(value),
}
