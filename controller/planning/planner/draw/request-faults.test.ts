import { join } from 'node:path'
import { expect, test } from 'vitest'
import { faultsOf } from '../../../../nemesis/plan/plan.ts'
import type { PlanOptions } from '../../inputs/options.ts'
import { planOf } from '../planner.ts'

const raft = join(import.meta.dirname, '../../../../docs/example/raft.yaml')

/** The faults on requests in the first plans of a simulated campaign. */
function drawn(options: Omit<PlanOptions, 'seed'>): string[] {
  const plans = Array.from({ length: 12 }, (_none, at) => planOf({ ...options, seed: `v6-${at}`, isSimulated: true }))
  const picks = plans.flatMap(faultsOf).map(({ target }) => target.pick)
  return [...new Set(picks.filter((pick) => pick === 'reordering' || pick === 'duplicating'))].sort()
}

test('campaigns reorder and duplicate the requests of a definition with `protocol: raft`', () => {
  expect(drawn({ system: raft })).toEqual(['duplicating', 'reordering'])
})

test.each<[string, Omit<PlanOptions, 'seed'>]>([
  ['without the protocol', { system: join(import.meta.dirname, '../../../tests/fixtures/stores/primary.yaml') }],
  ['with listed faults', { system: raft, faults: ['partition', 'weather:slow'] }],
  ['for raft-kv-blind', { system: 'raft-kv-blind' }],
])('%s, they do not', (_when, options) => {
  expect(drawn(options)).toEqual([])
})
