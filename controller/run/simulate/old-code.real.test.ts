/** Where the code of a failed simulation is kept, and when it may run. */
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { execa } from 'execa'
import { afterAll, afterEach, beforeEach, expect, test, vi } from 'vitest'
import { collectingWarnings } from '../../../cluster/base/warnings.ts'
import { readWithoutHistory } from '../../../results/store/load.ts'
import { systemNamed, workloadFor } from '../../planning/inputs/parts.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { packed } from './kept-code/archive.ts'
import { isKept, keep, keptAs } from './kept-code/cache.ts'
import { hasOldCode, oldCodeOf } from './old-code.ts'
import { runSimulated } from './simulate.ts'
import { storeSimulated } from './store-simulated.ts'

const dir = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'faultline-old-code-test-')))
const cache = join(dir, 'cache/faultline/code')
const clearCache = () => fs.rmSync(cache, { recursive: true, force: true })
afterAll(() => fs.rmSync(dir, { recursive: true }))
afterEach(() => void vi.unstubAllEnvs())
beforeEach(() => {
  vi.stubEnv('XDG_CACHE_HOME', join(dir, 'cache'))
  clearCache()
})

/** A store that loses writes, with a password that no filter would find. */
function project() {
  const cwd = fs.mkdtempSync(join(dir, 'project-'))
  for (const file of ['journal.mjs', 'journal.yaml'])
    fs.cpSync(join(import.meta.dirname, '../../tests/fixtures/stores', file), join(cwd, file))
  fs.appendFileSync(join(cwd, 'journal.mjs'), "export const login = process.env.LOGIN ?? 'made-up-password'\n")
  const edit = (lateWriteMs: number) => fs.writeFileSync(join(cwd, 'edits.json'), JSON.stringify({ lateWriteMs }))
  edit(400)
  async function failedRun() {
    const settings = { faults: ['kill'], durationMs: 4_000, clients: 3, workloadOptions: { rate: 20 } }
    const plan = planOf({ ...settings, system: join(cwd, 'journal.yaml'), seed: 'v6-plain-1', isSimulated: true })
    const simulated = await runSimulated(plan)
    return readWithoutHistory(storeSimulated(plan, simulated, { root: join(cwd, 'runs') }).dir)
  }
  const breakSource = () => fs.writeFileSync(join(cwd, 'journal.mjs'), 'throw new Error("edited")')
  return { cwd, edit, failedRun, breakSource }
}

test('a failed run has only the hash of its code, which this machine can run again', async () => {
  const { failedRun, breakSource } = project()
  const run = await failedRun()
  for (const entry of fs
    .readdirSync(run.dir, { recursive: true, withFileTypes: true })
    .filter((each) => each.isFile())) {
    const bytes = fs.readFileSync(join(entry.parentPath, entry.name))
    expect(String(entry.name.endsWith('.gz') ? gunzipSync(bytes) : bytes)).not.toContain('made-up-password')
  }
  expect(fs.statSync(join(cache, `${run.environment.codeHash}.json.gz`)).mode & 0o077).toBe(0)
  breakSource()
  const sources: string[] = []
  const old = await oldCodeOf(run, { onOldCode: (source) => sources.push(source) })
  expect([run.environment.keepsCode, old?.again.outcome.outcome]).toEqual([true, 'illegal'])
  expect(sources).toEqual(['from the cache of this machine'])
})

test('the old code of a store with `build` is what was built then', { tags: ['slow'] }, async () => {
  const { cwd, failedRun, breakSource } = project()
  const definition = fs.readFileSync(join(cwd, 'journal.yaml'), 'utf8').replace('node journal.mjs', 'node built.mjs')
  fs.writeFileSync(join(cwd, 'journal.yaml'), `build: echo >>builds; cp journal.mjs built.mjs\n${definition}`)
  const run = await failedRun()
  breakSource()
  expect((await oldCodeOf(run))?.again.outcome.outcome).toBe('illegal')
  expect(fs.readFileSync(join(cwd, 'builds'), 'utf8')).toBe('\n')
})

test('old code that needs a changed data file is not used', { tags: ['slow'] }, async () => {
  const { edit, failedRun } = project()
  const run = await failedRun()
  edit(4_000)
  const warnings: string[] = []
  expect(await collectingWarnings(warnings, () => oldCodeOf(run))).toBeUndefined()
  expect(warnings).toEqual([expect.stringContaining('does not repeat its run')])
})

test('a run is stored without its code if the cache cannot be written', { tags: ['slow'] }, async () => {
  const { cwd, failedRun } = project()
  vi.stubEnv('XDG_CACHE_HOME', join(cwd, 'journal.mjs'))
  const { environment, outcome } = await failedRun()
  expect([outcome?.outcome, environment.codeHash, environment.keepsCode]).toEqual(['illegal', undefined, undefined])
})

const hasGit = (await execa('git', ['--version'], { reject: false })).exitCode === 0

test.skipIf(!hasGit)('a commit of the branch stands in for the cache (needs git)', { tags: ['slow'] }, async () => {
  const { cwd, edit, failedRun, breakSource } = project()
  const git = (words: string) =>
    execa('git', ['-c', 'user.name=test', '-c', 'user.email=test@example.com', ...words.split(' ')], { cwd })
  for (const words of ['init -q', 'commit -q --allow-empty -m empty', 'add .', 'commit -q -m store']) await git(words)
  const run = await failedRun()
  clearCache()
  breakSource()
  edit(0)
  await git('commit -q -a -m fix')
  expect((await oldCodeOf(run))?.again.outcome.outcome).toBe('illegal')
  const { commit = '' } = run.environment.revision ?? {}
  expect(hasOldCode({ ...run, environment: { ...run.environment, revision: { commit, dirty: true } } })).toBe(false)
  await git('reset -q --soft HEAD~2')
  expect(hasOldCode(run)).toBe(false)
})

test('code in the folder of a run is never executed', { tags: ['slow'] }, async () => {
  const run = await project().failedRun()
  fs.writeFileSync(join(run.dir, 'code.json.gz'), packed(keptAs(run.environment.codeHash)!))
  clearCache()
  expect(await oldCodeOf(run)).toBeUndefined()
})

test('no definition or workload is loaded from the folder of a run', () => {
  const run = fs.mkdtempSync(join(dir, 'run-'))
  fs.mkdirSync(join(run, 'logs'))
  for (const file of ['plan.json', 'environment.json']) fs.writeFileSync(join(run, file), '{}')
  const file = join(run, 'logs/mine.mjs')
  fs.writeFileSync(file, 'throw new Error("executed")')
  fs.symlinkSync(file, join(dir, 'link.mjs'))
  for (const name of [file, join(dir, 'link.mjs')]) {
    expect(() => systemNamed(name)).toThrow('is in the folder of a run')
    expect(() => workloadFor(systemNamed('raft-kv'), name)).toThrow('is in the folder of a run')
  }
})

test('the cache drops the code that was used least recently, and returns only what has its hash', () => {
  const archive = (text: string) => ({ code: 1, files: { 'a.js': text }, links: {} }) as const
  const limit = 2.5 * packed(archive('1')).length
  const [first, second] = ['1', '2'].map((text, at) => {
    const hash = keep(archive(text), limit)
    fs.utimesSync(join(cache, `${hash}.json.gz`), at, at)
    return hash
  })
  keptAs(first)
  const third = keep(archive('3'), limit)
  expect([first, second, third].map(isKept)).toEqual([true, false, true])
  fs.writeFileSync(join(cache, `${third}.json.gz`), packed(archive('4')))
  expect([isKept(third), isKept(`../code/${first}`)]).toEqual([false, false])
})
