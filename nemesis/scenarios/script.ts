/** The language in which scenarios write their steps. */

import type { Random } from '../../cluster/base/random.ts'
import { drawTarget, type MemberChange } from '../../cluster/interfaces/fault.ts'
import type { Place, Target } from '../../cluster/interfaces/fault-target.ts'
import type { HeldMessage, HoldExtent } from '../../cluster/interfaces/hold.ts'
import type { FaultTask } from '../plan/liveness-check.ts'
import type { ChooseStep, ElectionStep, FillStep, Label, Step } from '../plan/scenario.ts'
import { type FaultNames, nameIn, parseFault } from '../registry.ts'

export interface ScriptOptions extends FaultNames {
  /** The faults that may be used, as `NAME` or `NAME:TARGET`. */
  readonly faults: readonly string[]
  /** Targets that are never drawn, as `NAME:TARGET`. */
  readonly without: readonly string[]
  readonly nodes: number
  readonly random: Random
  /** The nodes do not say which of them leads. Default: they may. */
  readonly hidesLeader?: boolean
  /** Present if the suite plays the scenario as a test. It then goes on writing until its aim exists. */
  readonly test?: TestFacts | undefined
}

/** What the suite knows about the store. */
export interface TestFacts {
  /** The aim of this test is a snapshot that a follower gets. */
  readonly needsSentSnapshot: boolean
  /** The nodes report each snapshot that they take. */
  readonly reportsSnapshots: boolean
  /** The usual few hundred writes may not suffice for a follower to need a snapshot. */
  readonly hasLateSnapshots: boolean
  /** An earlier play of this test has shown that the calls between the nodes time out too soon for it. */
  readonly hasShortCalls: boolean
}

/** Many stores compact their logs at 1,000 to 2,048 entries, and some at 10,000. Only a reported snapshot is worth that many. */
const writesForSnapshot = { unreported: 2100, reported: 10_500 }

export interface Scenario {
  /** One line that says what happens. Reports show it as the aim of the test. */
  readonly summary: string
  /** A user has written it. Its plans store the summary, because reports do not load the user's file. */
  readonly isOwn?: true
  /** The faults that it cannot do without. */
  readonly needs: readonly string[]
  /** Further faults that it uses if the run has them. A run of a profile gets them. Default: none. */
  readonly uses?: readonly string[]
  /** Default: 3. */
  readonly minNodes?: number
  /** No slow links are added to it, because its steps depend on the delay of the links. */
  readonly keepsLinks?: true
  /** The scenario may be the first scenario of a run with `membership`, because a majority can commit its first change. */
  readonly mayOpen?: true
  /** No own fault and no change of the cluster overlaps its steps. */
  readonly hasNoOverlap?: true
  /** Only its last restart shows its damage. The main phase can end before that, so all nodes restart then. */
  readonly needsFinalRestart?: true
  /** The tasks of its liveness check, without which it shows little. Default: they are drawn. */
  readonly checks?: readonly (FaultTask['task'] | 'catch-up')[]
  /** The scenario does nothing without writes and reads on cue. Other scenarios then rely on the ordinary clients. */
  readonly needsCues?: true
  /** How the suite tests it. Default: one play, in a run with other tests. */
  readonly test?: {
    /** For a scenario that draws its steps, or exposes its bugs in only some plays. */
    readonly plays?: number
    /** From 1 to 9. Those that most often find a bug come first, and those that wait for long come last. Default: 5. */
    readonly rank?: number
    readonly setup?: TestSetup
    /** If the store's calls time out before its late response, it is played once more, with this fault. */
    readonly forShortCalls?: string
    /** A suite with failpoints leaves it out, because those strike the same calls, and all others too. */
    readonly isReplacedByFailpoints?: true
    /** The test does not apply to a store that sends no snapshots, or takes none. Only the test itself shows the latter. */
    readonly needsSnapshots?: 'sent' | 'taken'
  }
  write(script: Script): void
}

/** The clusters and clients that some tests need. `controller/planning/suite/plan.ts` has their settings. */
export type TestSetup = 'even' | 'payloads' | 'crowd' | 'long-log' | 'long-run' | 'stable-leader'

/** A target of the fault `disk`, and the call that it strikes. */
export type DiskStrike = Pick<Target, 'pick' | 'call' | 'nth' | 'sparesLog'>

interface ChangeOptions extends Pick<Target, 'fewestVoters'> {
  readonly at?: Label
  readonly of?: Label
}

/** `fault` is `NAME:TARGET`, or `NAME` for all its targets. */
export function allows(faults: readonly string[], fault: string): boolean {
  return faults.includes(fault) || faults.includes(nameIn(fault))
}

/** Writes the steps of one scenario. */
export class Script {
  readonly steps: Step[] = []
  readonly random: Random
  readonly nodes: number
  readonly #options: ScriptOptions

  /** `options.random` is the stream of the run, and `random` that of this scenario. */
  constructor(options: ScriptOptions, random = options.random) {
    this.#options = options
    this.random = random
    this.nodes = options.nodes
  }

  /** The size of the largest minority, or 1 if partitions may only isolate the leader. */
  get minority(): number {
    return Math.min((this.nodes - 1) >> 1, this.has('partition') ? this.nodes : 1)
  }

  get isTest(): boolean {
    return this.#options.test !== undefined
  }

  get hasShortCalls(): boolean {
    return this.#options.test?.hasShortCalls === true
  }

  has(fault: string): boolean {
    const { faults, without } = this.#options
    return allows(faults, fault) && !(fault.includes(':') && without.includes(fault))
  }

  /** Whether this is among the share of the runs that have an ingredient. All scenarios of a run get the same answer. */
  mixes(ingredient: string, share: number): boolean {
    return this.#options.random.fork(`mix ${ingredient}`).chance(share)
  }

  /** Whether the faults name exactly this target, and not only its kind. */
  names(fault: string): boolean {
    return this.#options.faults.includes(fault)
  }

  /** A fault that takes nodes out of the cluster. */
  anyWay(): string {
    const target = this.has('partition') ? '' : ':leader'
    return this.random.pick(['partition', 'partition', ...['kill', 'pause'].filter((name) => this.has(name + target))])
  }

  /** A fault that ends a node's process. */
  anyDeath(): string {
    return this.has('power') && this.random.chance(0.3) ? 'power' : 'kill'
  }

  /** The one that takes the most. */
  worstDeath(): string {
    return this.has('power') ? 'power' : 'kill'
  }

  /** Names nodes by the role that they have at this step. The nodes of `outside` are not chosen. */
  choose(role: 'leader' | 'follower', count = 1, outside: readonly Label[] = []): Label {
    return this.#choose({ role, count, outside })
  }

  /** Names all nodes but these. */
  others(...outside: readonly Label[]): Label {
    return this.choose('follower', this.nodes, outside)
  }

  /** Begins a fault on chosen nodes. Returns the name for `end`. */
  hit(fault: string, on: Label, from?: Label, { isLossy = false } = {}): string {
    const { fixed, name } = parseFault(fault, this.#options)
    return this.#begin(
      name,
      { pick: fixed.pick ?? 'these', draw: this.random.uint32(), ...(isLossy && { isLossy }) },
      { on, ...(from === undefined ? {} : { from }) },
    )
  }

  /** Begins a fault of the disks of these nodes. */
  strike(strike: DiskStrike, on: Label): string {
    return this.#begin('disk', { ...strike, draw: this.random.uint32() }, { on })
  }

  /** Begins a fault with a random target, at the place if one is given. */
  drawn(choice = this.random.pick(this.#options.faults), at?: Place): string {
    const { without } = this.#options
    const { fault, fixed, name } = parseFault(choice, this.#options)
    for (;;) {
      const target = { ...drawTarget(fault, this.random), ...fixed, ...(at && { at }) }
      const isUsual = !without.includes(`${name}:${target.pick}`) && !fault.rarePicks?.includes(target.pick)
      if (fixed.pick !== undefined || isUsual) return this.#begin(name, target)
    }
  }

  /** Begins a change of members. `at` gets the requests, and `of` is removed or added. Default: the leader, and a follower. */
  change(pick: MemberChange, { at, of, fewestVoters }: ChangeOptions = {}): string {
    return this.#begin(
      'membership',
      { pick, draw: this.random.uint32(), ...(fewestVoters && { fewestVoters }) },
      { ...(at && { on: at }), ...(of && { from: of }) },
    )
  }

  /** Waits until a change of members is complete. */
  finish(fault: string, failovers = 6): void {
    this.steps.push({ step: 'finish', fault, failovers })
  }

  /** Waits until a node outside says that it leads. It may not have committed anything yet. */
  election(outside: readonly Label[], failovers = 4): void {
    this.steps.push({ step: 'election', outside, failovers })
  }

  /** Waits for a leader outside. Without reports, the ordinary clients are never silent, and one of their writes shows it. */
  untilServed(outside: readonly Label[]): void {
    if (this.#options.hidesLeader) this.writes(1, outside)
    else this.election(outside)
  }

  /** Begins one more fault at a random point of the steps so far at which they wait. It lasts until the scenario ends. */
  overlap(choice: string): void {
    const waits = this.steps.flatMap(({ step }, at) =>
      ['wait', 'writes', 'failover', 'finish'].includes(step) ? at : [],
    )
    this.drawn(choice)
    if (waits.length > 0) this.steps.splice(this.random.pick(waits), 0, ...this.steps.splice(-1))
  }

  /** Ends a fault. Killed nodes restart, and held messages arrive. */
  end(fault: string): void {
    this.steps.push({ step: 'end', fault })
  }

  /** Lets frozen nodes run for a moment. Returns the name of the fault that freezes them again. */
  turn(pause: string, nodes: Label): string {
    this.end(pause)
    this.wait(0.08, 0.15)
    const again = this.hit('pause', nodes)
    this.wait(0.1, 0.1)
    return again
  }

  /** Ends a fault almost at once. */
  endSoon(fault: string): void {
    this.wait(0.03, 0.03)
    this.end(fault)
  }

  /** Waits for a random time between these multiples of the failover time. */
  wait(min: number, max = min, atLeastMs?: number): void {
    this.steps.push({
      step: 'wait',
      failovers: this.random.between(Math.round(min * 100), Math.round(max * 100)) / 100,
      ...(atLeastMs !== undefined && { atLeastMs }),
    })
  }

  writes(count: number, outside: readonly Label[], failovers = 4): void {
    if (count > 0) this.steps.push({ step: 'writes', count, outside, failovers })
  }

  /** Writes at the leader until so many writes are acknowledged. Stops early if the disk fault has struck a call. */
  fill(count: number, outside: readonly Label[] = [], fault?: string): void {
    this.steps.push({ step: 'fill', count, outside, ...(fault && { fault }) })
  }

  fillInBursts(count: number, outside: readonly Label[], burst: number): void {
    this.steps.push({ step: 'fill', count, outside, burst })
  }

  /** Writes until the node takes a snapshot, or the disk fault strikes a call. */
  fillUntilSnapshot(node: Label, step: Pick<FillStep, 'fault' | 'needsSnapshot' | 'outside'>): void {
    const count = writesForSnapshot[this.#options.test?.reportsSnapshots ? 'reported' : 'unreported']
    this.steps.push({ step: 'fill', count, snapshotOf: node, ...step })
  }

  /** Waits until another node than these leads, and has acknowledged a write. */
  failover(outside: readonly Label[]): void {
    this.steps.push({ step: 'failover', outside, ...(this.#isSilent && { sendsWrites: true }) })
  }

  /** Begins to hold messages of the senders. Default: those to all other nodes. */
  hold(extent: HoldExtent, message: HeldMessage, senders: Label, receivers?: Label): string {
    return this.#begin(
      'hold',
      { pick: message, draw: 0, extent },
      { on: senders, ...(receivers && { from: receivers }) },
    )
  }

  /** Waits until a hold has caught a message, or a disk fault has struck a call. */
  held(fault: string, failovers = 2): void {
    this.steps.push({ step: 'held', fault, failovers })
  }

  /** Waits until the nodes have restarted. */
  ready(on: Label): void {
    this.steps.push({ step: 'ready', on, failovers: 4 })
  }

  /** Waits for a message, and lets it arrive. */
  pass(message: HeldMessage, senders: Label, receivers?: Label, failovers?: number): void {
    const hold = this.hold('onward', message, senders, receivers)
    this.held(hold, failovers)
    this.end(hold)
  }

  /** Kills the node once, at the `nth` of its next disk steps. */
  dieAtStep(node: Label, nth: number): string {
    return this.#begin('disk-step', { pick: 'kill', draw: 0, nth }, { on: node })
  }

  /** Cuts only the links from these nodes to the receivers. Default: those to all other nodes. */
  mute(nodes: Label, receivers?: Label, { isLossy = false } = {}): string {
    return this.#begin(
      'partition',
      { pick: 'one-way', draw: 0, ...(isLossy && { isLossy }) },
      { on: nodes, ...(receivers && { from: receivers }) },
    )
  }

  /** The ordinary clients begin no operation until `resume`. */
  silence(): void {
    this.steps.push({ step: 'silence' })
  }

  resume(): void {
    this.steps.push({ step: 'resume' })
  }

  /** Sends writes to each of the nodes, and waits for no response. */
  write(on: Label, count = 1, timeoutMs?: number): void {
    this.steps.push({ step: 'write', on, count, ...(timeoutMs !== undefined && { timeoutMs }) })
  }

  /** Gives an isolated leader more entries than most appends carry. The clients give up soon, as few may wait at once. */
  longTail(on: Label): void {
    for (let bursts = 4; bursts > 0; bursts--) {
      this.write(on, 30, 50)
      this.wait(0, 0, 60)
    }
  }

  /** Reads the key that was written last at each of the nodes. Gives the read just enough time to arrive. */
  read(on: Label): void {
    this.steps.push({ step: 'read', on })
    this.wait(0.03, 0.1)
  }

  /** Writes enough for many stores to compact their logs. Returns the leader. */
  manyWrites(outside: readonly Label[], count?: number): Label {
    const leader = this.choose('leader', 1, outside)
    // A leader that compacts every 100 entries may keep as many behind its snapshot.
    for (let bursts = count ?? this.random.pick([20, 20, 20, 20, 50]); bursts > 0; bursts--) {
      this.write(leader, 12)
      this.writes(12, outside, 0.5)
    }
    const { test } = this.#options
    if (!test?.needsSentSnapshot) return leader
    if (test.hasLateSnapshots) this.fill(writesForSnapshot.unreported, outside)
    if (test.reportsSnapshots) this.fillUntilSnapshot(leader, { outside, needsSnapshot: true })
    return leader
  }

  /** Makes the node the next leader if its log allows that, and lets the clients see its state. */
  makeLeader(node: Label): void {
    const others = this.choose('follower', this.nodes, [node])
    const old = this.choose('leader', 1, [node])
    const rivals = this.hold('each', 'candidacy', others)
    this.hit('partition', old)
    this.election([others], 2)
    this.end(rivals)
    this.read(node)
    this.resume()
    this.writes(5, [old], 2)
  }

  /** Makes the node win an election, unless it leads already. */
  elect(node: Label): void {
    const wasSilent = this.#isSilent
    this.silence()
    this.#tryToElect(node, { failovers: 4, mayTimeOut: true })
    // The node may have been behind, or its predecessor may have deposed it at once.
    this.#tryToElect(node, { failovers: 8 })
    if (!wasSilent) this.resume()
  }

  /**
   * The node catches up, and then loses its leader first, while heartbeats keep the voters in their term. Without pre-vote,
   * its first request wins. With pre-vote, the voters must lose the leader too, and their own requests are held.
   * If the node leads, `old` is empty, so no message is held.
   */
  #tryToElect(node: Label, limit: Pick<ElectionStep, 'failovers' | 'mayTimeOut'>): void {
    this.wait(0.2, 0.2, 300)
    this.steps.push({ step: 'election', outside: [], ...limit })
    const old = this.#choose({ role: 'leader', count: 1, outside: [node], mayBeEmpty: true })
    const others = this.others(node)
    const ack = this.hold('onward', 'ack', node, old)
    this.held(ack, 6)
    this.end(ack)
    this.wait(0.1)
    const holds = [
      this.hold('each', 'candidacy', others),
      this.hold('onward', 'any', old, node),
      // A voter with a longer log would refuse.
      this.hold('onward', 'entries', old, others),
    ]
    this.steps.push({ step: 'election', outside: [others], failovers: 1.5, mayTimeOut: true })
    holds.push(this.hold('onward', 'any', old, others))
    this.steps.push({ step: 'election', outside: [others], ...limit })
    for (const hold of holds) this.end(hold)
  }

  get #isSilent(): boolean {
    return this.steps.findLast(({ step }) => step === 'silence' || step === 'resume')?.step === 'silence'
  }

  #choose(step: Omit<ChooseStep, 'as' | 'draw' | 'step'>): Label {
    const { role } = step
    const as = `${role}${this.steps.filter((each) => each.step === 'choose' && each.role === role).length + 1}`
    this.steps.push({ step: 'choose', as, ...step, draw: this.random.uint32() })
    return as
  }

  #begin(fault: string, target: Target, nodes: { on?: Label; from?: Label } = {}): string {
    const as = `${fault}${this.steps.filter((step) => step.step === 'begin' && step.fault === fault).length + 1}`
    this.steps.push({ step: 'begin', as, fault, target, ...nodes })
    return as
  }
}
