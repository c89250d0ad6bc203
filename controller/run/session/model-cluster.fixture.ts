/** Runs a session against a model of a replicated store, which has elections and quorums but no messages. */

import type { NodeId, NodeStatus, System } from '../../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import { Scheduler } from '../../../cluster/runtimes/sim/scheduler.ts'
import { nodeNames, type Plan } from '../../../nemesis/plan/plan.ts'
import { builtInFaults } from '../../../nemesis/registry.ts'
import { type Answer, type Call, ScriptedSystem } from '../../../workloads/fixtures/scripted-system.ts'
import { workloadNamed } from '../../../workloads/index.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { judge } from '../judge/judge.ts'
import type { Promising } from '../judge/liveness/exemptions.ts'
import type { SessionResult } from '../judge/session-result.ts'
import type { RunProgress } from '../progress.ts'
import { Session } from './session.ts'
import type { SessionOptions } from './state.ts'

export interface Model {
  /** The connected nodes that a commit, an election or a read needs. Default: a majority. */
  readonly toCommit?: number
  readonly toElect?: number
  readonly toRead?: number
  /** Without one of its followers, the leader needs this long for a request. */
  readonly slowMs?: number
  /** After how long without a leader the node stands for election. Default: 0.8 s. */
  electionMs?(node: NodeId): number
  /** Whether the node receives entries now. Default: if it reaches the leader. */
  follows?(node: NodeId, state: { hasRestarted: boolean; sinceRestartMs: number; isWriting: boolean }): boolean
  /** A commit counts only the nodes that receive entries. Default: all that reach the leader. */
  readonly countsFollowers?: boolean
  /** The leader is lost after this time without requests. Default: never. */
  readonly idleMs?: number
  /** Replaces the response of a node that runs. */
  instead?(call: Call, state: { hasRestarted: boolean }): Answer | undefined
  /** A node that hangs lets each request time out, also that for its status. It takes no part in the cluster. */
  readonly hangs?: { readonly node: NodeId; readonly fromUs: number; readonly toUs?: number }
  readonly forwards?: boolean
  /** The definition has neither `leads` nor `applied`. */
  readonly isBare?: boolean
}

export interface ModelRun extends Pick<SessionOptions, 'ending' | 'isSimulated' | 'audit' | 'participants'> {
  readonly model?: Model
  readonly plan?: Partial<Plan>
  readonly workloadOptions?: Readonly<Record<string, number>>
  readonly nodes?: number
  /** Default: `protocol: raft`. */
  readonly kind?: Promising
  readonly interruptAtUs?: number
  /** Called twice a second. */
  onProgress?(progress: RunProgress): void
  /** Called once the session has started. */
  onStart?(system: ScriptedSystem, clock: Scheduler): void
}

export function runModel({ interruptAtUs, kind = { protocol: 'raft' }, model = {}, nodes = 3, ...given }: ModelRun) {
  const name = given.plan?.workload?.name ?? 'register'
  const { workloadOptions = name === 'register' ? { rate: 5, cas: 0, deletes: 0 } : { rate: 5 } } = given
  const drawn = planOf({
    seed: 'v6-plain-1',
    faults: [],
    nodes,
    clients: 4,
    durationMs: 8000,
    workload: name,
    workloadOptions,
  })
  const plan = { ...drawn, ...given.plan, workload: drawn.workload }
  const workload = workloadNamed(name)
  const clock = new Scheduler()
  const { system } = new ModelCluster(model, nodeNames(plan.system), clock)
  let result: SessionResult | undefined
  const session = new Session({
    ...given,
    plan,
    system,
    clock,
    parts: { workload, faults: builtInFaults },
    kind: { ...kind, isBlackBox: true, operations: ['read', 'write', 'txn'] },
    onHistory: () => undefined,
    onSystem: () => undefined,
    onPhase: () => undefined,
    done: (ended) => {
      result = ended
    },
  })
  session.start()
  given.onStart?.(system, clock)
  const report = (): void => {
    given.onProgress?.({ nowUs: clock.monotonicUs(), wait: session.wait })
    clock.after(500_000, report)
  }
  if (given.onProgress) report()
  if (interruptAtUs) clock.after(interruptAtUs, () => session.interrupt())
  while (result === undefined && clock.monotonicUs() < 3600e6 && clock.step());
  if (result === undefined) throw new Error('the session did not end')
  const absences = result.livenessResults?.flatMap((each) => each.absences) ?? []
  return {
    ...result,
    absences,
    system,
    plan,
    seconds: clock.monotonicUs() / 1e6,
    outcome: judge(plan, workload, result, { kind }),
  }
}

class ModelCluster {
  readonly system: ScriptedSystem
  readonly #model: Model
  readonly #clock: Scheduler
  readonly #away = new Set<NodeId>()
  readonly #cuts = new Set<string>()
  /** When each node last restarted. */
  readonly #restarted = new Map<NodeId, number>()
  readonly #applied = new Map<NodeId, number>()
  readonly #data = new Map<string, unknown>()
  #leader: NodeId | undefined = 'n1'
  #term = 1
  #writes = 0
  #ledUs = 0
  #askedUs = 0

  constructor(model: Model, nodes: readonly NodeId[], scheduler: Scheduler) {
    this.#model = model
    this.#clock = scheduler
    const status = (node: NodeId): NodeStatus => {
      const applied = this.#applied.get(node) ?? 0
      return { node, role: 'follower', term: this.#term, leader: this.#leader, commit: applied, applied, counters: {} }
    }
    this.system = new ScriptedSystem({
      nodes,
      scheduler,
      answer: (call) => this.#answer(call),
    })
    const askStatus: System['status'] = (node, timeoutMs, done) => {
      if (this.#hangs(node)) scheduler.after(1000 * timeoutMs, () => done(undefined))
      else scheduler.after(1000, () => done(status(node)))
    }
    if (!model.isBare) Object.assign(this.system, { status: askStatus })
    const erase = (node: NodeId, done: () => void): void => {
      this.#applied.delete(node)
      this.system.emit({ type: 'node-wiped', node })
      done()
    }
    Object.assign(this.system.controls, { wipe: { erase } })
    this.system.subscribe((event) => this.#observe(event))
    scheduler.after(0, () => this.#announce('n1'))
    this.#tick()
  }

  #observe(event: SystemEvent): void {
    if (event.type === 'node-dead' || event.type === 'node-paused') this.#away.add(event.node)
    if (event.type === 'node-ready' || event.type === 'node-resumed') this.#away.delete(event.node)
    if (event.type === 'node-ready') this.#restarted.set(event.node, this.#clock.monotonicUs())
    if (event.type === 'link-cut') this.#cuts.add(`${event.link.from} ${event.link.to}`)
    if (event.type === 'link-healed') this.#cuts.delete(`${event.link.from} ${event.link.to}`)
  }

  #tick(): void {
    this.#clock.after(100_000, () => this.#tick())
    const { electionMs = () => 800, idleMs = Infinity, toElect = this.#majority } = this.#model
    const nowUs = this.#clock.monotonicUs()
    if (this.#peersOf(this.#leader).length < this.#majority) this.#leader = undefined
    if (this.#leader !== undefined && nowUs - this.#askedUs < idleMs * 1000) this.#ledUs = nowUs
    this.#replicate({ isWriting: false })
    const isDue = (node: NodeId): boolean => nowUs - this.#ledUs >= electionMs(node) * 1000
    const winner = this.system.nodes.find((node) => isDue(node) && this.#peersOf(node).length >= toElect)
    if (winner === undefined) return
    this.#leader = winner
    this.#ledUs = nowUs
    this.#term++
    this.#announce(winner)
  }

  #announce(leader: NodeId): void {
    if (!this.#model.isBare) this.system.elect(leader, this.#term)
  }

  #answer(call: Call): Answer {
    const { forwards, instead, slowMs = 0, toCommit = this.#majority, toRead = toCommit } = this.#model
    const { node, request } = call
    if (this.#away.has(node)) return { type: 'fail', error: 'connection refused', contact: 'not-sent' }
    if (this.#hangs(node)) return 'silent'
    const other = instead?.(call, { hasRestarted: this.#restarted.has(node) })
    if (other !== undefined) return other
    const peers = this.#peersOf(this.#leader)
    if (!(forwards ? peers.includes(node) : node === this.#leader))
      return { type: 'fail', error: 'not the leader', contact: 'responded' }
    this.#askedUs = this.#clock.monotonicUs()
    const counted = this.#model.countsFollowers ? this.#receivers({ isWriting: true }) : peers
    if (counted.length < (request.f === 'read' ? toRead : toCommit)) return 'silent'
    if (peers.length < this.system.nodes.length && call.timeoutMs < slowMs) return 'silent'
    if (request.f === 'read') return { type: 'ok', output: { value: (this.#data.get(request.key) ?? null) as number } }
    this.#writes++
    this.#replicate({ isWriting: true })
    if (request.f === 'txn')
      return { type: 'ok', output: { value: (request.value as never[]).map((part) => this.#execute(part)) } }
    this.#data.set(request.key, request.value)
    return { type: 'ok', output: {} }
  }

  #execute([f, key, item]: [string, string, number]): [string, string, number | number[]] {
    const list = (this.#data.get(key) ?? []) as number[]
    if (f !== 'r') this.#data.set(key, [...list, item])
    return [f, key, f === 'r' ? list : item]
  }

  #replicate({ isWriting }: { isWriting: boolean }): void {
    for (const node of this.#receivers({ isWriting })) this.#applied.set(node, this.#writes)
  }

  #receivers({ isWriting }: { isWriting: boolean }): NodeId[] {
    return this.#peersOf(this.#leader).filter((node) => {
      const sinceRestartMs = (this.#clock.monotonicUs() - (this.#restarted.get(node) ?? 0)) / 1000
      const state = { hasRestarted: this.#restarted.has(node), sinceRestartMs, isWriting }
      const follows = this.#model.follows?.(node, state) ?? true
      return follows || node === this.#leader
    })
  }

  #peersOf(node: NodeId | undefined): NodeId[] {
    const works = (each: NodeId): boolean => !this.#away.has(each) && !this.#hangs(each)
    if (node === undefined || !works(node)) return []
    return this.system.nodes.filter((other) => works(other) && !this.#cuts.has(`${node} ${other}`))
  }

  #hangs(node: NodeId): boolean {
    const { node: hung, fromUs = 0, toUs = Infinity } = this.#model.hangs ?? {}
    return node === hung && fromUs <= this.#clock.monotonicUs() && this.#clock.monotonicUs() < toUs
  }

  get #majority(): number {
    return (this.system.nodes.length >> 1) + 1
  }
}
