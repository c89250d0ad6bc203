/**
 * All lines that `check-system` and the trial propose for a definition. Each one is worded for the definition as the user
 * has written it, so it names the field that it replaces, and keeps what that field had.
 *
 * `controller/commands/check-system/advice.real.test.ts` pastes each kind into each form of definition, and needs a case
 * for every entry of `advice`.
 */
import { stringifyExact } from '../../base/exact-json.ts'
import { isObject } from '../../base/schema.ts'
import { maskedDefinition } from '../../base/secrets.ts'
import type { Received } from '../../interfaces/operation.ts'
import type { Written } from '../../interfaces/system-kind.ts'
import type { SystemDefinition } from '../definition.ts'

/** The definitions in YAML, by their function `connect`, which all copies of a definition share. */
export const writtenInYaml = new WeakMap<object, Written>()

/** A copy of the fields would call their getters, which may need a package that is not installed. */
export function writtenOf(definition: Partial<Pick<SystemDefinition, 'connect'>>): Written {
  return writtenInYaml.get(definition.connect ?? {}) ?? { format: 'TypeScript', fields: definition }
}

/** An operation of a definition. Without `written`, the advice assumes YAML, and that the operation has no settings. */
interface Place {
  readonly written?: Written | undefined
  readonly request: { readonly f: string }
}

type Definition = Pick<Place, 'written'>

/** The text of each new value, by the name of its field. */
type Lines = Readonly<Record<string, string>>

const requestFields = ['request', 'grpc', 'line', 'body', 'headers']

/** Conditions are given as their text, such as `{ success: true }`. */
export const advice = {
  success: (at: Place, condition: string) =>
    inCode(at, `must throw an error unless the response matches ${condition}`) ?? inOperation(at, { ok: condition }),

  absent: (at: Place, condition: string) =>
    inCode(at, `must return null if the response matches ${condition}`) ??
    inOperation(at, { absent: extended(operationOf(at).absent, condition) }),

  valuePath: (at: Place, path: string) =>
    inCode(at, `must return the value at ${path || 'the top'} of the response`) ??
    inOperation(at, { value: textOf(path) }),

  /** The operation returns a string that holds a number. */
  decodedValue: (at: Place) =>
    inCode(at, 'must return JSON.parse(text), and writes must send JSON.stringify(value)') ??
    inOperation(at, { value: decoded(resultPathOf(at)) }),

  /** The operation returns a string with the value in place of the `*` in the pattern. */
  embeddedValue: (at: Place, pattern: string) =>
    inCode(at, `must return only the value in ${JSON.stringify(pattern)}, with the type that was written`) ??
    inOperation(at, { value: textOf(`${resultPathOf(at)}|match:${pattern}`) }),

  /** The store accepts only strings as values. */
  encodedValues({ written }: Definition): string {
    const [write, cas, read] = ['write', 'cas', 'read'].map((f) => ({ written, request: { f } })) as [
      Place,
      Place,
      Place,
    ]
    const changes = [write, cas].flatMap((at) => {
      const lines = encodedLines(operationOf(at))
      return Object.keys(lines).length > 0 ? inOperation(at, lines) : []
    })
    const isDecoded = String(operationOf(read).value).endsWith('|unjson')
    if (changes.length > 0) return [...changes, ...(isDecoded ? [] : [advice.decodedValue(read)])].join('\n  ')
    return (
      inCode(write, 'must send JSON.stringify(value), and read must return JSON.parse(text)') ??
      'The client must send each value as a JSON string, and parse the string that it reads'
    )
  },

  /** A `value` would take precedence over both conditions. */
  mismatch: (at: Place, success: string, mismatch: string) =>
    inCode(at, `must return true if the response matches ${success}, and false if it matches ${mismatch}`) ??
    inOperation(at, { ok: success, mismatch }, ['value']),

  noAbsentKey: (at: Place) =>
    at.written?.format === 'TypeScript'
      ? "In TypeScript, import SurelyFailed from faultline, and begin operations.cas with this line:\n    if (from === null) throw new SurelyFailed('not sent')"
      : inOperation(at, { fromAbsent: 'false' }),

  /** The filter `json` turns the null of an absent key into a string. Returns `undefined` if the cas has no such filter. */
  nullForAbsent(at: Place): string | undefined {
    const fields = operationOf(at)
    const usual = Object.fromEntries(Object.entries(fields).filter(([name]) => requestFields.includes(name)))
    const request = textOf(isObject(fields.fromAbsent) ? fields.fromAbsent : usual)
    const withNull = request.replaceAll(/'\{from\|json(\|\w+)*\}'/g, 'null')
    return withNull === request ? undefined : inOperation(at, { fromAbsent: withNull })
  },

  /** Only for this operation, because a change that may still take effect can get the same response. */
  refusedRead: (at: Place, condition: string) =>
    inCode(at, `must throw an error if the response matches ${condition}`) ??
    inOperation(at, { surelyFailed: extended(refusalsOf(at), condition) }),

  refusal: (at: Place, condition: string) =>
    inCode(at, `must throw SurelyFailed if the response matches ${condition}`) ??
    withRefusals(at, extended(refusalsOf(at), condition)),

  follow: (at: Place) =>
    inCode(at, 'must follow the redirect, or throw SurelyFailed') ?? edit(at, [], { follow: 'true' }),

  decodedCount: (at: Definition) =>
    at.written?.format === 'TypeScript'
      ? 'In TypeScript, applied must return Number(text)'
      : edit(at, ['applied'], { value: decoded(fieldAt(at, ['applied', 'value']) ?? '') }),

  defaults: (at: Definition, values: Readonly<Record<string, number | boolean | undefined>>) =>
    edit(at, ['defaults'], Object.fromEntries(Object.entries(values).map(([name, value]) => [name, String(value)]))),

  /** The node listens at its own `shown` address of this port. */
  ownAddress: (at: Definition, port: string) =>
    at.written?.format === 'TypeScript'
      ? `In TypeScript, start must give a node listen.${port} in place of its own shown.${port}, also in a list of all nodes`
      : `A node must listen at {listen.${port}}. In a list of all nodes, write \`seen\` in place of \`shown\`, as in {all.seen.${port}}`,

  raft: (at: Definition) => edit(at, [], { protocol: "'raft'" }),

  retries: (at: Definition) => edit(at, [], { retries: 'true' }),
}

/** The whole field `exclude` of `vary`, on one line that is both YAML and TypeScript. A stored warning has only one line. */
export function exclusionLine(reasons: Readonly<Record<string, string>>): string {
  // The two languages escape a quote in different ways, except in JSON.
  const fields = Object.entries(reasons).map(([name, why]) => [nameText(name), JSON.stringify(why)])
  return `exclude: ${inBraces(Object.fromEntries(fields))}`
}

/** Whether a client program executes the operations of a definition in YAML. */
export function hasClient({ written }: Definition): boolean {
  return written?.format === 'YAML' && Boolean(written.fields.client)
}

/** A condition holds for an unsuccessful line of a client program only if it names the type of that line. */
export function withClientType(at: Definition, response: Received | undefined, condition: string): string {
  const { type } = Object(response?.body)
  const isNeeded = hasClient(at) && type !== 'ok' && !condition.startsWith('{ type:')
  return isNeeded ? `{ type: '${type}',${condition.slice(1)}` : condition
}

/** The path from which an operation in YAML takes its result, with its filters. */
export function resultPathOf(at: Place): string {
  return String(operationOf(at).value ?? (hasClient(at) ? 'value' : ''))
}

/** In TypeScript, a function reads the response, so no line of YAML would help. */
function inCode({ request, written }: Place, duty: string): string | undefined {
  return written?.format === 'TypeScript' ? `In TypeScript, operations.${request.f} ${duty}` : undefined
}

/** The fields of an operation in YAML. */
export function operationOf(at: Place): Written['fields'] {
  return at.written?.operations?.[at.request.f] ?? {}
}

/** A list of names has no place for a line, so the whole list is replaced. */
function inOperation(at: Place, lines: Lines, removed: readonly string[] = []): string {
  const { f } = at.request
  if (!Array.isArray(at.written?.fields.operations)) return edit(at, ['operations', f], lines, removed)
  const entries = Object.entries(at.written.operations ?? {}).map(([name, fields]) => {
    const kept = Object.entries(fields).filter(([field]) => name !== f || !removed.includes(field))
    const own = {
      ...Object.fromEntries(kept.map(([field, value]) => [field, textOf(value)])),
      ...(name === f && lines),
    }
    return Object.keys(own).length === 0 ? name : `${name}: ${inBraces(own)}`
  })
  return edit(at, [], { operations: `[${entries.join(', ')}]` })
}

/** The `surelyFailed` that applies to the operation. Its own replaces that of the definition. */
function refusalsOf(at: Place): unknown {
  return operationOf(at).surelyFailed ?? (hasClient(at) ? undefined : at.written?.fields.surelyFailed)
}

function withRefusals(at: Place, surelyFailed: string): string {
  const isOwn = hasClient(at) || operationOf(at).surelyFailed !== undefined
  return isOwn ? inOperation(at, { surelyFailed }) : edit(at, [], { surelyFailed })
}

/** Adds a condition, or a list of them, to those that a field has. */
function extended(present: unknown, added: string): string {
  const kept = [present ?? []].flat().map(textOf)
  return kept.length === 0 ? added : `[${[...kept, added.replace(/^\[|\]$/g, '')].join(', ')}]`
}

function decoded(path: unknown): string {
  return textOf(`${path}|unjson`)
}

/** The fields of an operation in which a placeholder alone sends a number, with that number as a string. */
function encodedLines(fields: Written['fields']): Lines {
  const lines = ['body', 'line', 'fromAbsent'].flatMap((name) => {
    const text = textOf(fields[name] ?? null)
    const encoded = text.replace(/'\{(value|from|to)\}'/g, "'{$1|json}'")
    return encoded === text ? [] : [[name, encoded]]
  })
  return Object.fromEntries(lines)
}

/**
 * The sentence that says where the lines belong. They go into the innermost object of `path` that exists, because a second
 * field of the same name is an error in YAML, and hides the first one in TypeScript.
 */
function edit(at: Definition, path: readonly string[], lines: Lines, removed: readonly string[] = []): string {
  const [name, owner] = [path.at(-1), fieldAt(at, path)]
  const isAssumed = at.written === undefined && path[0] !== undefined && /^(operations|leads|applied)$/.test(path[0])
  const isEmptyOperation = path.length === 2 && path[0] === 'operations' && owner === null
  if (name !== undefined && !isObject(owner) && !isEmptyOperation && !isAssumed)
    return edit(at, path.slice(0, -1), { [name]: inBraces(lines) })
  const format = at.written?.format ?? 'YAML'
  const replaced = [...new Set([...Object.keys(lines), ...removed])].filter((each) => each in Object(owner))
  const instead =
    replaced.length === 0 ? '' : `, in place of its ${replaced.map((each) => `\`${each}\``).join(' and ')}`
  const texts = Object.entries(lines).map(([field, value]) => `\n    ${field}: ${value}${format === 'YAML' ? '' : ','}`)
  const these = texts.length === 1 ? 'this line' : 'these lines'
  return `In ${format}, give ${path.join('.') || 'the definition'} ${these}${instead}:${texts.join('')}`
}

function fieldAt({ written }: Definition, path: readonly string[]): unknown {
  return path.reduce<unknown>((owner, name) => (isObject(owner) ? owner[name] : undefined), written?.fields)
}

function inBraces(lines: Lines): string {
  const fields = Object.entries(lines).map(([name, value]) => `${name}: ${value}`)
  return fields.length === 0 ? '{}' : `{ ${fields.join(', ')} }`
}

/** A value of the definition as YAML on one line, without plain passwords. */
function textOf(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(textOf).join(', ')}]`
  if (isObject(value)) {
    const fields = Object.entries(value).map(([name, each]) => [nameText(name), textOf(each)])
    return maskedDefinition(inBraces(Object.fromEntries(fields)))
  }
  return typeof value === 'string' && !/[\n\r]/.test(value) ? `'${value.replaceAll("'", "''")}'` : stringifyExact(value)
}

function nameText(name: string): string {
  return /^[$\w]+$/.test(name) ? name : textOf(name)
}
