/** Finds the unread fields whose values behave as a role demands. A name only breaks ties. */

import { isObject } from '../../../base/schema.ts'
import type { FieldRole, MessageKind } from '../../../interfaces/audit-settings.ts'
import type { Unread } from '../../../messages/raft/fields.ts'
import { endOf, termOf } from '../../../messages/raft/positions.ts'
import type { RaftMessage } from '../../../messages/raft/reader.ts'
import { valueAs, wholeNumber } from '../../../messages/raft/roles.ts'
import type { Sample } from './samples.ts'

/** A sample in which the field is a number or a flag. */
interface Seen extends Sample {
  readonly value: number
  readonly term: number
  /** The same field in another message. */
  readonly valueIn: (other: RaftMessage | undefined) => number | undefined
}

interface Test {
  readonly kinds: readonly MessageKind[]
  /** The names that suggest the role. */
  readonly named: RegExp
  readonly fits: (seen: readonly Seen[], all: readonly Sample[]) => boolean
}

const [ofIndex, ofTerm] = [/index|idx|len/i, /term|epoch/i]
const ofYes = /agree|vote|yes|grant|ok|accept|stor|succe|approv|result/i
const votes: MessageKind[] = ['vote', 'pre-vote']
/** Names of addresses, of inverted flags, and of positions that a follower asks for. */
const misleading =
  /(^|\.)(from|to|src|dest)$|id$|(^|[^a-z])port|(reply|response)port|reject|den[iy]|fail|next|conflict|hint|chunk|offset/i

const tests: Readonly<Partial<Record<FieldRole, Test>>> = {
  term: {
    kinds: ['other'],
    named: /term|epoch|generation|ballot/i,
    // A term changes seldom, and only grows.
    fits: (seen) =>
      mostly(0.95, seen, (each) => each.value >= (each.valueIn(each.previous) ?? 0)) &&
      mostly(0.6, seen, (each) => each.value === (each.valueIn(each.previous) ?? each.value)) &&
      seen.some(({ value }) => value > 0),
  },
  isPre: {
    kinds: ['vote'],
    named: /pre|trial|probe/i,
    fits: (seen) => winners(seen).some(({ value }) => value === 0) && seen[0]?.value === 1 && varies(seen),
  },
  lastIndex: { kinds: votes, named: ofIndex, fits: (seen) => continues(winners(seen), 'prevIndex') },
  lastTerm: {
    kinds: votes,
    named: ofTerm,
    fits: (seen) => areEntryTerms(seen) && seen.some(isOlder) && continues(winners(seen), 'prevTerm'),
  },
  granted: {
    kinds: ['vote-reply'],
    named: ofYes,
    fits: (seen, all) => agreesWithTerms(seen) && electsLeaders(seen, all),
  },
  success: {
    kinds: ['append-reply'],
    named: ofYes,
    // Most replies accept, so an inverted flag fails.
    fits: (seen) =>
      agreesWithTerms(seen) && seen.reduce((sum, { value, weight }) => sum + (value ? weight : -weight), 0) > 0,
  },
  prevIndex: {
    kinds: ['append'],
    named: ofIndex,
    // The next append begins at most at the end of the previous one, and usually there.
    fits: (seen) =>
      mostly(0.85, steps(seen), ({ by, entries }) => by <= entries) &&
      mostly(
        0.3,
        steps(seen).filter(({ entries }) => entries > 0),
        ({ by, entries }) => by === entries,
      ),
  },
  prevTerm: {
    kinds: ['append'],
    named: ofTerm,
    fits: (seen) =>
      areEntryTerms(seen) &&
      seen.some(isOlder) &&
      seen.every(({ message, value }) => value <= (message.entryTerms[0] || value)) &&
      mostly(0.3, seen.slice(4), (each) => !isOlder(each)),
  },
  entryTerm: {
    kinds: ['append'],
    named: ofTerm,
    fits: (seen) => areEntryTerms(seen) && seen.every(({ message, value }) => value >= (message.fields.prevTerm ?? 1)),
  },
  commit: {
    kinds: ['append'],
    named: /commit|stable/i,
    // New entries are sent before they are committed, and the commit index catches up with them.
    fits: (seen) =>
      mostly(0.95, steps(seen), ({ by }) => by >= 0) &&
      mostly(
        0.5,
        seen.filter(({ message }) => message.entryTerms.length),
        ({ message, value }) => value < endOf(message),
      ) &&
      mostly(0.2, seen, ({ message, value }) => value === message.fields.prevIndex),
  },
  match: {
    kinds: ['append-reply'],
    named: ofIndex,
    fits: (seen) => {
      const ofEntries = seen.filter(({ message, request }) => message.isYes && request?.entryTerms.length)
      return ofEntries.length > 0 && mostly(0.4, ofEntries, ({ request, value }) => request && value === endOf(request))
    },
  },
  refusedIndex: {
    kinds: ['append-reply'],
    named: ofIndex,
    fits: (seen) => {
      const refusals = seen.filter(({ message }) => message.isYes === false)
      return refusals.length > 0 && mostly(0.6, refusals, ({ request, value }) => value === request?.fields.prevIndex)
    },
  },
  snapshotIndex: {
    kinds: ['snapshot'],
    named: ofIndex,
    fits: (seen) => seen.every(({ value }) => value > 0) && continues(seen, 'prevIndex'),
  },
  snapshotTerm: {
    kinds: ['snapshot'],
    named: ofTerm,
    fits: (seen) => areEntryTerms(seen) && continues(seen, 'prevTerm'),
  },
}

/** The fields whose values fit the role, by the end of their path. */
export function candidates(role: FieldRole, all: readonly Sample[]): string[] {
  if (role === 'entries') return lists(all)
  const test = tests[role]
  if (test === undefined) return []
  // A message has only one term.
  const samples = all.filter(
    ({ message: { fields, kind } }) => test.kinds.includes(kind) && (role !== 'term' || fields.term === undefined),
  )
  const valuesOf = (message: RaftMessage) => unreadOf(message, role)
  const read = samples.map((sample) => ({ sample, values: valuesOf(sample.message) }))
  const typed = [...new Set(read.flatMap(({ values }) => [...values.keys()]))].flatMap((name) => {
    const valueIn = (message: RaftMessage | undefined) => message && numberOf(role, valuesOf(message).get(name))
    const having = read.filter(({ values }) => values.has(name))
    const seen = having.flatMap(({ sample, values }) => {
      const value = numberOf(role, values.get(name))
      return value === undefined ? [] : { ...sample, value, valueIn, term: sample.message.fields.term ?? Infinity }
    })
    return seen.length === having.length ? { name, seen } : []
  })
  // The values cannot tell which of two changing flags is the answer, as one may be inverted.
  if (valueAs(role, true) === true && typed.filter(({ seen }) => varies(seen)).length > 1) return []
  const hasOneTerm = (seen: readonly Seen[]) => new Set(seen.map(({ term }) => term)).size === 1
  const fitting = typed.filter(({ name, seen }) => {
    if (misleading.test(name) || seen.some(({ value }) => value < -1 || value > 1e9) || namesNode(seen)) return false
    // All kinds of messages have the term.
    if (
      role === 'term' &&
      typed.some((other) => varies(other.seen) && other.seen.length * 0.9 > seen.length && test.named.test(other.name))
    )
      return false
    if (role === 'term' && seen.length * 2 < samples.length) return false
    const mayBeConstant =
      test.named.test(name) &&
      hasOneTerm(seen) &&
      !typed.some((other) => varies(other.seen) && test.fits(other.seen, all) && !namesNode(other.seen))
    return (varies(seen) || mayBeConstant) && test.fits(seen, all)
  })
  const named = fitting.filter(({ name }) => test.named.test(name))
  return (named.length > 0 ? named : fitting).map(({ name }) => name)
}

/** The unread values of a message, by their path within its envelope. Each kind may have its own envelope around the term. */
export function unreadOf({ fields }: RaftMessage, role: FieldRole): Map<string, unknown> {
  const [entry] = fields.entries ?? []
  if (role === 'entryTerm') return new Map(isObject(entry) ? Object.entries(entry) : [])
  const prefix = role === 'term' ? /^.*\.(?=\D[^.]*$)/ : `${fields.envelope}.`
  const nameOf = (path: string) =>
    typeof prefix === 'string' && !path.startsWith(prefix) ? path : path.replace(prefix, '')
  const outerLast = withoutStoredKeys(fields.unread).toSorted((a, b) => b.path.length - a.path.length)
  return new Map(outerLast.map(({ path, value }) => [nameOf(path), value]))
}

/** A snapshot may hold the store's data as an object. The keys of a test show which one that is. */
function withoutStoredKeys(unread: readonly Unread[]): readonly Unread[] {
  const maps = unread.flatMap(({ path }) => /^(.+?\.)(k\d+(\.|$)|faultline-|recovery-probe)/.exec(path)?.[1] ?? [])
  return unread.filter(({ path }) => !maps.some((map) => path.startsWith(map)))
}

function numberOf(role: FieldRole, value: unknown): number | undefined {
  if (valueAs(role, true) === true) return valueAs(role, value) === undefined ? undefined : Number(valueAs(role, value))
  return wholeNumber(value)
}

/** Lists of entries differ from append to append, and each item has a term. */
function lists(samples: readonly Sample[]): string[] {
  const appends = samples.filter(({ message: { kind, label } }) => kind === 'append' || label.topic === 'append')
  const read = appends.map(({ message }) => ({ message, values: unreadOf(message, 'entries') }))
  return [...new Set(read.flatMap(({ values }) => [...values.keys()]))].filter((name) => {
    const having = read.filter(({ values }) => values.has(name))
    const areEntries = having.every(({ message: { fields }, values }) => {
      const list = values.get(name)
      const isOfTerm = (value: unknown) => (wholeNumber(value) ?? Infinity) <= (fields.term ?? 0)
      return (
        Array.isArray(list) &&
        list.every((item) => typeof item === 'object' && Object.values(item ?? {}).some(isOfTerm))
      )
    })
    return areEntries && new Set(having.map(({ values }) => JSON.stringify(values.get(name)))).size > 1
  })
}

function varies(seen: readonly Seen[]): boolean {
  return seen.some(({ value }) => value !== seen[0]?.value)
}

/** Whether the value is the number of the sender or of the receiver. */
function namesNode(seen: readonly Seen[]): boolean {
  return (['from', 'to'] as const).some((end) => {
    const offsets = new Set(seen.map(({ message, value }) => value - Number(message.wire[end].replace(/\D/g, ''))))
    return varies(seen) && offsets.size === 1
  })
}

/** Holds for an empty list. */
function mostly<Item>(share: number, items: readonly Item[], holds: (item: Item) => unknown): boolean {
  return items.filter(holds).length >= share * items.length
}

function isOlder({ term, value }: Seen): boolean {
  return value < term
}

function areEntryTerms(seen: readonly Seen[]): boolean {
  return seen.every(({ term, value }) => value <= term)
}

/** A reply with a higher term than its request is a refusal. */
function agreesWithTerms(seen: readonly Seen[]): boolean {
  return seen.every(
    ({ message: { fields, request }, value }) => !value || (fields.term ?? 0) <= (request?.fields.term ?? Infinity),
  )
}

/** Whether each leader got a yes, which is not so with an inverted flag. Without leaders, no reply may be a no. */
function electsLeaders(seen: readonly Seen[], all: readonly Sample[]): boolean {
  const ofLeaders = all.filter(({ message: { kind } }) => kind === 'append' || kind === 'heartbeat')
  const leaders = new Set(ofLeaders.map(({ message: { fields, wire } }) => `${wire.from} ${fields.term}`))
  const byCandidate = Map.groupBy(seen, ({ message }) => `${message.wire.to} ${termOf(message)}`)
  const won = [...byCandidate].filter(([candidate]) => leaders.has(candidate))
  if (won.length === 0) return seen.every(({ value }) => value)
  return mostly(0.8, won, ([, replies]) => replies.some(({ value }) => value))
}

/** The vote requests whose sender then led their term. */
function winners(seen: readonly Seen[]): Seen[] {
  return seen.filter(({ nextAppend, term }) => nextAppend?.fields.term === term)
}

/** Whether the next append on the link follows the position that the field names. */
function continues(seen: readonly Seen[], role: 'prevIndex' | 'prevTerm'): boolean {
  const followed = seen.filter(
    ({ nextAppend, term }) => nextAppend?.fields.term === term && nextAppend.fields[role] !== undefined,
  )
  const isFollowed = ({ nextAppend, value }: Seen) => nextAppend?.fields[role] === value
  // Without such an append, only a single message and its names are left.
  return followed.length === 0 ? seen.length === 1 : mostly(0.5, followed, isFollowed)
}

/** How much the field has grown since the previous append of the same term, and the number of entries in that one. */
function steps(seen: readonly Seen[]): { by: number; entries: number }[] {
  return seen.flatMap(({ previous, term, value, valueIn }) => {
    const before = valueIn(previous)
    return before === undefined || previous?.fields.term !== term
      ? []
      : { by: value - before, entries: previous.entryTerms.length }
  })
}
