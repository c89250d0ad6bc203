import { expect, test } from 'vitest'
import type { SystemEvent } from '../../cluster/system/system.ts'
import { upgradeOf, upgradeText, versionPeriods } from './versions.ts'
import { whyOf } from './why.ts'

const events: SystemEvent[] = [
  ...['n1', 'n2'].map((node) => ({ type: 'node-started', node, timeUs: -1 }) as const),
  { type: 'node-upgraded', node: 'n2', from: 'v1', to: 'v2', timeUs: 2_000_000 },
]
const crashAt = (timeUs: number): SystemEvent => ({
  type: 'node-dead',
  node: 'n2',
  wanted: false,
  how: 'exit 1',
  timeUs,
})

test('the report says which node ran which version, and when', () => {
  const upgrade = upgradeOf(events)
  expect(upgrade && upgradeText(upgrade)).toBe('from v1 to v2: n2 at 2.000 s; n1 stayed on v1')
  expect(versionPeriods(events, 5_000_000).map((each) => [each.node, each.version, each.fromUs, each.toUs])).toEqual([
    ['n1', 'v1', 0, 5_000_000],
    ['n2', 'v1', 0, 2_000_000],
    ['n2', 'v2', 2_000_000, 5_000_000],
  ])
})

test('the cause of a crash names only the upgrades before it', () => {
  const whyAt = (timeUs: number) => whyOf({ events: [...events, crashAt(timeUs)], faults: [], operations: [] }).why
  expect(whyAt(2_300_000)).toBe(
    'When n2 crashed, n1 still ran v1, and the others had been upgraded to v2 (n2 300 ms earlier).',
  )
  expect(whyAt(1_000_000)).toBeUndefined()
})

test('the exit of a removed node is not explained as a crash', () => {
  const removal: SystemEvent = { timeUs: 2_200_000, type: 'member', node: 'n2', state: 'removed', why: '' }
  expect(whyOf({ events: [...events, removal, crashAt(2_300_000)], faults: [], operations: [] })).toEqual({})
})

test('the cause of a crash or of a broken invariant names the last change of members', () => {
  const removal: SystemEvent = { timeUs: 100_000, type: 'member', node: 'n3', state: 'removed', why: '' }
  const situation = { events: [removal], faults: [], operations: [] }
  const invariant = { name: 'election-safety', node: 'n1', term: 1, timeUs: 1_300_000, sentence: '' }
  const expected = { why: 'n3 had been removed 1.2 s earlier.' }
  expect(whyOf({ ...situation, events: [removal, crashAt(1_300_000)] })).toEqual(expected)
  expect(whyOf({ ...situation, invariant })).toEqual(expected)
})
