/** Simulates a plan and decides its outcome. Uses the same session as runs on real processes, but virtual time. */

import { createHash } from 'node:crypto'
import type { NodeProgram } from '../../cluster/program.ts'
import { programs } from '../../cluster/raft-kv/index.ts'
import { seededRandom } from '../../cluster/random.ts'
import { blackBox } from '../../cluster/sim/black-box.ts'
import type { Delivery } from '../../cluster/sim/messages.ts'
import { Scheduler } from '../../cluster/sim/scheduler.ts'
import { SimSystem } from '../../cluster/sim/system.ts'
import type { System, SystemEvent } from '../../cluster/system.ts'
import { lookUp } from '../../cluster/usage.ts'
import { type Plan, sessionsOf } from '../../nemesis/plan.ts'
import type { Outcome } from '../../results/store/outcome.ts'
import { judge } from '../judge/judge.ts'
import { partsOf, requireSimulated } from '../plan/parts.ts'
import { Session, type SessionResult } from '../session/session.ts'
import { watcherOf } from '../session/watcher.ts'

/** A simulated run in memory. `storeSimulated` writes its directory. */
export interface SimulatedRun extends SessionResult {
  readonly outcome: Outcome
  /** Duration in simulated seconds, and number of simulated events. */
  readonly seconds: number
  readonly steps: number
  /** The simulated time that is time 0 of the history; 0 if the main phase never began. */
  readonly startUs: number
  /** A hash of time, node and kind of every event. Empty unless `hashes` was set. */
  readonly digest: string
}

/** A run with more events than this is considered endless, which is a bug in the simulation. */
const maxEvents = 50_000_000

export interface SimulateOptions {
  /** Receives every event of the trace, in order. */
  readonly onTrace?: (timeUs: number, node: string, what: string) => void
  /** Receives every message between nodes. */
  readonly onMessage?: (delivery: Delivery) => void
  /** Receives the events of the system at once. */
  readonly onSystem?: (event: SystemEvent) => void
  /** Compute `digest`, which makes the run a little slower. */
  readonly hashes?: boolean
  /** Freeze the nodes and end the run as soon as the history is illegal. */
  readonly failFast?: boolean
}

/** Runs a plan to its end. Equal plans give equal runs, to the last event. */
export function runSimulated(plan: Plan, options: SimulateOptions = {}): SimulatedRun {
  const { onTrace, onMessage, onSystem, hashes = false, failFast = false } = options
  const parts = partsOf(plan)
  const { system: kind, workload } = parts
  const links = requireSimulated(plan.system.name)
  const hash = hashes ? createHash('sha256') : undefined
  const traced = (timeUs: number, node: string, what: string): void => {
    hash?.update(`${timeUs} ${node} ${what}\n`)
    onTrace?.(timeUs, node, what)
  }
  const scheduler = new Scheduler()
  const { encodesMessages, crashPoints, seed: worldSeed } = plan.world ?? {}
  const { bug, options: systemOptions, nodes } = plan.system
  const random = seededRandom(worldSeed ?? plan.seed).fork('world')
  const { blackBoxOf } = kind
  const simulated = new SimSystem({
    program: lookUp<NodeProgram>('program', programs, blackBoxOf ?? plan.system.name),
    links,
    nodes: Array.from({ length: nodes }, (_none, at) => `n${at + 1}`),
    options: { ...(systemOptions.bug === '' ? {} : systemOptions), ...(bug === undefined ? {} : { bug }) },
    scheduler,
    random,
    sessions: sessionsOf(plan),
    ...(encodesMessages === undefined ? {} : { encodesMessages }),
    ...(crashPoints === undefined
      ? {}
      : { crashPoints: { probability: crashPoints, untilUs: plan.durationMs * 1000 } }),
    ...(hash === undefined && onTrace === undefined ? {} : { onTrace: traced }),
    ...(onMessage === undefined ? {} : { onMessage }),
  })
  const system: System = blackBoxOf ? blackBox(simulated, scheduler, random.fork('black box')) : simulated
  let result: SessionResult | undefined
  let startUs: number | undefined
  const session = new Session({
    plan,
    parts,
    system,
    clock: scheduler,
    isSimulated: true,
    ...(blackBoxOf && { thirdParty: kind, comparesReplicas: true }),
    onHistory: () => undefined,
    onSystem: (event) => onSystem?.(event),
    onPhase: (phase) => {
      if (phase === 'main') startUs = scheduler.monotonicUs()
    },
    ...(failFast ? { failFast: watcherOf(workload, plan) } : {}),
    done: (ended) => {
      result = ended
    },
  })
  session.start()
  while (result === undefined) {
    if (!scheduler.step() || scheduler.events > maxEvents)
      throw new Error(`the simulated run of seed ${plan.seed} never ended`)
  }
  return {
    ...result,
    outcome: judge(plan, workload, result, { audited: system.audited?.(startUs) ?? {} }),
    seconds: scheduler.monotonicUs() / 1e6,
    steps: scheduler.events,
    startUs: startUs ?? 0,
    digest: hash?.digest('hex').slice(0, 16) ?? '',
  }
}
