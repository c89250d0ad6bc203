/**
 * Kills nodes at each distinct step of their disk work. A crash at a random time nearly always hits an append to the log,
 * and hardly ever the moment between two steps of a snapshot or a vote.
 *
 * A step is a call and its file, the previous call and its file, and the role of the node. The role tells apart work that
 * shares its code, such as taking a snapshot and installing one.
 */

import type { Clock } from '../../cluster/base/clock.ts'
import { type Random, seededRandom } from '../../cluster/base/random.ts'
import type { FileCall } from '../../cluster/interfaces/disk-steps.ts'
import type { Action, StepDeath } from '../../cluster/interfaces/fault.ts'
import type { Target } from '../../cluster/interfaces/fault-target.ts'
import type { NodeId, System } from '../../cluster/interfaces/system.ts'
import { isWipe, type SystemEvent } from '../../cluster/interfaces/system-event.ts'
import type { SharedControls } from '../faults/shared-controls.ts'
import type { FaultEvidence } from '../plan/plan.ts'
import { FilePatterns } from './file-patterns.ts'

export interface StepDeathsOptions {
  readonly system: Pick<System, 'controls' | 'leader'>
  readonly clock: Clock
  readonly shared: SharedControls
}

type StepEvidence = Pick<FaultEvidence, 'effect' | 'diskSteps'>

/** One occurrence of the fault. */
export interface StepFault {
  evidence(): StepEvidence
  end(): void
}

interface Watch {
  readonly nodes: readonly NodeId[]
  readonly death: StepDeath
  readonly random: Random
  readonly seen: Set<string>
  readonly hits: { readonly node: NodeId; readonly step: string }[]
  /** Exists if the target names the only step with a death. */
  stepsLeft: number | undefined
}

type Way = 'crash' | 'power'

interface NodeState {
  previous?: FileCall | undefined
  /** The node counts as catching up until this time. */
  catchingUpUntilUs: number
  /** The last step at which the node was killed. */
  last?: { readonly file: string; readonly step: string }
  /** The steps at which power cuts have removed data, by file, until the node writes to that file again. */
  readonly tears: Map<string, string>
  /** Exists from the decision to kill the node until its death is reported. */
  dying?: { readonly step: string; readonly way: Way; readonly watch: Watch } | undefined
}

/**
 * The probability of a kill depends on how new the step is. If it were 1, short runs would all hit the same steps. After
 * `maxInRow` deaths, further ones wait for an acknowledged write, so that the system builds up state between them.
 */
const eagerness = {
  call: { chance: 0.7, maxInRow: 6 },
  step: { chance: 0.5, maxInRow: 2 },
  way: { chance: 0.2, maxInRow: 1 },
}
/** A long run hits its steps again, in other states of the system. */
const roundUs = 30_000_000
/** Only half of the cuts leave a part of a record, so a round repeats some of those that hit an append. */
const tearRepeats = 4
/** Each restart repeats the steps of the recovery, so they get only this share of the chance. */
const recoveryShare = 0.2
const downUs = 50_000
const catchUpUs = 1_000_000

/** Serves all occurrences of the fault in a run, so that each continues with the steps that the others have left. */
export class StepDeaths {
  readonly #options: StepDeathsOptions
  readonly #patterns = new FilePatterns()
  readonly #states = new Map<NodeId, NodeState>()
  readonly #watches = new Set<Watch>()
  /** The ways in which nodes have died at each step in this round. */
  readonly #tried = new Map<string, Way[]>()
  /** The calls at which a node was killed, in any role and after any call. */
  readonly #chosenCalls = new Set<string>()
  /** The wiped nodes that have not been ready since. Many systems need an operator if their first start is interrupted. */
  readonly #fresh = new Set<NodeId>()
  #roundEndUs = 0
  #repeatsLeft = 0
  #deathsInRow = 0
  #isStopped = false

  constructor(options: StepDeathsOptions) {
    this.#options = options
  }

  begin(nodes: readonly NodeId[], death: StepDeath, { draw, nth }: Pick<Target, 'draw' | 'nth'>): StepFault {
    const control = this.#options.system.controls.diskSteps
    const watch: Watch = {
      nodes,
      death,
      random: seededRandom(draw).fork('disk steps'),
      seen: new Set(),
      hits: [],
      stepsLeft: nth,
    }
    const unwatched = (): NodeId[] => nodes.filter((node) => this.#watchOf(node) === undefined)
    for (const node of unwatched()) {
      this.#stateOf(node).previous = undefined
      control?.watch(node, (call) => this.#pass(node, call))
    }
    this.#watches.add(watch)
    this.#deathsInRow = 0
    return {
      evidence: () => evidenceOf(watch),
      end: () => {
        if (this.#watches.delete(watch)) for (const node of unwatched()) control?.watch(node, undefined)
      },
    }
  }

  /** Must be called for every acknowledged write. */
  acknowledged(): void {
    this.#deathsInRow = 0
  }

  /** Must be called with every event of the system. */
  observe(event: SystemEvent): void {
    if (isWipe(event)) this.#fresh.add(event.node)
    if (event.type === 'node-ready') this.#fresh.delete(event.node)
    const returned = event.type === 'link-healed' ? event.link.to : event.type === 'node-resumed' && event.node
    if (returned) this.#stateOf(returned).catchingUpUntilUs = event.timeUs + catchUpUs
    if (event.type !== 'node-dead') return
    const { crashPoint, lostBytes, node, timeUs } = event
    const state = this.#stateOf(node)
    const { dying } = state
    state.previous = state.dying = undefined
    if (lostBytes && state.last) state.tears.set(state.last.file, state.last.step)
    if (timeUs < state.catchingUpUntilUs) state.catchingUpUntilUs = timeUs + catchUpUs
    // The kill of a real process can come too late for its step.
    if (dying === undefined || crashPoint !== dying.step) return
    dying.watch.hits.push({ node, step: dying.step })
    this.#tried.getOrInsert(dying.step, []).push(dying.way)
  }

  /** Kills and restarts no more nodes. */
  stop(): void {
    this.#watches.clear()
    this.#isStopped = true
  }

  #pass(node: NodeId, { kind, file }: FileCall): string | undefined {
    const watch = this.#watchOf(node)
    const state = this.#stateOf(node)
    if (watch === undefined || state.dying || this.#fresh.has(node)) return undefined
    const { previous } = state
    const call = { kind, file: this.#patterns.of(file) }
    // Most sequences end by syncing a directory. The last change of a file name identifies the sequence better.
    if (kind !== 'sync' || (previous?.kind !== 'rename' && previous?.kind !== 'remove')) state.previous = call
    // The watch may have begun in the middle of a sequence, so its first call does not count as a step.
    if (previous === undefined && this.#options.shared.isReady(node)) return undefined
    const step = stepName(this.#roleOf(node), call, previous)
    watch.seen.add(step)
    const way = this.#hasWrittenAfterTear(node, call, previous) ? 'crash' : this.#drawWay(step, call, watch)
    if (way === undefined) return undefined
    if (!this.#options.shared.isReady(node) && !watch.random.chance(recoveryShare)) return undefined
    state.dying = { step, way, watch }
    state.last = { file: call.file, step }
    this.#chosenCalls.add(textOf(call))
    this.#deathsInRow++
    this.#restart(node, way === 'power' ? { control: way, undoesNames: watch.death === 'names' } : { control: way })
    return step
  }

  /** A recovery that leaves a torn record in a file fails only at the start after the next write to that file. */
  #hasWrittenAfterTear(node: NodeId, call: FileCall, previous: FileCall | undefined): boolean {
    if (previous?.kind !== 'sync' || !this.#options.shared.isReady(node)) return false
    const { tears } = this.#stateOf(node)
    const step = tears.get(previous.file)
    tears.delete(previous.file)
    // A file that is renamed after its sync was rewritten, not appended to.
    if (step === undefined || call.kind === 'rename') return false
    if (this.#repeatsLeft-- > 0) this.#tried.delete(step)
    return true
  }

  /** Returns `undefined` if the node passes the step. */
  #drawWay(step: string, call: FileCall, watch: Watch): Way | undefined {
    const { death, random } = watch
    if (watch.stepsLeft !== undefined) return --watch.stepsLeft !== 0 ? undefined : death === 'kill' ? 'crash' : 'power'
    const nowUs = this.#options.clock.monotonicUs()
    if (nowUs >= this.#roundEndUs) {
      this.#tried.clear()
      this.#repeatsLeft = tearRepeats
      this.#roundEndUs = nowUs + roundUs
    }
    const tried = this.#tried.get(step) ?? []
    // A kill shows a file that is half written, which a power cut would roll back. Elsewhere a power cut takes more.
    const ways: Way[] =
      death === 'kill'
        ? ['crash']
        : call.kind === 'open' || call.kind === 'write'
          ? ['crash', 'power']
          : ['power', 'crash']
    const way = ways.find((each) => !tried.includes(each))
    const novelty = !this.#chosenCalls.has(textOf(call)) ? 'call' : tried.length === 0 ? 'step' : 'way'
    const { chance, maxInRow } = eagerness[novelty]
    return way && this.#deathsInRow < maxInRow && random.chance(chance) ? way : undefined
  }

  /** The runtime kills the node. Holding it dead like any other fault keeps the restart from undoing an overlapping kill. */
  #restart(node: NodeId, action: Action): void {
    const { clock, shared } = this.#options
    clock.after(0, () => {
      if (this.#isStopped) return
      const held = shared.begin(action, { nodes: [node], links: [], text: node })
      clock.after(downUs, () => this.#isStopped || shared.end(held))
    })
  }

  #roleOf(node: NodeId): string {
    const { clock, shared, system } = this.#options
    if (!shared.isReady(node)) return 'recovering'
    if (system.leader?.() === node) return 'leading'
    return clock.monotonicUs() < this.#stateOf(node).catchingUpUntilUs ? 'catching up' : 'running'
  }

  #watchOf(node: NodeId): Watch | undefined {
    return [...this.#watches].findLast(({ nodes }) => nodes.includes(node))
  }

  #stateOf(node: NodeId): NodeState {
    return this.#states.getOrInsertComputed(node, () => ({ catchingUpUntilUs: 0, tears: new Map() }))
  }
}

/** For example `between write log and sync log, while leading`. */
function stepName(role: string, call: FileCall, previous: FileCall | undefined): string {
  if (call.kind === 'open') return `after ${previous ? `${textOf(previous)} and ` : ''}${textOf(call)}, while ${role}`
  return `${previous ? `between ${textOf(previous)} and` : 'before'} ${textOf(call)}, while ${role}`
}

function textOf({ kind, file }: FileCall): string {
  return `${kind} ${file === '.' ? 'directory' : file}`
}

function evidenceOf({ hits, seen }: Watch): StepEvidence {
  const hit = [...new Set(hits.map(({ step }) => step))]
  const nodes = [...new Set(hits.map(({ node }) => node))].sort()
  const effect = `${nodes.join(', ')} died at ${hit.length} of ${seen.size} disk ${seen.size === 1 ? 'step' : 'steps'}`
  return { diskSteps: { seen: [...seen], hit }, ...(hit.length > 0 && { effect }) }
}
