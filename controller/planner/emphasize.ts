/** The draws that version 3 of the seeds adds to `drawPlan`. */
import { seededRandom, stratifiedPicker } from '../../cluster/base/random.ts'
import type { Plan } from '../../nemesis/plan.ts'
import { minNodesOf, scenarioNamed } from '../../nemesis/scenarios.ts'
import { allows } from '../../nemesis/script.ts'
import type { Workload } from '../../workloads/definition/workload.ts'
import { workloadFor } from '../plan/parts.ts'
import { type Seed, seedText } from '../plan/seed.ts'
import { supportOf } from '../plan/subject.ts'
import { checkedSystem } from '../plan/validate.ts'
import { keepsToDefaults } from './candidates.ts'
import { drawPlan } from './draw-plan.ts'
import { type Emphasis, emphases } from './emphases.ts'
import { withFaults } from './needs.ts'
import type { Ranges } from './ranges.ts'

export function hasEmphasis(seed: Seed | undefined): boolean {
  return seed !== undefined && seed.version >= 3 && seed.isVaried
}

export function drawEmphasizedPlan(ranges: Ranges, seed: Seed): Plan {
  const pick = stratifiedPicker(seed.number)
  const rows = emphasesFor(ranges).flatMap((row) => Array<Emphasis>(row.weight).fill(row))
  const row = pick('emphasis', rows)
  const open = { ...ranges, ...scenarioRanges(ranges, row) }
  const plan = drawPlan({ ...open, ...row.narrow?.(open) }, seed)
  return row.amend?.(plan, { random: seededRandom(seedText(seed)).fork('emphasis'), pick }) ?? plan
}

/** The rows that these ranges allow, each with only its playable scenarios. */
export function emphasesFor(ranges: Ranges): Emphasis[] {
  return Object.values(emphases).flatMap((row) => {
    if (row.applies?.(ranges) === false) return []
    if (row.scenarios === undefined) return row
    const scenarios = playableScenarios(ranges, row)
    return scenarios.length === 0 ? [] : { ...row, scenarios }
  })
}

function playableScenarios(ranges: Ranges, row: Emphasis): string[] {
  const { given, subject } = ranges
  if (ranges.onlyScenarios || !ranges.scenarios.includes(true) || !ranges.changes.includes(false)) return []
  const nodes = Math.max(...ranges.nodes)
  const whyNot = supportOf(subject, checkedSystem(subject, { ...given, nodes }).stored)
  const allowed = [...new Set(ranges.workloads)].flatMap((name) =>
    allowedFaults(ranges, row, workloadFor(subject.kind, name, subject.inline)),
  )
  return (row.scenarios ?? []).filter((name) => {
    const scenario = scenarioNamed(name)
    return nodes >= minNodesOf(scenario) && scenario.needs.every((fault) => allows(allowed, fault) && !whyNot(fault))
  })
}

function allowedFaults(ranges: Ranges, { adds = [] }: Emphasis, workload: Workload): string[] {
  const { given, subject } = ranges
  const { names, rare = [] } = ranges.faults(workload)
  const listed = given.faults ?? subject.kind.vary?.faults ?? workload.faults
  const added = listed || keepsToDefaults(subject) ? [] : adds.filter((fault) => !ranges.isExcluded(fault))
  return [...names, ...rare, ...added]
}

/** Gives the run the scenarios of the row, with the faults and nodes that they need. */
function scenarioRanges(ranges: Ranges, row: Emphasis): Partial<Ranges> {
  if (row.scenarios === undefined) return {}
  const scenarios = row.scenarios.map((name) => scenarioNamed(name))
  const needs = [...new Set(scenarios.flatMap((scenario) => scenario.needs))]
  const fewest = Math.min(...scenarios.map(minNodesOf))
  return {
    nodes: ranges.nodes.filter((size) => size >= fewest),
    rareNodes: [],
    changes: [false],
    scenarios: [true],
    onlyScenarios: row.scenarios,
    faults(workload) {
      const wanted = ranges.faults(workload)
      const kept = needs.filter((fault) => allows(allowedFaults(ranges, row, workload), fault))
      return { ...wanted, names: withFaults(wanted.names, kept), rare: [], kept }
    },
  }
}
