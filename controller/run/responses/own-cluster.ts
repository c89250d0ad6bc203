/** Tests what responses mean on a cluster that is started only for this, so that the run of each seed stays as it is. */

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Clock } from '../../../cluster/base/clock.ts'
import type { System } from '../../../cluster/interfaces/system.ts'
import { realClock } from '../../../cluster/machine/processes/clock.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { measureBaseline, probesOf } from '../../../nemesis/recovery/baseline.ts'
import { setupOf } from '../../../nemesis/setup.ts'
import { withGuardedResults } from '../../../workloads/definition/guard.ts'
import { partsOf, runtimeOf } from '../../planning/inputs/parts.ts'
import { checkHealthy } from './healthy.ts'
import { callIsolated } from './isolated.ts'
import { type Finding, judgeIsolated } from './verdicts.ts'

/** Uses the system, options and workload of the plan. Finds nothing if the signal is aborted. */
export async function testOnProcesses(plan: Plan, signal?: AbortSignal): Promise<Finding[]> {
  const { faults, system: kind, workload } = partsOf(plan)
  const logDirectory = mkdtempSync(join(tmpdir(), 'faultline-check-'))
  const clock = realClock()
  const aborted = new Promise<Finding[]>((done) => signal?.addEventListener('abort', () => done([])))
  try {
    const system = await runtimeOf(plan.system.name, kind, 'real').create({
      ...setupOf(plan, withGuardedResults(workload), faults),
      usedControls: [],
      directory: join(logDirectory, 'nodes'),
      logDirectory,
      clock,
    })
    const stop = (): Promise<void> => new Promise((done) => system.stop(done))
    return await Promise.race([startAndTest(plan, system, clock, signal), aborted]).finally(stop)
  } finally {
    rmSync(logDirectory, { recursive: true, force: true })
  }
}

/** The same in the process that simulates Node.js programs, where the timers of the test use virtual time. */
export async function testInSimulation(plan: Plan): Promise<Finding[]> {
  const { faults, system: kind, workload } = partsOf(plan)
  const simulation = await runtimeOf(plan.system.name, kind, 'sim').create({
    ...setupOf(plan, workload, faults),
    usedControls: [],
    world: {},
    durationMs: plan.durationMs,
  })
  const { clock, system } = simulation
  let ended: PromiseSettledResult<Finding[]> | undefined
  clock.after(0, async () => {
    ended = (await Promise.allSettled([startAndTest(plan, system, clock)]))[0]
  })
  try {
    await simulation.runUntil(() => ended !== undefined)
  } finally {
    await simulation.close?.()
  }
  if (ended?.status !== 'fulfilled') throw ended?.reason
  return ended.value
}

async function startAndTest(plan: Plan, system: System, clock: Clock, signal?: AbortSignal): Promise<Finding[]> {
  const { system: kind, workload } = partsOf(plan)
  const error = await new Promise<Error | undefined>((done) => system.start(done))
  if (error || signal?.aborted) return []
  const probes = probesOf(plan, workload, kind.operations)
  await new Promise((done) => measureBaseline({ ...probes, system, clock, done }))
  const subject = { workload, operations: kind.operations, timeoutMs: probes.timeoutMs, written: kind.written }
  const findings = await checkHealthy(system, subject)
  if (signal?.aborted || findings.some(({ isEvident }) => isEvident)) return findings
  const isolated = judgeIsolated(await callIsolated(system, subject, signal))
  return isolated ? [...findings, isolated] : findings
}
