import { expect, test } from 'vitest'
import { Scheduler } from '../../sim/scheduler.ts'
import type { Runaway } from '../guest/meter.ts'
import { Budget } from './budget.ts'
import { bareProcess } from './process.fixture.ts'

/** A hundredth of the budget allows 2,000 callbacks in a second, and 6 more for each operation of three nodes. */
test.each([
  ['within a second', { operations: 0, gapMs: 999 }, ['callback storm']],
  ['in two seconds', { operations: 0, gapMs: 1000 }, []],
  ['for 200 operations', { operations: 200, gapMs: 0 }, []],
])(
  '3,000 callbacks are a storm only without a reason: %s',
  { tags: ['slow'] },
  (_when, { operations, gapMs }, kinds) => {
    const clock = new Scheduler()
    const budget = new Budget(clock, { nodes: 3, scale: 0.01 })
    const runaways: (Runaway & { node: string })[] = []
    const self = bareProcess('n1', runaways)
    for (let at = 0; at < operations; at++) budget.onOperation(false)
    for (let at = 0; at < 3000; at++) {
      if (at === 1500) clock.runUntil(gapMs * 1000)
      budget.onScheduled(self)
    }
    expect(runaways.map(({ kind }) => kind)).toEqual(kinds)
  },
)

test('each node has its own limit of callbacks, so pollers on many nodes are no storm', { tags: ['slow'] }, () => {
  const budget = new Budget(new Scheduler(), { nodes: 5, scale: 0.01 })
  const runaways: (Runaway & { node: string })[] = []
  for (const [id, callbacks] of Object.entries({ n1: 1900, n2: 1900, n3: 3000, n4: 1900, n5: 1900 })) {
    const self = bareProcess(id, runaways)
    for (let at = 0; at < callbacks; at++) budget.onScheduled(self)
  }
  expect(runaways).toMatchObject([{ node: 'n3', limit: '2,000 callbacks of one node in a second' }])
})
