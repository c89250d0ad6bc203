import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { realPathOf } from '../../../cluster/definitions/project/files/list-files.ts'
import { notingOutput } from '../../../cluster/definitions/project/files/output-notes.ts'
import { freshRoot } from '../../../results/catalog/runs.fixture.ts'
import { WatchedFiles } from './watched-files.ts'

async function project() {
  const dir = realPathOf(freshRoot())
  const write = (name: string, text = 'edited'): void => {
    mkdirSync(dirname(join(dir, name)), { recursive: true })
    writeFileSync(join(dir, name), text)
  }
  for (const name of ['package.json', 'kv.yaml', 'src/kv.ts', 'dist/kv.js', 'build/kv', 'kv.toml']) write(name, '{}')
  write('.gitignore', 'dist\nbuild\nscratch')
  const files = new WatchedFiles(join(dir, 'kv.yaml'))
  const close = await files.open(join(dir, 'results/runs'))
  onTestFinished(async () => {
    await close()
    rmSync(dir, { recursive: true })
  })
  const built = (): void => files.add([join(dir, 'build/kv'), join(dir, 'dist/kv.js')])
  const begin = (phase: WatchedFiles['phase']): void => {
    files.begin()
    built()
    files.phase = phase
  }
  return { dir, write, begin, built, files, changed: () => relative(dir, files.changed() ?? dir) }
}

test.each<[WatchedFiles['phase'], string, boolean]>([
  ['starting', 'kv.yaml', true],
  ['starting', 'dist/kv.js', false],
  ['starting', 'build/kv', false],
  ['running', 'dist/kv.js', true],
  ['running', 'build/kv', true],
  ['running', 'kv.toml', true],
  ['running', 'package.json', true],
  ['running', 'src/new.ts', true],
  ['running', 'kv.log', false],
  ['running', 'n1.conf', false],
  ['idle', 'n1.conf', true],
  ['idle', 'scratch/try.js', false],
])('while a call is %s, writing %s starts a new one: %s', async (phase, name, counts) => {
  const { begin, changed, write } = await project()
  begin(phase)
  write(name)
  expect(changed()).toBe(counts ? name : '')
})

test.each(['flags.json', 'lib/deep/new.mjs'])('a waiting watch notices %s', async (name) => {
  const { begin, changed, write } = await project()
  begin('idle')
  expect(changed()).toBe('')
  write(name)
  await expect.poll(changed, { timeout: 30_000 }).toBe(name)
})

test('saving a file without an edit starts no call', async () => {
  const { begin, changed, write } = await project()
  begin('idle')
  write('src/kv.ts', '{}')
  expect(changed()).toBe('')
})

test('a source that changes during a build starts one more call, and none if the next build writes it too', async () => {
  const { built, changed, dir, files, write } = await project()
  const results = ['1', '22', '333'].map((text) => {
    files.begin()
    expect(changed()).toBe('')
    notingOutput(dir, () => write('src/kv.ts', text))
    built()
    return changed()
  })
  expect(results).toEqual(['src/kv.ts', '', ''])
})

test('a configuration that the nodes write for each run starts no later call either', async () => {
  const { begin, changed, dir, files, write } = await project()
  for (const port of ['1', '22']) {
    begin('running')
    notingOutput(dir, () => write('n1.conf', port))
    expect(changed()).toBe('')
    files.phase = 'idle'
    expect(changed()).toBe('')
  }
})

test('a program is still watched after its folder was replaced', async () => {
  const { begin, changed, dir, write } = await project()
  begin('idle')
  rmSync(join(dir, 'build'), { recursive: true })
  expect(changed()).toBe('build/kv')
  begin('idle')
  write('build/kv')
  expect(changed()).toBe('build/kv')
})
