import { expect, test } from 'vitest'
import { illegalRun, validRun, withMessages } from '../store/examples.fixture.ts'
import { failureOf, type StoredMessage } from '../store/messages.ts'
import type { LoadedRun } from '../store/run.ts'
import { arrowsAtMost, messagesPanel } from './messages.ts'

const panel = (run: LoadedRun): string => messagesPanel(run, failureOf(run.outcome, run.events, 20_000_000)).markup
const arrows = (markup: string): number => (markup.match(/<line class="message"/g) ?? []).length
const texts = (markup: string): string => markup.replace(/<title>.*?<\/title>/g, '').replace(/<[^>]*>/g, '\n')
const run = illegalRun({ ops: 400 })
const failedUs = run.outcome!.anomaly!.core[2]!.returnUs!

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
  expect(panel(run)).toBe('')
  expect(panel({ ...validRun({ ops: 10 }), messages: [] })).toBe('')
})

test('every message except heartbeats has an arrow', () => {
  const markup = panel(withMessages(run, 20))
  expect(arrows(markup)).toBe(20 + 18)
  expect(markup.match(/marker-end="url\(#lost\)"/g)).toHaveLength(2)
  expect(texts(markup)).toContain('✕ lost (dropped): append 10 prev 9/3 commit 9')
  expect(texts(markup)).not.toContain('heartbeat prev')
  expect(texts(markup)).toContain('the 38 messages nearest to the failure, without heartbeats')
})

test('the number of arrows is limited, and a note says how many messages are stored', () => {
  const markup = panel(withMessages(run, 300))
  expect(arrows(markup)).toBe(arrowsAtMost)
  expect(texts(markup)).toContain('messages.jsonl contains all 870 stored messages.')
})

test('heartbeats are drawn if there are few other messages', () => {
  const { messages } = withMessages(run, 30)
  const beats = messages!.filter(({ isHeartbeat }) => isHeartbeat === true)
  const markup = panel({ ...run, messages: [message({}), ...beats] })
  expect(arrows(markup)).toBe(31)
  expect(texts(markup)).toContain('heartbeat prev')
})

test('lost and late messages are labelled', () => {
  const markup = panel({
    ...run,
    messages: [
      message({ receivedUs: failedUs + 400 }),
      message({
        sentUs: failedUs - 90_000,
        receivedUs: failedUs,
        type: 'append-request',
        text: 'append 3 prev 2/1 commit 2',
      }),
      message({ from: 'n2', to: 'n1', type: 'append-reply', text: 'append refused 3 conflict 2/1', lost: 'refused' }),
      message({ type: 'snapshot-request', text: 'snapshot 30/4', lost: 'reset' }),
      message({ type: 'rumour', text: 'what', receivedUs: failedUs + 1 }),
    ],
  })
  const said = texts(markup)
  expect(said).toContain('vote for me? last 14/3')
  expect(said).toContain('append 3 prev 2/1 commit 2 · after 90 ms')
  expect(said).toContain('✕ lost (refused): append refused 3 conflict 2/1')
  expect(said).toContain('✕ lost (reset): snapshot 30/4')
  expect(markup).toContain(
    '<title>n1 → n2: append 3 prev 2/1 commit 2, term 4; sent 9.165200 s, arrived 9.255200 s</title>',
  )
})

test('a lane shows the states and events of its node, including states that had begun earlier', () => {
  const event = (beforeUs: number) => ({ timeUs: failedUs - beforeUs, node: 'n3' })
  const markup = panel({
    ...run,
    messages: [message({ sentUs: failedUs - 1_000, receivedUs: failedUs })],
    events: [
      { timeUs: 1_000_000, type: 'trace', node: 'n1', event: { type: 'role', role: 'leader', term: 3 } },
      { timeUs: 2_000_000, type: 'node-dead', node: 'n2', wanted: true, how: 'SIGKILL' },
      { ...event(900), type: 'node-paused' },
      { ...event(800), type: 'node-resumed' },
      { ...event(700), type: 'trace', event: { type: 'log-truncated', from: 12 } },
      { ...event(600), type: 'trace', event: { type: 'snapshot-installed', index: 30 } },
      { ...event(500), type: 'trace', event: { type: 'role', role: 'leader', term: 4 } },
    ],
  })
  const said = texts(markup)
  for (const text of [
    'leader of term 3, since 1.000 s',
    'down (SIGKILL), since 2.000 s',
    'paused',
    'resumed',
    'log truncated from 12',
    'snapshot installed up to 30',
    'leader of term 4',
    'the last response of the anomaly arrived',
  ])
    expect(said).toContain(`\n${text}\n`)
  expect(said).toMatch(/\nop 3 of c3: read: 9001/)
  expect(markup.match(/class="state (leader|dead|paused)"/g)).toHaveLength(4)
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
