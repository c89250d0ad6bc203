/**
 * What the rules assume. A violation is proof only while all its assumptions hold. Some end at a moment of the run. The
 * others are about the meaning of the messages: the store's own traffic must confirm them, at any time of the run.
 */
import type { MessageRule } from '../../system/audit-settings.ts'

export type Assumption =
  /** No node has lost data that it had synced. */
  | 'storage'
  /** All messages belong to one Raft group. */
  | 'one-group'
  /** The voters have not changed. */
  | 'members'
  /** Every message that reached a node was seen. */
  | 'capture'
  /** No disk has returned errors, which are a reason to refuse entries. */
  | 'disks'
  /** The messages that look like votes are no pre-votes. */
  | 'real-votes'
  /** Granted votes are understood. */
  | 'grants'
  /** The previous position and the entries of appends are understood. */
  | 'positions'
  /** Vote requests count indexes as appends do. */
  | 'last-position'
  /** Acknowledgements are understood, and count indexes as appends do. */
  | 'acknowledgements'
  /** The commit index is understood. */
  | 'commits'

const held = ['capture', 'positions', 'acknowledgements'] as const

/** Besides `storage` and `one-group`, which all rules need. A single violation may need more. */
const needed: Readonly<Record<MessageRule, readonly Assumption[]>> = {
  'two-leaders': [],
  'two-votes': ['real-votes'],
  'leader-without-majority': ['members', 'capture', 'grants'],
  'term-went-back': [],
  'vote-for-stale-log': [...held, 'real-votes', 'last-position'],
  'acknowledged-entry-forgotten': held,
  'leader-contradicts-itself': ['positions'],
  'accepted-without-previous-entry': held,
  'invented-entry': ['capture', 'positions', 'last-position'],
  'acknowledged-too-much': held,
  'commit-without-majority': [...held, 'members', 'commits'],
  'commit-of-old-term': [...held, 'members', 'commits'],
  'committed-entry-replaced': ['positions', 'commits'],
}

export function assumptionsOf(rule: MessageRule): readonly Assumption[] {
  return ['storage', 'one-group', ...needed[rule]]
}

/** Why an assumption fails, as a clause. Without `fromUs`, it fails for the whole run. */
export interface Doubt {
  readonly why: string
  readonly fromUs?: number
}

/** What the traffic has shown of the store's habits. */
export class Habits {
  hasGrants = false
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
  /** A new leader continued its log at the last position of its vote request. */
  agreesOnLast = false
  /** A follower refused an append without entries. Some stores accept these without a look at the log. */
  checksHeartbeats = false
  hasAcknowledgements = false
  /** The acknowledged indexes at which a request ended, and the others. */
  fits = 0
  misfits = 0
  /** The new commit indexes that were exactly what the acknowledgements allowed. */
  exactCommits = 0
  /** One of the first commit indexes was higher by one, as if it counted entries whose indexes start at 0. */
  countsCommits = false
}

export class Assumptions {
  readonly habits = new Habits()
  readonly #ended = new Map<Assumption, Doubt>()

  /** The earliest end counts. A gap may be reported late. */
  end(assumption: Assumption, doubt: Doubt): void {
    const known = this.#ended.get(assumption)
    const begin = ({ fromUs = Number.NEGATIVE_INFINITY }: Doubt): number => fromUs
    if (known === undefined || begin(doubt) < begin(known)) this.#ended.set(assumption, doubt)
  }

  /** The first of these assumptions that does not hold at this time. */
  doubtAt(timeUs: number, assumptions: readonly Assumption[]): Doubt | undefined {
    const doubts = assumptions.flatMap((each) => this.#ended.get(each) ?? this.#unconfirmed(each) ?? [])
    const begin = ({ fromUs = Number.MIN_SAFE_INTEGER }: Doubt): number => fromUs
    return doubts.filter((doubt) => begin(doubt) <= timeUs).toSorted((a, b) => begin(a) - begin(b))[0]
  }

  #unconfirmed(assumption: Assumption): Doubt | undefined {
    const { habits } = this
    const unless = (holds: boolean, why: string) => (holds ? undefined : { why })
    switch (assumption) {
      case 'real-votes':
        // Late replies make some elections look double, and a transfer or the first election may skip the pre-vote.
        return unless(
          habits.doubleRounds === 0 || habits.doubleRounds < habits.singleRounds,
          'candidates collect two majorities, so some vote requests seem to be pre-votes (audit.fields.isPre, audit.kinds.pre-vote)',
        )
      case 'grants':
        return unless(habits.hasGrants, 'no granted vote was recognized (audit.fields.granted)')
      case 'positions':
        return (
          unless(
            habits.hasPrevious,
            'no previous position was recognized (audit.fields.prevIndex, audit.fields.prevTerm)',
          ) ?? unless(habits.hasEntries, 'no entry was recognized (audit.fields.entries)')
        )
      case 'last-position':
        return unless(
          habits.agreesOnLast,
          'no leader continued its log at the last position of its vote request (audit.fields.lastIndex, audit.fields.lastTerm)',
        )
      case 'acknowledgements':
        return (
          unless(
            habits.hasAcknowledgements,
            'no reply surely accepted an append. Name the field that says so in audit.fields.success, even if it was guessed',
          ) ??
          unless(
            4 * habits.misfits <= habits.fits,
            'the acknowledged indexes do not fit the requests (audit.fields.match)',
          )
        )
      case 'commits':
        return unless(
          habits.exactCommits > 0 || habits.countsCommits,
          'no commit index was recognized (audit.fields.commit)',
        )
      default:
        return undefined
    }
  }
}
