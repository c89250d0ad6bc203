import { appendFileSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { exampleEnvironment, examplePlan, illegalRun, stuckRun, validRun, withMessages } from './examples.fixture.ts'
import { brokeAt, failureOf, failureTimes, isStoredMessage } from './messages.ts'
import { migratedMessage } from './migrations/messages.ts'
import { createRun, readRun } from './store.ts'

test('the failure of an illegal run is the last answer of its anomaly', () => {
  const { outcome, events } = illegalRun()
  expect(failureOf(outcome, events, 20_000_000).timeUs).toBe(outcome!.anomaly!.core[2]!.returnUs)
})

test('a run first went wrong where an invariant broke, or at the answer that its explanation blames', () => {
  const { outcome, events } = illegalRun()
  const explained = { timeUs: 9e6, what: 'n1 answered' }
  const invariant = { name: 'election-safety', node: 'n2', term: 3, timeUs: 8e6, sentence: 'n2 voted twice' }
  expect(brokeAt(outcome, events, 2e7)).toEqual(failureOf(outcome, events, 2e7))
  expect(brokeAt({ ...outcome!, explained }, events, 2e7)).toEqual(explained)
  expect(brokeAt({ ...outcome!, explained, invariant }, events, 2e7).timeUs).toBe(8e6)
})

test('the messages at both ends of the period of a loss are wanted, and those of the anomaly', () => {
  const { outcome, events } = illegalRun()
  const explained = { timeUs: 5e6, what: 'n2 became leader', period: { fromUs: 1e6, toUs: 9e6 } }
  expect(failureTimes({ ...outcome!, explained }, events, 2e7)).toEqual(
    expect.arrayContaining([1e6, 5e6, 9e6, failureOf(outcome, events, 2e7).timeUs]),
  )
})

test('the failure of a crashed run is the death of the node; otherwise it is the end of the run', () => {
  const { outcome } = validRun()
  const deaths = [
    { timeUs: 1_000, type: 'node-dead' as const, node: 'n1', wanted: true, how: 'SIGKILL' },
    { timeUs: 2_000, type: 'node-dead' as const, node: 'n2', wanted: false, how: 'gone' },
  ]
  expect(failureOf({ ...outcome!, outcome: 'node-crash' }, deaths, 9_000)).toEqual({
    timeUs: 2_000,
    what: 'n2 crashed',
  })
  expect(failureOf(stuckRun().outcome, deaths, 9_000)).toEqual({ timeUs: 9_000, what: 'the run ended' })
})

const whole = { sentUs: 1, from: 'n1', to: 'n2', type: 'vote-reply', term: 1, text: 'vote granted' }
test.each([
  [whole, true],
  [{ ...whole, receivedUs: 2 }, true],
  [{ ...whole, lost: 'reset', isHeartbeat: true }, true],
  [{ ...whole, sentUs: Number.POSITIVE_INFINITY }, false],
  [{ ...whole, receivedUs: '2' }, false],
  [{ ...whole, lost: 3 }, false],
  [{ ...whole, text: undefined }, false],
  ['text', false],
  [null, false],
])('whether %j is a stored message: %j', (value, expected) => {
  expect(isStoredMessage(value)).toBe(expected)
})

test('messages are read back as they were written, and damaged lines are left out', () => {
  const root = mkdtempSync(join(tmpdir(), 'faultline-messages-'))
  try {
    const stored = createRun(root, 'run', { plan: examplePlan, environment: exampleEnvironment })
    expect(readRun(stored.dir)).not.toHaveProperty('messages')
    const { messages } = withMessages(illegalRun({ ops: 100 }))
    stored.writeMessages(messages!)
    const loaded = readRun(stored.dir)
    expect(loaded.messages).toEqual(messages!.map(migratedMessage))
    expect(loaded.files).toContain('messages.jsonl')
    appendFileSync(join(stored.dir, 'messages.jsonl'), '{"sentUs":"soon"}\n{"sen')
    const damaged = readRun(stored.dir)
    expect(damaged.messages).toEqual(loaded.messages)
    expect(damaged.notes).toEqual(
      expect.arrayContaining([
        'messages.jsonl: the last line is incomplete and was left out.',
        'messages.jsonl: 1 damaged line left out.',
      ]),
    )
  } finally {
    rmSync(root, { recursive: true })
  }
})
