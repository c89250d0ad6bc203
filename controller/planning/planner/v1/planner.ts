/**
 * The planner of version 1, for the seeds that faultline printed up to 0.2.0. It is frozen: its plans depend on switches
 * that the seed does not carry, and it keeps its defects. `pinned.test.ts` fails if a change of the code that it shares
 * with the current planner, such as the scenarios or a system's defaults, would change a plan. Copy the old code here then.
 */

import { seededRandom } from '../../../../cluster/base/random.ts'
import { setting, UsageError } from '../../../../cluster/base/usage.ts'
import type { Plan } from '../../../../nemesis/plan/plan.ts'
import { additionalWorkloadsFor, workloadNamed } from '../../../../workloads/index.ts'
import { defaults, type PlanOptions } from '../../inputs/options.ts'
import { systemNamed } from '../../inputs/parts.ts'
import { firstSeed, parseSeed } from '../../inputs/seed.ts'
import type { Subject } from '../../inputs/subject.ts'
import { fixedPlan } from './fixed-plan.ts'
import { pickerOf } from './swarm.ts'
import { variedPlan } from './varied-plan.ts'

type Switches = Pick<PlanOptions, 'hasScenarios' | 'hasChanges' | 'isVaried'>

export function planOfV1(subject: Subject, options: PlanOptions): Plan {
  refuseNamedScenarios(options)
  // The two small systems that test the tester are always simulated with the defaults.
  const isSmall = subject.mode === 'sim' && ['single-copy', 'stale-replica'].includes(subject.name)
  return options.isVaried && !isSmall ? variedPlan(subject, options) : fixedPlan(subject, options)
}

/** The switches that a command turns on for a seed of version 1. Later seeds need none. */
export function switchesFor(seed: string, switches: Switches): Switches {
  return parseSeed(seed) === undefined ? switches : {}
}

/**
 * Adds the choices that a campaign made for a seed of version 1 before it called the planner. They become options of the
 * run, and so a part of its repeat command.
 */
export function withCampaignChoices(options: PlanOptions): PlanOptions {
  if (parseSeed(options.seed) !== undefined || !options.isVaried) return options
  return withDrawnSessions(options.isSimulated ? options : withDrawnWorkload(options))
}

/** This planner knows neither `--scenario` nor `--start-with`. */
function refuseNamedScenarios({ scenarios = [], seed, startsWith = [] }: PlanOptions): void {
  if (scenarios.length + startsWith.length === 0) return
  throw new UsageError({
    given: [
      scenarios.length > 0 ? setting('scenario', scenarios) : setting('start-with', startsWith),
      ` with the seed ${seed}`,
    ],
    expected: `a seed with a version, such as ${firstSeed}`,
  })
}

function withDrawnSessions(options: PlanOptions): PlanOptions {
  const { bugs, sessions } = systemNamed(options.system ?? defaults.system, options.inline)
  if (!sessions || (options.sessionTtl ?? bugs?.[options.bug ?? '']?.sessionTtl) !== undefined) return options
  const random = seededRandom(options.seed).fork('sessions')
  return random.chance(0.25) ? { ...options, sessionTtl: random.pick([10, 20, 50, 1000]) } : options
}

function withDrawnWorkload(options: PlanOptions): PlanOptions {
  const system = systemNamed(options.system ?? defaults.system, options.inline)
  const chosen = options.workload ?? system.vary?.workloads ?? system.defaults?.workload ?? system.listed?.[0]
  if (chosen !== undefined) return options
  const fit = additionalWorkloadsFor(system.operations).filter(
    (name) =>
      system.workloads?.includes(name) !== false &&
      Object.keys(options.workloadOptions ?? {}).every((option) => option in workloadNamed(name).options),
  )
  const workload = pickerOf(options.seed)('additional workload', [...fit, '', ''])
  return workload === '' ? options : { ...options, workload }
}
