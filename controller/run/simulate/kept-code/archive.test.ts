import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { archiveOfLoaded } from './archive.ts'

/** The files that are kept if a store has opened these, which are given with their sizes. */
function keptOf(sizes: Readonly<Record<string, number>>): string[] | undefined {
  const project = mkdtempSync(join(tmpdir(), 'faultline-archive-'))
  onTestFinished(() => rmSync(project, { recursive: true }))
  for (const [name, bytes] of Object.entries({ 'store.yaml': 0, ...sizes })) {
    mkdirSync(dirname(join(project, name)), { recursive: true })
    writeFileSync(join(project, name), ' '.repeat(bytes))
  }
  const opened = Object.keys(sizes).map((name) => join(project, name))
  const archive = archiveOfLoaded({ name: join(project, 'store.yaml'), nodes: 3, options: {} }, opened)
  return archive && Object.keys(archive.files)
}

const dependency = 'node_modules/raft/index.js'

test.each([
  ['all code up to 5 MB', { 'a.js': 1, [dependency]: 4_999_999 }, ['store.yaml', 'a.js', dependency]],
  ['no dependency beyond that', { 'a.js': 2, [dependency]: 4_999_999 }, ['store.yaml', 'a.js']],
  ["nothing if the project's own code is larger", { 'a.js': 5_000_001 }, undefined],
  ['no data file', { 'a.mts': 1, '.env': 1, 'keys.json': 1 }, ['store.yaml', 'a.mts']],
])('an archive has %s', (_what, sizes, kept) => {
  expect(keptOf(sizes)).toEqual(kept)
})
