/**
 * Performs examinations, one at a time. It records what the system did, and the judge decides what that means. A cluster
 * that does not recover ends the main phase, so that no later write or election cures it before the recovery is checked.
 */
import type { Cancel, Clock } from '../../cluster/base/clock.ts'
import { seededRandom } from '../../cluster/base/random.ts'
import { membersOf, type NodeId, type System, servingNodesOf, votersOf } from '../../cluster/system/system.ts'
import type { Cues } from '../../workloads/clients/cues.ts'
import { Coroutine, polling, type Waiting } from '../coroutine.ts'
import type { DirectedFault } from '../director.ts'
import {
  type Absence,
  type Examination,
  type Examined,
  type Excuse,
  examinationName,
  type FaultTask,
  hasFailed,
  type Idleness,
  type Majority,
  measuredFailoverUs,
  type Task,
} from '../examination.ts'
import type { Schedule } from '../schedule.ts'
import { highestApplied, stillBehind } from './catch-up.ts'
import { Fitness } from './fitness.ts'
import type { Patience } from './patience.ts'
import type { Attempt, Service } from './service.ts'

export interface ExaminerOptions {
  readonly system: System
  readonly clock: Clock
  /** Time 0 of the history, on `clock`. */
  readonly startUs: number
  readonly schedule: Pick<Schedule, 'beginNow' | 'hold' | 'isCalm' | 'measured'>
  readonly cues: Cues
  readonly service: Service
  readonly patience: Patience
  /** Whether any majority of the nodes should serve. If not, no minority is taken away. */
  readonly hasMajorities: boolean
  /** Whether a healthy cluster applies equally much at all nodes. `undefined`: the calm cluster has to show that. */
  readonly catchesUp: boolean | undefined
  /** Why a correct system might serve no write in this situation. */
  excuseFor(absence: Absence): Excuse | undefined
  /** Called if the system has failed, or does not recover. `reason` is a clause. */
  endMain(reason: string): void
}

/** What the last faults have done. */
export interface Occasion {
  /** The nodes that they have hit. */
  readonly struck: readonly NodeId[]
  /** The cluster has had time to recover from all faults. */
  readonly isCalm?: boolean
}

/** The examination in progress. */
interface Sitting {
  readonly fromUs: number
  readonly absences: Absence[]
  readonly faults: DirectedFault[]
  /** Called when it ends, also early. */
  readonly cleanups: Cancel[]
  idle?: Idleness
  isLast?: true
  pace?: number
  /** The node that has acknowledged a write since the last fault ended. */
  servedBy?: NodeId | undefined
}

/** Until a fault has taken effect or ended, responses say nothing about it. */
const settleMs = 120
/** A cluster is idle for so many failovers. If it elects a leader, it is watched for longer. */
const idleFailovers = { usual: 2.5, longest: 15 }
/** The node that serves is asked for so many keys, and the others for one. */
const keysAtLeader = 8

export class Examiner {
  readonly examined: Examined[] = []
  readonly #options: ExaminerOptions
  readonly #fitness = new Fitness()
  readonly #unsubscribe: Cancel
  #sitting: Sitting | undefined
  #catchesUp: boolean | undefined
  #elections = 0
  /** The calm cluster did not serve without its leader, so later examinations do not wait for that again. */
  #lacksFailover = false
  /** When all nodes had last caught up. */
  #healthyUs = 0

  constructor(options: ExaminerOptions) {
    this.#options = options
    this.#catchesUp = options.system.status ? options.catchesUp : false
    this.#unsubscribe = options.system.subscribe((event) => {
      this.#fitness.observe(event)
      if (event.type === 'trace' && event.event.type === 'role' && event.event.role === 'leader') this.#elections++
    })
  }

  get isBusy(): boolean {
    return this.#sitting !== undefined
  }

  /** Must be called when no fault is active. Calls `done` unless the examination is abandoned. */
  examine(examination: Examination, occasion: Occasion, done?: () => void): void {
    this.#begin((sitting) => this.#examine(examination, occasion, sitting), done)
  }

  /** Keeps the active faults until this majority serves. */
  prolong(majority: Majority, sinceUs: number): void {
    this.#begin((sitting) => this.#prolong(majority, sinceUs, sitting))
  }

  /** Ends the examination in progress, and its faults. */
  abandon(): void {
    const sitting = this.#sitting
    if (sitting === undefined) return
    const { cleanups, faults, servedBy: _servedBy, ...seen } = sitting
    this.#sitting = undefined
    this.examined.push({ ...seen, toUs: this.#nowUs })
    for (const fault of faults) fault.end()
    for (const cleanup of cleanups) cleanup()
  }

  stop(): void {
    this.abandon()
    this.#unsubscribe()
  }

  #begin(code: (sitting: Sitting) => Waiting, done?: () => void): void {
    const { clock, cues, schedule, service } = this.#options
    const cleanups = [schedule.hold(), ...(service.needsClients ? [] : [cues.silence()])]
    const sitting: Sitting = { fromUs: this.#nowUs, absences: [], faults: [], cleanups }
    this.#sitting = sitting
    const end = (): void => {
      this.abandon()
      done?.()
    }
    const coroutine = new Coroutine(andThen(code(sitting), end), clock)
    cleanups.push(() => coroutine.stop())
  }

  *#examine(examination: Examination, { isCalm = false, struck }: Occasion, sitting: Sitting): Waiting {
    if (!(yield* this.#heal(sitting))) return
    for (const task of examination) if (!(yield* this.#perform(task, { isCalm, struck }, sitting))) return
    const failoverUs = isCalm ? measuredFailoverUs(sitting.absences) : undefined
    const pace = failoverUs === undefined ? 1 : this.#options.schedule.measured(failoverUs / 1000)
    if (pace > 1) sitting.pace = pace
  }

  /** This and the following methods return whether the examination can go on. */
  *#perform(task: Task, occasion: Occasion, sitting: Sitting): Waiting<boolean> {
    if (!('fault' in task)) return yield* task.task === 'idle' ? this.#idle(sitting) : this.#catchUp(sitting)
    const members = membersOf(this.#options.system)
    const struck = occasion.struck.filter((node) => members.includes(node))
    const node = seededRandom(task.draw).pick(struck.length > 0 ? struck : members)
    if (task.task !== 'restart') return yield* this.#takeAway(task, { node, isCalm: occasion.isCalm === true }, sitting)
    yield* this.#hit(task, [node], sitting)
    return yield* this.#heal(sitting)
  }

  *#catchUp(sitting: Sitting): Waiting<boolean> {
    const { patience, system } = this.#options
    // Some stores send the commit index only with the next entry, so the write itself need not be applied everywhere.
    const targets = this.#catchesUp === false ? undefined : yield* highestApplied(system)
    const servedBy = yield* this.#write(sitting)
    if (servedBy === undefined) return false
    if (targets !== undefined) {
      const limitMs = this.#catchesUp ? patience.catchUpMs(this.#unhealthyMs) : 2 * patience.failoverMs
      const behind = yield* stillBehind(system, targets, limitMs)
      if (behind.length > 0 && this.#catchesUp)
        return this.#giveUp(`a node did not catch up after a write (${behind.join('; ')})`)
      this.#catchesUp = behind.length === 0
    }
    this.#healthyUs = this.#nowUs
    yield* this.#read(servingNodesOf(system), servedBy)
    return true
  }

  *#idle(sitting: Sitting): Waiting<boolean> {
    const { patience, service, system } = this.#options
    if (service.needsClients) return true
    if (!(yield* polling(() => system.hasOneLeader?.() ?? true, patience.stallMs))) return true
    const [fromUs, elections, changes] = [this.#nowUs, this.#elections, this.#fitness.changesOf(system.nodes)]
    yield { ms: idleFailovers.usual * patience.failoverMs }
    if (this.#elections > elections) yield { ms: (idleFailovers.longest - idleFailovers.usual) * patience.failoverMs }
    // One wait in vain is enough for a run.
    const mayWait = this.#catchesUp && patience.expectsIdleCatchUp && !this.examined.some(({ idle }) => idle?.behind[0])
    const limitMs = patience.catchUpMs(this.#unhealthyMs)
    const behind = mayWait ? yield* stillBehind(system, yield* highestApplied(system), limitMs) : []
    if (this.#fitness.changesOf(system.nodes) === changes) sitting.idle = { fromUs, toUs: this.#nowUs, behind }
    return true
  }

  /** Takes a minority away, but not `node`. Without a known leader, a calm cluster loses each of its nodes in turn. */
  *#takeAway(task: FaultTask, { isCalm, node }: { node: NodeId; isCalm: boolean }, sitting: Sitting): Waiting<boolean> {
    const { hasMajorities, patience, system } = this.#options
    const voters = votersOf(system)
    const count = Math.min(task.most ?? Infinity, (voters.length - 1) >> 1)
    const isPointless = patience.hasGivenUp || (this.#lacksFailover && task.task !== 'followers-away')
    if (!hasMajorities || count === 0 || isPointless) return true
    const spared = new Set(seededRandom(task.draw).shuffle(voters))
    do {
      if (!(yield* isCalm ? this.#level(sitting) : this.#hasServed(sitting))) return false
      const leader = voters.find((each) => each === system.leader?.())
      const likely = leader ?? sitting.servedBy
      const followers = [...new Set([...spared, ...voters])].filter(
        (each) => each !== likely && (isCalm || each !== node),
      )
      const takesLeader =
        task.task === 'leader-away' && likely !== undefined && (isCalm ? spared.has(likely) : likely !== node)
      const absent = task.nodes ?? [...(takesLeader ? [likely] : []), ...followers].slice(0, count)
      let absence = yield* this.#without(task, absent, { leader, isCalm }, sitting)
      if (task.task === 'lead' && absence?.servedBy !== undefined && likely !== undefined && likely !== node) {
        // The absent nodes have missed the last write. Of the next majority, only `node` has it.
        const others = [likely, ...followers.filter((each) => !absent.includes(each))].slice(0, count)
        absence = yield* this.#without(task, others, { leader, isCalm: false }, sitting)
      }
      if (absence !== undefined && hasFailed(absence)) return this.#giveUp('a majority acknowledged no write')
      if (!(yield* this.#heal(sitting))) return false
      if (leader !== undefined || absence?.servedBy === undefined) break
      for (const each of absent) spared.delete(each)
    } while (isCalm && task.task === 'leader-away' && spared.size > 0)
    return true
  }

  /** Lets the nodes return that were away until now, and waits for the majority without these. */
  *#without(
    task: FaultTask,
    absent: readonly NodeId[],
    { isCalm, leader }: { leader: NodeId | undefined; isCalm: boolean },
    sitting: Sitting,
  ): Waiting<Absence | undefined> {
    const fromUs = this.#nowUs
    yield* this.#hit(task, absent, sitting)
    const nodes = membersOf(this.#options.system).filter((node) => !absent.includes(node))
    const faults = [{ fault: task.fault, text: absent.join(', ') }]
    const majority = { nodes, absent, faults, ...(leader && { leader }), ...(isCalm && { isCalm }) }
    const absence = yield* this.#awaitMajority(majority, fromUs, sitting)
    if (absence?.servedBy !== undefined) yield* this.#read(nodes, absence.servedBy)
    else this.#lacksFailover ||= isCalm && absence !== undefined
    return absence
  }

  *#prolong(majority: Majority, sinceUs: number, sitting: Sitting): Waiting {
    const absence = yield* this.#awaitMajority(majority, sinceUs, sitting)
    if (absence !== undefined && hasFailed(absence)) this.#giveUp('a majority acknowledged no write')
  }

  /** Returns `undefined` if the wait says nothing, because the majority did not last or has no node for clients. */
  *#awaitMajority(majority: Majority, fromUs: number, sitting: Sitting): Waiting<Absence | undefined> {
    const { excuseFor, patience, system } = this.#options
    const nodes = servingNodesOf(system).filter((node) => majority.nodes.includes(node))
    if (nodes.length === 0 || !majority.nodes.every((node) => this.#fitness.isFit(node))) return undefined
    const changes = this.#fitness.changesOf(majority.nodes)
    const hasChanged = (): boolean => this.#fitness.changesOf(majority.nodes) !== changes
    const attempt = this.#ask(nodes, sitting)
    const soFar = (): Absence => ({ ...majority, fromUs, toUs: this.#nowUs, refusals: attempt.refusals })
    const limitMs = (): number => patience.majorityMs(majority, { isExcused: excuseFor(soFar()) !== undefined })
    // The limit grows if an excuse no longer holds, for example because all nodes have stood for election by now.
    for (let waitedMs = 0, untilMs = limitMs(); waitedMs < untilMs; waitedMs = untilMs, untilMs = limitMs())
      if (yield* polling(() => attempt.isOver || hasChanged(), untilMs - waitedMs)) break
    attempt.stop()
    const { servedBy } = attempt
    if (servedBy === undefined && hasChanged()) return undefined
    const excuse = servedBy === undefined ? (excuseFor(soFar()) ?? patience.excuse) : undefined
    const absence = { ...soFar(), ...(servedBy && { servedBy, refusals: [] }), ...(excuse && { excuse }) }
    sitting.absences.push(absence)
    patience.learn(absence)
    return absence
  }

  /** Gives all nodes the same log. A node that never stands for election could otherwise block the others. */
  *#level(sitting: Sitting): Waiting<boolean> {
    const { patience, system } = this.#options
    const quietMs = Math.max(patience.failoverMs, this.#unhealthyMs)
    if (!(yield* this.#catchUp(sitting))) return false
    if (this.#catchesUp) yield* stillBehind(system, yield* highestApplied(system), patience.failoverMs)
    else yield { ms: Math.min(quietMs, patience.stallMs) }
    return true
  }

  *#hasServed(sitting: Sitting): Waiting<boolean> {
    return (sitting.servedBy ?? (yield* this.#write(sitting))) !== undefined
  }

  /** Returns the node that has acknowledged the write. */
  *#write(sitting: Sitting): Waiting<NodeId | undefined> {
    const { patience, system } = this.#options
    const attempt = this.#ask(servingNodesOf(system), sitting)
    yield* polling(() => attempt.isOver, patience.recoveryMs())
    attempt.stop()
    sitting.servedBy = attempt.servedBy
    if (attempt.servedBy === undefined) this.#giveUp('no node acknowledged a write after the faults had ended')
    return attempt.servedBy
  }

  #ask(nodes: readonly NodeId[], sitting: Sitting): Attempt {
    const attempt = this.#options.service.ask(nodes)
    sitting.cleanups.push(() => attempt.stop())
    return attempt
  }

  /** The history records these reads, so the checker sees what each node has kept. */
  *#read(nodes: readonly NodeId[], leader: NodeId): Waiting {
    const { cues, patience } = this.#options
    const { timeoutMs } = patience
    const reads = nodes.map((node) => cues.read(node, { timeoutMs, keys: node === leader ? keysAtLeader : 1 }))
    yield* polling(() => reads.every(({ open }) => open === 0), timeoutMs)
  }

  /** Begins a fault on these nodes, and then ends the earlier ones. */
  *#hit({ draw, fault }: FaultTask, nodes: readonly NodeId[], sitting: Sitting): Waiting {
    const id = `x${this.examined.length + 1}.${sitting.faults.length + 1}`
    const earlier = [...sitting.faults]
    const target = { pick: 'these', draw, nodes }
    sitting.faults.push(this.#options.schedule.beginNow({ id, composite: examinationName, fault, target }))
    for (const each of earlier) each.end()
    let haveCommandsEnded = false
    this.#options.system.commands?.whenFinished(() => {
      haveCommandsEnded = true
    })
    yield* polling(() => haveCommandsEnded || this.#options.system.commands === undefined, Infinity)
    yield { ms: settleMs }
  }

  /** Ends the faults of the examination, and waits for all members. It forces no election. */
  *#heal(sitting: Sitting): Waiting<boolean> {
    const { patience, schedule, system } = this.#options
    for (const fault of sitting.faults) fault.end()
    sitting.servedBy = undefined
    yield { ms: settleMs }
    const isMember = (node: NodeId): boolean => (system.memberState?.(node) ?? 'member') === 'member'
    const isSettled = (node: NodeId): boolean =>
      isMember(node) || ['removed', 'wiped'].includes(system.memberState?.(node) ?? '')
    const canWork = (): boolean =>
      system.nodes.every(isSettled) && membersOf(system).every((node) => this.#fitness.isFit(node))
    return (yield* polling(() => schedule.isCalm() || !canWork(), patience.catchUpMs(0))) && canWork()
  }

  #giveUp(reason: string): false {
    if (this.#sitting) this.#sitting.isLast = true
    this.#options.patience.waitedInVain()
    this.#options.endMain(reason)
    return false
  }

  /** A node may need as long to reconnect as it has been away. */
  get #unhealthyMs(): number {
    return (this.#nowUs - this.#healthyUs) / 1000
  }

  get #nowUs(): number {
    return this.#options.clock.monotonicUs() - this.#options.startUs
  }
}

function* andThen(code: Waiting, next: () => void): Waiting {
  yield* code
  next()
}
