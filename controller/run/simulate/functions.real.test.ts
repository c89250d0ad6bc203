/** The functions of the user's store that a simulated campaign reports as never run. */
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { execa } from 'execa'
import { afterAll, expect, test } from 'vitest'
import { FunctionTally, neverRanTexts } from '../../../results/text/campaign/functions.ts'
import { gapsOf } from '../../../results/text/campaign/gaps.ts'
import { readCampaign } from '../../../results/text/campaign/of-campaign.ts'
import type { PlanOptions } from '../../planning/inputs/options.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { closeIdleProcesses, runSimulated } from './simulate.ts'

const repository = join(import.meta.dirname, '../../..')
const root = mkdtempSync(join(tmpdir(), 'faultline-functions-'))
afterAll(() => rmSync(root, { recursive: true, force: true }))

/** A single node that logs its writes. `recover` needs a restart, and `takeSnapshot` a million writes. */
const store = (types = false): string => `import { createServer } from 'node:http'
import { appendFileSync, existsSync, readFileSync } from 'node:fs'
import { json } from 'node:stream/consumers'
${types ? 'interface Unused { readonly field: number }' : ''}
class Store {
  data = new Map()
  writes${types ? ': number' : ''} = 0
  recover() {
    for (const line of readFileSync('log', 'utf8').trim().split('\\n')) this.data.set(...JSON.parse(line))
  }
  write(key, value) {
    appendFileSync('log', JSON.stringify([key, value]) + '\\n')
    this.data.set(key, value)
    if (++this.writes === 1e6) void this.takeSnapshot()
  }
  async takeSnapshot() {
    return [...this.data].map(function inside(entry) { return entry })
  }
}
export const store = new Store()
if (existsSync('log')) store.recover()
createServer(async function serve(request, response) {
  if (request.method === 'PUT') store.write(request.url, (await json(request).catch(function lost() { return new Promise(Object) })).value)
  response.end(JSON.stringify({ value: store.data.get(request.url) ?? null }))
}).listen(process.argv[2])
`

function project(file: string, source: string, start: string): string {
  const dir = mkdtempSync(join(root, 'store-'))
  writeFileSync(join(dir, file), source)
  symlinkSync(join(repository, 'node_modules'), join(dir, 'node_modules'))
  writeFileSync(
    join(dir, 'store.yaml'),
    `nodes: 1
ports: { http: clients }
start: ${start} {port.http}
operations:
  read: { request: 'GET /{key}', value: value }
  write: { request: 'PUT /{key}', body: { value: '{value}' } }
`,
  )
  return dir
}

function planFor(dir: string, options: Partial<PlanOptions> = {}) {
  const short = { seed: 'v6-plain-1', clients: 2, durationMs: 3000, workloadOptions: { rate: 30, keys: 2 } }
  return planOf({ ...short, system: join(dir, 'store.yaml'), isSimulated: true, faults: [], ...options })
}

async function neverRan(tally: FunctionTally, dir: string, options?: Partial<PlanOptions>): Promise<string[]> {
  const { functions = [], outcome } = await runSimulated(planFor(dir, options), { coversFunctions: true })
  expect(outcome.outcome).toBe('valid')
  tally.add(functions)
  return (tally.summary()?.neverRan ?? []).map(({ name, file, line }) => `${name} ${basename(file)}:${line}`).sort()
}

const commonJs = (source: string): string =>
  source.replace(/import (.*) from (.*)/g, 'const $1 = require($2)').replace('export ', '')

test('a function counts as run from the first run that calls it, and coverage changes no run', async () => {
  const dir = project('store.cjs', commonJs(store()), 'node store.cjs')
  const restarts = { faults: ['kill'], durationMs: 6000 }
  // This leaves a process that has compiled and called the functions without coverage.
  closeIdleProcesses()
  const plain = await runSimulated(planFor(dir, restarts))
  const tally = new FunctionTally()
  expect(await neverRan(tally, dir)).toEqual(['lost store.cjs:23', 'recover store.cjs:8', 'takeSnapshot store.cjs:16'])
  expect(await neverRan(tally, dir, restarts)).not.toContain('recover store.cjs:8')
  expect((await runSimulated(planFor(dir, restarts), { coversFunctions: true })).digest).toBe(plain.digest)
  expect(tally.lcov()).toContain('FN:16,takeSnapshot\n')
  expect(tally.lcov()).toMatch(/FNDA:1,write\nFNDA:0,takeSnapshot\n.*DA:11,1\nDA:16,0\nDA:17,0\nDA:18,0\n/s)
})

test.each([
  ['stripped types', 'store.mts', 'node store.mts'],
  ['tsx', 'store.mts', 'npx tsx store.mts'],
  ['tsx with CommonJS', 'store.cts', 'npx tsx store.cts'],
  ['a bundle with a package', 'store.mts', 'node bundle.cjs'],
])('with %s, the functions have their lines in the source', { tags: ['long'] }, async (how, file, start) => {
  const isBundle = how.includes('bundle')
  const dir = project(
    file,
    `${store(true)}${isBundle ? "import { quote } from 'shlex'\nconsole.log(quote(''))" : ''}`,
    start,
  )
  const esbuild = createRequire(createRequire(import.meta.url).resolve('tsx/package.json'))('esbuild')
  const build = { bundle: true, minifyWhitespace: true, platform: 'node', sourcemap: true }
  if (isBundle) esbuild.buildSync({ ...build, entryPoints: [join(dir, file)], outfile: join(dir, 'bundle.cjs') })
  expect(await neverRan(new FunctionTally(), dir)).toEqual([
    `lost ${file}:23`,
    `recover ${file}:8`,
    `takeSnapshot ${file}:16`,
  ])
})

test('a byte order mark moves no function', { tags: ['long'] }, async () => {
  const dir = project('store.mjs', `\uFEFF${store()}function unused() {}`, 'node store.mjs')
  expect(await neverRan(new FunctionTally(), dir)).toContain('unused store.mjs:26')
})

test('a source in two bundles does not count as edited', () => {
  const tally = new FunctionTally()
  const functions = (hasRun: boolean) => [{ name: 'shared', line: 1, column: 1, endLine: 2, hasRun }]
  tally.add(
    ['a.js', 'b.js'].map((compiled, at) => ({ file: 'x.ts', compiled, lengths: [at], functions: functions(at === 0) })),
  )
  expect(tally.summary()).toEqual({ runs: 1, total: 1, neverRanCount: 0, neverRan: [] })
})

test('each function in lcov.info has a record for its first line, which genhtml demands', () => {
  const tally = new FunctionTally()
  const functions = [
    { line: 1, column: 1, endLine: 9, hasRun: true },
    { line: 1, column: 20, endLine: 1, hasRun: false },
    { line: 3, column: 9, endLine: 3, hasRun: false },
    { line: 5, column: 9, endLine: 7, hasRun: false },
  ]
  tally.add([{ file: 'x.js', compiled: 'x.js', lengths: [1], functions }])
  expect(tally.lcov()).toContain('\nDA:1,1\nDA:3,0\nDA:5,0\nDA:6,0\nLF:4\nLH:1\n')
})

test('a function without a name is called a callback, as the rest of its line may have run', () => {
  const summary = { runs: 1, total: 2, neverRanCount: 1, neverRan: [{ file: 'x.ts', line: 7 }] }
  expect(neverRanTexts(summary)).toEqual(['a callback (x.ts:7)'])
})

test('a file that is edited between two runs is left out', { tags: ['long'] }, async () => {
  const dir = project('store.mjs', store(), 'node store.mjs')
  const tally = new FunctionTally()
  await neverRan(tally, dir)
  writeFileSync(join(dir, 'store.mjs'), `// moves all functions\n${store()}`)
  expect(await neverRan(tally, dir)).toEqual([])
  expect(tally.summary()?.edited).toEqual([join(dir, 'store.mjs')])
})

test('a campaign names them among its gaps, in its summaries and on its page', { tags: ['long'] }, async () => {
  const cwd = project('store.mjs', store(), 'node store.mjs')
  const command = [join(repository, 'controller/launch.js'), 'simulate', '--system', 'store.yaml', '--faults', 'kill']
  const results = []
  for (const jobs of ['1', '2']) {
    const options = ['--runs', '3', '--time', '6', '--jobs', jobs, '--name', jobs]
    await execa(process.execPath, [...command, ...options], { cwd })
    const dir = join(cwd, 'results/campaigns', jobs)
    expect(gapsOf(readCampaign(dir)!).map(({ text }) => text)).toContainEqual(
      expect.stringMatching(/^\d of \d functions of the store never ran, such as takeSnapshot \(store\.mjs:16\)/),
    )
    for (const file of ['summary.md', 'index.html'])
      expect(readFileSync(join(dir, file), 'utf8')).toContain('takeSnapshot (store.mjs:16)')
    results.push([readCampaign(dir)?.functions, readFileSync(join(dir, 'lcov.info'), 'utf8')])
  }
  expect(results[0]).toEqual([expect.objectContaining({ runs: 3 }), expect.stringMatching(/^SF:store\.mjs\n/)])
  expect(results[1]).toEqual(results[0])
})
