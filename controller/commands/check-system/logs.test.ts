import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { loggedErrors } from './logs.ts'

test.each([
  [
    'an error that all nodes log once',
    ['up\n12:01 task stopped with error: typo\nidle', '12:02 task stopped with error: typo'],
    ['n1, n2 logged: 12:01 task stopped with error: typo'],
  ],
  [
    'the exception at the end of a traceback',
    ["Exception in a request\nTraceback:\nKeyError: 'term'\n".repeat(429)],
    ["n1 logged: KeyError: 'term'", 'n1 logged: Exception in a request'],
  ],
  [
    'the last line of a log without a known error',
    ['up\nthe election task died\n'],
    ['n1 logged: the election task died'],
  ],
  ["nothing of the tester's own", ['$ store --on-error stop\n'], []],
])('the check quotes %s', (_title, texts, lines) => {
  const dir = mkdtempSync(join(tmpdir(), 'faultline-logs-'))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  const logs = Object.fromEntries(texts.map((_text, at) => [`n${at + 1}`, join(dir, String(at))]))
  for (const [at, text] of texts.entries()) writeFileSync(join(dir, String(at)), text)
  expect(
    loggedErrors({ logs: () => logs })
      .split('\n  ')
      .slice(1),
  ).toEqual(lines)
})
