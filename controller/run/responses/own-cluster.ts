/** Tests a definition on a cluster that is started only for this, so that the run of each seed stays as it is. */

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Clock } from '../../../cluster/base/clock.ts'
import type { EndlessLoop, Observers } from '../../../cluster/interfaces/runtime.ts'
import type { System } from '../../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import { realClock } from '../../../cluster/machine/processes/clock.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { measureBaseline, probesOf } from '../../../nemesis/recovery/baseline.ts'
import { setupOf } from '../../../nemesis/setup.ts'
import { withGuardedResults } from '../../../workloads/definition/guard.ts'
import { type Parts, partsOf, runtimeOf } from '../../planning/inputs/parts.ts'
import { checkHealthy } from './healthy.ts'
import { callIsolated } from './isolated.ts'
import { createNodeDirectory } from './node-directory.ts'
import { type Finding, judgeIsolated } from './verdicts.ts'

/** A cluster that has started, and gets no fault. */
export interface OwnCluster {
  readonly plan: Plan
  readonly system: System
  readonly clock: Clock
  /** The events of the system since its start. The list grows. */
  readonly events: readonly SystemEvent[]
  readonly signal?: AbortSignal | undefined
}

export interface OwnClusterOptions {
  /** Default: those that the plan names. */
  readonly parts?: Parts | undefined
  /** The directory of the runs, beside which real nodes keep their files. Default: that of the command line. */
  readonly root?: string | undefined
  readonly signal?: AbortSignal | undefined
}

type Test<Result> = (cluster: OwnCluster) => Promise<Result[]>

/** Uses the system, options and workload of the plan. Finds nothing if the signal is aborted. */
export async function onProcesses<Result>(
  plan: Plan,
  test: Test<Result>,
  { parts = partsOf(plan), root, signal }: OwnClusterOptions,
): Promise<Result[]> {
  const { faults, system: kind, workload } = parts
  const logDirectory = mkdtempSync(join(tmpdir(), 'faultline-check-'))
  const { directory, remove } = createNodeDirectory(root)
  const clock = realClock()
  const aborted = new Promise<Result[]>((done) => signal?.addEventListener('abort', () => done([])))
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
    return await Promise.race([startAndTest({ plan, system, clock, signal }, test), aborted]).finally(stop)
  } finally {
    remove()
    rmSync(logDirectory, { recursive: true, force: true })
  }
}

interface SimulationOptions extends Pick<Observers, 'coversFunctions'> {
  /** Must end this process. Default: an endless loop refuses the simulation. */
  readonly onEndlessLoop?: (loop: EndlessLoop | undefined) => void
}

/** The same in the process that simulates Node.js programs, where the timers of the test use virtual time. */
export async function inSimulation<Result>(
  plan: Plan,
  test: Test<Result>,
  { coversFunctions, onEndlessLoop }: SimulationOptions = {},
): Promise<Result[]> {
  const { faults, system: kind, workload } = partsOf(plan)
  const simulation = await runtimeOf(plan.system.name, kind, 'sim').create({
    ...setupOf(plan, workload, faults),
    usedControls: [],
    world: {},
    coversFunctions,
    durationMs: plan.durationMs,
    ...(onEndlessLoop && { ending: { onInterrupt: () => undefined, onAbandoned: ({ loop }) => onEndlessLoop(loop) } }),
  })
  const { clock, system } = simulation
  let ended: PromiseSettledResult<Result[]> | undefined
  clock.after(0, async () => {
    ended = (await Promise.allSettled([startAndTest({ plan, system, clock }, test)]))[0]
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
export async function testResponses({ clock, plan, signal, system }: OwnCluster): Promise<Finding[]> {
  const { system: kind, workload } = partsOf(plan)
  const probes = probesOf(plan, workload, kind.operations)
  await new Promise((done) => measureBaseline({ ...probes, system, clock, done }))
  const subject = { workload, operations: kind.operations, timeoutMs: probes.timeoutMs, written: kind.written }
  const findings = await checkHealthy(system, subject)
  if (signal?.aborted || findings.some(({ isEvident }) => isEvident)) return findings
  const isolated = judgeIsolated(await callIsolated(system, subject, signal))
  return isolated ? [...findings, isolated] : findings
}

async function startAndTest<Result>(cluster: Omit<OwnCluster, 'events'>, test: Test<Result>): Promise<Result[]> {
  const events: SystemEvent[] = []
  cluster.system.subscribe((event) => events.push(event))
  const error = await new Promise<Error | undefined>((done) => cluster.system.start(done))
  return error || cluster.signal?.aborted ? [] : test({ ...cluster, events })
}
