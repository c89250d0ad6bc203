/**
 * The placeholders in the strings of a definition. `{port.http}` is a property of the node (`DefinedNode`), and
 * `{others.shown.http}` that of all other nodes, joined by commas. `{env.NAME}` is an environment variable. In operations,
 * `{key}`, `{value}`, `{value.NAME}`, `{from}` and `{to}` are the arguments. Filters follow the name: `{value|json|base64}`.
 */

import { distance } from 'fastest-levenshtein'
import { DefinitionError } from './definition-error.ts'
import { parseExact, stringifyExact } from './exact-json.ts'
import { isObject } from './schema.ts'
import { addSecret, environmentVariable } from './secrets.ts'
import { nearest } from './usage.ts'

/** The value of a placeholder that stands for several words of a command, or for no word. */
export class Words {
  readonly list: readonly string[]

  constructor(list: readonly string[]) {
    this.list = list
  }

  toString(): string {
    return this.list.join(' ')
  }
}

/** Fills in a command that is split already, so that a value with spaces stays one argument. */
export function fillWords(command: readonly string[], context: object): string[] {
  return command.flatMap((word) => {
    const whole = wholePlaceholder.exec(word)?.[1]
    return (whole !== undefined && wordsAt(whole, context)?.list) || fill(word, context)
  })
}

const wholePlaceholder = /^\{([a-zA-Z_][\w.|-]*)\}$/

/** The words of one node or of several, or `undefined` if the path leads to something else. */
function wordsAt(path: string, context: object): Words | undefined {
  if (path.includes('|')) return undefined
  const found = [extract(context, path)].flat()
  // `others` is empty in a cluster of one node.
  const samples = found.length > 0 ? found : [Reflect.get(context, path.slice(path.lastIndexOf('.') + 1))]
  if (!samples.every((each) => each instanceof Words)) return undefined
  return new Words(found.flatMap((each) => (each instanceof Words ? each.list : [])))
}

/**
 * Replaces placeholders. Braces of other languages are left as they are: `{.status.podIP}`, and unknown names in `{{end}}`,
 * `${HOME}` and `%{http_code}`.
 */
export function fill(text: string, context: object): string {
  if (!text.includes('{')) return text
  const isKnown = (root: string): boolean => root in context && !commonVariables.includes(root)
  return text.replace(/\{([a-zA-Z_][\w.|-]*)\}/g, (whole, placeholder: string, at: number) => {
    const [root = ''] = placeholder.split(/[.|]/)
    const isForeign = /[$%{]/.test(text.charAt(at - 1)) && root !== 'env' && !isKnown(root)
    if (isForeign) return whole
    const found = lookUp(placeholder, context)
    return typeof found === 'object' && !(found instanceof Words) ? stringifyExact(found) : String(found)
  })
}

/** Adds values to the placeholders of a node. The context inherits from the node, which is slow to copy. */
export function contextOf(node: object, ...values: (object | undefined)[]): object {
  return Object.assign(Object.create(node), ...values)
}

/** Scripts in definitions use these names for their own variables, so `${members}` is never a placeholder. */
const commonVariables = [
  'generation',
  'hostname',
  'joins',
  'members',
  'number',
  'requestId',
  'clientId',
  'serial',
  'steps',
  'version',
]

/** Matches `{env.NAME}` with its filters, as its only group. */
export const environmentPlaceholder = /(\{env\.[\w.|-]+\})/g

/** Replaces only `{env.NAME}`. Throws a `UsageError` if the variable is not set. */
export function fillEnvironment(text: string): string {
  return text.replace(environmentPlaceholder, (placeholder) => fill(placeholder, {}))
}

/** Fills in the strings and names of a JSON value. A string that is only a placeholder becomes the value itself: a number stays one. */
export function fillJson(value: unknown, context: object): unknown {
  if (typeof value === 'string') {
    const whole = wholePlaceholder.exec(value)?.[1]
    const found = whole === undefined ? fill(value, context) : lookUp(unquoted(whole, context), context)
    return found instanceof Words ? found.list : found
  }
  if (Array.isArray(value)) return value.map((each) => fillJson(each, context))
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(
    Object.entries(value).map(([name, each]) => [fillName(name, context), fillJson(each, context)]),
  )
}

/** With `isVerbatim` in the context, an argument that is a string already skips the filter `json`. */
function unquoted(placeholder: string, context: object): string {
  const [, name] = ('isVerbatim' in context && /^(value|from|to)\|json\b/.exec(placeholder)) || []
  return name && typeof extract(context, name) === 'string' ? placeholder.replace('|json', '') : placeholder
}

/** Fills in the name of a field. Braces around an unknown word are part of the name. */
function fillName(name: string, context: object): string {
  if (!name.includes('{')) return name
  return name.replace(/\{([a-zA-Z_]\w*)[\w.|-]*\}/g, (whole, root: string) =>
    root === 'env' || root in context ? fill(whole, context) : whole,
  )
}

/** Looks up `NAME.NAME|FILTER`. A name that is applied to a list is looked up in each member. */
function lookUp(placeholder: string, context: object): unknown {
  // Most placeholders are one name of a scalar, and each request has several.
  const direct = /^\w+$/.test(placeholder) ? extract(context, placeholder) : undefined
  if (isScalar(direct)) return direct
  const [path = '', ...names] = placeholder.split('|')
  if (path.startsWith('env.')) {
    const value = applyFilters(environmentVariable(path.slice('env.'.length)), names)
    addSecret(String(value), `{${placeholder}}`)
    return value
  }
  // Each further list would multiply the length of the result.
  if (/^((all|others|members)\.){3}/.test(path))
    throw new DefinitionError(`{${placeholder}} nests too many lists of nodes; expected at most two`)
  const [, nodes] = /^(all|others|members)\.length$/.exec(path) ?? []
  const found = nodes === undefined ? extract(context, path) : Object(extract(context, nodes)).length
  if (isScalar(found)) return applyFilters(found, names)
  const words = wordsAt(path, context)
  if (words) return names.length === 0 ? words : applyFilters(names[0] === 'json' ? words.list : String(words), names)
  // The value of an operation and the result of a step may be any JSON. Other lists are those of nodes, joined by commas.
  if (/^(value\b|steps\.)/.test(path) && typeof found === 'object' && found !== null) return applyFilters(found, names)
  if (![found].flat(Infinity).every(isScalar)) {
    const [, step] = /^steps\.([^.]+)/.exec(path) ?? []
    if (
      step !== undefined &&
      extract(context, `steps.${step}`) === undefined &&
      Object.keys(Object(extract(context, 'steps'))).length === 0
    )
      throw new DefinitionError(
        `{${placeholder}} is unknown, because no step has run yet. Steps run in the order of the file`,
      )
    if (['requestId', 'clientId', 'serial'].includes(path))
      throw new DefinitionError(
        `{${placeholder}} is unknown here; put it into \`headers\`, or the request of an operation`,
      )
    const names = [...namesIn({ ...Object.getPrototypeOf(context), ...context }), 'env.NAME']
    const inside = names.filter((name) => name.startsWith(`${path}.`))
    const similar = nearest(path, inside.length > 0 ? inside : names) ?? ''
    const isNear = inside.length > 0 || 2 * distance(path, similar) <= path.length
    const advice = isNear ? `did you mean {${similar}}?` : 'see docs/definitions.md#placeholders'
    throw new DefinitionError(`{${placeholder}} is unknown; ${advice}`)
  }
  return applyFilters(Array.isArray(found) ? found.join(',') : found, names)
}

function isScalar(value: unknown): boolean {
  return value === null || ['string', 'number', 'bigint', 'boolean'].includes(typeof value)
}

/** The placeholders for a context, such as `id` and `all.shown.http`. They have at most three names. */
function namesIn(value: unknown, depth = 3): string[] {
  if (typeof value !== 'object' || value === null || depth === 0) return []
  return Object.entries(value).flatMap(([name, each]) =>
    isScalar(each) || each instanceof Words
      ? [name]
      : namesIn(Array.isArray(each) ? each[0] : each, depth - 1).map((inner) => `${name}.${inner}`),
  )
}

/**
 * Follows `a.0.b|filter` into a JSON value; `undefined` if there is no such member. `a.[b,c.d]` makes a list of several
 * members of `a`, or of each of its elements. With a `context`, names may contain placeholders: `data.{key}`.
 */
export function extract(value: unknown, given: string, context?: object): unknown {
  // Most paths are empty or one name, and each request follows several.
  if (given === '') return value
  if (isObject(value) && /^\w+$/.test(given)) return value[given]
  const [, owner = '', members] = /^(?:([^[]*)\.)?\[(.+)\]$/.exec(given) ?? []
  if (members !== undefined) return membersOf(extract(value, owner, context), members.split(','), context)
  const [path = '', ...names] = given.split(filterSign)
  let found = value
  for (const step of stepsOf(path, value)) {
    const name = context ? fillName(step, context) : step
    if (Array.isArray(found) && !/^\d+$/.test(name)) found = found.map((each) => extract(each, step, context))
    else if (typeof found !== 'object' || found === null || !(name in found)) return undefined
    else found = found[name as keyof typeof found]
  }
  return found === undefined || found === null
    ? found
    : applyFilters(found, context ? names.map((name) => fillName(name, context)) : names)
}

/** Matches a `|` outside of placeholders. */
const filterSign = /\|(?![^{]*\})/

export function withoutFilters(path: string): string {
  return path.split(filterSign, 1).join('')
}

/** Also reads the spellings of JSONPath and jq, `$.kvs[0].value` and `.value`, unless `value` has a field of that name. */
export function stepsOf(path: string, value: unknown): string[] {
  if (path === '') return []
  const steps = path.replace(/\[(\d+)\]/g, '.$1').split(/\.(?![^{]*\})/)
  const [root = ''] = steps
  return ['', '$', '$body'].includes(root) && !(root in Object(value)) ? steps.slice(1) : steps
}

function membersOf(owner: unknown, paths: readonly string[], context?: object): unknown {
  if (owner === undefined || owner === null) return owner
  const of = (each: unknown): unknown[] => paths.map((path) => extract(each, path.trim(), context) ?? null)
  return Array.isArray(owner) ? owner.map(of) : of(owner)
}

const filters: Readonly<Record<string, (value: unknown, argument: string) => unknown>> = {
  json: (value) => stringifyExact(value),
  unjson: (value) =>
    Array.isArray(value) ? value.map((each) => parsedExactly(String(each))) : parsedExactly(String(value)),
  lines: (value) =>
    String(value)
      .split('\n')
      .filter((line) => line !== ''),
  match: matched,
  not: (value) => value === false,
  base64: (value) => Buffer.from(String(value)).toString('base64'),
  unbase64: (value) => Buffer.from(String(value), 'base64').toString(),
}

const maxFilters = 10

function applyFilters(value: unknown, names: readonly string[]): unknown {
  // Each `json` doubles the quotes of the one before.
  if (names.length > maxFilters)
    throw new DefinitionError(`a value has ${names.length} filters; expected at most ${maxFilters}`)
  return names.reduce((current, given) => {
    const [name = ''] = given.split(':', 1)
    const filter = Object.hasOwn(filters, name) ? filters[name] : undefined
    if (filter === undefined)
      throw new DefinitionError(`the filter '${name}' is not one of ${Object.keys(filters).join(', ')}`)
    return filter(current, given.slice(name.length + 1))
  }, value)
}

/** With the pattern `Value: *`, the text `Value: 973` gives the number 973. A value that does not fit stays as it is. */
function matched(value: unknown, pattern: string): unknown {
  const [before = '', after, ...others] = pattern.split('*')
  if (after === undefined || others.length > 0)
    throw new DefinitionError(`the filter match has the pattern '${pattern}'; expected one *, as in 'match:Value: *'`)
  if (typeof value !== 'string' || !value.startsWith(before) || !value.slice(before.length).endsWith(after))
    return value
  return parsedExactly(value.slice(before.length, value.length - after.length))
}

/** The value of a JSON text; any other text as it is. So is `1.2 `, as the workload `append` writes such texts. */
export function parsed(text: string): unknown {
  if (/^\d+\.\d+ $/.test(text)) return text
  if (!/^\s*[-\d"[{tfn]/.test(text)) return text // Avoids the cost of an exception for a response such as `OK`.
  try {
    return JSON.parse(text)
  } catch {
    return text
  }
}

/** Like `parsed`, but an integer from 2^53 on becomes a bigint. `plain` is the result of `parsed`, if that is known. */
export function parsedExactly(text: string, plain = parsed(text)): unknown {
  return typeof plain !== 'string' && /\d{16}/.test(text) ? parseExact(text) : plain
}
