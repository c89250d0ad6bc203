/**
 * Reads ports of etcd-io/raft in JSON, with the table for etcd. A port may have changed anything, so each message must fit
 * its type, and the audit still learns the port's habits from its traffic.
 */
import { isObject } from '../../base/schema.ts'
import type { FieldRole, MessageKind, RaftMapping } from '../../interfaces/audit-settings.ts'
import type { WireMessage } from '../../interfaces/wire.ts'
import { type Fields, noFields } from './fields.ts'
import type { Label } from './labels.ts'
import { EtcdForms, etcdEntryTypes, etcdTypes, type Form } from './libraries.ts'
import { plain, valueAs, wholeNumber } from './roles.ts'

/** The fields of an object, by their names as `plain` spells them. */
type Parts = ReadonlyMap<string, { readonly path: string; readonly value: unknown }>

interface Type {
  /** etcd's name of the type. */
  readonly name: string
  /** As in the message. */
  readonly mark: string
  /** A `word` such as `vote` also occurs in other stores. */
  readonly spelling: 'name' | 'word' | 'number'
}

/** The fields of `raftpb.Message`. */
const etcdFields = new Set(
  'type msgtype to from term logterm index entries commit vote snapshot reject rejecthint context responses'.split(' '),
)
/** A message with the paper's name for one of these roles is left to the general reader. */
const ofRequests = ['lastIndex', 'lastTerm', 'prevIndex', 'prevTerm', 'isPre', 'isReply'] as const
const ofReplies = ['granted', 'success', 'match', 'isPre'] as const
const namesByWord = new Map(Object.values(etcdTypes).map((name) => [wordOf(name), name]))
const maxMarks = 1_000

export class EtcdPorts {
  readonly #given: NonNullable<RaftMapping['fields']>
  readonly #forms = new EtcdForms()
  readonly #types = new Map<string, Type | undefined>()
  /** By etcd's name: the mark of each type that was read. */
  readonly #marks = new Map<string, string>()
  readonly #paperTypes = new Set<string>()
  /** The fields of etcd that a message had, and those whose absence was read as zero before that. */
  readonly #seen = new Set<string>()
  readonly #presumed = new Set<string>()
  /** The first numbered type with which no cluster of etcd begins. */
  #oddOpening: string | undefined
  #isRefuted = false
  /** The mark of a message which shows that earlier ones may have been misread. */
  misfit: string | undefined
  /** By kind: the paths of the fields that were read. */
  readonly paths = new Map<MessageKind, Form[1]>()

  constructor(given: RaftMapping['fields'] = {}) {
    this.#given = given
  }

  /** `found` has the fields with usual names. Returns `undefined` if the message is not that of a port. */
  read(wire: WireMessage, label: Label, found: Fields): { kind: MessageKind; fields: Fields } | undefined {
    const type = this.#isRefuted || found.messageCount > 1 ? undefined : this.#typeOf(label, found)
    if (type === undefined || this.#paperTypes.has(type.name)) return undefined
    const isReply = type.name.endsWith('Resp')
    if ((isReply ? ofReplies : ofRequests).some((role) => found[role] !== undefined)) {
      this.#paperTypes.add(type.name)
      const wasMisread = isReply && this.#marks.has(type.name) && this.#presumed.has('reject')
      return wasMisread || type.spelling === 'number' ? this.#refute(type) : undefined
    }
    const parts = partsOf(wire.body, found.envelope)
    const message = summaryOf(type, parts, found)
    const isPlain = [...parts.keys()].every((name) => etcdFields.has(name))
    if (this.#marks.size === 0 && !this.#opens(type, message, { hasLogTerm: parts.has('logterm'), isPlain }))
      return undefined
    if (!fits(type, message) || (this.#marks.get(type.name) ?? type.mark) !== type.mark) return this.#refute(type)
    const [kind, paths] = this.#forms.of(wire, message)
    if (type.name === '' || (kind !== 'other' && !found.term)) return undefined
    this.#marks.set(type.name, type.mark)
    for (const name of parts.keys()) if (etcdFields.has(name)) this.#seen.add(name)
    const fields = otherFields(found, parts)
    if (!this.#fill(fields, [kind, paths], { found, parts, isPlain })) return this.#refute(type)
    return { kind, fields: withCaution(fields, type, message) }
  }

  /**
   * Whether a first message shows a port. A cluster begins with an election, or with the entries of its founder. Faults
   * begin to read at any time, so another opening only makes the numbers too uncertain for the audit.
   */
  #opens(
    { mark, name, spelling }: Type,
    { entries, term }: Summary,
    shape: { hasLogTerm: boolean; isPlain: boolean },
  ): boolean {
    const isOpening = name === 'MsgVote' || name === 'MsgPreVote' || (name === 'MsgApp' && entries.length > 0)
    if (spelling === 'number' && !isOpening) {
      if (term) this.#oddOpening ??= mark
      return false
    }
    if (shape.hasLogTerm && spelling === 'number') this.misfit = this.#oddOpening
    const isFirst = this.#oddOpening === undefined && this.#paperTypes.size === 0
    return shape.hasLogTerm || (isFirst && isOpening && shape.isPlain && spelling !== 'word')
  }

  /**
   * An absent field is zero, unless an unknown field may stand for it. Returns false if an earlier message was taken to
   * omit such a field: after `{ agrees: true }`, a reply without `reject` was no grant.
   */
  #fill(fields: Fields, [kind, paths]: Form, from: { found: Fields; parts: Parts; isPlain: boolean }): boolean {
    const slots: Record<FieldRole, unknown> = fields
    const read: Partial<Record<FieldRole, string>> = this.paths.get(kind) ?? {}
    for (const [role, path] of Object.entries(paths) as [FieldRole, string][]) {
      slots[role] = from.found[role]
      if (slots[role] !== undefined || role in this.#given || kind === 'other') continue
      const name = plain(path)
      const part = from.parts.get(name)
      if (part === undefined && kind === 'snapshot') continue
      if (part === undefined && !this.#seen.has(name)) {
        if (!from.isPlain && this.#presumed.has(name)) return false
        if (!from.isPlain) continue
        this.#presumed.add(name)
      }
      const value = valueAs(role, part?.value ?? (role === 'entries' ? [] : 0))
      const isNegated = path.startsWith('!')
      slots[role] = isNegated && value !== undefined ? !value : value
      read[role] = part ? `${isNegated ? '!' : ''}${part.path}` : (read[role] ?? path)
    }
    this.paths.set(kind, read)
    return true
  }

  #typeOf({ isGiven, isPre, isReply, name = '', topic }: Label, { type = '' }: Fields): Type | undefined {
    if (isGiven) return this.#named(`${isPre ? 'pre-' : ''}${topic}${isReply ? '-reply' : ''}`)
    const marks = [name.slice(name.lastIndexOf('/') + 1), ...type.split('\n')]
    return marks.map((mark) => this.#named(mark)).findLast(Boolean)
  }

  #named(mark: string): Type | undefined {
    if (this.#types.has(mark)) return this.#types.get(mark)
    const type = typeNamed(mark)
    if (this.#types.size < maxMarks) this.#types.set(mark, type)
    return type
  }

  #refute({ mark }: Type): undefined {
    this.#isRefuted = true
    if (this.#marks.size > 0) this.misfit = mark
  }
}

/** Whether an item of a list is a message of a port. An entry may have a type and a term too, but has no receiver. */
export function isOfPort(item: unknown, { envelope, type }: Fields): boolean {
  const known = type?.split('\n').map(typeNamed).findLast(Boolean)
  return known !== undefined && (known.spelling === 'name' || partsOf(item, envelope).has('to'))
}

/** A number that etcd never sends has an empty name. */
function typeNamed(mark: string): Type | undefined {
  const number = wholeNumber(mark)
  if (number !== undefined) return { name: etcdTypes[number] ?? '', mark, spelling: 'number' }
  const name = namesByWord.get(wordOf(mark))
  return name === undefined ? undefined : { name, mark, spelling: /msg/i.test(mark) ? 'name' : 'word' }
}

/** `MsgAppResp`, `MSG_APP_RESP`, `appResp` and the `MsgAppendResponse` of raft-rs all become `appresp`. */
function wordOf(mark: string): string {
  return plain(mark)
    .replace(/^(messagetype)?(msg)?(request)?/, '')
    .replace(/^(app)end(?:entries)?|^(snap)shot|^(prop)ose/, '$1$2$3')
    .replace(/(response|reply)$/, 'resp')
}

/** The fields of the object at this path, and the position of its snapshot. */
function partsOf(body: unknown, envelope = ''): Parts {
  const keys = envelope === '' ? [] : envelope.split('.')
  const object = keys.reduce((value, key): unknown => Object(value)[key], body)
  const entries = isObject(object) ? Object.entries(object) : []
  const parts = new Map(entries.map(([key, value]) => [plain(key), { path: [...keys, key].join('.'), value }]))
  const snapshot = parts.get('snapshot')
  const metadata = snapshot && partsOf(body, snapshot.path).get('metadata')
  for (const [name, part] of metadata ? partsOf(body, metadata.path) : [])
    if ((name === 'index' || name === 'term') && wholeNumber(part.value)) parts.set(`snapshot${name}`, part)
  return parts
}

type Summary = ReturnType<typeof summaryOf>

/** The values that decide the form of a message, under etcd's names. */
function summaryOf({ name }: Type, parts: Parts, { entries = [], snapshotIndex, term }: Fields) {
  const numberIn = (field: string): number => wholeNumber(parts.get(field)?.value) ?? 0
  return {
    type: name,
    term,
    index: numberIn('index'),
    logTerm: numberIn('logterm'),
    entries,
    snapshot: { index: snapshotIndex ?? numberIn('snapshotindex') },
    reject: valueAs('success', parts.get('reject')?.value) === true,
    rejectHint: numberIn('rejecthint'),
  }
}

/** Whether etcd could send this content with this type. It cannot if a port numbers its types or its entries differently. */
function fits({ name, spelling }: Type, { entries, index, logTerm, reject, snapshot }: Summary): boolean {
  if (reject && !name.endsWith('Resp')) return false
  if (name === 'MsgSnap') return snapshot.index > 0 || spelling !== 'number'
  if (snapshot.index > 0) return false
  if (name !== 'MsgApp') return entries.length === 0 || (/^Msg(Prop|ReadIndex)/.test(name) && logTerm === 0)
  if (entries.length === 0) return spelling === 'name' || index <= 0 || logTerm > 0
  return (wholeNumber(partsOf(entries[0]).get('index')?.value) ?? index + 1) === index + 1
}

/** What a message has beside the fields of etcd, such as its group. */
function otherFields(found: Fields, parts: Parts): Fields {
  const { callIds, commit, envelope, group, hexadecimal, otherCommit, round, type } = found
  const known = [...parts].flatMap(([name, { path }]) => (etcdFields.has(name) ? `${path}.` : []))
  const unread = found.unread.filter(({ path }) => !known.some((each) => `${path}.`.startsWith(each)))
  const numbers = unread.flatMap(({ value }) => wholeNumber(value) ?? [])
  const otherNumber = numbers.length > 0 ? Math.max(...numbers) : undefined
  return { ...noFields(), callIds, commit, envelope, group, hexadecimal, otherCommit, otherNumber, round, type, unread }
}

/** Allows for the usual changes of ports. */
function withCaution(fields: Fields, { name, spelling }: Type, { index, logTerm, rejectHint }: Summary): Fields {
  // Without a lower hint beside it, the index of a refusal may itself be the hint.
  if (fields.refusedIndex === index && (rejectHint <= 0 || rejectHint >= index)) fields.refusedIndex = undefined
  // With the term of its entry, an index may only be the end of the follower's log.
  if (fields.match !== undefined && logTerm > 0) fields.lastTerm = logTerm
  // The reply to a heartbeat may acknowledge entries.
  if (name === 'MsgHeartbeatResp' && index > 0) fields.lastIndex = index
  if (spelling === 'number' && fields.entries?.some(changeIn))
    fields.entries = fields.entries.map((entry) => ({ ...Object(entry), kind: changeIn(entry) }))
  return fields
}

/** The name of a numbered type of entry that changes the members. */
function changeIn(entry: unknown): string | undefined {
  const parts = partsOf(entry)
  const number = wholeNumber((parts.get('type') ?? parts.get('entrytype'))?.value)
  return number ? etcdEntryTypes[number] : undefined
}
