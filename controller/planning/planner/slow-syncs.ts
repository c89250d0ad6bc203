/**
 * Slows the syncs of all nodes in some runs, from version 5 of the seeds on. A simulated sync takes a millisecond, so a
 * crash or an election would hardly ever come during one. Examinations still get fast disks, as they require progress.
 */
import { seededRandom } from '../../../cluster/base/random.ts'
import { disk } from '../../../nemesis/faults/node-faults.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import type { BeginStep } from '../../../nemesis/plan/scenario.ts'
import { workloadFor } from '../inputs/parts.ts'
import type { Seed } from '../inputs/seed.ts'
import { supportOf } from '../inputs/subject.ts'
import { wantedFaults } from './ranges/needs.ts'
import type { Ranges } from './ranges/ranges.ts'
import { allows } from './scenarios/script.ts'

const share = 0.35

export function withSlowSyncs(plan: Plan, ranges: Ranges, { isVaried }: Seed): Plan {
  const { inline, kind, known, mode } = ranges.subject
  const { scenarios } = plan
  const runsPrograms = mode === 'sim' && kind.runtimes.sim?.isolation !== undefined
  if (!isVaried || !runsPrograms || scenarios === undefined || known.disk !== disk) return plan
  const { names } = wantedFaults(ranges, workloadFor(kind, plan.workload.name, inline))
  const random = seededRandom(plan.seed).fork('slow syncs')
  const isAllowed = allows(names, 'disk:slow') && supportOf(ranges.subject, plan.system)('disk:slow') === undefined
  // Slow syncs would distort the share of successes.
  if (!isAllowed || plan.availability !== undefined || !random.chance(share)) return plan
  const slowSyncs = (): BeginStep => ({
    step: 'begin',
    as: 'syncs',
    fault: 'disk',
    target: { pick: 'slow', at: 'all', draw: random.uint32(), isOfSyncs: true },
  })
  const list = scenarios.list.map((scenario) => ({ ...scenario, steps: [slowSyncs(), ...scenario.steps] }))
  return { ...plan, scenarios: { ...scenarios, list } }
}
