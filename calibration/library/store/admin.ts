/** The requests of operators. They change the members one at a time (Ongaro's thesis, 4.1 and 4.2), or the leader. */
import { configuration, configurationAt, isVoter, membersOf } from './configuration.ts'
import { leaderHint, role } from './election.ts'
import { followers, hasCaughtUp, propose } from './leader.ts'
import type { Configuration, MemberRequest, Respond, TransferRequest } from './messages.ts'
import { joinsByItself, nameOf, ownName, peers } from './settings.ts'
import { applied, unknownOutcome } from './state-machine.ts'
import { lastIndex, term, termAt } from './storage.ts'
import { beginTransfer, type TransferOutcome, transfer } from './transfer.ts'

/** Gives the changed parts of the configuration, or the reason against the change. */
type Change = (id: string) => Partial<Configuration> | string

/** The committed members. The caller makes the read linearizable. */
export function listMembers(): object {
  const committed = configurationAt(applied)
  const describe = (id: string) => ({ id, node: nameOf(id), isLearner: committed.learners.includes(id) })
  return { members: membersOf(committed).map(describe) }
}

export const addLearner = handlerOf((id) => {
  const name = nameOf(id)
  if (name !== ownName && !peers.has(name)) return `the address of ${name} is unknown`
  if (configuration.removed.includes(id)) return `${id} was removed, and needs a new id`
  if (membersOf(configuration).some((member) => nameOf(member) === name)) return `${name} is a member already`
  return { learners: [...configuration.learners, id] }
})

export const promoteLearner = handlerOf((id) => {
  if (!configuration.learners.includes(id)) return `${id} is not a learner`
  if (!hasCaughtUp(id)) return `${id} has not caught up`
  return { voters: [...configuration.voters, id], learners: without(configuration.learners, id) }
})

export const removeMember = handlerOf((id) => {
  const { voters, learners, removed } = configuration
  if (!membersOf(configuration).includes(id)) return `${id} is not a member`
  if (isVoter(id) && voters.length === 1) return `${id} is the last voter`
  return {
    voters: without(voters, id),
    learners: without(learners, id),
    removed: joinsByItself ? removed : [...removed, id],
  }
})

export async function onTransfer({ to }: TransferRequest, respond: Respond): Promise<void> {
  if (role !== 'leader') return respond(409, leaderHint())
  if (transfer !== undefined) return respond(409, { error: 'a transfer is in progress' })
  if (to === ownName) return respond(200, {})
  const outcome = await handOver(to)
  if (outcome === 'resigned') respond(200, {})
  else if (outcome === 'unknown') respond(503, unknownOutcome)
  else respond(409, { error: 'the target is not a voter, or has not caught up' })
}

/** Transfers the leadership to the named voter, or to the one with the longest log and the latest reply. */
export async function handOver(to?: string | null): Promise<TransferOutcome> {
  const [target] = followers
    .filter(({ peer }) => isVoter(peer) && (!to || nameOf(peer) === to))
    .sort((a, b) => b.match - a.match || b.replied.ms - a.replied.ms)
  return target === undefined ? 'failed' : beginTransfer(target)
}

/** The handler responds once the change is committed. */
function handlerOf(change: Change): (request: MemberRequest, respond: Respond) => void {
  return ({ id }, respond) => {
    if (role !== 'leader') return respond(409, leaderHint())
    const changed = typeof id === 'string' ? (whyNoChange() ?? change(id)) : 'id must be a string'
    if (typeof changed === 'string') respond(409, { error: changed })
    else propose({ configuration: { ...configuration, ...changed, index: lastIndex() + 1 } }, respond)
  }
}

function whyNoChange(): string | undefined {
  if (transfer !== undefined) return 'a transfer is in progress'
  if (configuration.index > applied) return 'the previous change is not committed'
  // The correction of 2015. Otherwise two leaders can derive configurations with disjoint majorities from one parent.
  if (termAt(applied) !== term) return 'the leader has not committed an entry of its term'
  return undefined
}

function without(ids: readonly string[], id: string): string[] {
  return ids.filter((each) => each !== id)
}
