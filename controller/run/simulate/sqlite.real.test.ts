/** Runs the recipe for SQLite in docs/node-simulation.md. */

import { join } from 'node:path'
import { expect, test } from 'vitest'
import { summaryText } from '../../../results/headline/words.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { runSimulated } from './simulate.ts'

const system = join(import.meta.dirname, '../../tests/fixtures/stores/sqlite.yaml')
const short = { system, isSimulated: true, seed: 'v6-plain-1', clients: 3, workloadOptions: { rate: 10 } }

test.for([
  ['better-sqlite3', 'FULL', 'power:all', 'valid'],
  ['better-sqlite3', 'OFF', 'kill', 'valid'],
  ['better-sqlite3', 'OFF', 'power:all', 'illegal'],
  ['node:sqlite', 'FULL', 'disk-step:names', 'valid'],
  ['sqlite3', 'FULL', 'disk-step:kill', 'valid'],
] as const)('the API of %s with synchronous = %s under %s is %s', { tags: ['slow'] }, async (given) => {
  const [api, synchronous, fault, expected] = given
  const faultLengthMs = fault.startsWith('disk-step') ? 7000 : 1200
  const options = { faults: [fault], systemOptions: { api, synchronous }, durationMs: 10_000, faultLengthMs }
  const { outcome } = await runSimulated(planOf({ ...short, ...options }))
  expect([outcome.outcome, outcome.faults.tookEffect > 0], summaryText(outcome)).toEqual([expected, true])
})
