/**
 * Words all advice of the audit. A setting is proposed only if the values in the messages support it, and if a reader
 * with that setting reads the sampled messages as the advice says. `calibration/shapes/advice.test.ts` pastes each line.
 */
import type { AuditSettings, FieldRole, MessageKind, RaftMapping } from '../../../interfaces/audit-settings.ts'
import { hasFlag, unreadParts } from '../../../messages/raft/kinds.ts'
import { type KindSummary, type RaftMessage, RaftReader } from '../../../messages/raft/reader.ts'
import { rolesOfKind } from '../../../messages/raft/roles.ts'
import { isBareReply } from '../../raft/bare-replies.ts'
import type { Fix } from '../assumptions/assumptions.ts'
import { auditLine, withProposals } from './audit-line.ts'
import { candidates } from './candidates.ts'
import { kindAdvice } from './kind-field.ts'
import type { Sample } from './samples.ts'

/** Each reason to propose a setting. The law of advice must see each of them. */
export const proposalForms = ['fields', 'confirmation', 'position', 'one-group', 'other', 'kind', 'plain-kind'] as const

export interface Proposal {
  readonly form: (typeof proposalForms)[number]
  /** When the setting is right, as the start of a sentence. */
  readonly condition: string
  readonly mapping: RaftMapping
}

export interface Advice {
  /** A sentence. Absent if no setting helps. */
  readonly advice?: string
  readonly proposal?: Proposal
  /** The line that the advice quotes. It has the settings of the definition and all proposals of the run. */
  readonly line?: string
  /** The words of the advice before that line. */
  readonly lead?: string
}

const mayHoldState = /snap|state|image|data|log|entr|store|kv|map|pack/i

export class Adviser {
  readonly #settings: AuditSettings
  readonly #reader: RaftReader
  readonly #samples: readonly Sample[]
  readonly #accepted: RaftMapping[] = []

  constructor(settings: AuditSettings, reader: RaftReader, samples: readonly Sample[]) {
    this.#settings = settings
    this.#reader = reader
    this.#samples = samples
  }

  /** Advises on all fixes at once, as a definition has only one `audit`. */
  adviseOn(fixes: readonly (Fix | undefined)[]): Advice[] {
    const drafts = fixes.map((fix) => fix && this.#draft(fix))
    const line = auditLine(withProposals(this.#settings, this.#accepted))
    const verb = Object.keys(this.#settings).length > 0 ? "replace the definition's `audit` with" : 'add'
    return drafts.map((draft) => {
      if (typeof draft !== 'object') return draft === undefined ? {} : { advice: draft }
      const lead = `${draft.condition}, ${verb}`
      return { advice: `${lead} ${line}`, proposal: draft, line, lead }
    })
  }

  /** No message was understood. The term comes first, and then the kinds. */
  adviseOnBlindness({ example, hasNumbers }: KindSummary): Advice | undefined {
    const messages = [...this.#samples.map(({ message }) => message), this.#reader.read(example)]
    const withTerm = messages.filter(({ fields }) => fields.term !== undefined)
    const last = withTerm.at(-1)
    if (last === undefined) return this.adviseOn([hasNumbers ? { roles: ['term'] } : { decodes: true }])[0]
    const advice = kindAdvice(withTerm.filter(({ request }) => request === undefined))
    return advice === undefined ? this.adviseOn([{ label: (last.request ?? last).label.name }])[0] : { advice }
  }

  #draft(fix: Fix): Proposal | string | undefined {
    if ('decodes' in fix) return 'Unpack them with a function in `messages.decode` (docs/audit.md#other-formats)'
    if ('hasOneGroup' in fix)
      return this.#tried('one-group', 'If there is only one group', { fields: { group: false } })
    return 'roles' in fix ? this.#onRoles(fix.roles) : this.#onLabel(fix.label, fix.kind)
  }

  #onRoles(all: readonly FieldRole[]): Proposal | string | undefined {
    const roles = all.filter((role) => this.#settings.fields?.[role] !== false)
    const rival = roles.find((role) => this.#reader.rivals.has(role))
    if (rival) return `Name the right one in \`audit.fields.${rival}\``
    const { termPosition } = this.#reader
    if (roles[0] === 'entryTerm' && termPosition?.hasArrays) {
      const { isFound, isMisread, position = 0 } = termPosition
      const condition = `If an entry has its term at position ${position}`
      const proposal = isFound && !isMisread && this.#tried('position', condition, { fields: { entryTerm: position } })
      return proposal || 'If the arrays have a term, give its position in `audit.fields.entryTerm`, counting from 0'
    }
    const kinds = this.#reader.summary()
    const missing = roles.filter(
      (role) => !kinds.some(({ fields, kind }) => rolesOfKind[kind]?.includes(role) && role in fields),
    )
    const wanted = missing.length > 0 ? missing : roles
    const choices = wanted.map((role) => ({ role, names: candidates(role, this.#samples) }))
    const sole = choices.flatMap(({ role, names: [name, second] }) => (name && !second ? [[role, name] as const] : []))
    const clear = sole.filter(([, name]) => sole.filter(([, other]) => other === name).length === 1)
    const meanings = clear.map(([role, name]) => `${name} has the role ${role}`).join(' and ')
    const proposal = clear.length > 0 && this.#tried('fields', `If ${meanings}`, { fields: Object.fromEntries(clear) })
    const confirmation = !proposal && roles.includes('success') && this.#confirmation()
    if (proposal || confirmation || wanted.length === 0) return proposal || confirmation || undefined
    const hints = choices.flatMap(({ role, names }) =>
      names.length > 1 ? `. ${role} may be ${names.slice(0, 6).join(' or ')}` : [],
    )
    return `If the messages have a field for ${wanted.join(' or ')}, name it in \`audit.fields\`${hints.join('')}`
  }

  /** A `success` may be a receipt if another field or another message may hold the answer. */
  #confirmation(): Proposal | undefined {
    const messages = this.#samples.map(({ message }) => message)
    const ambiguous = messages.filter(({ fields, isYes, kind }) => kind.endsWith('-reply') && fields.success && !isYes)
    const success = this.#reader.summary().find(({ kind }) => kind === ambiguous[0]?.kind)?.fields.success
    const mayAnswer = ({ fields, request }: RaftMessage) => fields.mayRefuse || fields.unread.length > 0 || !request
    const hasOthers = messages.some(({ isOpaque, kind, request }) => isOpaque || (kind.endsWith('-reply') && !request))
    if (success === undefined || ambiguous.some(mayAnswer) || hasOthers) return undefined
    return this.#tried('confirmation', `If ${success} says that the request was accepted`, { fields: { success } })
  }

  #onLabel(label: string | undefined, kind: MessageKind | undefined): Proposal | string {
    const opaque = this.#samples.flatMap(({ message }) => (message.isOpaque && !message.label.name ? message : []))
    if (label === undefined && opaque.length > 0 && opaque.every((each) => isBareReply(each.label, each.fields)))
      return 'They are replies that fit several requests. Give each a field `type` with its kind, or the `id` of its request'
    if (label === undefined) return 'Name the field that tells their kind in `audit.fields.type`'
    const own = this.#samples.filter(({ message }) => (message.request?.label ?? message.label).name === label)
    const messages = own.map(({ message }) => message)
    const as = (form: Proposal['form'], condition: string, kind: MessageKind) =>
      own.length > 0 && this.#tried(form, condition, { kinds: { [kind]: label } })
    // `audit.kinds` has no patterns, so it cannot name a path that contains a key.
    const list = label.startsWith('/') ? 'Unless their path varies, list' : 'List'
    const general = `${list} them under their kind in \`audit.kinds\` (docs/audit.md#correcting-the-mapping)`
    if (kind === 'pre-vote') {
      // Pre-votes precede the real requests of their sender.
      const follows = ({ message, previous }: Sample) => previous?.label.name === label && message.label.name !== label
      const isFirst = own.every(
        ({ message, previous }) =>
          previous === undefined || previous.label.name === label || previous.fields.term !== message.fields.term,
      )
      return (
        (isFirst && this.#samples.some(follows) && as('kind', `If ${JSON.stringify(label)} is the pre-vote`, kind)) ||
        general
      )
    }
    if (kind !== undefined) {
      const isPlain = messages.every(
        ({ fields }) =>
          fields.unread.every(({ shape }) => shape !== 'sealed') &&
          !unreadParts(fields).some((part) => mayHoldState.test(part)),
      )
      return (isPlain && as('plain-kind', 'If that part holds no entries and no snapshot', kind)) || general
    }
    if (messages.some(({ fields, label, request }) => label.isReply && !request && fields.callIds.length > 0))
      return 'Their ids name no single request, so give each request its own id'
    const hasVotes = this.#samples.some(({ message }) => message.kind === 'vote')
    if (!hasVotes && messages.some(({ fields, request }) => request && fields.granted))
      return as('kind', 'If they ask for votes', 'vote') || general
    return (messages.every(showsNoRaft) && as('other', 'If they are no part of Raft', 'other')) || general
  }

  /** Accepts a proposal if it is new, is read as it says, and spoils neither the definition nor an earlier proposal. */
  #tried(form: Proposal['form'], condition: string, mapping: RaftMapping): Proposal | undefined {
    const before = withProposals(this.#settings, this.#accepted)
    const after = withProposals(before, [mapping])
    if (auditLine(withProposals(this.#settings, [mapping])) === auditLine(withProposals(this.#settings, [])))
      return undefined
    const [old, trial] = [new RaftReader(before), new RaftReader(after)]
    const pairs = this.#samples.map(({ message: { wire } }) => [old.read(wire), trial.read(wire)] as const)
    const roles = Object.keys(mapping.fields ?? {}).filter((role) => role !== 'group' && form !== 'position')
    const [kind] = Object.keys(mapping.kinds ?? {})
    const isRead =
      roles.every(
        (role) =>
          trial.givenRolesSeen().includes(role) || (role === 'term' && pairs.some(([, now]) => now.fields.term)),
      ) &&
      (kind === undefined || pairs.some(([, now]) => now.label.isGiven && now.kind === kind))
    const isKept = ([was, now]: readonly [RaftMessage, RaftMessage]): boolean =>
      (was.kind === 'other' ||
        now.kind.replace('pre-', '') === was.kind.replace('pre-', '') ||
        (was.kind === 'heartbeat' && now.kind === 'append')) &&
      (rolesOfKind[was.kind] ?? []).every(
        (role) =>
          roles.includes(role) ||
          was.fields[role] === undefined ||
          was.fields[role] === now.fields[role] ||
          (role === 'entries' && now.fields.entries),
      )
    if (!isRead || !pairs.every(isKept)) return undefined
    this.#accepted.push(mapping)
    return { form, condition, mapping }
  }
}

/** A message that is declared as `other` exempts nothing, so it must not look like a vote, an answer or a part of a log. */
function showsNoRaft({ fields, label, request }: RaftMessage): boolean {
  const { commit, entries, lastIndex, lastTerm, match, mayRefuse, prevIndex, snapshotIndex, unread } = fields
  const hasPosition = (commit ?? entries ?? lastIndex ?? lastTerm ?? match ?? prevIndex ?? snapshotIndex) !== undefined
  const isUnpairedReply = request === undefined && label.isReply === true
  const hasContent =
    hasFlag(fields) || mayRefuse || unread.some(({ shape, value }) => shape !== 'scalar' || Number(value) > 9)
  return !hasPosition && !isUnpairedReply && !hasContent && label.topic === undefined
}
