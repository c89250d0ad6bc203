// @module-tag slow

import * as fs from 'node:fs'
import { join } from 'node:path'
import { inflateRawSync } from 'node:zlib'
import { afterAll, beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import type { Stack } from '../../../../cluster/interfaces/stacks.ts'
import { freshRoot } from '../../../../results/catalog/runs.fixture.ts'
import { writeOutcome } from '../../../../results/headline/outcome-file.ts'
import { rawGet, serving } from '../../../../results/html/server/serving.fixture.ts'
import { writeReport } from '../../../../results/html/write-report.ts'
import type { Clues } from '../../../../results/store/clues.ts'
import { illegalRun, withFailure } from '../../../../results/store/examples.fixture.ts'
import { createRun } from '../../../../results/store/store.ts'
import { keep } from './cache.ts'
import { keptCodeOf, printedCode } from './excerpts.ts'

const top = fs.realpathSync(freshRoot())
const root = join(top, 'runs')
const store = join(top, 'store.mjs')
for (const name of ['store.mjs', 'other.mjs', 'kv.yaml']) fs.writeFileSync(join(top, name), 'PRIVATE\n'.repeat(30))
beforeEach(() => void vi.stubEnv('XDG_CACHE_HOME', join(top, 'cache')))
afterAll(() => {
  vi.unstubAllEnvs()
  fs.rmSync(top, { recursive: true })
})

const numbered = Array.from({ length: 30 }, (_, at) => `\tkept(${at + 1})`).join('\r\n')
const stack = [
  { name: 'respond', file: store, line: 2 },
  { name: 'read', file: store, line: 10 },
  { file: store, line: 30 },
]
let runs = 0

function storedWith(frames: Stack, { text = numbered, hash = '', type = 'response' as 'response' | 'crash' } = {}) {
  const { plan, environment } = illegalRun({ ops: 10 })
  const codeHash = hash || keep({ code: 1, files: { 'store.mjs': text, 'kv.yaml': 'PRIVATE' }, links: {} })!
  const name = `run-${runs++}`
  const stored = createRun(root, name, {
    plan: { ...plan, system: { ...plan.system, name: join(top, 'kv.yaml') } },
    environment: { ...environment, codeHash },
  })
  const clues: Clues = {
    quoted: [],
    sources: [{ type, f: 'read', node: 'n1', timeUs: 1, stack: frames, isHandler: true }],
  }
  stored.historyWriter({ workload: 'register', model: 'register' }).close()
  writeOutcome(
    stored.dir,
    withFailure(illegalRun({ ops: 10 }), { origin: { kind: 'unknown', facts: [], clues } }).outcome!,
  )
  writeReport(stored.dir)
  return { name, dir: stored.dir, printed: (isTerminal = true) => printedCode(stored.dir, clues, isTerminal) }
}

/** A page with its packed data. */
function whole(page: string): string {
  const [, data] = /id="run">([^<]+)/.exec(page) ?? []
  return data ? page + inflateRawSync(Buffer.from(data, 'base64')) : page
}

async function served(name: string, host = '127.0.0.1'): Promise<string> {
  const site = await serving(root, undefined, { codeOf: keptCodeOf, host })
  onTestFinished(site.close)
  const { status, body } = await rawGet(site.serving.port, `/runs/${name}/`)
  expect(status).toBe(200)
  return whole(body)
}

test('a terminal gets the kept lines around the decisive frame, and a pipe gets none', () => {
  const { printed } = storedWith(stack)
  expect(printed()).toEqual([
    `❯ respond (${store}:2)`,
    '  >  2 │ kept(2)',
    `❯ read (${store}:10)`,
    '     7 │ kept(7)',
    '     8 │ kept(8)',
    '     9 │ kept(9)',
    '  > 10 │ kept(10)',
    '    11 │ kept(11)',
    '    12 │ kept(12)',
  ])
  expect(printed(false)).toEqual([])
  expect(storedWith(stack, { type: 'crash' }).printed().at(-1)).toBe('    4 │ kept(4)')
})

test('a frame of old code is found without its mirror', () => {
  expect(storedWith([{ file: `/tmp/faultline-old-code-a1B2c3${store}`, line: 1 }]).printed()).toContain(
    '  > 1 │ kept(1)',
  )
})

test('code controls no terminal, and its passwords are masked', () => {
  const [, line] = storedWith([{ file: store, line: 1 }], {
    text: "\u001b[2J connect('redis://me:made-up-word@db')",
  }).printed()
  expect(line).toContain('␛[2J connect')
  expect(line).not.toContain('made-up-word')
})

test('`serve` shows the source around each frame, but the stored run contains no source', async () => {
  const { name, dir } = storedWith(stack)
  const numbers = [...(await served(name)).matchAll(/kept\((\d+)\)/g)].map(([, number]) => Number(number))
  expect(numbers).toEqual([1, 2, 3, 4, 7, 8, 9, 10, 11, 12, 27, 28, 29, 30])
  for (const file of fs.readdirSync(dir, { recursive: true, withFileTypes: true }).filter((each) => each.isFile()))
    expect(whole(fs.readFileSync(join(file.parentPath, file.name), 'utf8'))).not.toContain('kept(')
})

test('a server on another address than the usual ones of loopback shows no code', async () => {
  // This is 127.0.0.1 as one number, so the test opens no port to other machines.
  expect(await served(storedWith(stack).name, '2130706433')).not.toContain('kept(')
})

test.each([
  ['a file that was not kept', join(top, 'other.mjs'), 1, ''],
  ['a way out of a kept file', `${store}/../other.mjs`, 1, ''],
  ['the definition', join(top, 'kv.yaml'), 1, ''],
  ['a property of all objects', join(top, 'constructor'), 1, ''],
  ['a negative line', store, -5, ''],
  ['code of another machine', store, 1, 'a'.repeat(64)],
  ['a path as its hash', store, 1, '../../../store.mjs'],
])('a received run that names %s gets no code', async (_what, file, line, hash) => {
  const { name, printed } = storedWith([{ file, line }], { hash })
  expect(printed()).toEqual([])
  expect(await served(name)).not.toMatch(/PRIVATE|kept\(/)
})

test('a page with code has neither the script of a received run, nor the files behind its links', async () => {
  const { name, dir } = storedWith(stack)
  fs.writeFileSync(join(dir, 'report.html'), '<main></main><script>stranger()</script>')
  fs.writeFileSync(join(top, 'n1.log'), 'PRIVATE\n')
  fs.rmSync(join(dir, 'logs'), { recursive: true, force: true })
  fs.symlinkSync(top, join(dir, 'logs'))
  const page = await served(name)
  expect(page).toContain('kept(10)')
  expect(page).not.toMatch(/stranger|PRIVATE/)
  fs.symlinkSync(store, join(dir, 'messages.jsonl'))
  expect(await served(name)).not.toMatch(/PRIVATE|kept\(/)
})
