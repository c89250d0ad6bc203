/** Version 1 without `--vary`: the settings are the given ones, those of the bug or system, or the defaults. */

import { seededRandom } from '../../../../cluster/base/random.ts'
import { reportsLeaders } from '../../../../cluster/interfaces/system-kind.ts'
import { nodeNames, type Plan } from '../../../../nemesis/plan/plan.ts'
import { nameIn, parseFault } from '../../../../nemesis/registry.ts'
import { defaults, type PlanOptions } from '../../inputs/options.ts'
import { usualWorkloads, workloadFor } from '../../inputs/parts.ts'
import { leftOutOf, refuseUnsupported, type Subject } from '../../inputs/subject.ts'
import { planWithoutFaults } from '../../inputs/validate.ts'
import { tooShortFor } from '../draw/faults.ts'
import { drawScenarios } from '../draw/scenario-list.ts'
import { basicFaults, scenarioNames, supportIn } from './faults.ts'
import { type DrawFaultsOptions, drawFaults } from './timed-faults.ts'

/** Length of the main phase for each kind of fault that is drawn. */
const msPerKind = 6_000

export function fixedPlan(subject: Subject, options: PlanOptions): Plan {
  const { bug, inline, kind, known, preset } = subject
  const plan = withDefaults(subject, options)
  const { durationMs, system } = plan
  const support = supportIn(subject, system, false)
  const workload = workloadFor(kind, plan.workload.name, inline)
  const chosen = options.faults ?? preset.faults ?? workload.faults ?? (kind.usualFaults ? undefined : defaults.faults)
  const added = options.hasChanges && !options.faults ? support.changes : []
  const usual = chosen ?? basicFaults
  const wanted = [...usual, ...added.filter((name) => !usual.includes(name))]
  for (const name of wanted) parseFault(name, { known, names: nodeNames(system) })
  support.refuseRestarts(wanted)
  if (options.faults) refuseUnsupported(options.faults, support.whyNot)
  const supported = wanted.filter((name) => support.whyNot(name) === undefined)
  const breaking = supported.filter((name) => !added.includes(name))
  const faults = chosen ? supported : [...someFaults(breaking, options.seed, durationMs), ...added]
  const only = options.faults ? undefined : bug?.scenarios
  const drawn = {
    ...support.targetsOf(supported),
    faults,
    durationMs,
    random: seededRandom(options.seed).fork('nemesis'),
    faultLengthMs: options.faultLengthMs ?? preset.faultLengthMs,
    calmMs: options.calmMs ?? preset.calmMs,
    nodes: system.nodes,
    reportsLeaders: reportsLeaders(kind),
  }
  return {
    ...plan,
    ...((options.hasScenarios || only) && faults.length > 0
      ? {
          scenarios: drawScenarios({
            ...drawn,
            faults: supported,
            only,
            deck: scenarioNames,
            version: 1,
            slowShare: 0.3,
          }),
        }
      : { faults: plannedFaults(drawn) }),
    ...leftOutOf(wanted, support.whyNot),
  }
}

/** The plan without its faults. */
export function withDefaults(subject: Subject, options: PlanOptions): Plan {
  const { bug, kind, preset } = subject
  return planWithoutFaults(subject, {
    ...options,
    nodes: options.nodes ?? preset.nodes ?? kind.nodes.default,
    workload: options.workload ?? preset.workload ?? usualWorkloads(kind)[0] ?? defaults.workload,
    clients: options.clients ?? defaults.clients,
    durationMs: options.durationMs ?? (preset.timeLimitS ? preset.timeLimitS * 1000 : defaults.durationMs),
    opTimeoutMs: options.opTimeoutMs ?? preset.opTimeoutMs ?? defaults.opTimeoutMs,
    sessionTtl: options.sessionTtl ?? bug?.sessionTtl ?? 0,
  })
}

/** Draws a part of the faults, which depends on the seed, unless the main phase has room for all. */
function someFaults(names: readonly string[], seed: string, durationMs: number): readonly string[] {
  const room = Math.max(2, Math.floor(durationMs / msPerKind))
  return names.length <= room ? names : seededRandom(seed).fork('faults').shuffle(names).slice(0, room)
}

function plannedFaults(options: DrawFaultsOptions): Plan['faults'] {
  const { calmMs = 0, durationMs, faultLengthMs = 2000, faults: names } = options
  const planned = drawFaults(options)
  const missing = names.filter((name) => !planned.some(({ fault }) => fault === nameIn(name)))
  if (missing.length === 0) return planned
  throw tooShortFor(missing, { durationMs, count: names.length, eachMs: faultLengthMs + calmMs })
}
