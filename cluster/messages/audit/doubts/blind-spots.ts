/** Lists the rules that the audit did not check in full, with the reason and the line of a definition that changes it. */

import type { FieldRole, MessageRule, RaftMapping } from '../../../interfaces/audit-settings.ts'
import type { KindSummary, RaftReader } from '../../../messages/raft/reader.ts'
import { rolesOfKind, valueAs } from '../../../messages/raft/roles.ts'
import { type Assumptions, assumptionsOf, type Doubt, type Fix, type Habits, helpful, needing } from './assumptions.ts'
import { auditLine } from './audit-line.ts'

export interface BlindSpot {
  /** A clause. */
  readonly why: string
  /** Absent if it holds for the whole run. */
  readonly fromUs?: number
  /** Absent if it holds until the end. */
  readonly toUs?: number
  /** The rules that were off, and those that stayed on but may have missed violations. */
  readonly rules: readonly MessageRule[]
  readonly weakened: readonly MessageRule[]
  /** A sentence. Absent if no setting helps. */
  readonly advice?: string
  /** The settings that the advice proposes, which it quotes as their `auditLine`. */
  readonly mapping?: RaftMapping
}

type Advice = Pick<BlindSpot, 'advice' | 'mapping'>

export function blindSpots(assumptions: Assumptions, checked: readonly MessageRule[], reader: RaftReader): BlindSpot[] {
  const end = Number.POSITIVE_INFINITY
  const weakened = [...assumptions.weakened.values()]
  const ofTerms = missingTerms(assumptions.habits, reader)
  if (ofTerms) weakened.push({ rules: needing('positions'), doubt: ofTerms })
  const all = checked.flatMap((rule): { rule: MessageRule; isOff: boolean; doubt: Doubt }[] => {
    const doubt = assumptions.doubtAt(end, assumptionsOf(rule))
    const off = doubt ? [{ rule, isOff: true, doubt }] : []
    if (doubt && doubt.fromUs === undefined) return off
    const others = [
      assumptions.doubtAt(end, helpful[rule] ?? []) ?? [],
      weakened.flatMap(({ rules, doubt }) => (rules.includes(rule) ? doubt : [])),
    ]
    return [...off, ...others.flat().map((doubt) => ({ rule, isOff: false, doubt }))]
  })
  return [...Map.groupBy(all, ({ doubt }) => doubt.why)].map(([why, items]) => {
    const { fromUs, fix } = items[0]?.doubt ?? {}
    const isMapped = assumptions.habits.isLibrary && fix !== undefined && 'roles' in fix
    return {
      why,
      ...(fromUs !== undefined && { fromUs }),
      rules: items.flatMap(({ rule, isOff }) => (isOff ? rule : [])),
      weakened: items.flatMap(({ rule, isOff }) => (isOff ? [] : rule)),
      ...(fix && !isMapped && adviceFor(fix, reader)),
    }
  })
}

/** The period in which majorities were counted against several configurations, unless their rules were off by then. */
export function uncertainty(
  assumptions: Assumptions,
  checked: readonly MessageRule[],
  period: { readonly fromUs: number; readonly toUs: number } | undefined,
): BlindSpot[] {
  if (period === undefined) return []
  const isOn = (rule: MessageRule): boolean =>
    checked.includes(rule) && assumptions.doubtAt(period.fromUs, assumptionsOf(rule)) === undefined
  const weakened = needing('members').filter(isOn)
  return weakened.length === 0 ? [] : [{ why: 'the voters were uncertain', ...period, rules: [], weakened }]
}

/** The blind spot of a run in which no message was understood. `gap` says why some were not decoded. */
export function blindness(rules: readonly MessageRule[], reader: RaftReader, gap: string | undefined): BlindSpot {
  const [other] = reader.summary()
  const off = { rules, weakened: [] }
  if (gap !== undefined) {
    const advice = gap.includes('messages.proto')
      ? 'Add `messages: { proto: FILE.proto }`'
      : 'See docs/audit.md#formats'
    return { ...off, why: `it understood none of the messages between the nodes, as ${gap}`, advice }
  }
  if (other === undefined) return { ...off, why: 'no message between the nodes was recorded' }
  const { fields, label } = reader.read(other.example)
  const hasNumbers = [...other.unread.values()].some((value) => valueAs('term', value) !== undefined)
  const fix: Fix =
    fields.term !== undefined ? { label: label.name } : hasNumbers ? { roles: ['term'] } : { decodes: true }
  return { ...off, why: 'it understood none of the messages between the nodes', ...adviceFor(fix, reader) }
}

function missingTerms({ hasEntryTerms, lacksEntryTerms }: Habits, { termPosition }: RaftReader): Doubt | undefined {
  const fix = { roles: ['entryTerm'] } as const
  if (!hasEntryTerms) return { why: 'no entry had a term', fix }
  if (termPosition?.hasUnread || (termPosition?.hasArrays && lacksEntryTerms))
    return { why: 'the term of some entries was not found', fix }
  return lacksEntryTerms ? { why: 'some entries had no term' } : undefined
}

function adviceFor(fix: Fix, reader: RaftReader): Advice {
  if ('decodes' in fix) return { advice: 'Unpack them with `messages: { decode: FILE }` (docs/audit.md#other-formats)' }
  if ('hasOneGroup' in fix)
    return proposing({ fields: { group: false } }, (line) => `If there is only one group, add ${line}`)
  if ('roles' in fix && fix.roles[0] === 'entryTerm' && reader.termPosition?.hasArrays)
    return adviceOnPosition(reader.termPosition.position)
  if ('roles' in fix) return adviceOnFields(fix.roles, reader)
  if (fix.label === undefined)
    return proposing({ fields: { type: 'FIELD' } }, (line) => `Name the field that tells their kind with ${line}`)
  return proposing({ kinds: { [fix.kind ?? 'other']: fix.label } }, (line) =>
    fix.kind === undefined
      ? `If they are no part of Raft, add ${line}. Otherwise list them under their kind`
      : `If they are plain messages of the kind ${fix.kind}, add ${line}`,
  )
}

function proposing(mapping: RaftMapping, sentence: (line: string) => string): Advice {
  return { advice: sentence(auditLine(mapping)), mapping }
}

function adviceOnPosition(position: number | undefined): Advice {
  return proposing({ fields: { entryTerm: position ?? 'POSITION' } }, (line) =>
    position === undefined
      ? `If the arrays have a term, add ${line}, counting from 0`
      : `If an entry has its term at position ${position}, add ${line}`,
  )
}

/** Fills in the field of a role if only one is likely. */
function adviceOnFields(roles: readonly FieldRole[], reader: RaftReader): Advice {
  const kinds = reader.summary()
  const all = roles.map((role) => {
    const own = kinds.findLast(({ kind }) => kind === kindWith(role))
    const { fields, unread } = own ?? kinds.find(({ kind }) => kind === 'other') ?? {}
    return { role, guess: fields?.[role], paths: reader.rivals.get(role) ?? candidates(role, unread) }
  })
  const missing = all.filter(({ guess }) => guess === undefined)
  const wanted = (missing.length > 0 ? missing : all).map(({ role, guess, paths }) => ({
    role,
    // Only a guess of `success` becomes more certain if the definition repeats it.
    paths: role === 'success' && guess !== undefined ? [...new Set([guess, ...paths])] : paths,
  }))
  const fields = Object.fromEntries(wanted.map(({ role, paths }) => [role, paths.length === 1 ? paths[0] : 'FIELD']))
  const choices = new Set(wanted.flatMap(({ paths }) => (paths.length === 1 ? [] : paths)))
  const lead = wanted.every(({ role }) => fields[role] === role)
    ? 'If the fields mean what docs/audit.md says, confirm them'
    : wanted.some(({ paths }) => paths.length > 0)
      ? 'Name the fields'
      : 'If the messages have such fields, name them'
  const choice = choices.size === 0 ? '' : `. FIELD may be ${[...choices].join(' or ')}`
  return proposing({ fields }, (line) => `${lead}, as in ${line}${choice}`)
}

function kindWith(role: FieldRole): string | undefined {
  if (role === 'success' || role === 'round') return 'append-reply'
  return Object.entries(rolesOfKind).find(([, roles]) => roles.includes(role))?.[0]
}

const ofRouting = /(^|\.)(from|to|src|dest)$|id$/i
/** `port`, `reply_port` and `responsePort`, but not `support`. */
const ofPort = /(^|[^a-zA-Z])(port|PORT)|Port/
/** Fields that mean something else than any role: an inverted flag, or a position that the follower asks for. */
const misleading = /reject|den[iy]|fail|next|conflict|hint|chunk|offset/i
const ofPosition = /(index|idx|term|last)[^.]*$/i
const maxCandidates = 6

function candidates(role: FieldRole, unread: KindSummary['unread'] = new Map()): string[] {
  if (role === 'entryTerm') return []
  const typed = [...unread].flatMap(([path, value]) =>
    valueAs(role, value) === undefined || [ofRouting, ofPort, misleading].some((names) => names.test(path)) ? [] : path,
  )
  const isOfTerm = (name: string): boolean => /term|epoch/i.test(name)
  const named = typed.filter((path) => isOfTerm(path) === isOfTerm(role))
  const likely = named.length > 0 || typed.length === 1 ? named : typed
  // A long list comes from a map, such as the sessions of clients, and differs from run to run.
  const few = likely.length <= maxCandidates ? likely : likely.filter((path) => ofPosition.test(path))
  return few.length <= maxCandidates ? few : []
}
