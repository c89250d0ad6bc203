import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { realPathOf } from '../../../cluster/definitions/project/list-files.ts'
import { freshRoot } from '../../../results/catalog/runs.fixture.ts'
import { WatchedFiles } from './watched-files.ts'

function project() {
  const dir = realPathOf(freshRoot())
  onTestFinished(() => rmSync(dir, { recursive: true }))
  const write = (name: string, text = 'edited'): void => {
    mkdirSync(dirname(join(dir, name)), { recursive: true })
    writeFileSync(join(dir, name), text)
  }
  for (const name of ['package.json', 'kv.yaml', 'src/kv.ts', 'dist/kv.js', 'build/kv', 'kv.toml']) write(name, '{}')
  const files = new WatchedFiles(join(dir, 'kv.yaml'))
  const begin = (phase: WatchedFiles['phase']): void => {
    files.begin()
    files.add({ files: [join(dir, 'build/kv')], programs: [join(dir, 'build/kv')] })
    files.phase = phase
  }
  return { dir, write, begin, changed: () => relative(dir, files.changed() ?? dir) }
}

test.each<[WatchedFiles['phase'], string, boolean]>([
  ['starting', 'src/kv.ts', true],
  ['starting', 'kv.yaml', true],
  ['starting', 'dist/kv.js', false],
  ['starting', 'build/kv', false],
  ['running', 'dist/kv.js', true],
  ['running', 'build/kv', true],
  ['running', 'kv.toml', true],
  ['running', 'src/new.ts', true],
  ['running', 'kv.log', false],
  ['running', 'n1.conf', false],
  ['idle', 'n1.conf', true],
])('while a call is %s, writing %s starts a new one: %s', (phase, name, counts) => {
  const { begin, changed, write } = project()
  begin(phase)
  expect(changed()).toBe('')
  write(name)
  expect(changed()).toBe(counts ? name : '')
})

test('saving a file without an edit starts no call', () => {
  const { begin, changed, write } = project()
  begin('idle')
  write('src/kv.ts', '{}')
  expect(changed()).toBe('')
})

test('a configuration that the nodes write for each run starts no later call either', () => {
  const { begin, changed, write } = project()
  for (const port of ['1', '2']) {
    begin('running')
    write('n1.conf', port)
    expect(changed()).toBe('')
  }
})

test('a program is still watched after its folder was replaced', () => {
  const { begin, changed, dir, write } = project()
  begin('idle')
  rmSync(join(dir, 'build'), { recursive: true })
  expect(changed()).toBe('build/kv')
  begin('idle')
  write('build/kv')
  expect(changed()).toBe('build/kv')
})
