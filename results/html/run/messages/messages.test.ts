import { expect, test } from 'vitest'
import { outcomeJson } from '../../../headline/outcome-file.ts'
import { failedWith, illegalRun, validRun, withMessages } from '../../../store/examples.fixture.ts'
import { ruleFailure } from '../../../store/failure.ts'
import type { StoredMessage } from '../../../store/messages.ts'
import type { LoadedRun } from '../../../store/run.ts'
import { pageData } from '../data.ts'
import { drawHead, drawRows } from './message-drawing.ts'
import { firstFilter, messageOf, openingOf, rowsOf } from './message-rows.ts'
import { diagramHint } from './messages.ts'

const diagramOf = (run: LoadedRun) => pageData(run, 20_000_000).diagram
function panel(run: LoadedRun): string {
  const diagram = diagramOf(run)!
  const rows = rowsOf(diagram, firstFilter(diagram))
  return (
    drawHead(diagram, openingOf(diagram).timeUs).markup + drawRows(diagram, { rows, first: 0, end: rows.length }).markup
  )
}
const arrows = (markup: string): number => (markup.match(/<line class="arrow/g) ?? []).length
/** One line for each row. */
const texts = (markup: string): string =>
  markup
    .replace(/<\/div>/g, '\n')
    .replace(/<(span|em)>/g, ' ')
    .replace(/<[^>]*>/g, '')
const run = illegalRun({ ops: 400 })
const failedUs = outcomeJson(run.outcome!).anomaly!.core[2]!.returnUs!

const message = (fields: Partial<StoredMessage>): StoredMessage => ({
  sentUs: failedUs,
  from: 'n1',
  to: 'n2',
  type: 'vote-request',
  term: 4,
  text: 'vote for me? last 14/3',
  ...fields,
})

test('a run without messages has no diagram', () => {
  expect(diagramOf(run)).toBeUndefined()
  expect(diagramOf({ ...validRun({ ops: 10 }), messages: [] })).toBeUndefined()
})

test('every message except heartbeats has an arrow', () => {
  const markup = panel({ ...run, messages: withMessages(run, 10).messages!.slice(1) })
  expect(arrows(markup)).toBe(18)
  expect(markup.match(/marker-end="url\(#lost\)"/g)).toHaveLength(1)
  expect(texts(markup)).toContain('9.081 n2→n3 t3 append 10 prev 9/3 commit 9 lost (dropped)')
  expect(texts(markup)).not.toContain('heartbeat prev')
})

test('the legend says how many messages are stored', () => {
  const { messages } = withMessages(run, 300)
  expect(diagramHint(diagramOf({ ...run, messages: messages! })!)).toContain(
    'messages.jsonl contains 870 messages from around the failure.',
  )
  const numbered = messages!.map((each, at) => ({ ...each, id: 2 * at + 1 }))
  expect(diagramHint(diagramOf({ ...run, messages: numbered })!)).toContain(
    'contains 870 of the 1,740 recorded messages',
  )
})

test('the diagram opens at a violation, and has each message of its proof, however early', () => {
  const messages = withMessages(run, 300).messages!.map((each, id) => ({ ...each, id }))
  const lines = [2, 800].map((messageId) => ({ node: 'n2', timeUs: 0, text: '', messageId }))
  const invariant = { name: 'two-votes', node: 'n2', term: 3, timeUs: messages[800]!.sentUs, sentence: '', lines }
  const markup = panel({ ...run, messages, outcome: failedWith(run.outcome, ruleFailure(invariant)) })
  expect(markup.match(/is-quoted" data-row="\d+" id="message-(2|800)"/g)).toHaveLength(2)
  expect(texts(markup)).toMatch(/ 1 n2→n1 t3 heartbeat prev 0.*rule two-votes.* 2 n2→n3/s)
})

test('a held message counts in the pause in which it was sent, and hides no missing message', () => {
  const sent = (id: number, sentUs: number, isHeartbeat = false) => message({ id, sentUs, isHeartbeat })
  const messages = [sent(0, 1), sent(1, 1e6), sent(2, 2e6), sent(3, 2, true), sent(4, 3, true), sent(9, 3e6)]
  const rows = rowsOf(diagramOf({ ...run, events: [], evidence: [], messages })!, { showsHeartbeats: false })
  const pauses = rows.flatMap((row) => (row.kind === 'pause' && row.timeUs < 3e6 ? row.text : []))
  expect(pauses.map((text) => text.includes('2 heartbeats hidden'))).toEqual([true, false, false])
  expect(pauses.map((text) => text.includes('up to 4 not stored'))).toEqual([false, true, true])
})

test('a pause counts the messages that are hidden, and those that were not stored', () => {
  const beat = { isHeartbeat: true, text: 'heartbeat' }
  const messages = [
    message({ id: 0, sentUs: 1 }),
    message({ id: 1, sentUs: 2, ...beat }),
    message({ id: 9, sentUs: 1e6 }),
  ]
  const rows = rowsOf(diagramOf({ ...run, messages, events: [], evidence: [] })!, { showsHeartbeats: false })
  expect(rows[1]).toMatchObject({ text: '1 s · 1 heartbeat hidden · up to 7 not stored' })
})

test.each([
  ['vote t4', [0, 1]],
  ['n2>n1', [1]],
  ['LOST', [0]],
  ['57008', [1]],
])('the filter %j shows the messages %j', (words, ids) => {
  const messages = [message({}), message({ from: 'n2', to: 'n1', receivedUs: failedUs, body: { value: 57008 } })]
  const rows = rowsOf(diagramOf({ ...run, messages })!, { showsHeartbeats: true, words })
  expect(rows.flatMap((row) => messageOf(row)?.id ?? [])).toEqual(ids)
})

test('heartbeats are drawn if there are few other messages', () => {
  const { messages } = withMessages(run, 10)
  const beats = messages!.filter(({ isHeartbeat }) => isHeartbeat === true)
  const markup = panel({ ...run, messages: [...beats, message({})] })
  expect(arrows(markup)).toBe(11)
  expect(texts(markup)).toContain('heartbeat prev')
})

test('lost, late and duplicated messages are labelled', () => {
  const markup = panel({
    ...run,
    messages: [
      message({ sentUs: failedUs - 400_000, receivedUs: failedUs, text: 'late' }),
      message({ sentUs: failedUs - 90_000, receivedUs: failedUs, duplicatesUs: [failedUs + 1_000], text: 'slow' }),
      message({ text: 'known', lost: 'refused' }),
      message({ text: 'unknown' }),
    ],
  })
  const labels = ['late held for 400 ms', 'late after 400 ms', 'slow after 90 ms', 'slow again, after 91 ms']
  for (const label of [...labels, 'known lost (refused)', 'unknown not delivered'])
    expect(texts(markup)).toContain(`n1→n2 t4 ${label}\n`)
})

test('a lane shows the states and events of its node, including states that had begun earlier', () => {
  const event = (beforeUs: number) => ({ timeUs: failedUs - beforeUs, node: 'n3' })
  const markup = panel({
    ...run,
    messages: [message({ sentUs: failedUs - 1_000, receivedUs: failedUs })],
    events: [
      { timeUs: 900_000, type: 'trace', node: 'n1', event: { type: 'role', role: 'candidate', term: 3 } },
      { timeUs: 1_000_000, type: 'trace', node: 'n1', event: { type: 'role', role: 'leader', term: 3 } },
      { timeUs: 2_000_000, type: 'node-dead', node: 'n2', wanted: true, how: 'SIGKILL' },
      ...['n2', 'n3'].map((to) => ({ timeUs: 3_000_000, type: 'link-cut' as const, link: { from: 'n1', to } })),
      { ...event(900), type: 'node-paused' },
      { ...event(800), type: 'node-resumed' },
      { ...event(700), type: 'trace', event: { type: 'log-truncated', from: 12 } },
      { ...event(600), type: 'trace', event: { type: 'snapshot-installed', index: 30 } },
      { ...event(500), type: 'trace', event: { type: 'role', role: 'leader', term: 4 } },
    ],
  })
  const said = texts(markup)
  for (const text of [
    'links cut: n1→n2, n1→n3',
    'paused',
    'resumed',
    'log truncated from 12',
    'snapshot installed up to 30',
    'leader of term 4',
    'the last response of the anomaly arrived',
  ])
    expect(said).toContain(` ${text}\n`)
  expect(said).toMatch(/ op 3 of c3: read: 9001/)
  expect(markup.match(/class="state is-(leader|dead|paused)"/g)).toHaveLength(4)
  expect(markup.match(/class="state is-cut-off"/g)).toHaveLength(1)
  expect(said).toMatch(/n2down/)
})

test('no text of a message becomes markup', () => {
  const attack = '"><script>alert(1)</script>'
  const markup = panel({
    ...run,
    messages: [message({ from: attack, to: `${attack}2`, type: attack, text: attack, lost: attack })],
  })
  expect(markup).not.toContain('<script')
  expect(markup).toContain('&lt;script&gt;')
  expect(arrows(markup)).toBe(1)
})
