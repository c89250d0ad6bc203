/** Two additions to simulated scenarios: slow syncs, and endings in which all nodes die. */
import { type Random, seededRandom } from '../../../../cluster/base/random.ts'
import { disk } from '../../../../nemesis/faults/disk-fault.ts'
import type { Plan } from '../../../../nemesis/plan/plan.ts'
import type { BeginStep, PlannedScenario, Step } from '../../../../nemesis/plan/scenario.ts'
import { changes } from '../../../../nemesis/registry.ts'
import { allows } from '../../../../nemesis/scenarios/script.ts'
import { workloadFor } from '../../inputs/parts.ts'
import type { Seed } from '../../inputs/seed.ts'
import { supportOf } from '../../inputs/subject.ts'
import { wantedFaults } from '../ranges/needs.ts'
import type { Ranges } from '../ranges/ranges.ts'

/** The share of runs with slow syncs. */
const syncsShare = 0.35
/** The share of scenarios that are cut short. */
const cutShare = 0.25
/** The share of the other scenarios with slow syncs that end with the same restarts. Only a restart shows a race between writes. */
const slowShare = 0.6

/**
 * Slows the syncs of all nodes in some runs. A simulated sync takes a millisecond, so a crash or an election would hardly
 * ever come during one. Liveness checks still get fast disks, as they require progress.
 */
export function withSlowSyncs(plan: Plan, ranges: Ranges, { isVaried }: Seed): Plan {
  const { inline, kind, known, mode } = ranges.subject
  const { scenarios } = plan
  const runsPrograms = mode === 'sim' && kind.runtimes.sim?.isolation !== undefined
  if (!isVaried || !runsPrograms || scenarios === undefined || known.disk !== disk) return plan
  const { names } = wantedFaults(ranges, workloadFor(kind, plan.workload.name, inline))
  const random = seededRandom(plan.seed).fork('slow syncs')
  const isAllowed = allows(names, 'disk:slow') && supportOf(ranges.subject, plan.system)('disk:slow') === undefined
  // Slow syncs would distort the share of successes.
  if (!isAllowed || plan.availability !== undefined || !random.chance(syncsShare)) return plan
  const slowSyncs = (): BeginStep => ({
    step: 'begin',
    as: 'syncs',
    fault: 'disk',
    target: { pick: 'slow', at: 'all', draw: random.uint32(), isOfSyncs: true },
  })
  const list = scenarios.list.map((scenario) => ({ ...scenario, steps: [slowSyncs(), ...scenario.steps] }))
  return { ...plan, scenarios: { ...scenarios, list } }
}

/**
 * Cuts some scenarios short. Each scenario heals what it has broken, so the states in its middle never have to survive on
 * their own. At such a cut, all nodes die and only bare majorities return.
 */
export function withEndings(plan: Plan, ranges: Ranges): Plan {
  const { scenarios, system, workload } = plan
  const { given, subject } = ranges
  // A user who names a scenario wants all of it. On real processes, the restarts would take the time of other scenarios.
  if (!scenarios || system.nodes < 3 || subject.mode !== 'sim' || given.scenarios || given.startsWith) return plan
  const { names } = wantedFaults(ranges, workloadFor(subject.kind, workload.name, subject.inline))
  const whyNot = supportOf(subject, system)
  const deaths = ['power', 'power', 'kill'].filter((fault) => allows(names, `${fault}:all`) && !whyNot(fault))
  const random = seededRandom(plan.seed).fork('endings')
  const list = scenarios.list.map((scenario) => {
    const own = random.fork(scenario.id)
    const mayEnd = deaths.length > 0 && scenario.examination !== undefined && !scenario.steps.some(changesCluster)
    if (!mayEnd || scenario.name === ranges.opener) return scenario
    const livenessCheck = [
      { task: 'bare-restart', fault: own.pick(deaths), draw: own.uint32() },
      { task: 'catch-up' },
    ] as const
    if (own.chance(cutShare)) return { ...cutShort(scenario, own), examination: livenessCheck }
    return scenario.steps.some(slowsSyncs) && own.chance(slowShare)
      ? { ...scenario, examination: livenessCheck }
      : scenario
  })
  return { ...plan, scenarios: { ...scenarios, list } }
}

/** The rest of such a scenario restores the members. */
function changesCluster(step: Step): boolean {
  return step.step === 'begin' && Object.hasOwn(changes, step.fault)
}

function slowsSyncs(step: Step): boolean {
  return step.step === 'begin' && step.target.isOfSyncs === true
}

/** The cut follows a step that waits, after the first fault on chosen nodes. */
function cutShort(scenario: PlannedScenario, random: Random): PlannedScenario {
  const { steps } = scenario
  const first = steps.findIndex((step) => step.step === 'begin' && step.on !== undefined)
  const ends = steps.flatMap(({ step }, at) =>
    at > first && ['wait', 'writes', 'election', 'failover', 'held'].includes(step) ? at + 1 : [],
  )
  return {
    ...scenario,
    steps: steps.slice(0, ends.length > 0 ? random.pick(ends) : steps.length),
    isCutShort: true,
  }
}
