/** Finds the fields of Raft in a message, in any envelope. It also reports what it could not read, or read in two ways. */
import { isSecretName } from '../../base/secrets.ts'
import type { FieldRole, RaftMapping } from '../../interfaces/audit-settings.ts'
import { plain, Roles, valueAs, wholeNumber } from './roles.ts'

/** The fields of one message. `type` has a line for each field that names its kind. */
export interface Fields {
  type: string | undefined
  term: number | undefined
  group: string | undefined
  isPre: boolean | undefined
  isReply: boolean | undefined
  lastIndex: number | undefined
  lastTerm: number | undefined
  granted: boolean | undefined
  prevIndex: number | undefined
  prevTerm: number | undefined
  entries: readonly unknown[] | undefined
  entryTerm: undefined
  commit: number | undefined
  round: number | undefined
  success: boolean | undefined
  match: number | undefined
  refusedIndex: number | undefined
  entryCount: number | undefined
  snapshotIndex: number | undefined
  snapshotTerm: number | undefined
  /** The names of the objects around the term, as in `{ "AppendEntries": { "term": 1 } }`. */
  envelope: string
  /** The highest number in a field whose name has no role, but mentions a commit. */
  otherCommit: number | undefined
  /** The highest number in any field without a role. */
  otherNumber: number | undefined
  /** A field without a role is a boolean, which may be inverted, or a word such as `rejected`. */
  mayRefuse: boolean
  /** The path of a term or an index such as `"1a"`, which shows that `"20"` is not twenty. */
  hexadecimal: string | undefined
  /** The values that identify or date the call, such as the `id` of JSON-RPC. They say nothing about Raft. */
  callIds: readonly unknown[]
  /** The first other fields without a role. */
  readonly unread: Unread[]
  /** The number of objects that have a term together with a position, entries or an answer. */
  messageCount: number
}

export interface Unread {
  readonly path: string
  readonly value: unknown
  /** `data`: an object or a list of objects, such as a snapshot. `sealed`: it may hold entries or whole messages. */
  readonly shape: 'scalar' | 'data' | 'sealed'
}

/** A path that has occurred in a message. */
export interface Path {
  readonly names: readonly string[]
  readonly text: string
  readonly isGiven: boolean
  readonly mentionsCommit: boolean
  readonly namesCall: boolean
  readonly envelope: string
  readonly children: Map<string, Path>
  /** A guess is withdrawn once a message also has the field that the definition names. */
  role: FieldRole | undefined
  /** Its value has been something else than zero, `false` or empty. Schemas often have fields that are never set. */
  isUsed: boolean
}

/** Two fields that fit one role, and have different values. */
export interface Rivals {
  readonly role: FieldRole
  readonly paths: readonly [string, string]
}

/** The arguments of JSON-RPC and the events of Socket.IO are short lists. */
export const argumentLists = /^(params|args|arguments)$/i

const contentRoles = new Set<FieldRole | undefined>(['lastTerm', 'granted', 'prevIndex', 'entries', 'success', 'match'])
const refusals = /^(no$|not|reject|den|refus|fail|mismatch|conflict|stale)/i
const ofCalls =
  /^((correlation|corr|request|req|rpc|call|msg|message|trace|span)id|inreplyto|responseto|replytoid|traceparent|nonce|sentat)$/
const noIds: readonly unknown[] = []
const maxDepth = 8
const maxScalars = 32
/** Keys may be the user's data, so the number of remembered paths is limited. */
const maxPaths = 2_000

export class FieldFinder {
  readonly #roles: Roles
  readonly #root: Path
  #paths = 0
  #entryTermKey: string
  /** The paths of the fields of the last message, and its ambiguous roles. */
  readonly found: Path[] = []
  readonly rivals: Rivals[] = []

  constructor(given: RaftMapping['fields'] = {}) {
    this.#roles = new Roles(given)
    this.#root = this.#newPath(undefined, '')
    this.#entryTermKey = given.entryTerm === undefined ? 'term' : ''
  }

  fieldsOf(body: unknown): Fields {
    const fields = noFields()
    this.found.length = 0
    if (this.rivals.length > 0) this.rivals.length = 0
    if (typeof body === 'object' && body !== null) this.#visit(body, this.#root, fields)
    // A response may be only `true` or `false`.
    else if (typeof body === 'boolean') this.#visit({ success: body }, this.#root, fields)
    else if (body !== undefined) leaveUnread(this.#root, body, fields)
    return fields
  }

  /** The name of the field in which entries have their term, once an entry has shown it. */
  entryTermName: string | undefined

  termOfEntry(entry: unknown): number | undefined {
    if (typeof entry !== 'object' || entry === null) return undefined
    const fields = entry as Readonly<Record<string, unknown>>
    if (fields[this.#entryTermKey] === undefined) {
      const key = Object.keys(fields).find((each) => this.#roles.entryTermNames.includes(plain(each)))
      if (key === undefined) return undefined
      this.#entryTermKey = key
    }
    this.entryTermName = this.#entryTermKey
    return wholeNumber(fields[this.#entryTermKey])
  }

  /** Returns whether the object has content of a message whose term lies further out. */
  #visit(object: object, parent: Path, fields: Fields): boolean {
    let hasContent = false
    let term: { path: Path; value: unknown } | undefined
    for (const key of Object.keys(object)) {
      const value = (object as Readonly<Record<string, unknown>>)[key]
      const path = parent.children.get(key) ?? this.#newPath(parent, key)
      if (this.#take(path, value, fields)) {
        if (path.role === 'term') term = { path, value }
        // An envelope may have its own `ok`.
        hasContent ||= contentRoles.has(path.role) && key !== 'ok'
        continue
      }
      if (typeof value !== 'object' && (path.namesCall || (key === 'id' && isJsonRpc(object)))) {
        fields.callIds = [...fields.callIds, value]
        continue
      }
      const before = this.found.length
      const isEnvelope = !Array.isArray(value) || (value.length <= 2 && argumentLists.test(key))
      if (typeof value === 'object' && value !== null && isEnvelope && path.names.length < maxDepth)
        hasContent = this.#visit(value, path, fields) || hasContent
      if (this.found.length === before) leaveUnread(path, value, fields)
    }
    if (term === undefined || !hasContent) return hasContent
    fields.messageCount++
    // The term beside the content wins over that of an envelope.
    if (fields.envelope !== parent.text && !this.found.some(({ role, isGiven }) => role === 'term' && isGiven))
      this.#replace(term.path, wholeNumber(term.value), fields)
    return false
  }

  /** Returns whether the path has a role, and the value has its type. */
  #take(path: Path, raw: unknown, fields: Fields): boolean {
    const { role } = path
    const value = role && valueAs(role, raw)
    if (role === undefined || value === undefined) return false
    path.isUsed ||= Array.isArray(value) ? value.length > 0 : Boolean(value)
    const other = fields[role] === undefined ? undefined : this.found.find((each) => each.role === role)
    if (other === undefined) this.#set(path, value, fields)
    else if (other.isGiven !== path.isGiven) {
      if (path.isGiven) this.#replace(path, value, fields)
      const guessed = path.isGiven ? other : path
      guessed.role = undefined
    } else if (role === 'type' || role === 'group') this.#set(path, `${fields[role]}\n${value}`, fields)
    else {
      const better = betterOf(path, other)
      if (better === path) this.#replace(path, value, fields)
      if (better === undefined && value !== fields[role]) this.rivals.push({ role, paths: [other.text, path.text] })
    }
    return true
  }

  #replace(path: Path, value: unknown, fields: Fields): void {
    const at = this.found.findIndex(({ role }) => role === path.role)
    if (at >= 0) this.found.splice(at, 1)
    this.#set(path, value, fields)
  }

  #set(path: Path, value: unknown, fields: Fields): void {
    const slots: Record<FieldRole, unknown> = fields
    if (path.role !== undefined) slots[path.role] = value
    if (path.role === 'term') fields.envelope = path.envelope
    this.found.push(path)
  }

  #newPath(parent: Path | undefined, key: string): Path {
    const names = parent ? [...parent.names, plain(key)] : []
    const { role, isGiven = false } = this.#roles.of(names) ?? {}
    const envelope = parent?.text ?? ''
    const text = envelope === '' ? key : `${envelope}.${key}`
    const [mentionsCommit, namesCall] = [/commit/i.test(key), isCallId(key)]
    const path: Path = {
      names,
      text,
      role,
      isGiven,
      mentionsCommit,
      namesCall,
      envelope,
      isUsed: false,
      children: new Map(),
    }
    if (this.#paths++ < maxPaths) parent?.children.set(key, path)
    return path
  }
}

/** Whether a field, a header or a parameter has a name such as `requestId` or `X-Trace-Id`. */
export function isCallId(name: string): boolean {
  return ofCalls.test(plain(name.replace(/^x-/i, '')))
}

/** Chooses between two fields with one role. `undefined` if either may be meant. */
function betterOf(one: Path, other: Path): Path | undefined {
  const [outer, inner] = one.names.length < other.names.length ? [one, other] : [other, one]
  const isNested = outer.names.length < inner.names.length
  // The `success` of an envelope only says that the call arrived.
  if (one.role === 'success' && (isNested || outer.names.at(-1) === 'ok')) return inner
  if (one.role === 'success' && inner.names.at(-1) === 'ok') return outer
  if (isNested && (one.role === 'term' || one.isGiven)) return outer
  if (one.isUsed && other.isUsed) return undefined
  return one.isUsed ? one : other
}

function leaveUnread(path: Path, value: unknown, fields: Fields): void {
  fields.mayRefuse ||= typeof value === 'boolean' || (typeof value === 'string' && refusals.test(value))
  if (path.role && typeof value === 'string' && /(term|index)$/i.test(path.role) && /^\d*[a-f]$/i.test(value))
    fields.hexadecimal = path.text
  const number = wholeNumber(value)
  const highest = path.mentionsCommit ? 'otherCommit' : 'otherNumber'
  if (number !== undefined) fields[highest] = Math.max(number, fields[highest] ?? number)
  const shape = shapeOf(path, value)
  if (shape !== undefined && (fields.unread.length < maxScalars || (shape !== 'scalar' && path.names.length <= 3)))
    fields.unread.push({ path: path.text, value, shape })
}

/** JSON, Base64 or long hexadecimal. Ids and hashes in hexadecimal are shorter. */
const encoded = /^(?:[[{]\s*["[{\d].{6}|(?=.*[A-Z])(?=.*[a-z])(?=eyJ|.*[\d+=])[\w+/=-]{24,}$|[\da-fA-F]{80})/

/** `undefined` if the value is empty, or a short list of scalars. */
function shapeOf({ role, text }: Path, value: unknown): Unread['shape'] | undefined {
  if (value === null || value === undefined) return undefined
  if (typeof value === 'string' && value.length >= 8)
    return role === 'entries' ||
      (encoded.test(value.slice(0, 80)) && !isSecretName(text) && !/(id|hash|signature)$/i.test(text))
      ? 'sealed'
      : 'scalar'
  if (typeof value !== 'object') return 'scalar'
  const items: unknown[] = Array.isArray(value) ? value : Object.values(value)
  const [first] = items
  if (items.length === 0) return undefined
  if (role === 'entries' || (Array.isArray(value) && mayHaveTerm(first))) return 'sealed'
  return Array.isArray(value) && typeof first !== 'object' && items.length < 10 ? undefined : 'data'
}

function mayHaveTerm(value: unknown, depth = 0): boolean {
  if (typeof value === 'string') return encoded.test(value.slice(0, 80))
  if (typeof value !== 'object' || value === null || depth === maxDepth) return false
  return Object.entries(value).some(([key, item]) => /term/i.test(key) || mayHaveTerm(item, depth + 1))
}

export function noFields(): Fields {
  const none = undefined
  return {
    type: none,
    term: none,
    group: none,
    isPre: none,
    isReply: none,
    lastIndex: none,
    lastTerm: none,
    granted: none,
    prevIndex: none,
    prevTerm: none,
    entries: none,
    entryTerm: none,
    commit: none,
    round: none,
    success: none,
    match: none,
    refusedIndex: none,
    entryCount: none,
    snapshotIndex: none,
    snapshotTerm: none,
    envelope: '',
    otherCommit: none,
    otherNumber: none,
    mayRefuse: false,
    hexadecimal: none,
    callIds: noIds,
    unread: [],
    messageCount: 0,
  }
}

/** Version 1.0, which Go's net/rpc/jsonrpc uses, has no field `jsonrpc`. */
export function isJsonRpc(body: object): boolean {
  return 'jsonrpc' in body || ('method' in body && 'params' in body) || ('result' in body && 'error' in body)
}
