/**
 * Chooses the runtime for `faultline test`, and runs the checks of `check-system` for a new or changed definition. The steps
 * that keep a mistake in the definition from becoming a finding come before the search. The others take longer, and would
 * delay the first failure, so they come before the first pass.
 */

import { obstacleToProcesses } from '../../../cluster/base/platform.ts'
import { UsageError } from '../../../cluster/base/usage.ts'
import type { Mode } from '../../../cluster/interfaces/runtime.ts'
import { isDefinitionFile } from '../../../cluster/systems/load.ts'
import { noteTested, type Tested, testedOf } from '../../../results/findings/definitions.ts'
import { outcomes } from '../../../results/store/outcome.ts'
import { payloadGap } from '../../../results/text/payload-gap.ts'
import { hashOf } from '../../planning/inputs/field-hashes.ts'
import type { PlanOptions } from '../../planning/inputs/options.ts'
import { definitionOf, NotSimulated, systemNamed } from '../../planning/inputs/parts.ts'
import { randomSeed } from '../../planning/inputs/seed.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { checkSimulable } from '../../run/simulate/simulate.ts'
import { quickTrialOf, trialOf, withRemedy } from '../../run/simulate/trial.ts'
import { wrapped } from '../../terminal/display.ts'
import { type CheckLine, Checklist } from '../check-system/checklist.ts'
import { checkReal } from '../check-system/command.ts'
import { adviseExclusions } from '../check-system/faults.ts'
import { tryPayloads } from '../check-system/payloads.ts'
import { checkServing } from '../check-system/simulation.ts'

export interface Setup {
  readonly mode: Mode
  /** Why the mode is `real`. */
  readonly notSimulated?: string | undefined
  /** Absent for a built-in system, which needs no check. */
  readonly checked?: Tested['checked'] | undefined
  /** Present if this call has run the checks. */
  readonly checks?: readonly CheckLine[]
  /** The payloads that the latest probe has ruled out, also in an earlier call. */
  readonly payloadGap?: Tested['payloadGap']
  /** The nodes did not start, or served no request. */
  readonly isBroken?: boolean
  /** The check has failed because of a bug, such as a crash. */
  readonly isStoreAtFault?: boolean
}

export interface SetupOptions {
  readonly given: PlanOptions & { readonly system: string }
  readonly root: string
  readonly label: string
  readonly yes: boolean
  /** Why the system cannot be simulated, if that is known already. */
  readonly obstacle: string | undefined
  /** Runs all steps of the check, unless they have passed before. Default: false. */
  readonly isWhole?: boolean
}

export async function setUp(options: SetupOptions): Promise<Setup> {
  const { given, isWhole = false, label, obstacle, root } = options
  const { system, systemOptions, workload } = given
  if (!isDefinitionFile(system)) return { mode: obstacle ? 'real' : 'sim', notSimulated: obstacle }
  const definition = hashOf([definitionOf(systemNamed(system), workload), systemOptions, workload])
  const { checked } = testedOf(root, label) ?? {}
  const isChecked = (mode: Mode): boolean =>
    checked?.definition === definition && checked.mode === mode && (checked.result === 'passed' || !isWhole)
  if (obstacle === undefined && isChecked('sim')) return { mode: 'sim', checked }
  // The checks use the defaults of the definition, as `check-system` does.
  const { nodes, opTimeoutMs } = given
  const asked: PlanOptions = {
    system,
    seed: randomSeed(),
    ...(systemOptions && { systemOptions }),
    ...(workload !== undefined && { workload }),
    ...(nodes !== undefined && { nodes }),
    ...(opTimeoutMs !== undefined && { opTimeoutMs }),
  }
  const plan = obstacle === undefined ? planOf({ ...asked, faults: [], isSimulated: true }) : undefined
  // Only the whole trial sees that runs do not repeat, which may be why the last check used real processes.
  const trial = plan && (await (isWhole || checked?.mode === 'real' ? trialOf(plan) : quickTrialOf(plan)))
  const notSimulated = obstacle ?? (trial?.why === undefined ? undefined : withRemedy({ ...trial, why: trial.why }))
  const mode = notSimulated === undefined || obstacleToProcesses() ? 'sim' : 'real'
  const endsSimulation = isWhole && plan !== undefined && mode === 'real'
  // The check on real processes has all steps of the simulated one.
  if (endsSimulation || isChecked('real')) return { mode, notSimulated, checked }
  const why =
    checked === undefined ? 'is new' : checked.definition === definition ? 'needs real processes now' : 'has changed'
  if (mode === 'real' && !isWhole) tellRealProcesses(notSimulated)
  console.log(isWhole ? `No run has failed. Checking all of ${system}.` : `Checking ${system}, because it ${why}.`)
  const checklist = new Checklist(undefined, { hasConclusion: false })
  if (mode === 'sim' && plan && trial) {
    adviseExclusions(checklist, plan, asked)
    await checkServing(checklist, plan, trial, asked)
    if (isWhole && checklist.exitCode === 0) await tryPayloads(checklist, plan, 'sim')
  } else await checkReal(checklist, asked, { root, yes: options.yes, scope: isWhole ? 'real processes' : 'responses' })
  const { acceptedPayloads, exitCode, hasServed, lines } = checklist
  noteTested(root, label, { payloadGap: payloadGap(acceptedPayloads) })
  const isBroken = !hasServed && exitCode === outcomes.harness.exitCode
  const result = exitCode !== 0 ? 'failed' : isWhole ? 'passed' : 'begun'
  const facts = {
    mode,
    notSimulated,
    checks: lines,
    isBroken,
    isStoreAtFault: exitCode === outcomes.illegal.exitCode,
  } as const
  return isBroken ? facts : { ...facts, checked: { definition, mode, result } }
}

export function tellRealProcesses(notSimulated: string | undefined): void {
  console.log(wrapped(`Using real processes, because ${notSimulated}`))
}

/**
 * Says what rules out the simulation before any node has run. Throws a `UsageError` if real processes cannot run either. A
 * real plan probes the tools of this machine, so it is drawn only then.
 */
export function obstacleToSimulation(given: SetupOptions['given']): string | undefined {
  const { sim } = systemNamed(given.system).runtimes
  const hasProcesses = obstacleToProcesses() === undefined
  if (hasProcesses && (sim === undefined || sim.isImitation)) {
    planOf(given)
    return 'its nodes are not Node.js programs that faultline starts'
  }
  try {
    checkSimulable(planOf({ ...given, isSimulated: true }))
    return undefined
  } catch (error) {
    if (!hasProcesses || !(error instanceof UsageError)) throw error
    planOf(given)
    return error instanceof NotSimulated ? withRemedy(error.refusal) : `the simulation refuses ${error.usage.given}`
  }
}
