/** Decides which runs of version 4 are examined, and which faults their examinations may use. */
import { seededRandom } from '../../../cluster/base/random.ts'
import { promisedProgress } from '../../../cluster/interfaces/system-kind.ts'
import { faultsOf, type Plan } from '../../../nemesis/plan/plan.ts'
import { workloadFor } from '../inputs/parts.ts'
import type { Seed } from '../inputs/seed.ts'
import { supportOf } from '../inputs/subject.ts'
import { withExaminations } from './draw/examinations.ts'
import { wantedFaults } from './ranges/needs.ts'
import type { Ranges } from './ranges/ranges.ts'

export function examined(plan: Plan, ranges: Ranges, { isVaried }: Seed): Plan {
  const { given, subject } = ranges
  const { bug, inline, kind, preset } = subject
  const isPromised = promisedProgress(kind) !== false
  // With default settings, only a promise is worth the time. A known bug names all that exposes it.
  const isWanted = isVaried || (isPromised && bug === undefined)
  // Silent clients would distort the share of successes.
  if (!isWanted || plan.availability !== undefined || faultsOf(plan).length === 0) return plan
  const whyNot = supportOf(subject, plan.system)
  const faults = wantedFaults(ranges, workloadFor(kind, plan.workload.name, inline)).names.filter(
    (each) => !whyNot(each),
  )
  const hasOpenRecovery = isPromised && kind.isBlackBox && (given.recoveryMs ?? preset.recoveryMs) === undefined
  const times = [given.durationMs, preset.timeLimitS, kind.vary?.timeLimitS, ranges.faultLengthMs, ranges.calmMs]
  // On real processes, a run that takes many times longer than announced would be a surprise.
  const hasOpenPace = subject.mode === 'sim' && kind.isBlackBox && times.every((each) => each === undefined)
  const random = seededRandom(plan.seed).fork('examinations')
  return {
    ...withExaminations(isVaried && isPromised && given.calmMs === undefined ? withoutCalm(plan) : plan, {
      faults,
      random,
    }),
    ...(hasOpenRecovery && { hasOpenRecovery }),
    ...(hasOpenPace && { hasOpenPace }),
  }
}

/** The examination after a scenario ends when the cluster is healthy, so a fixed break would only cost time. */
function withoutCalm(plan: Plan): Plan {
  if (plan.scenarios === undefined) return plan
  const { calmMs: _calmMs, ...scenarios } = plan.scenarios
  return { ...plan, scenarios }
}
