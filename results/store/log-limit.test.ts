import { spawnSync } from 'node:child_process'
import { appendFileSync, mkdtempSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { addSecret } from '../../cluster/base/secrets.ts'
import { cutLogs, limitLogs, longLogNotes } from './log-limit.ts'

const limit = { headBytes: 100_000, tailBytes: 200_000 }
let dir = ''
let log = ''
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'faultline-log-limit-'))
  log = join(dir, 'n1.log')
})
afterEach(() => rmSync(dir, { recursive: true }))

function cutText(text: string): string {
  const gap = `\nfaultline: ${(text.length - 300_000) / 1e6} MB of this log were left out here\n`
  return text.slice(0, limit.headBytes) + gap + text.slice(-limit.tailBytes)
}

const lines = Array.from({ length: 300_000 }, (_none, at) => `${String(at).padStart(9)}\n`).join('')

test.each([
  ['many lines', lines],
  ['one line', lines.replaceAll('\n', ' ')],
])('a long log of %s keeps its beginning and its end, with a note', (_name, text) => {
  writeFileSync(log, text)
  const notes = ['the log n1.log grew to 3 MB, so only its first 0.1 MB and its last 0.2 MB were kept']
  expect([longLogNotes(dir, limit), cutLogs(dir, limit), cutLogs(dir, limit)]).toEqual([notes, notes, []])
  expect(readFileSync(log, 'utf8') === cutText(text)).toBe(true)
})

test('short logs, traces and the targets of links stay whole', () => {
  const trace = join(dir, 'n1.trace.jsonl')
  writeFileSync(log, lines.slice(0, 300_000))
  writeFileSync(trace, lines)
  symlinkSync(trace, join(dir, 'n2.log'))
  expect([cutLogs(dir, limit), statSync(log).size, statSync(trace).size]).toEqual([[], 300_000, lines.length])
})

test('no part of a secret remains at a cut', () => {
  const secret = 'QQQQQQQQZZZZZZZZ'
  addSecret(secret, '{env.TOKEN}')
  writeFileSync(log, ['.'.repeat(limit.headBytes - 8), lines, '.'.repeat(limit.tailBytes - 8)].join(secret))
  cutLogs(dir, limit)
  expect(readFileSync(log, 'utf8').match(/[QZ*]+/g)).toEqual(['********', '********'])
})

test('a growing log takes little disk space, and loses nothing of its end', { tags: ['slow'] }, async ({ skip }) => {
  writeFileSync(log, lines)
  skip(spawnSync('fallocate', ['-p', '-o', '1000000', '-l', '1', log]).status !== 0, 'needs fallocate')
  const stop = limitLogs(dir, limit)
  try {
    for (let round = 0; round < 2; round++) {
      appendFileSync(log, lines)
      await expect.poll(() => statSync(log).blocks * 512, { timeout: 30_000 }).toBeLessThan(1e6)
    }
  } finally {
    await stop()
  }
  cutLogs(dir, limit)
  expect(readFileSync(log, 'utf8') === cutText(lines.repeat(3))).toBe(true)
})
