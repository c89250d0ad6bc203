/**
 * Runs the recipes for the JVM, the Redis protocol and LevelDB, as the manual prints them.
 * @module-tag slow
 */
import { globSync, mkdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, test } from 'vitest'
import { isInstalled } from '../../../cluster/definitions/check-definition.ts'
import { projectWith } from '../../../cluster/definitions/project/project.fixture.ts'
import { launch } from '../fixtures/launch.ts'

const root = join(import.meta.dirname, '../../..')
const stores = 'controller/tests/fixtures/stores'
const redis = read('docs/example/redis.mjs')

test.skipIf(!isInstalled('javac'))('a store on the JVM finds its classes and jars (needs javac)', async () => {
  const cwd = projectWith({
    'store.yaml': recipe('recipes.md', 'A store on the JVM'),
    'target/dependency/.keep': '',
  })
  await execa({ cwd })`javac -d target/classes ${join(root, stores, 'Store.java')}`
  await execa({ cwd })`jar cf target/dependency/keys.jar -C target/classes Keys.class`
  rmSync(join(cwd, 'target/classes/Keys.class'))
  const { exitCode, stderr, stdout } = await launch(['check-system', './store.yaml'], { cwd })
  expect(exitCode, stdout + stderr).toBe(0)
})

test.skipIf(!isInstalled('redis-server'))('the recipe for its protocol fits Redis (needs redis-server)', async () => {
  const cwd = projectWith({ 'redis.mjs': redis })
  const { exitCode, stderr, stdout } = await launch(['check-system', './redis.mjs'], { cwd })
  expect(exitCode, stdout + stderr).toBe(0)
})

test.each([
  [true, 'power:all', 'valid'],
  [false, 'kill', 'valid'],
  [false, 'power:all', 'illegal'],
])(
  'a simulated store with the Redis protocol on LevelDB, with sync: %s under %s, is %s',
  async (sync, fault, outcome) => {
    const cwd = projectWith({
      'redis.mjs': redis.replace(/\[\s*'redis-server'.*?\]/s, `['node', 'store.mjs', port.redis, '${sync}']`),
      'store.mjs': recipe('node-simulation.md', 'LevelDB') + read(`${stores}/level-redis.mjs`),
      'level.cjs': read('docs/example/level.cjs'),
    })
    mkdirSync(join(cwd, 'node_modules'))
    symlinkSync(join(root, 'node_modules/memory-level'), join(cwd, 'node_modules/memory-level'))
    const flags = `--seed v6-plain-1 --faults ${fault} --fault-length 1200ms --time 10 --clients 3 --with rate=10`
    const { exitCode, stderr, stdout } = await launch(['simulate', '--system', './redis.mjs', ...flags.split(' ')], {
      cwd,
    })
    expect(exitCode, stdout + stderr).toBe(outcome === 'valid' ? 0 : 1)
    const [file = ''] = globSync(join(cwd, 'results/runs/*/outcome.json'))
    const stored = JSON.parse(readFileSync(file, 'utf8'))
    expect([stored.outcome, stored.faults.tookEffect > 0]).toEqual([outcome, true])
  },
)

test('the adapter for LevelDB keeps deletions, and goes on after a torn batch', async () => {
  const { Level } = createRequire(import.meta.url)(join(root, 'docs/example/level.cjs'))
  const directory = projectWith({ batches: '1 [["YQ==","YQ=="]]\n2 [[' })
  const db = new Level(directory)
  for (const key of 'bcde') await db.put(key, '')
  await db.del('b')
  await db.clear({ gte: 'd' })
  await db.close()
  const reopened = new Level(directory)
  expect(await reopened.iterator().all()).toEqual([['c', '']])
  await reopened.close()
})

function read(path: string): string {
  return readFileSync(join(root, path), 'utf8')
}

/** The first block of code below a heading. */
function recipe(page: string, heading: string): string {
  const [, section = ''] = read(`docs/${page}`).split(`# ${heading}\n`)
  return /```\w+\n(.*?)```/s.exec(section)?.[1] ?? expect.fail(`${page} has no code below "${heading}"`)
}
