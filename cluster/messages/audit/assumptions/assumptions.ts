/**
 * What the rules assume. A violation is proof only while all its assumptions hold. Some end at a moment of the run. The
 * others are about the meaning of the messages: the store's own traffic must confirm them, at any time of the run.
 */
import type { FieldRole, MessageKind, MessageRule } from '../../../interfaces/audit-settings.ts'
import type { Assumption } from '../rules/rules.ts'

/** The fields that each assumption is about. */
export const rolesOf: Readonly<Partial<Record<Assumption, readonly FieldRole[]>>> = {
  terms: ['term'],
  'real-votes': ['isPre'],
  grants: ['granted', 'success'],
  positions: ['prevIndex', 'prevTerm', 'entries', 'entryTerm'],
  'last-position': ['lastIndex', 'lastTerm'],
  acknowledgements: ['success', 'match', 'refusedIndex'],
  commits: ['commit'],
}

/** What a definition can add to restore an assumption. */
export type Fix =
  /** The fields with these roles. */
  | { readonly roles: readonly FieldRole[] }
  /** The kind of the messages with this label, and the likely one. */
  | { readonly label: string | undefined; readonly kind?: MessageKind }
  | { readonly hasOneGroup: true }
  | { readonly decodes: true }

/** Why an assumption fails, as a clause. Without `fromUs`, it fails for the whole run. */
export interface FailedAssumption {
  readonly why: string
  /** The reason without the nodes or groups that differ from run to run. Default: `why`. */
  readonly commonWhy?: string
  readonly fromUs?: number
  readonly fix?: Fix
}

/** After so many fitting messages, wrong ones are the store's mistake, however often a stall repeats them. */
const provingFits = 10

/** Counts the messages that fit the supposed meaning of a field, and those that contradict it. */
export class Fits {
  fits = 0
  #misfits = 0
  /** The first different indexes that fitted, until one did not. */
  readonly #first = new Set<number>()

  add(index: number, isFit: boolean): void {
    if (isFit) this.fits++
    else this.#misfits++
    if (this.#misfits === 0 && !this.isProven) this.#first.add(index)
  }

  get isProven(): boolean {
    return this.#first.size >= provingFits
  }

  get isRefuted(): boolean {
    return !this.isProven && 4 * this.#misfits > this.fits
  }
}

/** What the traffic has shown of the store's habits. */
export class Habits {
  /** The place in requests that may name a Raft group, and the roles that two fields claim. */
  groupMark: string | undefined
  rivals: ReadonlyMap<FieldRole, readonly string[]> = new Map()
  /** A follower of the first term has asked for a vote in that term and got it, with an empty log and before any fault. */
  beginsTwice = false
  /** Two messages, or an append and its entry, have confirmed the field of the term. */
  agreesOnTerm = false
  hasAppends = false
  /** A candidate with a granted vote has led that term, or voters have both granted and refused. */
  grantsDecide = false
  hasRefusals = false
  /** An unpaired grant had the term of the last request that had reached its voter, and one had the term of no such request. */
  grantsInOwnTerm = false
  grantsInFormerTerm = false
  hasGrants = false
  /** A granted vote had a term or a request. */
  hasGrantTerms = false
  /** A reply to a vote request had a `success` that may have been a receipt. */
  hasAmbiguousGrants = false
  /** A candidate asked a node again although it had a majority. */
  asksAgain = false
  hasPreVotes = false
  /** A reply was recognized as that to a pre-vote without the help of its request. */
  marksPreVoteReplies = false
  /** The elections that a candidate won with its first majority, and those for which it collected two. */
  singleRounds = 0
  doubleRounds = 0
  /** The elections whose pre-votes named the term of the election, and those whose pre-votes named the term before. */
  preVotesAhead = 0
  preVotesBehind = 0
  hasPrevious = false
  hasEntries = false
  /** An append had entries that did not begin the log. */
  hasLaterEntries = false
  hasEntryTerms = false
  /** One of several entries had no term. A single one may be the placeholder of a heartbeat. */
  lacksEntryTerms = false
  /** An append did not begin with an entry of its previous term. Some stores send the previous entry first. */
  omitsPreviousEntry = false
  /** An append followed an entry, or had a part that may hold entries. */
  hasLog = false
  /** A vote request had an index, and one named the term of an entry without an index. */
  hasLastIndex = false
  lacksLastIndex = false
  hasLastTerm = false
  /** A refusal had a higher term than its request. Other stores repeat the term of the request. */
  refusesWithOwnTerm = false
  /** A new leader continued its log at the last position of its vote request. */
  agreesOnLast = false
  /** A follower refused an append without entries. Some stores accept these without a look at the log. */
  checksHeartbeats = false
  hasAcknowledgements = false
  /** A process has sent more replies to a node than it had received requests. */
  repliesTwice = false
  /** An acknowledged index fits if a request ended there. */
  readonly matches = new Fits()
  /** An append fits if it continues or repeats the entries of the one before. */
  readonly continuations = new Fits()
  /** The new commit indexes that were exactly what the acknowledgements allowed. */
  exactCommits = 0
  /** One of the first commit indexes was higher by one, as if it counted entries whose indexes start at 0. */
  countsCommits = false
  /** A follower accepted the first append after its acknowledgement of a snapshot, and one accepted only a later append. */
  installsAtOnce = false
  installsLater = false
  /** The messages are those of a known library, so the traffic need not confirm their meaning. */
  isLibrary = false

  /** Sets the habits that etcd-io/raft and hashicorp/raft share. */
  adoptLibrary(): void {
    this.isLibrary = true
    this.preVotesAhead = Number.POSITIVE_INFINITY
    this.exactCommits = Number.POSITIVE_INFINITY
    this.marksPreVoteReplies = true
    this.refusesWithOwnTerm = true
    this.agreesOnLast = true
    this.checksHeartbeats = true
    this.hasEntryTerms = true
  }
}

export class Assumptions {
  readonly habits = new Habits()
  /** The roles whose fields the definition names. */
  readonly stated = new Set<string>()
  readonly #ended = new Map<Assumption, FailedAssumption>()
  /** The first failed assumption of each cause that leaves rules on, but hides some of their violations. */
  readonly weakened = new Map<
    string,
    { readonly rules: readonly MessageRule[]; readonly failedAssumption: FailedAssumption }
  >()

  /** The first traffic in another protocol. It may hide messages of Raft, unless these are known to use a library's format. */
  otherProtocol: FailedAssumption | undefined

  weaken(cause: string, rules: readonly MessageRule[], failedAssumption: FailedAssumption): void {
    if (!this.weakened.has(cause)) this.weakened.set(cause, { rules, failedAssumption })
  }

  /** The earliest end counts. A gap may be reported late. */
  end(assumption: Assumption, failedAssumption: FailedAssumption): void {
    const known = this.#ended.get(assumption)
    const begin = ({ fromUs = Number.NEGATIVE_INFINITY }: FailedAssumption): number => fromUs
    if (known === undefined || begin(failedAssumption) < begin(known)) this.#ended.set(assumption, failedAssumption)
  }

  /** The first of these assumptions that does not hold at this time. */
  failedAt(timeUs: number, assumptions: readonly Assumption[]): FailedAssumption | undefined {
    const failedAssumptions = assumptions.flatMap(
      (each) => this.#ended.get(each) ?? this.#ambiguous(each) ?? this.#unconfirmed(each) ?? [],
    )
    if (this.otherProtocol && !this.habits.isLibrary && assumptions.includes('capture'))
      failedAssumptions.push(this.otherProtocol)
    const begin = ({ fromUs = Number.MIN_SAFE_INTEGER }: FailedAssumption): number => fromUs
    return failedAssumptions
      .filter((failedAssumption) => begin(failedAssumption) <= timeUs)
      .toSorted((a, b) => begin(a) - begin(b))[0]
  }

  #ambiguous(assumption: Assumption): FailedAssumption | undefined {
    const { rivals } = this.habits
    const role = rolesOf[assumption]?.find((each) => rivals.has(each))
    return role && { why: `both ${rivals.get(role)?.join(' and ')} may have the role ${role}`, fix: { roles: [role] } }
  }

  #unconfirmed(assumption: Assumption): FailedAssumption | undefined {
    const { habits } = this
    if (habits.isLibrary && assumption !== 'one-group' && assumption !== 'single-replies') return undefined
    const unless = (holds: boolean, why: string, ...roles: FieldRole[]): FailedAssumption | undefined =>
      holds ? undefined : { why, ...(roles.length > 0 && { fix: { roles } }) }
    // The definition can replace a missing confirmation, but it cannot overrule a contradiction.
    const unlessStated: typeof unless = (holds, why, ...roles) =>
      unless(holds || roles.every((role) => this.stated.has(role)), why, ...roles)
    switch (assumption) {
      case 'one-group':
        return failedForGroups(habits)
      case 'terms':
        return unlessStated(habits.agreesOnTerm, 'no other message confirmed the term of a request', 'term')
      case 'appends':
        return unless(habits.hasAppends, 'no append was recognized', 'prevIndex', 'prevTerm', 'entries')
      case 'real-votes':
        // Late replies make some elections look double, and a transfer or the first election may skip the pre-vote.
        return (
          unless(
            (habits.doubleRounds === 0 && !habits.asksAgain) || habits.doubleRounds < habits.singleRounds,
            'candidates collect two majorities, so some vote requests seem to be pre-votes',
            'isPre',
          ) ?? unless(habits.hasGrantTerms || !habits.hasGrants, 'no granted vote named its term or its request')
        )
      case 'grants':
        return (
          unless(habits.hasGrants, 'no granted vote was recognized', 'granted') ??
          unlessStated(habits.grantsDecide, 'no candidate with a granted vote has led', 'granted')
        )
      case 'positions':
        return (
          this.#unconfirmed('appends') ??
          unless(habits.hasPrevious, 'no previous position was recognized', 'prevIndex', 'prevTerm') ??
          unless(habits.hasEntries || habits.hasLog, 'no leader sent an entry') ??
          unless(habits.hasEntries, 'no entry was recognized', 'entries') ??
          unless(habits.omitsPreviousEntry, 'each append seems to begin with a copy of its previous entry') ??
          unless(!habits.continuations.isRefuted, 'the entries of appends do not begin after their previous index') ??
          unlessStated(
            habits.continuations.fits > 0 || !habits.hasLaterEntries,
            'no append continued the entries of an earlier one',
            'prevIndex',
            'entries',
          )
        )
      case 'last-position':
        return unless(
          habits.agreesOnLast && (habits.hasLastIndex || !habits.lacksLastIndex),
          habits.hasLastTerm
            ? `no leader continued its log at the last position of its vote request${habits.hasLastIndex ? ', so the store may send a wrong position' : ''}`
            : 'no last entry was recognized in the vote requests',
          'lastIndex',
          'lastTerm',
        )
      case 'acknowledgements':
        return (
          unless(habits.hasAcknowledgements, 'no reply surely accepted an append', 'success') ??
          unless(!habits.matches.isRefuted, 'the acknowledged indexes do not fit the requests', 'match')
        )
      case 'commits':
        return unless(
          habits.exactCommits > 0 || habits.countsCommits,
          'no commit index followed the acknowledgements',
          'commit',
        )
      case 'installs':
        return unless(habits.installsAtOnce && !habits.installsLater, 'snapshots may be installed in the background')
      case 'single-replies':
        return unless(!habits.repliesTwice, 'some requests got several replies')
      default:
        return undefined
    }
  }
}

function failedForGroups({ beginsTwice, groupMark, hasLastIndex }: Habits): FailedAssumption | undefined {
  const fix = { hasOneGroup: true } as const
  const cause = hasLastIndex ? '' : 'the elections were not understood, so '
  if (groupMark !== undefined) return { why: `${cause}${groupMark} may name one of several Raft groups`, fix }
  const why = 'a follower began the first election again, as if the nodes ran several Raft groups'
  return beginsTwice ? { why, fix } : undefined
}
