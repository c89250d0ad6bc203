/** The screen of a failure has what points at its cause, and `--json` and the report have the same lines. */
import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, onTestFinished, test } from 'vitest'
import { applyEdits } from '../../../calibration/edits.ts'
import { html } from '../../../results/format/html.ts'
import type { Outcome } from '../../../results/store/outcome.ts'
import type { TestResult } from '../../campaign/test-result.ts'

const repository = join(import.meta.dirname, '../../..')

/** The example without its stale read, and with these edits. Returns a function that runs a command there. */
function exampleWith(...edits: [from: string, to: string][]) {
  const cwd = mkdtempSync(join(tmpdir(), 'faultline-screen-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  for (const file of ['raft.mjs', 'raft.yaml']) cpSync(join(repository, 'docs/example', file), join(cwd, file))
  const all = [["command.f === 'read' &&", 'false &&'], ...edits].map(([from, to]) => ({
    file: 'raft.mjs',
    from: from!,
    to: to!,
  }))
  applyEdits(cwd, all, 'the test')
  const faultline = (words: string) =>
    execa(process.execPath, [join(repository, 'controller/launch.js'), ...words.split(' ')], { cwd, reject: false })
  return { cwd, faultline }
}

async function failureOf({ cwd, faultline }: ReturnType<typeof exampleWith>, flags: string) {
  const { stdout } = await faultline(`test ./raft.yaml --first-seed v6-1 --jobs 1 --json ${flags}`)
  const { failure, text }: TestResult = JSON.parse(stdout)
  const page = readFileSync(join(cwd, failure!.dir!, 'report.html'), 'utf8')
  for (const line of [...failure!.faults, ...failure!.clues, ...failure!.advice]) {
    expect(text).toContain(line)
    expect(page).toContain(html`${line}`.markup)
  }
  const { failures }: Outcome = JSON.parse(readFileSync(join(cwd, failure!.dir!, 'outcome.json'), 'utf8'))
  expect(failures.map(({ id }) => id)).toContain(failure!.id)
  expect(text.split('\n').length).toBeLessThanOrEqual(40)
  return failure!
}

test('a stall quotes the error that its node keeps logging', { timeout: 300_000 }, async () => {
  const project = exampleWith([
    "  else if (request.url === '/vote')",
    `  else if (request.headers['content-length'] > 4000) {
    console.error('Error: request entity too large')
    request.socket.destroy()
  } else if (request.url === '/vote')`,
  ])
  const { clues, faults } = await failureOf(project, '--for 5m --time 8 --faults partition:isolate-one')
  expect(faults.join('\n')).toMatch(/^Faults until .*\n.* partition: /s)
  expect(clues[0]).toMatch(/^n\d logged at .*: Error: request entity too large$/)
})

test('a broken rule names its usual mistakes, and keeps the sender of the reply out of its headline', {
  timeout: 300_000,
}, async () => {
  const project = exampleWith([' && isUpToDate && ', ' && '])
  const { advice, clues, dir, sources, test: exposing } = await failureOf(project, '--faults partition,kill')
  const { scenarios } = JSON.parse(readFileSync(join(project.cwd, dir!, 'plan.json'), 'utf8'))
  expect([exposing?.kind, scenarios.list.length]).toEqual(['scenario', 1])
  expect(advice.at(-1)).toMatch(/^Usual mistakes behind vote-for-stale-log .* does not compare the last terms/)
  expect(sources).toMatchObject([
    { role: 'sender', text: expect.stringContaining(' was sent from respond (raft.mjs:') },
  ])
  expect(clues.join()).not.toContain('raft.mjs:')
})

test('nodes that halt after a disk error are named, with their last lines', { timeout: 300_000 }, async () => {
  const { faultline } = exampleWith(
    [
      'function save(from = log.length) {',
      `let isHalted = false
function save(from) {
  try {
    if (!isHalted) store(from)
  } catch (error) {
    console.log('storage write failed; halting node: ' + error.code)
    isHalted = true
  }
}
function store(from = log.length) {`,
    ],
    ['if (other <= term) return', 'if (other <= term || isHalted) return'],
    [
      'async function call(peer, route, request) {',
      'async function call(peer, route, request) {\n  if (isHalted) return undefined',
    ],
    ['  if (body === undefined)', '  if (isHalted) respond(503, {})\n  else if (body === undefined)'],
    [
      '=> response.writeHead(status).end(JSON.stringify(body))',
      "=> response.writeHead(isHalted && request.url !== '/status' ? 503 : status).end(JSON.stringify(isHalted && request.url !== '/status' ? {} : body))",
    ],
  )
  const { stdout } = await faultline(
    'simulate --system ./raft.yaml --plain --runs 1 --time 6 --faults disk:error:leader --recovery 4s --jobs 1',
  )
  expect(stdout).toMatch(/n\d and n\d kept running after a disk error .*, but stopped serving/)
  const screen = stdout.slice(stdout.indexOf('\nnew '))
  expect(screen.match(/logged its last line at .*: storage write failed; halting node: EIO/g)).toHaveLength(2)
  expect(screen).not.toMatch(/several nodes lead|vote refused/)
})
