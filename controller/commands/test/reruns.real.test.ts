/** @module-tag slow */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import type { Mode } from '../../../cluster/interfaces/runtime.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { freshRoot } from '../../../results/catalog/runs.fixture.ts'
import { storeFindings } from '../../../results/findings/findings.fixture.ts'
import { readFindings, record } from '../../../results/findings/store.ts'
import { readWithoutHistory } from '../../../results/store/load.ts'
import { RerunRuns } from '../../campaign/reruns/rerun-runs.ts'
import { simulatedRuns } from '../../campaign/schedule/planned-runs.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { resultOf } from './result.ts'
import { tested } from './test.fixture.ts'

const definition = `nodes: 1
ports: { http: clients }
start: node store.cjs {port.http}
payloads: none
operations:
  read: { request: 'GET /{key}', value: value }
  write: { request: 'PUT /{key}/{value}' }`

const storeWith = (hasBug: boolean): string => `const data = {}
require('node:http').createServer((request, response) => {
  const [, key, value] = request.url.split('/')
  if (value) data[key] = Number(value)
  const lies = ${hasBug} && /^k[0-9]/.test(key) && !value
  response.end(JSON.stringify({ value: lies ? -7 : data[key] }))
}).listen(process.argv[2])`

/** Without tests, a command has only its reruns and its search. */
const suite = { next: () => undefined, learn: () => undefined, rows: () => [] }

/** No test lasts this long. */
const forMs = 987_654

function project() {
  const cwd = freshRoot()
  const [system, root] = [join(cwd, 'store.yaml'), join(cwd, 'runs')]
  writeFileSync(system, definition)
  vi.spyOn(console, 'log').mockReturnValue()
  onTestFinished(() => {
    vi.restoreAllMocks()
    rmSync(cwd, { recursive: true })
  })
  const options = { system, seed: 'v6-plain-1', clients: 1, workloadOptions: { keys: 1, rate: 40 } }
  return {
    root,
    options,
    edit: ({ hasBug }: { hasBug: boolean }) => writeFileSync(join(cwd, 'store.cjs'), storeWith(hasBug)),
    async call(mode: Mode, plan?: Plan, searchMs = forMs) {
      const runs = simulatedRuns(
        { ...options, faults: [], isSimulated: true, durationMs: 1000 },
        Number.POSITIVE_INFINITY,
      )
      const search = { ...runs, mode, ...(plan && { at: () => ({ ...runs.at(0), mode, plan }) }) }
      const place = { dir: mkdtempSync(join(cwd, 'campaign-')), root, signal: new AbortController().signal, jobs: 1 }
      return resultOf(
        { system, root, firstSeed: options.seed, set: {}, typed: [], isWatched: false },
        { mode },
        await tested(place, { suite, search, forMs: searchMs }),
      )
    },
  }
}

test.for(['sim', 'real'] as const)(
  'a rerun with a new seed that has failed is shown and stored: %s',
  { timeout: 200_000 },
  async (mode) => {
    const { call, edit, root } = project()
    edit({ hasBug: true })
    const first = await call('sim')

    // The stored plan passes. The bug returns before the new seeds begin.
    edit({ hasBug: false })
    const { learn } = RerunRuns.prototype
    vi.spyOn(RerunRuns.prototype, 'learn').mockImplementationOnce(function (this: RerunRuns, ...result) {
      edit({ hasBug: true })
      learn.apply(this, result)
    })
    const second = await call(mode)

    const finding = first.failure?.finding
    const unchanged = ', and the store is unchanged since it last failed'
    expect(second).toMatchObject({
      exitCode: 1,
      failure: {
        finding,
        ...(mode === 'sim' && { trail: expect.arrayContaining([expect.stringContaining('store.cjs')]) }),
      },
      earlier: [
        {
          finding,
          status: 'fails',
          text: `did not occur in its old plan, but a new seed fails with the same symptom${unchanged}`,
        },
      ],
    })
    const dir = second.failure?.dir ?? ''
    expect(dir).not.toBe(first.failure?.dir)
    expect(dir).toContain(readFindings(root)[0]?.recent?.[0]?.run)
    expect(readWithoutHistory(dir).outcome?.outcome).toBe('illegal')
  },
)

test('a call shows its own run, also if a shrunk reproducer has the same code', { timeout: 200_000 }, async () => {
  const { call, edit, root } = project()
  edit({ hasBug: true })
  const first = await call('sim')
  expect(first.text).not.toContain('shrink')
  const { example, signature } = readFindings(root)[0]!
  record(root, { type: 'reproduced', signature, example: { ...example, isShrunk: true }, replaces: true })
  const { failure, text } = await call('sim')
  expect(failure?.dir).not.toBe(first.failure?.dir)
  expect(failure?.dir).toContain(readFindings(root)[0]?.recent?.[0]?.run)
  expect(text).toContain(`${failure?.dir}/report.html`)
})

test('a pass names its findings for verify if another system has an open one', { timeout: 200_000 }, async () => {
  const { call, edit, options, root } = project()
  options.workloadOptions.rate = 300 // With fewer operations, a run without a failure is vacuous.
  edit({ hasBug: true })
  await call('sim')
  const own = readFindings(root)[0]!
  edit({ hasBug: false })
  const advised = async () => (await call('sim', undefined, 0)).next[0]?.command
  expect(await advised()).toBe(`npx faultline verify --root ${root}`)
  storeFindings(root, [own, { ...own, signature: 'tutorial/illegal/stale-read' }])
  expect(await advised()).toBe(`npx faultline verify ${own.signature} --root ${root}`)
})

test('a real run of the search ends its faults at its anomaly, also before a final restart', {
  timeout: 200_000,
}, async () => {
  const { call, edit, options } = project()
  edit({ hasBug: true })
  const plan = planOf({ ...options, seed: 'v6-plain-1', scenarios: ['hiccup'], durationMs: 120_000 })
  expect(plan).toMatchObject({ scenarios: expect.anything(), faults: [{ fault: 'kill' }] })
  const { failure, text } = await call('real', plan)
  expect(text).not.toContain('shrink')
  const { evidence, outcome } = readWithoutHistory(failure?.dir ?? '')
  expect(outcome?.outcome).toBe('illegal')
  expect(evidence.filter(({ beganUs, planned }) => planned.id === 'f1' && beganUs !== undefined)).toEqual([])
})
