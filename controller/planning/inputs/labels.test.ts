/** @module-tag slow */
import { execSync } from 'node:child_process'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { freshRoot } from '../../../results/catalog/runs.fixture.ts'
import { storeFindings } from '../../../results/findings/findings.fixture.ts'
import { examplePlan } from '../../../results/store/examples.fixture.ts'
import { claimLabel, definitionElsewhere, hasForeignLabel } from './labels.ts'
import { systemNamed } from './parts.ts'
import { relocated, requireDefinition } from './relocate.ts'

const start = process.cwd()
let base = ''
beforeEach(() => {
  base = freshRoot()
  process.chdir(base)
  execSync('mkdir -p p/a p/b out/runs && touch p/a/kv.yaml p/a/kv.ts p/b/kv.yaml')
})
afterEach(() => {
  vi.unstubAllEnvs()
  process.chdir(start)
  rmSync(base, { recursive: true })
})

const planOf = (name: string): Plan => ({ ...examplePlan, system: { ...examplePlan.system, name } })

test.each([
  ['nothing has changed', 'true', 'p', 'p/runs', 'p/runs'],
  ['an edit', 'echo x > p/a/kv.yaml', 'p/b/..', 'p/runs', 'p/runs'],
  ['a link', 'ln -s p q', 'q', 'out/runs', 'out/runs'],
  ['a move with the results', 'mv p q', 'q', 'p/runs', 'q/runs'],
  ['a copy with the results', 'cp -r p q', 'q', 'p/runs', 'q/runs'],
  ['a move without the results', 'mv p q', 'q', 'out/runs', 'out/runs'],
  ['a move of the results', 'mv p/runs out/moved', 'p', 'p/runs', 'out/moved'],
  ['separate moves', 'mv p/runs out/moved && mv p q', 'q', 'p/runs', 'out/moved'],
])('only its own definition gets a label after %s', (_what, change, project, before, after) => {
  expect(claimLabel(before, 'p/a/kv.yaml')).toBe('kv')
  execSync(change)
  const labels = ['b/kv.yaml', 'a/kv.yaml', 'a/kv.ts', 'b/kv.yaml'].map((file) =>
    claimLabel(after, `${project}/${file}`),
  )
  expect(labels).toEqual(['kv@b', 'kv', 'kv@ts', 'kv@b'])
})

test('a clone has the same definitions, and a deleted one leaves its label to no other (needs git)', () => {
  execSync('git init -q && git add . && git -c user.name=t -c user.email=t@localhost commit -qm first', { cwd: 'p' })
  claimLabel('out/runs', 'p/a/kv.yaml')
  execSync('git clone -q p q')
  expect(claimLabel('out/runs', 'q/a/kv.yaml')).toBe('kv')
  execSync('rm -r p q/a')
  expect(claimLabel('out/runs', 'q/b/kv.yaml')).toBe('kv@b')
})

test('a known issue keeps its definition when the results are lost', () => {
  const labels = ['p/b/kv.yaml', 'p/a/kv.yaml'].map((file) => claimLabel('out/runs', file, ['kv@b/stuck']))
  expect(labels).toEqual(['kv@b', 'kv'])
})

test('a built-in system shares no label with a file', () => {
  expect(['p/a/kv.yaml', 'kv'].map((system) => claimLabel('out/runs', system))).toEqual(['kv', 'kv@built-in'])
})

test('the findings of an older release stay with the definition in their plan', () => {
  const example = { mode: 'sim', cause: '', plan: planOf('p/a/kv.yaml') } as const
  storeFindings('out/runs', [{ signature: 'kv/stuck', outcome: 'stuck', sightings: [], example }])
  const files = ['p/b/kv.yaml', './p/a/kv.yaml']
  expect(files.map((file) => claimLabel('out/runs', file))).toEqual(['kv@b', 'kv'])
  expect(files.map((file) => hasForeignLabel('out/runs', planOf(file)))).toEqual([true, false])
})

test('a stored plan finds its definition from another directory', () => {
  const [root, path, plan] = [join(base, 'out/runs'), join(base, 'p/a/kv.yaml'), planOf('./kv.yaml')]
  process.chdir('p/a')
  claimLabel(root, './kv.yaml')
  expect(relocated({ plan }, root).plan).toEqual(plan)
  process.chdir('..')
  expect(relocated({ plan }, root).plan).toEqual(planOf(path))
  process.chdir('b')
  expect(definitionElsewhere(root, plan)).toEqual({ path, isCertain: false })
  claimLabel(root, './kv.yaml')
  expect(relocated({ plan }, root).plan).toEqual(planOf(path))
})

const deploy = (build: number) =>
  execSync(`mkdir -p builds/${build} && touch builds/${build}/kv.yaml && ln -sfn builds/${build} current`, {
    cwd: base,
  })

test.each([
  ['.', 'current/kv.yaml'],
  ['current', 'kv.yaml'],
])('a definition follows its link, if it is given in %s as %s', (dir, name) => {
  const [root, plan] = [join(base, 'out/runs'), planOf(name)]
  for (const build of [1, 2, 3]) {
    deploy(build)
    process.chdir(join(base, dir))
    vi.stubEnv('PWD', join(base, dir))
    expect(definitionElsewhere(root, plan)).toBeUndefined()
    expect(claimLabel(root, name)).toBe('kv')
  }
  deploy(4)
  process.chdir(join(base, 'out'))
  expect(relocated({ plan }, root).plan).toEqual(planOf(join(base, 'current/kv.yaml')))
  expect(claimLabel(root, '../p/b/kv.yaml')).toBe('kv@b')
})

test('all labels that 0.7.0 gave to one link follow it, and new runs get the first', () => {
  const [root, name] = ['out/runs', 'current/kv.yaml']
  for (const build of [1, 2, 3]) deploy(build)
  const definitions = Object.entries({ 'kv@2': 'builds/2/kv.yaml', kv: 'builds/1/kv.yaml' }).map(([label, path]) => ({
    label,
    spellings: [name],
    path: join(base, path),
    fromRoot: `../../${path}`,
  }))
  writeFileSync(join(root, 'definitions.json'), JSON.stringify({ definitions }))
  for (const { label } of definitions) expect(definitionElsewhere(root, { ...planOf(name), label })).toBeUndefined()
  expect(claimLabel(root, name)).toBe('kv')
})

test.each([
  ['mv kv.yaml store.yaml', 'kv'],
  ['cp kv.yaml store.yaml', 'store'],
  ['sed s/raft.mjs/other.mjs/ kv.yaml > store.yaml && rm kv.yaml', 'store'],
])('after %s, the new file has the label %s', (change, label) => {
  const [root, before, after] = ['out/runs', join(base, 'kv.yaml'), join(base, 'store.yaml')]
  writeFileSync(before, readFileSync(join(import.meta.dirname, '../../../docs/example/raft.yaml')))
  const example = { mode: 'sim', cause: '', plan: planOf(before) } as const
  claimLabel(root, before)
  const definition = systemNamed(before).fieldHashes
  storeFindings(root, [{ signature: 'kv/stuck', outcome: 'stuck', sightings: [], example, definition }])
  execSync(change)
  expect(claimLabel(root, after)).toBe(label)
  expect(relocated(example, root).plan.system.name).toBe(label === 'kv' ? after : before)
})

test('a finding without its definition says how to keep or close it', () => {
  const check = (name: string) => () => requireDefinition(planOf(name), { signature: 'kv/stuck' }, 'out/runs')
  expect(check('p/a/kv.yaml')).not.toThrow()
  expect(check('gone.yaml')).toThrow(/the new --system.*issue kv\/stuck --root out\/runs --delete/s)
})
