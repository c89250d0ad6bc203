/**
 * Notes the failpoints that the nodes meet, and strikes those that the faults of a plan name. Such a fault waits on all its
 * nodes, strikes one call once, and then acts on that node like any other fault of its kind.
 */
import type { Clock } from '../../cluster/base/clock.ts'
import {
  anyFile,
  callText,
  type Failpoint,
  failpointKey,
  type OfferedStrike,
  type StoreCall,
  type Strike,
} from '../../cluster/interfaces/failpoints.ts'
import type { Action } from '../../cluster/interfaces/fault.ts'
import type { Target } from '../../cluster/interfaces/fault-target.ts'
import type { NodeId, System } from '../../cluster/interfaces/system.ts'
import { isWipe, type SystemEvent } from '../../cluster/interfaces/system-event.ts'
import { patternOf } from '../disk-steps/file-patterns.ts'
import type { BegunFault, SharedControls } from '../faults/shared-controls.ts'
import type { FaultEvidence } from '../plan/plan.ts'
import { strikeName } from './names.ts'

export interface FailpointsOptions {
  readonly system: Pick<System, 'controls' | 'leader'>
  readonly clock: Clock
  readonly shared: SharedControls
  /** Called right after each strike. */
  readonly onStrike: () => void
}

/** A failpoint that a node has met during a scenario. Playing that scenario again leads there again. */
export interface Sighting extends Pick<StoreCall, 'isBlocking' | 'isOfDirectory'> {
  readonly failpoint: Failpoint
  /** Tells apart two calls in the same functions. No plan stores it. */
  readonly lines: string
  readonly scenarioId: string
  /** Its number among the calls of that node at this failpoint in this scenario, and the most calls of one node. */
  readonly nth: number
  readonly calls: number
  /** What the scenario had taken until then. */
  readonly afterMs: number
  readonly afterWrites: number
}

/** One fault that waits for a failpoint. */
export interface FailpointFault {
  /** `undefined` until the strike. */
  struckNode(): NodeId | undefined
  /** If it has not struck, it waits for the most similar call so far instead. Returns whether it does. It moves only once. */
  moveToSimilar(): boolean
  evidence(): Pick<FaultEvidence, 'effect' | 'hasExited' | 'hasMoved' | 'resolved'>
  end(): void
}

export type FailpointTarget = Target & { readonly failpoint: Failpoint }

interface Trap {
  readonly nodes: readonly NodeId[]
  readonly action: Action
  target: FailpointTarget
  similar?: Failpoint
  /** The failpoint of the plan, once the trap has moved. */
  movedFrom?: Failpoint
  /** The calls of each node at its failpoint so far. */
  readonly calls: Map<NodeId, number>
  struck?: { readonly node: NodeId; readonly held: BegunFault; hasExited: boolean }
  isOver: boolean
}

interface Play {
  readonly id: string
  readonly fromUs: number
  writes: number
  /** By failpoint and node. */
  readonly calls: Map<string, Map<NodeId, number>>
  /** By failpoint and lines. */
  readonly sightings: Map<string, Omit<Sighting, 'calls'>>
}

/** Two calls that differ only further out mostly lie on the same error path. */
const mostFunctions = 4
/** The first calls in a scenario belong to the writes that were under way, so it does not lead to them. */
const settleUs = 45_000
/** The innermost function is often a helper, such as `writeAll`. */
const framesWithLines = 2

export class Failpoints {
  readonly #options: FailpointsOptions
  readonly #plays: Play[] = []
  readonly #traps = new Set<Trap>()
  /** The nodes whose last report says that they lead. A deposed one stays here until it knows. */
  readonly #leaders = new Set<NodeId>()
  /** The wiped nodes that have not been ready since. Many systems need an operator if their first start is interrupted. */
  readonly #fresh = new Set<NodeId>()
  #hasLeaders = false
  #play: Play | undefined

  constructor(options: FailpointsOptions) {
    this.#options = options
    const leader = options.system.leader?.()
    if (leader !== undefined) this.#noteRole(leader, true)
    options.system.controls.failpoints?.watch((call) => this.#meet(call))
  }

  begin(nodes: readonly NodeId[], action: Action, target: FailpointTarget): FailpointFault {
    const trap: Trap = { nodes, action, target, calls: new Map(), isOver: false }
    this.#traps.add(trap)
    return {
      struckNode: () => trap.struck?.node,
      moveToSimilar: () => moveToSimilar(trap),
      evidence: () => evidenceOf(trap),
      end: () => {
        trap.isOver = true
        if (this.#traps.delete(trap) && trap.struck) this.#options.shared.end(trap.struck.held)
      },
    }
  }

  /** Must be called when a scenario begins, and with `undefined` when it has ended. */
  playing(id: string | undefined): void {
    const fromUs = this.#options.clock.monotonicUs()
    this.#play = id === undefined ? undefined : { id, fromUs, writes: 0, calls: new Map(), sightings: new Map() }
    if (this.#play) this.#plays.push(this.#play)
  }

  /** Must be called for every acknowledged write. */
  acknowledged(): void {
    if (this.#play) this.#play.writes++
  }

  /** Must be called with every event of the system. */
  observe(event: SystemEvent): void {
    if (event.type === 'trace' && event.event.type === 'role') this.#noteRole(event.node, event.event.role === 'leader')
    if (isWipe(event)) this.#fresh.add(event.node)
    if (event.type === 'node-ready') this.#fresh.delete(event.node)
    if (event.type !== 'node-dead') return
    this.#leaders.delete(event.node)
    for (const { struck } of this.#traps)
      if (struck?.node === event.node && event.cause === 'disk') struck.hasExited = true
  }

  sightings(): Sighting[] {
    return this.#plays.flatMap(({ calls, sightings }) =>
      [...sightings.values()].map((each) => ({
        ...each,
        calls: Math.max(...(calls.get(failpointKey(each.failpoint))?.values() ?? [])),
      })),
    )
  }

  stop(): void {
    for (const trap of this.#traps) trap.isOver = true
    this.#options.system.controls.failpoints?.watch(undefined)
  }

  #noteRole(node: NodeId, isLeader: boolean): void {
    this.#hasLeaders ||= isLeader
    if (isLeader) this.#leaders.add(node)
    else this.#leaders.delete(node)
  }

  #meet(call: StoreCall): OfferedStrike | undefined {
    const { node } = call
    const isSettling = this.#play && this.#options.clock.monotonicUs() < this.#play.fromUs + settleUs
    if (isSettling || this.#fresh.has(node)) return undefined
    const failpoint = this.#failpointOf(call)
    const waiting = [...this.#traps].filter(({ isOver, struck }) => !struck && !isOver)
    // Until its strikes, a scenario only repeats the one that it was made from.
    if (waiting.length === 0) return void this.#note(failpoint, call)
    for (const trap of waiting)
      if (likeness(trap.target.failpoint, failpoint) > likeness(trap.target.failpoint, trap.similar))
        trap.similar = failpoint
    const trap = waiting.findLast(({ nodes, target }) => nodes.includes(node) && matches(target.failpoint, failpoint))
    if (trap === undefined || increment(trap.calls, node) < (trap.target.nth ?? 1)) return undefined
    return { strike: strikeOf(trap.action, trap.target), take: () => this.#take(trap, node) }
  }

  #failpointOf({ call, file, node, stack = [] }: StoreCall): Failpoint {
    const names = stack.flatMap(({ name }) => name ?? [])
    const functions = [...new Set(names)].slice(0, mostFunctions)
    return { call, file: patternOf(file), functions, role: this.#roleOf(node) }
  }

  #roleOf(node: NodeId): Failpoint['role'] {
    if (!this.#options.shared.isReady(node)) return 'starting'
    return this.#leaders.has(node) ? 'leader' : this.#hasLeaders ? 'non-leader' : 'node'
  }

  #note(failpoint: Failpoint, { isBlocking, isOfDirectory, node, stack = [] }: StoreCall): void {
    const play = this.#play
    if (play === undefined) return
    const key = failpointKey(failpoint)
    const nth = increment(play.calls.getOrInsert(key, new Map()), node)
    const lines = stack.slice(0, framesWithLines).map(({ line }) => line)
    play.sightings.getOrInsertComputed(`${key}\n${lines}`, () => ({
      failpoint,
      lines: lines.join(),
      isBlocking,
      isOfDirectory,
      scenarioId: play.id,
      nth,
      afterMs: Math.round((this.#options.clock.monotonicUs() - play.fromUs) / 1000),
      afterWrites: play.writes,
    }))
  }

  /** The runtime does the damage. Holding the node like any other fault keeps overlapping faults from undoing it. */
  #take(trap: Trap, node: NodeId): boolean {
    if (trap.struck || trap.isOver) return false
    const { clock, onStrike, shared } = this.#options
    const { action } = trap
    const resolved = { nodes: [node], links: [], text: node }
    const held =
      action.control === 'diskSteps'
        ? shared.begin({ control: action.death === 'kill' ? 'crash' : 'power' }, resolved)
        : shared.adopt(action, resolved)
    trap.struck = { node, held, hasExited: false }
    clock.after(0, onStrike)
    return true
  }
}

function matches(wanted: Failpoint, met: Failpoint): boolean {
  return failpointKey(wanted) === failpointKey(wanted.file === anyFile ? { ...met, file: anyFile } : met)
}

function moveToSimilar(trap: Trap): boolean {
  const { movedFrom, similar, struck, target } = trap
  if (struck || movedFrom || similar === undefined) return false
  const { nth: _nth, ...first } = target
  Object.assign(trap, { target: { ...first, failpoint: similar }, movedFrom: target.failpoint, calls: new Map() })
  return true
}

/** A fix often adds a function, renames one, or writes to another file. 0 means that the calls are unrelated. */
function likeness(wanted: Failpoint, other: Failpoint | undefined): number {
  if (other?.call !== wanted.call || other.role !== wanted.role) return 0
  return wanted.functions.filter((name) => other.functions.includes(name)).length + Number(other.file === wanted.file)
}

function strikeOf(action: Action, { failpoint, isAfterCall, nth }: FailpointTarget): Strike {
  const { call } = failpoint
  const damage = action.control === 'disk' ? action.damage : undefined
  if (typeof damage === 'object' && 'stalls' in damage) return { stalls: { call, nth: 1 } }
  if (typeof damage === 'object' && 'fails' in damage) return { ...damage, aim: { ...damage.aim, call, nth: 1 } }
  const dies = isAfterCall ? 'after' : 'before'
  return { dies, crashPoint: `${dies} ${callText(failpoint, nth)}` }
}

function evidenceOf({ movedFrom, struck, target }: Trap): ReturnType<FailpointFault['evidence']> {
  const name = strikeName(target)
  if (struck === undefined) return { resolved: { nodes: [], links: [], text: `no node: ${name}` } }
  const { hasExited, node } = struck
  const hasMoved = movedFrom !== undefined && !matches(movedFrom, target.failpoint)
  return {
    resolved: { nodes: [node], links: [], text: `${node}: ${name}` },
    effect: `it struck ${node}${hasExited ? ', which exited' : ''}${movedFrom ? '. No node had reached the planned call' : ''}`,
    ...(hasExited && { hasExited }),
    ...(hasMoved && { hasMoved }),
  }
}

function increment(counts: Map<NodeId, number>, node: NodeId): number {
  const count = (counts.get(node) ?? 0) + 1
  counts.set(node, count)
  return count
}
