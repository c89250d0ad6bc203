/**
 * Plays the scenarios of a plan. It uses only what a black box shows: which nodes acknowledge writes, which node says
 * that it leads, and which messages were held. Uses callbacks, never promises.
 */

import type { Clock } from '../cluster/base/clock.ts'
import { seededRandom } from '../cluster/base/random.ts'
import { membersOf, type NodeId, type System, votersOf } from '../cluster/interfaces/system.ts'
import type { Cues } from '../workloads/clients/cues.ts'
import { Coroutine, unless, type Waiting } from './coroutine.ts'
import type { FailpointFault } from './failpoints/failpoints.ts'
import { idInRound } from './plan/fault-id.ts'
import type { LivenessCheck } from './plan/liveness-check.ts'
import type { FaultEvidence, PlannedFault } from './plan/plan.ts'
import {
  type AwaitingStep,
  type BeginStep,
  type ChooseStep,
  type ClientsStep,
  type CueStep,
  type ElectionStep,
  type FailoverStep,
  type FillStep,
  type FinishStep,
  type HeldStep,
  isAwaiting,
  type Label,
  type PlannedScenario,
  type Scenarios,
  type Step,
  type StruckStep,
  type WritesStep,
} from './plan/scenario.ts'

export interface DirectorOptions {
  readonly scenarios: Scenarios
  readonly system: System
  /** See `Plan`. Default: 0. */
  readonly rotation?: number | undefined
  readonly cues?: Cues | undefined
  /** The time of the plan. */
  readonly clock: Pick<Clock, 'after' | 'monotonicUs'>
  /** Length of the main phase. */
  readonly durationMs: number
  begin(fault: Omit<PlannedFault, 'begin' | 'forMs'>): DirectedFault
  /** Whether the last list of members contradicts an earlier one. */
  hasOddList(): boolean
  /** Called before the first step of each scenario, with its id in the plan, and after the last one with `undefined`. */
  onScenario?(id: string | undefined): void
  /** Called after each scenario. Begins its liveness check, if any, during which `clock` stands still. */
  checkLiveness?(livenessCheck: LivenessCheck | undefined): void
  /** Called after the last scenario and its liveness check, if the main phase ends with them. */
  onPlayed?(): void
  /** The liveness check before the first scenario. */
  readonly opening?: LivenessCheck | undefined
}

export interface DirectedFault {
  /** The arguments say how its scenario has ended. */
  end(lacks?: FaultEvidence['lacks'], vainSteps?: FaultEvidence['vainSteps']): void
  /** Whether a fault that works towards a goal, such as a change of members, a hold or a disk error, has reached it. True for other faults. */
  isDone(): boolean
  /** Only a fault that waits for a failpoint has these two. */
  readonly struckNode?: FailpointFault['struckNode'] | undefined
  readonly moveToSimilar?: FailpointFault['moveToSimilar'] | undefined
}

/** One performance of a scenario. */
interface Play {
  readonly id: string
  readonly name: string
  readonly nodes: Map<Label, readonly NodeId[]>
  readonly faults: Map<string, DirectedFault>
  /** The number of its faults so far. */
  begun: number
  /** Exists while the clients are silent. */
  endSilence?: (() => void) | undefined
  lacks?: FaultEvidence['lacks']
  /** The disk fault that must strike a snapshot, and whether it had struck before the writes that lead to one. */
  aimed?: { readonly fault: DirectedFault; readonly isEarly: boolean }
}

/** Until a fault has taken effect, acknowledgements say nothing about it. */
const settleMs = 120
const pollMs = 5
/** The writes of a step `failover`. Few of them may be open at once, or the read that follows would not be sent. */
const eagerWrites = { everyMs: 30, timeoutMs: 500 }
/** The writes that a step `fill` sends at once. */
const fillBurst = { usual: 25, untilFault: 5 }
const shortestFailoverMs = 300
/** A failover that takes this many times longer than the usual one has failed. */
const timeLimits = 4
/** A system counts as healthy after it has acknowledged this many writes. */
const usualHealthyWrites = 15
/** No scenario begins this shortly before the end, as its faults would have no time to take effect. */
const quietEndMs = 1500
/** A wrong list of members may only be stale. It is a violation if it lasts for some seconds without faults. */
const oddListMs = 5000

export class Director {
  readonly #options: DirectorOptions
  readonly #coroutine: Coroutine
  readonly #startUs: number
  readonly #acknowledged = new Map<NodeId, number>()
  /** The nodes of the last acknowledgements, newest last. */
  #recent: NodeId[] = []
  readonly #failoversMs: number[] = []
  readonly #down = new Set<NodeId>()
  /** The nodes that have reported a snapshot since the latest fault began. */
  readonly #compacted = new Set<NodeId>()
  readonly #unsubscribe: () => void
  #hasAwaitedFailover = false
  /** How often the leader was unknown. */
  #guesses = 0
  /** The writes of `failover` steps while the leader was unknown. They go to each node in turn. */
  #blindWrites = 0

  constructor(options: DirectorOptions) {
    this.#options = options
    if (options.scenarios.measuredFailoverMs) this.measured(options.scenarios.measuredFailoverMs)
    this.#startUs = options.clock.monotonicUs()
    this.#unsubscribe = options.system.subscribe((event) => {
      if (event.type === 'node-dead') this.#down.add(event.node)
      if (event.type === 'node-ready') this.#down.delete(event.node)
      if (event.type === 'trace' && event.event.type === 'snapshot-taken') this.#compacted.add(event.node)
    })
    this.#coroutine = new Coroutine(this.#playAll(), options.clock)
  }

  /** Must be called for every acknowledged write. */
  acknowledged(node: NodeId): void {
    this.#acknowledged.set(node, (this.#acknowledged.get(node) ?? 0) + 1)
    this.#recent = [...this.#recent.slice(-4), node]
    this.#coroutine.wake()
  }

  /** Adds the time of a failover that a liveness check has measured. Its fault has hit the leader, so a very short one counts too. */
  measured(failoverMs: number): void {
    this.#failoversMs.push(Math.max(failoverMs, shortestFailoverMs))
    this.#hasAwaitedFailover = true
  }

  /** Must be called after each strike at a failpoint. */
  wake(): void {
    this.#coroutine.wake()
  }

  /** Takes no further step. The schedule ends the faults that are active. */
  stop(): void {
    this.#coroutine.stop()
    this.#unsubscribe()
  }

  *#playAll(): Waiting {
    const { durationMs, checkLiveness, hasOddList, opening, scenarios, system } = this.#options
    const { healthyWrites = usualHealthyWrites } = scenarios
    const healthy = () =>
      this.#writes(system.nodes, healthyWrites, Math.min(timeLimits * this.#failoverMs, durationMs / 3))
    if (opening) {
      yield* healthy()
      checkLiveness?.(opening)
    }
    for (let round = 1; scenarios.list.length > 0 && (round === 1 || !scenarios.playsOnce); round++) {
      for (const scenario of scenarios.list) {
        yield { ms: settleMs }
        if (hasOddList()) yield { ms: oddListMs, until: () => !hasOddList() }
        yield* healthy()
        if (!scenarios.endsMain && this.#nowMs > Math.max(durationMs / 2, durationMs - quietEndMs)) return
        this.#options.onScenario?.(scenario.id)
        yield* this.#play(scenario, round === 1 ? scenario.id : idInRound(scenario.id, round))
        this.#options.onScenario?.(undefined)
        checkLiveness?.(scenario.examination)
        if (scenarios.calmMs !== undefined) yield { ms: scenarios.calmMs }
      }
    }
    if (!scenarios.endsMain) return
    yield { ms: settleMs }
    yield* healthy()
    this.#options.onPlayed?.()
  }

  *#play(scenario: PlannedScenario, id: string): Waiting {
    const { name, steps } = scenario
    // A reproducer ends with its test. The other tests of a suite would only strike some call twice.
    const mayMove = scenario === this.#options.scenarios.list.at(-1)
    const play: Play = { id, name, nodes: new Map(), faults: new Map(), begun: 0 }
    const vainSteps: number[] = []
    const marks = steps.flatMap((step, at) => (step.step === 'struck' ? { at, fault: step.fault } : []))
    const isSkipped = (at: number): boolean =>
      marks.some((mark) => mark.at > at && play.faults.get(mark.fault)?.struckNode?.() !== undefined)
    for (let at = 0, step = steps[0]; step !== undefined; step = steps[++at]) {
      if (isSkipped(at)) continue
      if (mayMove && step.step === 'struck' && play.faults.get(step.fault)?.moveToSimilar?.()) {
        at = yield* this.#rewind(steps, step, play)
        continue
      }
      const code = isAwaiting(step) ? this.#await(step, play) : this.#take(step, play)
      if ((yield* unless<unknown>(() => isSkipped(at), code)) !== false) continue
      vainSteps.push(at)
      if (step.step === 'failover' || step.step === 'fill' || step.step === 'struck') break
    }
    if (play.aimed && (play.aimed.isEarly || !play.aimed.fault.isDone())) play.lacks ??= 'aim'
    for (const fault of play.faults.values()) fault.end(play.lacks, vainSteps)
    play.endSilence?.()
  }

  /** Ends the faults on the way to a failpoint, so that this way can be played again. Returns the position of its `begin`. */
  *#rewind(steps: readonly Step[], { fault }: StruckStep, { faults }: Play): Waiting<number> {
    const position = steps.findIndex((step) => step.step === 'begin' && step.as === fault)
    for (const step of steps.slice(position + 1)) {
      if (step.step !== 'begin') continue
      faults.get(step.as)?.end()
      faults.delete(step.as)
    }
    yield { ms: settleMs }
    yield* this.#poll(() => this.#down.size === 0 && this.#leads(this.#options.system.nodes), timeLimits)
    return position
  }

  *#take(step: Exclude<Step, AwaitingStep>, play: Play): Waiting {
    switch (step.step) {
      case 'choose':
        return void play.nodes.set(step.as, this.#choose(step, play))
      case 'begin':
        return void play.faults.set(step.as, this.#begin(step, play))
      case 'end':
        return play.faults.get(step.fault)?.end()
      case 'wait':
        return void (yield { ms: Math.max(step.failovers * this.#failoverMs, step.atLeastMs ?? 0) })
      default:
        return this.#cue(step, play)
    }
  }

  /** Returns whether the awaited event came in time. */
  *#await(step: AwaitingStep, play: Play): Waiting<boolean> {
    switch (step.step) {
      case 'finish': {
        const isDone = yield* this.#untilDone(step, play)
        play.faults.get(step.fault)?.end()
        return isDone
      }
      case 'held':
        return (yield* this.#untilDone(step, play)) || step.mayTimeOut === true
      case 'struck': {
        const node = play.faults.get(step.fault)?.struckNode?.()
        play.nodes.set(step.as, node === undefined ? [] : [node])
        return node !== undefined
      }
      case 'ready':
        return yield* this.#poll(() => !play.nodes.get(step.on)?.some((node) => this.#down.has(node)), step.failovers)
      case 'election': {
        const leads = (): boolean => this.#leads(this.#outside(step.outside, play))
        return (yield* this.#poll(leads, this.#failoversFor(step, play))) || step.mayTimeOut === true
      }
      case 'writes': {
        const ms = this.#failoversFor(step, play) * this.#failoverMs
        return yield* this.#writes(this.#outside(step.outside, play), step.count, ms)
      }
      case 'failover':
        return yield* this.#failover(step, play)
      case 'fill':
        return yield* this.#fill(step, play)
    }
  }

  /** Without cued operations or a known leader, only the ordinary clients can make and show progress. */
  #cue(step: ClientsStep | CueStep, play: Play): void {
    const { cues, system } = this.#options
    if (cues === undefined || cues.whyNot !== undefined) return
    if (step.step === 'silence' && system.leader?.() !== undefined) play.endSilence ??= cues.silence()
    if (step.step === 'resume') {
      play.endSilence?.()
      play.endSilence = undefined
    }
    if (step.step === 'write') for (const node of play.nodes.get(step.on) ?? []) cues.write(node, step)
    if (step.step === 'read') for (const node of play.nodes.get(step.on) ?? []) cues.read(node, step)
  }

  *#untilDone({ failovers, fault }: FinishStep | HeldStep, { faults }: Play): Waiting<boolean> {
    return yield* this.#poll(() => faults.get(fault)?.isDone() ?? true, failovers)
  }

  *#poll(isOver: () => boolean, failovers: number): Waiting<boolean> {
    const untilMs = this.#nowMs + failovers * this.#failoverMs
    while (!isOver() && this.#nowMs < untilMs) yield { ms: pollMs }
    return isOver()
  }

  #choose({ count, draw, mayBeEmpty, outside, role }: ChooseStep, play: Play): readonly NodeId[] {
    const among = this.#outside(outside, play)
    if (mayBeEmpty && this.#leads(outside.flatMap((label) => play.nodes.get(label) ?? []))) return []
    // If the leader is unknown, each node is tried in turn.
    const known = this.#leader(among, draw)
    const leader = known ?? (role === 'leader' ? among[this.#guesses++ % among.length] : undefined)
    const followers = seededRandom(draw).shuffle(among.filter((node) => node !== leader))
    const leaders = leader === undefined ? [] : [leader]
    return (role === 'leader' ? [...leaders, ...followers] : [...followers, ...leaders]).slice(0, count)
  }

  /** The node that says that it leads, or else the only one that acknowledges writes. */
  #leader(among: readonly NodeId[], draw = 0): NodeId | undefined {
    const recent = this.#recent.filter((node) => among.includes(node))
    const writer = new Set(recent).size === 1 ? recent[0] : undefined
    return [this.#options.system.leader?.(draw), writer].find((node) => node !== undefined && among.includes(node))
  }

  #begin({ fault, from, on, target }: BeginStep, play: Play): DirectedFault {
    const { id, name, nodes } = play
    this.#compacted.clear()
    return this.#options.begin({
      id: `${id}.${++play.begun}`,
      composite: name,
      fault,
      target: {
        ...target,
        ...(on === undefined ? {} : { nodes: nodes.get(on) ?? [] }),
        ...(from === undefined ? {} : { from: nodes.get(from) ?? [] }),
      },
    })
  }

  /** Returns whether the nodes acknowledged the writes in time. */
  *#writes(nodes: readonly NodeId[], count: number, ms: number): Waiting<boolean> {
    const goal = this.#writesOf(nodes) + count
    yield { ms, until: () => this.#writesOf(nodes) >= goal }
    return this.#writesOf(nodes) >= goal
  }

  *#failover({ outside, sendsWrites }: FailoverStep, play: Play): Waiting<boolean> {
    const fromMs = this.#nowMs
    // The first wait is long, because the guess may be far too short. Later ones are not, as some systems never fail over.
    const { durationMs, scenarios } = this.#options
    // A store may replace a dead leader much faster than an isolated one.
    const usualMs = Math.max(this.#failoverMs, scenarios.failoverMs)
    const ms = Math.max(timeLimits * usualMs, this.#hasAwaitedFailover ? 0 : durationMs / 3)
    this.#hasAwaitedFailover ||= this.#mayHaveQuorum(outside, play)
    yield { ms: settleMs }
    this.#recent = []
    const nodes = this.#outside(outside, play)
    const stepMs = sendsWrites ? eagerWrites.everyMs : settleMs
    // Behind slow links, a new leader may acknowledge nothing before its clients time out.
    for (let ledMs = 0; ledMs < this.#failoverMs; ledMs += this.#leads(nodes) ? stepMs : 0) {
      if (this.#nowMs - fromMs >= (this.#mayHaveQuorum(outside, play) ? ms : this.#failoverMs)) return false
      if (sendsWrites) this.#writeAtLeader(nodes, { timeoutMs: eagerWrites.timeoutMs })
      if (!(yield* this.#writes(nodes, 1, stepMs))) continue
      this.#failoversMs.push(this.#nowMs - fromMs)
      break
    }
    return true
  }

  *#fill(step: FillStep, play: Play): Waiting<boolean> {
    const fault = play.faults.get(step.fault ?? '')
    if (step.needsSnapshot && fault) play.aimed = { fault, isEarly: fault.isDone() }
    play.lacks = yield* this.#lackAfter(step, play)
    return play.lacks === undefined
  }

  /** Sends the writes of the step. Returns what they have not achieved. */
  *#lackAfter(step: FillStep, play: Play): Waiting<Play['lacks']> {
    const { count, fault: name = '', needsSnapshot, outside, snapshotOf = '' } = step
    const nodes = this.#outside(outside, play)
    const goal = this.#writesOf(nodes) + count
    let progressMs = this.#nowMs
    const fault = play.faults.get(name)
    const isReached = () => fault?.isDone() || play.nodes.get(snapshotOf)?.some((node) => this.#compacted.has(node))
    for (let done = goal - count; done < goal && !isReached(); done = this.#writesOf(nodes)) {
      const burst = Math.min(step.burst ?? (fault ? fillBurst.untilFault : fillBurst.usual), goal - done)
      this.#writeAtLeader(nodes, { count: burst, isBulk: true })
      yield* this.#writes(nodes, burst, this.#failoverMs)
      if (this.#writesOf(nodes) > done) progressMs = this.#nowMs
      else if (this.#nowMs - progressMs >= timeLimits * this.#failoverMs) return 'writes'
    }
    return needsSnapshot && !isReached() ? 'snapshot' : undefined
  }

  #writesOf(nodes: readonly NodeId[]): number {
    return nodes.reduce((total, node) => total + (this.#acknowledged.get(node) ?? 0), 0)
  }

  #writeAtLeader(among: readonly NodeId[], options: Parameters<Cues['write']>[1]): void {
    const node = this.#leader(among) ?? among[this.#blindWrites++ % among.length]
    if (node !== undefined) this.#options.cues?.write(node, options)
  }

  /** Without a quorum, the wait lasts only long enough for the faults to take effect. */
  #failoversFor({ failovers, outside }: ElectionStep | WritesStep, play: Play): number {
    return this.#mayHaveQuorum(outside, play) ? failovers : Math.min(failovers, 1)
  }

  /**
   * Whether the other nodes may be a majority of the voters. Scenarios are drawn for the full cluster, so only a change
   * of members takes that away. A node whose removal is unconfirmed counts in the way that favours the others.
   */
  #mayHaveQuorum(outside: readonly Label[], play: Play): boolean {
    const { system } = this.#options
    const voters = votersOf(system)
    if (voters.length === system.nodes.length) return true
    const others = this.#outside(outside, play)
    const absent = voters.filter((node) => !others.includes(node) && system.memberState?.(node) !== 'leaving')
    return voters.filter((node) => others.includes(node)).length > absent.length
  }

  #leads(nodes: readonly NodeId[]): boolean {
    return nodes.some((node) => node === this.#options.system.leader?.())
  }

  /** The median of the measured times. Those of faults that missed the leader do not count. */
  get #failoverMs(): number {
    const times = this.#failoversMs.filter((ms) => ms >= shortestFailoverMs).sort((a, b) => a - b)
    return times[(times.length - 1) >> 1] ?? this.#options.scenarios.failoverMs
  }

  get #nowMs(): number {
    return (this.#options.clock.monotonicUs() - this.#startUs) / 1000
  }

  #outside(labels: readonly Label[], { nodes }: Play): readonly NodeId[] {
    const { rotation, system } = this.#options
    return membersOf(system, rotation).filter((node) => !labels.some((label) => nodes.get(label)?.includes(node)))
  }
}
