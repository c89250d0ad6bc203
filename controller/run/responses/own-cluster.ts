/** Tests a definition on a cluster that is started only for this, so that the run of each seed stays as it is. */

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { removeAfterExit } from '../../../cluster/base/scratch.ts'
import { UsageError } from '../../../cluster/base/usage.ts'
import { WaitInterrupted } from '../../../cluster/definitions/project/turns/wait-limit.ts'
import { type EndlessLoop, type Mode, SimulationRefused } from '../../../cluster/interfaces/runtime.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import { realClock } from '../../../cluster/machine/processes/clock.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { type Baseline, measureBaseline, probesOf } from '../../../nemesis/recovery/baseline.ts'
import { setupOf } from '../../../nemesis/setup.ts'
import { withGuardedResults } from '../../../workloads/definition/guard.ts'
import { type Parts, partsOf, runtimeOf } from '../../planning/inputs/parts.ts'
import { checkHealthy, checkRoles } from './healthy.ts'
import { callIsolated } from './isolated.ts'
import { createNodeDirectory } from './node-directory.ts'
import { type OwnCluster, type Sample, type TriedSample, trySamples } from './payload-samples.ts'
import { type Finding, judgeIsolated } from './verdicts.ts'

/** With `samples`, it tries these payloads. Otherwise it tests what the responses mean. */
export interface Experiment {
  /** Gives the system, its options and the workload. */
  readonly plan: Plan
  readonly samples?: readonly Sample[]
  /** Lets a search use the same simulating process afterwards. */
  readonly coversFunctions?: boolean
}

/** An experiment fills one of the lists. Both are empty if its cluster has not started. */
export interface ExperimentResult {
  readonly findings: readonly Finding[]
  readonly tried: readonly TriedSample[]
}

export const noResult: ExperimentResult = { findings: [], tried: [] }

export interface OwnClusterOptions {
  /** Default: those that the plan names. */
  readonly parts?: Parts | undefined
  /** The directory of the runs, beside which real nodes keep their files. Default: that of the command line. */
  readonly root?: string | undefined
  readonly signal?: AbortSignal | undefined
}

export interface Prober {
  readonly mode: Mode
  /** Runs the experiment on one new cluster. Finds nothing if the signal is aborted. */
  run(experiment: Experiment, options?: OwnClusterOptions): Promise<ExperimentResult>
}

export const realProber: Prober = { mode: 'real', run: onProcesses }

/** Whether the error has only kept an experiment from running. A run meets the same obstacle, and reports it. */
export function isObstacle(error: unknown): boolean {
  return [WaitInterrupted, SimulationRefused, UsageError].some((kind) => error instanceof kind)
}

async function onProcesses(
  { plan, samples }: Experiment,
  { parts = partsOf(plan), root, signal }: OwnClusterOptions = {},
): Promise<ExperimentResult> {
  const { faults, system: kind, workload } = parts
  const logDirectory = mkdtempSync(join(tmpdir(), 'faultline-check-'))
  const dismissRemover = removeAfterExit(logDirectory) // The logs may have secrets until they are cleaned.
  const { directory, remove } = createNodeDirectory(root)
  const clock = realClock()
  const aborted = new Promise<ExperimentResult>((done) => signal?.addEventListener('abort', () => done(noResult)))
  try {
    const system = await runtimeOf(plan.system.name, kind, 'real').create({
      ...setupOf(plan, withGuardedResults(workload), faults),
      usedControls: [],
      directory,
      logDirectory,
      clock,
      // The check or the run itself says that it waits for an election.
      onRefusal: () => undefined,
    })
    const stop = (): Promise<void> => new Promise((done) => system.stop(done))
    return await Promise.race([startAndTest({ plan, system, clock, signal }, samples), aborted]).finally(stop)
  } finally {
    remove()
    rmSync(logDirectory, { recursive: true, force: true })
    dismissRemover()
  }
}

/**
 * The same in the process that simulates Node.js programs, where the timers of the test use virtual time. An endless loop
 * after a sample calls `onEndlessLoop`, which must end this process. In a test of responses, it refuses the simulation.
 */
export async function inSimulation(
  { coversFunctions, plan, samples }: Experiment,
  onEndlessLoop: (result: ExperimentResult, loop: EndlessLoop | undefined) => void,
): Promise<ExperimentResult> {
  let ifBroken = (): TriedSample[] => []
  const onSample = (tried: () => TriedSample[]): void => {
    ifBroken = tried
  }
  const { faults, system: kind, workload } = partsOf(plan)
  const simulation = await runtimeOf(plan.system.name, kind, 'sim').create({
    ...setupOf(plan, workload, faults),
    usedControls: [],
    world: {},
    coversFunctions,
    durationMs: plan.durationMs,
    ...(samples && {
      ending: {
        onInterrupt: () => undefined,
        onAbandoned: ({ loop }) => onEndlessLoop({ ...noResult, tried: ifBroken() }, loop),
      },
    }),
  })
  const { clock, system } = simulation
  let ended: PromiseSettledResult<ExperimentResult> | undefined
  clock.after(0, async () => {
    ended = (await Promise.allSettled([startAndTest({ plan, system, clock }, samples, onSample)]))[0]
  })
  try {
    await simulation.runUntil(() => ended !== undefined)
  } finally {
    await simulation.close?.()
  }
  if (ended?.status !== 'fulfilled') throw ended?.reason
  return ended.value
}

/** Tests what the responses mean. */
async function testResponses({ clock, plan, signal, system }: OwnCluster): Promise<Finding[]> {
  const { system: kind, workload } = partsOf(plan)
  const probes = probesOf(plan, workload, kind.operations)
  const baseline = await new Promise<Baseline>((done) => measureBaseline({ ...probes, system, clock, done }))
  const roles = baseline.hasOneLeader ? [] : await checkRoles(system)
  const subject = { workload, operations: kind.operations, timeoutMs: probes.timeoutMs, written: kind.written }
  const findings = [...roles, ...(await checkHealthy(system, subject))]
  if (signal?.aborted || findings.some(({ isEvident }) => isEvident)) return findings
  const isolated = judgeIsolated(await callIsolated(system, subject, signal))
  return isolated ? [...findings, isolated] : findings
}

async function startAndTest(
  created: Omit<OwnCluster, 'events'>,
  samples: Experiment['samples'],
  onSample?: (ifBroken: () => TriedSample[]) => void,
): Promise<ExperimentResult> {
  const events: SystemEvent[] = []
  const cluster = { ...created, events }
  cluster.system.subscribe((event) => events.push(event))
  const error = await new Promise<Error | undefined>((done) => cluster.system.start(done))
  if (error || cluster.signal?.aborted) return noResult
  if (samples) return { ...noResult, tried: await trySamples(cluster, samples, onSample) }
  return { ...noResult, findings: await testResponses(cluster) }
}
