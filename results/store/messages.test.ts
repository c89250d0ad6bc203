import { appendFileSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { exampleEnvironment, examplePlan, illegalRun, withMessages } from './examples.fixture.ts'
import { isStoredMessage } from './messages.ts'
import { migratedMessage } from './migrations/messages.ts'
import { createRun, readRun } from './store.ts'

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
