import { expect, test } from 'vitest'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import { outcomeJson } from '../../headline/outcome-file.ts'
import { bigRun } from '../../store/big-run.fixture.ts'
import { failedWith } from '../../store/examples.fixture.ts'
import { ruleFailure } from '../../store/failure.ts'
import { outcomeFrom } from '../../store/load.ts'
import type { StoredOutcome } from '../../store/migrations/outcome.ts'
import { pageData } from './data.ts'
import { messageOf, rowsOf } from './messages/message-rows.ts'
import { momentNamed, openingMoment, rowFragment } from './moments.ts'

const run = bigRun(10)
const late = {
  id: 4,
  from: 'n1',
  to: 'n2',
  type: 'ping',
  text: 'ping',
  sentUs: -1,
  receivedUs: 700_001,
  duplicatesUs: [800_003],
}
const lines = [{ node: 'n1', timeUs: -1, text: '', messageId: 4 }]
const invariant = { name: 'log-matching', node: 'n1', timeUs: 9, term: 1, index: 7, sentence: '', lines }
const data = pageData({ ...run, messages: [late], outcome: failedWith(run.outcome, ruleFailure(invariant)) }, 1e6)

test('the fragment of each row of the diagram leads back to it', () => {
  const rows = rowsOf(data.diagram!, { showsHeartbeats: true }).filter(({ kind }) => kind !== 'pause')
  expect(rows.filter(messageOf).map(rowFragment)).toEqual([
    '#message-4&t=-0.000001',
    '#message-4',
    '#message-4&t=0.800003',
  ])
  for (const row of rows) expect(momentNamed(data, rowFragment(row))?.timeUs).toBe(row.timeUs)
})

test('a broken rule belongs to the opening moment, to its link, and to the messages of its proof', () => {
  for (const moment of [openingMoment(data), momentNamed(data, '#rule=1'), momentNamed(data, '#message-4')])
    expect(moment?.rule?.index).toBe(7)
})

test.each(['', '#faults', '#op=999', '#message-5', '#log=0', '#rule=0', '#t=soon'])(
  '"%s" names no moment',
  (fragment) => {
    expect(momentNamed(data, fragment)).toBeUndefined()
  },
)

test('after --fail-fast, a node is shown as paused only if a fault had paused it', () => {
  const events: SystemEvent[] = [
    { type: 'node-paused', node: 'n1', timeUs: 100 },
    { type: 'node-paused', node: 'n2', timeUs: 4_700 },
  ]
  const notes = ['--fail-fast: the history became illegal at 0.004 s, and all nodes were frozen at 0.005 s']
  const outcome = outcomeFrom({ ...outcomeJson(run.outcome!), notes } as StoredOutcome, '0.2.0')
  const { states } = pageData({ ...run, events, outcome }, 1e6)
  expect(states).toMatchObject([{ node: 'n1', state: 'paused' }])
})

test('a node is isolated while it lacks all its links', () => {
  const events = data.nodes
    .slice(1)
    .map((to): SystemEvent => ({ type: 'link-cut', link: { from: 'n1', to }, timeUs: 5 }))
  expect(pageData({ ...run, events }, 20).isolations).toEqual([{ node: 'n1', fromUs: 5, toUs: 20, text: 'isolated' }])
})
