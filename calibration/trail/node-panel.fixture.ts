/**
 * Compares the page's panel of nodes with the records of its run. The panel has only the stored messages. The law has the
 * whole tape, and asks of each value whether the node had certainly left that state when it is said to have shown it.
 */
import type { TapedMessage } from '../../cluster/interfaces/tape.ts'
import { namedRuns } from '../../results/analysis/raft/shown-log.ts'
import {
  type RaftSources,
  type RaftState,
  raftStates,
  type Shown,
  stateAt,
} from '../../results/analysis/raft/states.ts'
import type { Recorded } from './sentences.fixture.ts'

/** Returns the values that the records refute, and the number of values that were compared. */
export function judgedPanel(seen: Recorded, sources: RaftSources): { falsehoods: string[]; claims: number } {
  const stored = (seen.run.messages ?? []).map((each, at) => ({ ...each, id: each.id ?? at }))
  const results = [...raftStates(stored, sources)].flatMap(([node, states]) => {
    const records = new NodeRecords(node, seen)
    const timesUs = new Set(stored.flatMap(({ from, sentUs }) => (from === node ? sentUs : [])))
    return [...timesUs].flatMap((timeUs) => {
      const state = stateAt(states, timeUs)
      return Object.entries(state ? claimsOf(state, records) : {}).flatMap(([name, isTrue]) => {
        const shown = state?.[name as Claimed]
        if (shown === undefined) return []
        const text = `${node} at ${timeUs} µs has the ${name} ${JSON.stringify(shown.value)}, by "${shown.message.text}"`
        return { text, isTrue: isTrue && shown.message.sentUs <= timeUs }
      })
    })
  })
  return { falsehoods: results.flatMap(({ isTrue, text }) => (isTrue ? [] : text)), claims: results.length }
}

type Claimed = 'term' | 'role' | 'commit' | 'log'

function claimsOf({ term, role, commit, log }: RaftState, records: NodeRecords): Record<Claimed, boolean | undefined> {
  const isOfTerm = (each: TapedMessage): boolean => each.term === term?.value
  const last = log?.value.runs.at(-1)?.to ?? 0
  return {
    term: term && records.hasHad(term) && !records.before(term).some((each) => isRequest(each) && isAbove(each, term)),
    role: role && hasRole(role, records.before(role).filter(isOfTerm), records.twinOf(role)),
    commit:
      commit &&
      role?.value !== 'candidate' &&
      [...records.before(commit), records.twinOf(commit)].some(
        (each) => each && isOfTerm(each) && isLed(each) && each.raft?.commit === commit.value,
      ),
    log:
      log?.value.runs.every(({ from, term, to }) => records.isNamed(from, term) && records.isNamed(to, term)) &&
      !(log.value.isEnded && records.before(log).some((each) => isMadeLater(each, log) && endOf(each) > last)),
  }
}

function hasRole({ value }: Shown<string>, earlier: readonly TapedMessage[], own: TapedMessage | undefined): boolean {
  if (value === 'leader') return own !== undefined && isLed(own)
  if (value === 'follower') return own !== undefined && isAccepting(own)
  if (value === 'pre-candidate') return own?.raft?.kind === 'pre-vote'
  return own?.raft?.kind === 'vote' && !earlier.some((each) => isLed(each) || isAccepting(each))
}

/** A node asks for the votes of a term before it leads that term. It may lose entries before it asks for those of a later one. */
function isMadeLater(each: TapedMessage, { message }: Shown<unknown>): boolean {
  return isLed(each) && (each.term ?? 0) >= (message.term ?? 0)
}

/** A reply is made after its request, so its term may really have fallen. A request with a lower term has only left late. */
function isAbove(each: TapedMessage, { message, value }: Shown<number>): boolean {
  return message.raft?.kind.endsWith('-reply') === false && (each.term ?? 0) > value
}

const isRequest = ({ raft }: TapedMessage): boolean => raft?.kind === 'append' || raft?.kind === 'vote'
const isLed = ({ raft }: TapedMessage): boolean => raft?.kind === 'append'
const isAccepting = ({ raft }: TapedMessage): boolean => raft?.kind === 'append-reply' && raft.isYes === true
const endOf = ({ raft }: TapedMessage): number => (raft && namedRuns(raft).at(-1)?.to) ?? 0

class NodeRecords {
  readonly #byId: ReadonlyMap<number, TapedMessage>
  readonly #sent: readonly TapedMessage[]
  readonly #deathsUs: readonly number[]
  readonly #entries = new Set<string>()

  constructor(node: string, { messages, run }: Recorded) {
    this.#byId = new Map(messages.map((each) => [each.id, each]))
    this.#sent = messages.filter(({ from }) => from === node)
    this.#deathsUs = run.events.flatMap((each) => (each.type === 'node-dead' && each.node === node ? each.timeUs : []))
    for (const { from, term, to } of messages.flatMap(({ raft }) => (raft ? namedRuns(raft) : [])))
      for (let index = from; index <= to; index++) this.#entries.add(`${index}/${term}`)
  }

  /** The taped message that shows a value, if the node has sent it. */
  twinOf({ message }: Shown<unknown>): TapedMessage | undefined {
    const twin = this.#byId.get(message.id)
    return twin?.from === this.#sent[0]?.from ? twin : undefined
  }

  /** What the same process had sent before it showed a value. */
  before({ message: { id, sentUs } }: Shown<unknown>): TapedMessage[] {
    const diedUs = this.#deathsUs.findLast((timeUs) => timeUs <= sentUs) ?? Number.NEGATIVE_INFINITY
    return this.#sent.filter((each) => each.id < id && diedUs < each.sent.timeUs && each.sent.timeUs <= sentUs)
  }

  /** Some stores reply with their former term, so that of the request counts too. */
  hasHad(term: Shown<number>): boolean {
    const twin = this.twinOf(term)
    return [twin, this.#byId.get(twin?.requestId ?? -1)].some((each) => each?.term === term.value)
  }

  /** Whether any message has named this entry. */
  isNamed(index: number, term: number): boolean {
    return this.#entries.has(`${index}/${term}`)
  }
}
