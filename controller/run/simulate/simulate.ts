/**
 * Simulates a plan once: in this thread, or in a child process if its runtime changes Node.js itself. Only `explain.ts` repeats a
 * run.
 */
import { type Refusal, SimulationRefused } from '../../../cluster/interfaces/runtime.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { outcomes } from '../../../results/store/outcome.ts'
import { asSimulationUsage, asUsage, NotSimulated, runtimeOf, systemNamed } from '../../planning/inputs/parts.ts'
import { codeFingerprintOf, fingerprintOfRun } from '../code-fingerprint.ts'
import { withProbedPayloads } from '../payload-probe.ts'
import { inProjectTurn, WaitInterrupted } from '../project-turn.ts'
import { judgedFailureText } from './early-failure.ts'
import { probers } from './probers.ts'
import { type SimulatedRun, type SimulateOptions, simulateHere } from './simulate-here.ts'
import { Interrupted, Simulator, takeSimulator } from './simulator.ts'

export { closeIdleProcesses, Interrupted } from './simulator.ts'
export type { SimulatedRun, SimulateOptions }

/** Whether the system is simulated in child processes, because its nodes are the user's programs. */
export function isIsolated(system: string): boolean {
  return systemNamed(system).runtimes.sim?.isolation !== undefined
}

/** Throws a `UsageError` if the programs of the plan, or this version of Node.js, rule out a simulation. */
export function checkSimulable({ system }: Plan): void {
  const { isolation } = runtimeOf(system.name, systemNamed(system.name), 'sim')
  try {
    asUsage(system.name, () => isolation?.check(system))
  } catch (error) {
    throw asSimulationUsage(system.name, error)
  }
}

/** Call this before a program is blamed. Throws `NotSimulated` if the simulation itself fails on this Node.js or Go. */
export async function checkNodeSupport(
  { system }: Plan,
  { signal, refusal }: { readonly signal?: AbortSignal | undefined; readonly refusal?: Refusal } = {},
): Promise<void> {
  const obstacle = await systemNamed(system.name).runtimes.sim?.isolation?.selfTest(system, signal)
  if (obstacle) throw new NotSimulated(system.name, obstacle.why, { ...refusal, ...obstacle, isOfPlatform: true })
}

/**
 * Runs a plan to its end. Equal plans give equal runs, to the last event. Rejects with `NotSimulated` if a program leaves the
 * simulation, and with `Interrupted` after the signal, unless `keepsInterrupted` is set and the run responds.
 */
export async function runSimulated(plan: Plan, options: SimulateOptions = {}): Promise<SimulatedRun> {
  try {
    return await inProjectTurn(plan, options, () => simulateNow(plan, options))
  } catch (error) {
    throw error instanceof WaitInterrupted && options.signal?.aborted ? new Interrupted() : error
  }
}

/** The plan of a run as it is stored, with the result of its probe. */
export function planAsRun(plan: Plan, { acceptedPayloads }: SimulatedRun): Plan {
  return acceptedPayloads ? { ...plan, acceptedPayloads } : plan
}

async function simulateNow(given: Plan, options: SimulateOptions): Promise<SimulatedRun> {
  const { name } = given.system
  const { isolation } = runtimeOf(name, systemNamed(name), 'sim')
  if (isolation) checkSimulable(given)
  const plan = await withProbedPayloads(given, { prober: probers.sim, signal: options.signal })
  const atStart = codeFingerprintOf(plan.system, 'sim')
  try {
    const run = await (isolation ? simulateInChild(plan, isolation.flags, options) : simulateHere(plan, options))
    // A changed internal can also crash each node, or fail each request, in a way that repeats.
    if (isolation && !run.history.some(({ type }) => type === 'ok')) await checkNodeSupport(plan, options)
    const codeFingerprint = fingerprintOfRun(atStart, codeFingerprintOf(plan.system, 'sim'))
    const { acceptedPayloads } = plan
    if (outcomes[run.outcome.outcome].exitCode === 1 && !run.hasNoticedFailure)
      options.onFailure?.(judgedFailureText(run.outcome))
    return {
      ...run,
      ...(codeFingerprint && { codeFingerprint }),
      ...(acceptedPayloads && { acceptedPayloads }),
    }
  } catch (error) {
    if (error instanceof SimulationRefused)
      await checkNodeSupport(plan, { signal: options.signal, refusal: error.refusal })
    throw isolation ? asSimulationUsage(name, error) : error
  }
}

async function simulateInChild(plan: Plan, flags: readonly string[], options: SimulateOptions): Promise<SimulatedRun> {
  const { onTrace, onSystem, onFailure, onProgress, signal, keepsInterrupted, inNewProcess, ...settings } = options
  const { onMessage: _onMessage, wire: _wire, ...data } = settings
  if (signal?.aborted) throw new Interrupted()
  const isShared = !inNewProcess && data.inspect === undefined
  const simulator = isShared ? takeSimulator(flags, data) : new Simulator(flags)
  const isObserved = onTrace !== undefined || onSystem !== undefined
  const job = { ...data, plan, isObserved, announcesFailure: onFailure !== undefined }
  const { run, observed } = await simulator.simulate(job, { onFailure, onProgress, signal, keepsInterrupted })
  if (isShared) simulator.release()
  else simulator.close()
  for (const each of observed) {
    if ('trace' in each) onTrace?.(...each.trace)
    else onSystem?.(each.event)
  }
  return signal?.aborted && run.cutoff ? { ...run, isCutShort: true } : run
}
