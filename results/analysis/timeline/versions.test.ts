import { expect, test } from 'vitest'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import { upgradeText } from '../../headline/versions.ts'
import { explain } from '../../headline/why.ts'
import { originOf } from '../origin/origin.ts'
import { upgradeOf, versionPeriods } from './versions.ts'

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
  const whyAt = (timeUs: number) => whyOf('crash', timeUs, [...events, crashAt(timeUs)])
  expect(whyAt(2_300_000)).toBe(
    'When n2 crashed, n1 still ran v1, and the others had been upgraded to v2 (n2 300 ms earlier). The run had no faults.',
  )
  expect(whyAt(1_000_000)).toBe('The run had no faults.')
})

test('the cause of a crash names the removal of that node, and of no other', () => {
  const whyAfter = (node: string) =>
    whyOf('crash', 1_300_000, [
      { timeUs: 100_000, type: 'member', node, state: 'removed', why: '' },
      crashAt(1_300_000),
    ])
  expect(whyAfter('n2')).toBe('n2 had been removed 1.2 s earlier. The run had no faults.')
  expect(whyAfter('n3')).toBe('The run had no faults.')
})

function whyOf(type: 'crash' | 'rule', timeUs: number, all: readonly SystemEvent[]): string | undefined {
  const origin = originOf({ type, timesUs: [timeUs] }, { events: all, faults: [], operations: [] })
  return explain({ origin }).why
}
