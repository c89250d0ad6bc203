import { readdirSync, readFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { bugs } from '../../../cluster/systems/raft-kv.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { outcomeJson } from '../../../results/headline/outcome-file.ts'
import { summaryText } from '../../../results/headline/words.ts'
import { migratedPlan } from '../../../results/store/migrations/plan.ts'
import type { OutcomeName } from '../../../results/store/outcome.ts'
import { sampled } from '../../../scripts/case-count.ts'
import { guaranteeOf } from '../../../workloads/definition/guarantee.ts'
import { workloadNamed } from '../../../workloads/index.ts'
import { runSimulated, type SimulatedRun } from './simulate.ts'

interface Regression {
  /** Describes the failure, for the reader. */
  readonly note: string
  readonly plan: Plan
  /** Correct nodes must be valid, once the defect that was found is fixed. Nodes with a known bug must fail again. */
  readonly expect: {
    readonly outcome: OutcomeName
    /** The invariant that the audit must name. Absent if none breaks. */
    readonly invariant?: string
    /** Minimum number of refused appends of all nodes, for a bug that only costs time. */
    readonly appendsRefused?: number
    /** Maximum number of simulated events, for a defect that once made a run endless. */
    readonly maxEvents?: number
  }
}

/** Runs all plans in `regressions/`: plans that once failed, and one for each known bug that makes it visible. */
const folder = new URL('../../../regressions/', import.meta.url)
const files = readdirSync(folder).filter((file) => file.endsWith('.json'))
function read(file: string): Regression {
  const stored: Regression = JSON.parse(readFileSync(new URL(file, folder), 'utf8'))
  return { ...stored, plan: migratedPlan(stored.plan) }
}

const refusedIn = ({ nodes }: SimulatedRun): number =>
  nodes.reduce((sum, { counters }) => sum + (counters.appendsRefused ?? 0), 0)

describe.each(files)('%s', (file) => {
  const regression = read(file)
  const { plan } = regression

  test('has the expected outcome', sampled(files.indexOf(file)), async () => {
    const run = await runSimulated(plan)
    expect([run.outcome.outcome, summaryText(run.outcome)]).toEqual([regression.expect.outcome, expect.any(String)])
    expect(outcomeJson(run.outcome).invariant?.name).toBe(regression.expect.invariant)
    expect(refusedIn(run)).toBeGreaterThanOrEqual(regression.expect.appendsRefused ?? 0)
    expect(run.steps).toBeLessThan(regression.expect.maxEvents ?? Number.POSITIVE_INFINITY)
  })

  if (plan.system.bug === undefined) return

  test('is valid without the bug', { tags: ['slow'] }, async () => {
    const { bug: _bug, ...system } = plan.system
    const run = await runSimulated({ ...plan, system })
    const promise = guaranteeOf(workloadNamed(plan.workload.name), plan.workload.options).text
    expect([run.outcome.outcome, summaryText(run.outcome)]).toEqual(['valid', expect.stringContaining(promise)])
    if (regression.expect.appendsRefused !== undefined) {
      expect(refusedIn(run)).toBeLessThan(regression.expect.appendsRefused / 4)
    }
  })
})

test('the status of the nodes counts elections, appends, snapshots and truncated entries', {
  tags: ['slow'],
}, async () => {
  const { nodes } = await runSimulated(read('bug-heartbeat-stale-prev-term.json').plan)
  const counters = nodes.flatMap((node) => Object.entries(node.counters))
  expect([...new Set(counters.filter(([, count]) => count > 0).map(([name]) => name))].sort()).toEqual([
    'appendsRefused',
    'appendsSent',
    'elections',
    'entriesTruncated',
    'snapshotsInstalled',
    'snapshotsSent',
  ])
})

test('every known bug has a plan that makes it visible', () => {
  const shown = new Set(files.filter((file) => file.startsWith('bug-')).map((file) => read(file).plan.system.bug))
  expect([...shown].sort()).toEqual(Object.keys(bugs).sort())
})
