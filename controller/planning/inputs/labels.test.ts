/** @module-tag slow */
import { execSync } from 'node:child_process'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { freshRoot } from '../../../results/catalog/runs.fixture.ts'
import { storeFindings } from '../../../results/findings/findings.fixture.ts'
import { examplePlan } from '../../../results/store/examples.fixture.ts'
import { claimLabel, definitionElsewhere, hasForeignLabel } from './labels.ts'
import { relocated } from './relocate.ts'

const start = process.cwd()
let base = ''
beforeEach(() => {
  base = freshRoot()
  process.chdir(base)
  execSync('mkdir -p p/a p/b out/runs && touch p/a/kv.yaml p/a/kv.ts p/b/kv.yaml')
})
afterEach(() => {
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
