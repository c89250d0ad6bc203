/** Tests the npm package of faultline: packed, installed into an empty project, and used there. */
// It takes long to pack and install.
// @module-tag slow
import { cpSync, globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { launch } from '../controller/tests/fixtures/launch.ts'
import { brokenLinks } from './markdown-links.ts'
import { olderNode } from './older-node.ts'

const root = join(import.meta.dirname, '..')
let project = ''
let installed = ''
afterAll(() => rmSync(project, { recursive: true }))

/** A model as a user writes it. */
const model = `import { SurelyFailed } from 'faultline'
export const error = new SurelyFailed()
export const model = { name: 'any', init: () => null, step: (state: null) => [state] }
`

/** Packing takes 40 CPU seconds, and CI runs it beside the clusters. */
const setupMs = 600_000

beforeAll(async () => {
  project = mkdtempSync(join(tmpdir(), 'faultline-user-'))
  const { stdout: tarball } = await execa('npm', ['pack', '--silent', '--pack-destination', project], { cwd: root })
  // `npm ci` has left the versions of the lock file in the cache of npm, so this needs no network.
  cpSync(join(root, 'package-lock.json'), join(project, 'package-lock.json'))
  writeFileSync(join(project, 'package.json'), '{ "name": "user", "type": "commonjs" }')
  const file = `./${tarball.split('\n').at(-1)}`
  await execa('npm', ['install', '--prefer-offline', '--no-audit', '--no-fund', file], { cwd: project })
  installed = join(project, 'node_modules', 'faultline')
}, setupMs)

function typed(line: string) {
  const launcher = join(installed, 'controller', 'launch.js')
  return launch(line.split(' '), { cwd: project, node: olderNode() ?? process.execPath, launcher })
}

test('the package has every file that its pages and its code refer to', () => {
  const pages = globSync('**/*.md', { cwd: installed, exclude: ['node_modules/**'] })
  expect(pages).toContain('docs/your-system.md')
  expect(brokenLinks(installed, pages), 'add the missing files to `files` in package.json').toEqual([])
  const startsSource = (each: string) =>
    /new URL\("[^"]+\.ts", import\.meta/.test(readFileSync(join(installed, each), 'utf8'))
  expect(globSync('dist/**/*.js', { cwd: installed }).filter(startsSource), 'the package has no sources').toEqual([])
})

// On a busy machine, too few operations succeed in a shorter run, which is then vacuous.
test('the package runs in an empty project, also on a Node.js version that cannot run TypeScript', async () => {
  expect(await typed('run --time 8 --faults none --quiet')).toMatchObject({ exitCode: 0 })
  expect(readFileSync(join(project, 'results/runs/latest/report.html'), 'utf8')).toContain('<script')
  expect(await typed('run --system raft-kv-blind --time 8 --faults none --quiet')).toMatchObject({ exitCode: 0 })
  expect(await typed('simulate --runs 2 --jobs 1 --time 5 --faults none --first-seed v2-1')).toMatchObject({
    exitCode: 0,
  })
})

test("the package loads a user's TypeScript, and its types fit", async () => {
  writeFileSync(join(project, 'any.ts'), model)
  cpSync(join(root, 'checker/tests/fixtures/valid-touching-intervals.jsonl'), join(project, 'history.jsonl'))
  expect(await typed('check --model ./any.ts history.jsonl')).toMatchObject({ exitCode: 0 })
  expect(await typed('init')).toMatchObject({ exitCode: 0 })
  expect((await typed('check-system ./my-store.ts')).stderr).toContain("the command 'my-store' is not installed")
  const strict = [
    '--strict',
    '--noEmit',
    '--module',
    'nodenext',
    '--target',
    'es2024',
    '--ignoreConfig',
    'any.ts',
    'my-store.ts',
  ]
  const types = await execa('tsc', strict, { cwd: project, preferLocal: true, localDir: root, reject: false })
  expect(types.stdout).toBe('')
})
