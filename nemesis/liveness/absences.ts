/** The tasks in which a majority must serve while the other nodes stay away. Each returns whether the liveness check can go on. */
import { seededRandom } from '../../cluster/base/random.ts'
import { membersOf, type NodeId, servingNodesOf, votersOf } from '../../cluster/interfaces/system.ts'
import { polling, type Waiting } from '../coroutine.ts'
import { type Absence, type Exemption, type FaultTask, hasFailed, type Majority } from '../plan/liveness-check.ts'
import type { ActiveLivenessCheck } from './active.ts'
import { equalizeLogs, unconfirmedFollowers } from './catch-up.ts'

/** Takes a minority away from the calm cluster. If its leader is unknown, `leader-away` takes each node in turn, unless it names them. */
export function* takeFromCalm(liveness: ActiveLivenessCheck, task: FaultTask): Waiting<boolean> {
  const count = absentCount(liveness, task)
  const voters = seededRandom(task.draw).shuffle(votersOf(liveness.context.system, liveness.context.rotation))
  for (let untried = voters; count > 0 && untried.length > 0;) {
    if (!(yield* equalizeLogs(liveness))) return false
    const leader = yield* leaderOf(liveness)
    const likely = leader ?? liveness.servedBy
    const first = task.task === 'leader-away' ? untried.filter((node) => node === likely) : []
    const followers = [...new Set([...untried, ...voters])].filter((node) => node !== likely)
    const absent = (namedVoters(liveness, task) ?? [...first, ...followers]).slice(0, count)
    if (absent.length === 0) return true
    const absence = yield* without(liveness, task, { absent, leader, isCalm: true })
    liveness.context.health.lacksFailover ||= absence !== undefined && absence.servedBy === undefined
    if (!(yield* ended(liveness, absence))) return false
    const isSearch = task.task === 'leader-away' && task.nodes === undefined && leader === undefined
    untried = isSearch && absence?.servedBy !== undefined ? untried.filter((node) => !absent.includes(node)) : []
  }
  return true
}

/** Takes a minority away after faults, so that the majority needs the node which they have hit. */
export function* takeBeside(liveness: ActiveLivenessCheck, task: FaultTask, faulted: NodeId): Waiting<boolean> {
  const count = absentCount(liveness, task)
  if (count === 0) return true
  if ((liveness.servedBy ?? (yield* liveness.serve())) === undefined) return false
  const leader = yield* leaderOf(liveness)
  const likely = leader ?? liveness.servedBy
  const voters = votersOf(liveness.context.system, liveness.context.rotation)
  const others = seededRandom(task.draw).shuffle(voters.filter((node) => node !== faulted))
  const [first, followers] = [others.filter((node) => node === likely), others.filter((node) => node !== likely)]
  const absent = (namedVoters(liveness, task) ?? [...(task.task === 'leader-away' ? first : []), ...followers]).slice(
    0,
    count,
  )
  if (absent.length === 0) return true
  const absence = yield* without(liveness, task, { absent, leader })
  if (task.task !== 'lead' || absence?.servedBy === undefined || first.length === 0)
    return yield* ended(liveness, absence)
  // The absent nodes have missed the last write. When they replace the leader, only `faulted` can win the election.
  const next = [...first, ...followers.slice(count)].slice(0, count)
  return yield* ended(liveness, yield* without(liveness, task, { absent: next, leader }))
}

/**
 * Shows without `applied` that the followers have caught up: the leader must serve with a majority that needs them. It stays,
 * because an election may cure a follower. A follower that has acknowledged the latest entries needs no such test.
 */
export function* needFollowers(liveness: ActiveLivenessCheck, fault: string): Waiting<boolean> {
  const { audit, health, rotation, system, timeLimits } = liveness.context
  const task = { task: 'followers-away', fault, draw: 0 } as const
  const count = absentCount(liveness, task)
  if (count === 0 || health.catchesUp || health.hasExemptLag) return true
  let untried = votersOf(system, rotation)
  const areConfirmed = (): boolean => {
    untried = unconfirmedFollowers(untried, audit?.replication())
    return untried.length === 0
  }
  if (audit?.replication()) yield* polling(areConfirmed, timeLimits.failoverMs)
  while (!areConfirmed()) {
    const leader = (yield* leaderOf(liveness)) ?? audit?.replication()?.leader
    const followers = votersOf(system, rotation).filter((node) => node !== (leader ?? liveness.servedBy))
    const needed = followers.filter((node) => untried.includes(node))
    if (needed.length === 0) break
    const absent = [...new Set([...needed, ...followers])].slice(-count)
    const absence = yield* without(liveness, task, { absent, leader })
    health.hasExemptLag = absence?.excuse !== undefined
    if (!(yield* ended(liveness, absence)) || (yield* liveness.serve()) === undefined) return false
    untried = absence?.servedBy === undefined ? [] : needed.filter((node) => absent.includes(node))
  }
  return true
}

/**
 * Only the disks remember what the cluster has promised, and a bare majority cannot repair them from other nodes. The second
 * majority has the last write only at `faulted`, which must therefore lead and serve its own state.
 */
export function* restartMajorities(liveness: ActiveLivenessCheck, task: FaultTask, faulted: NodeId): Waiting<boolean> {
  const { rotation, system } = liveness.context
  const count = absentCount(liveness, task)
  const others = seededRandom(task.draw).shuffle(votersOf(system, rotation).filter((node) => node !== faulted))
  let absence: Absence | undefined
  for (const absent of count === 0 ? [] : [others.slice(0, count), others.slice(-count)]) {
    yield* liveness.hit(task, membersOf(system))
    yield* liveness.hit(task, absent)
    absence = yield* afterRestart(liveness, task, absent)
    if (absence?.servedBy === undefined) break
  }
  return yield* ended(liveness, absence)
}

/** A system whose nodes become ready only together has not promised to serve without some of them. */
function* afterRestart(liveness: ActiveLivenessCheck, { fault }: FaultTask, absent: readonly NodeId[]) {
  const { timeLimits, schedule, system } = liveness.context
  const nodes = membersOf(system).filter((node) => !absent.includes(node))
  const areReady = (): boolean => nodes.every((node) => schedule.isReady(node))
  if (!(yield* polling(() => areReady() || !liveness.canWork(), timeLimits.stallMs)) || !liveness.canWork())
    return undefined
  const faults = [{ fault, text: `${absent.toSorted().join(', ')}, after all nodes had died` }]
  const absence = yield* awaitMajority(liveness, { nodes, absent: absent.toSorted(), faults }, liveness.nowUs)
  if (absence?.servedBy !== undefined) yield* liveness.read(nodes, absence.servedBy)
  return absence
}

/** Keeps the faults that are active until their majority serves. */
export function* prolong(liveness: ActiveLivenessCheck, majority: Majority, fromUs: number): Waiting {
  const absence = yield* awaitMajority(liveness, majority, fromUs)
  if (absence && hasFailed(absence)) giveUp(liveness)
}

/** Returns whether the others have served while a fault keeps this node dead. */
export function* serveWithout(
  liveness: ActiveLivenessCheck,
  dead: NodeId,
  leader: NodeId | undefined,
): Waiting<boolean> {
  const fromUs = liveness.nowUs
  yield* liveness.settle()
  const nodes = membersOf(liveness.context.system).filter((node) => node !== dead)
  const majority = { nodes, absent: [dead], faults: [{ fault: 'kill', text: dead }], ...(leader && { leader }) }
  const absence = yield* awaitMajority(liveness, majority, fromUs)
  if (absence && hasFailed(absence)) return giveUp(liveness)
  return absence?.servedBy !== undefined
}

/** The faults were active during this wait, so the whole time for the recovery remains. */
function giveUp(liveness: ActiveLivenessCheck): false {
  return liveness.giveUp('a connected majority did not serve', liveness.nowUs)
}

function* ended(liveness: ActiveLivenessCheck, absence: Absence | undefined): Waiting<boolean> {
  return absence && hasFailed(absence) ? giveUp(liveness) : yield* liveness.heal()
}

/** Returns 0 if the task could show nothing. */
function absentCount({ context }: ActiveLivenessCheck, { most = Infinity, task }: FaultTask): number {
  const { hasMajorities, health, timeLimits, system } = context
  const isPointless = !hasMajorities || timeLimits.hasGivenUp || (health.lacksFailover && task !== 'followers-away')
  return isPointless ? 0 : Math.min(most, (votersOf(system).length - 1) >> 1)
}

/** The members may have changed since the task has named its nodes. */
function namedVoters({ context }: ActiveLivenessCheck, { nodes }: FaultTask): NodeId[] | undefined {
  return nodes?.filter((node) => votersOf(context.system).includes(node))
}

/** The nodes are polled for their roles, so the last leader may be outdated for a moment. */
function* leaderOf({ context: { timeLimits, system } }: ActiveLivenessCheck): Waiting<NodeId | undefined> {
  yield* polling(() => system.hasOneLeader?.() ?? true, timeLimits.failoverMs)
  return votersOf(system).find((node) => node === system.leader?.())
}

/** Takes these nodes away in place of earlier ones, and waits for the others. */
function* without(
  liveness: ActiveLivenessCheck,
  task: FaultTask,
  { absent, isCalm, leader }: { absent: readonly NodeId[]; leader: NodeId | undefined; isCalm?: true },
): Waiting<Absence | undefined> {
  const fromUs = liveness.nowUs
  yield* liveness.hit(task, absent)
  const nodes = membersOf(liveness.context.system).filter((node) => !absent.includes(node))
  const faults = [{ fault: task.fault, text: absent.toSorted().join(', ') }]
  const majority = { nodes, absent: absent.toSorted(), faults, ...(leader && { leader }), ...(isCalm && { isCalm }) }
  const absence = yield* awaitMajority(liveness, majority, fromUs)
  if (absence?.servedBy !== undefined) yield* liveness.read(nodes, absence.servedBy)
  return absence
}

/** Returns `undefined` if the wait says nothing, because the majority did not last or has no node for clients. */
function* awaitMajority(
  liveness: ActiveLivenessCheck,
  majority: Majority,
  fromUs: number,
): Waiting<Absence | undefined> {
  const { exemptionFor, health, timeLimits, system } = liveness.context
  const nodes = servingNodesOf(system).filter((node) => majority.nodes.includes(node))
  const isFit = (node: NodeId): boolean => health.isFit(node) && !timeLimits.silence?.isGivenUp(node)
  if (nodes.length === 0 || !majority.nodes.every(isFit)) return undefined
  const changes = health.changesOf(majority.nodes)
  const hasChanged = (): boolean => health.changesOf(majority.nodes) !== changes
  const [attempt, sinceUs] = [liveness.ask(nodes), liveness.context.clock.monotonicUs()]
  const soFar = (): Absence => ({ ...majority, fromUs, toUs: liveness.nowUs, ...attempt.result() })
  const limitMs = (): number => {
    const exemption = exemptionFor(soFar())
    return timeLimits.majorityMs(majority, { isExempt: exemption !== undefined && !exemption.remedy })
  }
  // The limit grows if an exemption no longer holds, for example because all nodes have stood for election by now.
  for (let waitedMs = 0, untilMs = limitMs(); waitedMs < untilMs; waitedMs = untilMs, untilMs = limitMs()) {
    const served = polling(() => attempt.isOver || hasChanged(), untilMs - waitedMs)
    if (yield* liveness.awaiting({ what: 'majority', nodes, sinceUs, limitMs: untilMs }, served)) break
  }
  attempt.stop()
  const isServed = attempt.servedBy !== undefined
  if (!isServed && hasChanged()) return undefined
  const exemptions = isServed ? [] : [exemptionFor(soFar()), timeLimits.exemption, slowFollower(liveness, soFar())]
  // Unknown voters matter only if nothing else explains the stall.
  const exemption = exemptions.find((each) => each && !each.remedy) ?? exemptions[0]
  const absence = { ...soFar(), ...(exemption && { excuse: exemption }) }
  liveness.absences.push(absence)
  timeLimits.learn(absence)
  // A correct system may stall in any other exempt state, and its nodes may then answer nothing.
  if (hasFailed(absence) || exemption?.remedy) timeLimits.ranOut(nodes, { sinceUs, limitMs: limitMs() })
  return absence
}

/** No bound fits each backlog, so a follower that still advances in the second half of the wait is only slow. */
function slowFollower({ context }: ActiveLivenessCheck, absence: Absence): Exemption | undefined {
  const { fromUs, lacksOnlyReads, nodes, toUs } = absence
  const slow = context.audit?.catchingUp(context.startUs + (fromUs + toUs) / 2).find((node) => nodes.includes(node))
  return slow === undefined || lacksOnlyReads ? undefined : { text: `${slow} was still catching up` }
}
