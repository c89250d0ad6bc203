import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { afterAll, expect, test } from 'vitest'
import { run } from '../library/run.ts'

const directory = mkdtempSync(join(tmpdir(), 'faultline-warnings-'))
afterAll(() => rmSync(directory, { recursive: true, force: true }))

writeFileSync(
  join(directory, 'store.mjs'),
  `import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'
const data = new Map()
createServer(async (request, response) => {
  const { key, value } = await json(request).catch(() => ({}))
  if (request.url === '/write') data.set(key, value)
  response.end(JSON.stringify({ value: data.get(key) ?? null }))
}).listen(Number(process.argv[2]))`,
)

function definition(name: string, fields: string): string {
  const path = join(directory, `${name}.yaml`)
  writeFileSync(
    path,
    `nodes: 1
ports: { http: clients }
start: node store.mjs {port.http}
operations:
  read: { request: POST /read, body: { key: '{key}' }, value: value }
  write: { request: POST /write, body: { key: '{key}', value: '{value}' } }
${fields}`,
  )
  return path
}

const sloppy = definition('sloppy', 'options: { level: 1.0 }')
const warning =
  'In the definition, options.level is 1.0, which is read as the number 1. Put it in quotes to keep it as it is written.'
const times = (text: string): number => text.split('Put it in quotes').length - 1
const timesIn = (dir: string, files: readonly string[]): number[] =>
  files.map((file) => times(readFileSync(join(dir, file), 'utf8')))

test('each run of a process stores the warnings about its definition', { tags: ['slow'] }, async () => {
  const options = { root: join(directory, 'runs'), faults: [], durationMs: 1000, seed: 'v6-plain-1' }
  for (const isSimulated of [true, true, false]) {
    const { dir, notes, setupWarnings, text } = await run({ ...options, system: sloppy, isSimulated })
    expect(setupWarnings).toEqual([warning])
    expect([times(text), times(notes.join())]).toEqual([1, 1])
    expect(timesIn(dir, ['report.txt', 'report.html', 'summary.md', 'junit.xml'])).toEqual([1, 1, 1, 1])
  }
  const clean = await run({ ...options, system: definition('clean', ''), isSimulated: true })
  expect([clean.outcome, clean.setupWarnings]).toEqual(['valid', undefined])
})

async function faultline(...words: string[]): Promise<string> {
  const launcher = join(import.meta.dirname, '../launch.js')
  const args = [launcher, ...words, '--system', sloppy, '--faults', 'none', '--time', '1']
  return (await execa(process.execPath, args, { cwd: directory, all: true, reject: false })).all
}

test('a command prints a warning once', { tags: ['long'] }, async () => {
  expect(times(await faultline('simulate', '--seed', 'v6-plain-1'))).toBe(1)
  expect(timesIn(join(directory, 'results/runs/latest'), ['report.txt'])).toEqual([1])
})

test.for(['simulate --runs', 'campaign --seeds'])('%s shows a warning once', { tags: ['long'] }, async (command) => {
  const output = await faultline(...command.split(' '), '2', '--jobs', '2')
  expect(times(output), output).toBe(1)
  const [, dir = ''] = /summaries in (\S+)/.exec(output) ?? []
  const files = ['summary.json', 'summary.md', 'junit.xml', 'index.html']
  expect(timesIn(join(directory, dir), files)).toEqual([1, 1, 1, 1])
})
