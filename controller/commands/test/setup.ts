/**
 * Chooses the runtime for `faultline test`, and prints the facts of the probe for a new or changed definition. The payloads,
 * and whether a simulated run repeats, would delay the first failure, so they are checked before a pass.
 */

import { styleText } from 'node:util'
import { DefinitionError } from '../../../cluster/base/definition-error.ts'
import { obstacleToProcesses } from '../../../cluster/base/platform.ts'
import { UsageError } from '../../../cluster/base/usage.ts'
import type { AcceptedPayloads } from '../../../cluster/interfaces/payloads.ts'
import type { Mode } from '../../../cluster/interfaces/runtime.ts'
import { isDefinitionFile } from '../../../cluster/systems/load.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { noteTested, testedOf } from '../../../results/findings/definitions.ts'
import { readIssues } from '../../../results/findings/issues-file.ts'
import { outcomes } from '../../../results/store/outcome.ts'
import { hashOf } from '../../planning/inputs/field-hashes.ts'
import { claimLabel } from '../../planning/inputs/labels.ts'
import type { PlanOptions } from '../../planning/inputs/options.ts'
import { definitionOf, NotSimulated, systemNamed } from '../../planning/inputs/parts.ts'
import { randomSeed } from '../../planning/inputs/seed.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { withoutFaultless } from '../../planning/suite/suite.ts'
import { noFacts, type ProbeFacts } from '../../run/probe/facts.ts'
import { firstMisread } from '../../run/probe/verdicts.ts'
import { checkSimulable } from '../../run/simulate/simulate.ts'
import { simulatedFacts, type Trial, trialOf, withRemedy } from '../../run/simulate/trial.ts'
import { wrapped } from '../../terminal/display.ts'
import { type CheckLine, Checklist } from '../check-system/checklist.ts'
import { adviseExclusions } from '../check-system/faults.ts'
import { tryPayloads } from '../check-system/payloads.ts'
import { checkReal } from '../check-system/processes.ts'
import { tellSimulated } from '../check-system/simulation.ts'
import { type CampaignOptions, planOptionsFrom } from '../options.ts'

export interface Setup {
  readonly mode: Mode
  /** Why the mode is `real`. */
  readonly notSimulated?: string | undefined
  /** The lines that this command has printed. Absent if it has needed no check. */
  readonly checks?: readonly CheckLine[]
  /** The exit code of `check-system` for these lines. */
  readonly exitCode?: number
  /** The nodes served no request, or the probe doubts the definition, so no run would say anything. */
  readonly isBroken?: boolean
  /** Present if the probe doubts the definition, with the choices of the user that it has followed. */
  readonly doubted?: Pick<PlanOptions, 'nodes' | 'workload'>
  /** Present after a pass. */
  readonly payloads?: AcceptedPayloads | undefined
}

interface SetupOptions extends CampaignOptions {
  readonly system: string
  readonly yes: boolean
}

type Given = PlanOptions & { readonly system: string }

/** `refusal` says why the system cannot be simulated, if that is known already. */
export async function setUp(options: SetupOptions, refusal?: string): Promise<Setup> {
  const { root, yes } = options
  const given = givenIn(options)
  const { system, systemOptions, workload } = given
  const obstacle = refusal ?? obstacleToSimulation(given) // Reports a wrong name or option before anything is stored.
  const label = claimLabel(root, system, [...readIssues().keys()])
  noteTested(root, label, {})
  if (obstacle !== undefined) console.log(wrapped(`Using real processes, because ${obstacle}`))
  const setup = { mode: obstacle === undefined ? 'sim' : 'real', notSimulated: obstacle } as const
  if (!isDefinitionFile(system)) return setup
  const definition = hashOf([definitionOf(systemNamed(system), workload), systemOptions, workload])
  const { passed } = testedOf(root, label) ?? {}
  if (passed?.definition === definition && passed.mode === setup.mode) return setup
  const asked = withDefaults(given)
  const checklist = new Checklist()
  const why = passed === undefined ? 'it has passed no check yet' : 'the definition or its runtime has changed'
  const announce = (): void => console.log(`Checking ${system}, because ${why}.`)
  let facts: ProbeFacts
  if (setup.mode === 'real') {
    announce()
    facts = await checkReal(checklist, asked, { root, yes, isWhole: false })
  } else {
    const plan = planOf({ ...asked, faults: [], isSimulated: true })
    facts = await simulatedFacts(plan)
    // Only the trial explains an obstacle, or sees that runs do not repeat, which may be why the last command was real.
    const needsTrial = facts.baseline === undefined || facts.baseline.unserved !== undefined || passed?.mode === 'real'
    const trial = needsTrial ? await simulatedTrial(plan) : {}
    announce()
    adviseExclusions(checklist, plan, asked)
    tellSimulated(checklist, { plan, trial, facts }, asked)
  }
  const { exitCode, lines } = checklist
  if (exitCode === 0) noteTested(root, label, { passed: { definition, mode: setup.mode } })
  const isDoubted = firstMisread([...facts.leaders, ...facts.responses]) !== undefined
  const isBroken = exitCode === outcomes.harness.exitCode && (facts.startMs === undefined || isDoubted)
  if (exitCode !== 0 && !isBroken)
    console.log(
      styleText('yellow', 'The check of the definition has failed. A run may show whether the store is at fault.'),
    )
  return { ...setup, checks: lines, exitCode, isBroken, ...(isDoubted && { doubted: asked }) }
}

/** Prints only a check that fails. Throws `NotSimulated` if simulated runs do not repeat. */
export async function checkBeforePass(options: SetupOptions, setup: Setup): Promise<Setup> {
  const { root } = options
  const given = givenIn(options)
  if (!isDefinitionFile(given.system) || setup.exitCode) return setup
  console.log(`No run has failed. Checking all of ${given.system}.`)
  const asked = withDefaults(given)
  const plan = planOf({ ...asked, faults: [], isSimulated: setup.mode === 'sim' })
  const printed: string[] = []
  const checklist = new Checklist((line) => printed.push(line))
  if (setup.mode === 'sim') tellSimulated(checklist, { plan, trial: await simulatedTrial(plan), facts: noFacts }, asked)
  const payloads = checklist.exitCode === 0 ? await tryPayloads(checklist, plan, setup.mode, root) : undefined
  const { exitCode, lines } = checklist
  if (exitCode === 0) return { ...setup, payloads }
  console.log(printed.join('\n'))
  return { ...setup, checks: lines, exitCode }
}

/** Throws `NotSimulated` if real processes can take over. */
async function simulatedTrial(plan: Plan): Promise<Trial> {
  const trial = await trialOf(plan)
  if (trial.why !== undefined && !obstacleToProcesses()) throw new NotSimulated(plan.system.name, trial.why, trial)
  return trial
}

function givenIn(options: SetupOptions): Given {
  return { ...withoutFaultless(planOptionsFrom({ ...options, seed: options.firstSeed })), system: options.system }
}

/** The checks use the defaults of the definition, as `check-system` does. */
function withDefaults({ nodes, opTimeoutMs, system, systemOptions, workload }: Given): PlanOptions {
  return {
    system,
    seed: randomSeed(),
    ...(systemOptions && { systemOptions }),
    ...(workload !== undefined && { workload }),
    ...(nodes !== undefined && { nodes }),
    ...(opTimeoutMs !== undefined && { opTimeoutMs }),
  }
}

/**
 * Says what rules out the simulation before any node has run. Throws a `UsageError` if real processes cannot run either. A
 * real plan probes the tools of this machine, so it is drawn only then.
 */
export function obstacleToSimulation(given: Given): string | undefined {
  const { sim } = systemNamed(given.system).runtimes
  const hasProcesses = obstacleToProcesses() === undefined
  if (hasProcesses && (sim === undefined || sim.isImitation)) {
    planOf(given)
    return 'its nodes are not Node.js or Go programs that faultline starts'
  }
  try {
    checkSimulable(planOf({ ...given, isSimulated: true }))
    return undefined
  } catch (error) {
    // Real processes would meet a mistake in the definition too.
    if (!hasProcesses || !(error instanceof UsageError) || error.cause instanceof DefinitionError) throw error
    planOf(given)
    return error instanceof NotSimulated ? withRemedy(error.refusal) : `the simulation refuses ${error.usage.given}`
  }
}
