import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'

const folder = mkdtempSync(join(tmpdir(), 'porcupine-memory-'))
afterAll(() => rmSync(folder, { recursive: true }))

/** Checks one operation with a small heap, against a model with this step. */
function checkWith(step: string) {
  writeFileSync(join(folder, 'model.mjs'), `export const model = { init: () => 0, step() { ${step} } }`)
  const command = join(import.meta.dirname, 'porcupine-ts.js')
  const input = '{"client":1,"op":"bump","start":0,"end":1}'
  const words = ['--max-old-space-size=48', command, '--model', './model.mjs', '-']
  const { status, stdout, stderr } = spawnSync(process.execPath, words, { cwd: folder, input, encoding: 'utf8' })
  return { status, stdout, stderr }
}

test.for([
  ['the heap is full', 'for (const all = []; ; ) all.push(new Array(10_000).fill(0))'],
  ['the process is killed', "process.kill(process.pid, 'SIGKILL')"],
] as const)(
  'if %s, one sentence says that memory ran out, and the exit code is no verdict',
  { tags: ['slow'] },
  ([, step]) => {
    const sentence = expect.stringMatching(/^porcupine-ts: .*memory ran out, .*--max-old-space-size.*\n$/)
    expect(checkWith(step)).toEqual({ status: 254, stdout: '', stderr: sentence })
  },
)

test('a watched check keeps its input, its output and its exit code', { tags: ['slow'] }, () => {
  const { status, stdout, stderr } = checkWith("console.error('from the model'); return []")
  expect(status).toBe(1)
  expect(stdout).toMatch(/^-: illegal under your own model/)
  expect(stderr).toMatch(/^(?:from the model\n)+$/)
})
