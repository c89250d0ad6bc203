import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { systemNamed } from '../planning/inputs/parts.ts'
import { gitState } from './environment.ts'
import { revisionAt, revisionOf } from './revision.ts'

let top = ''
beforeEach(() => {
  top = mkdtempSync(join(tmpdir(), 'faultline-revision-'))
})
afterEach(() => {
  vi.unstubAllEnvs()
  rmSync(top, { recursive: true })
})

function git(...args: string[]): string {
  const user = ['-c', 'user.name=test', '-c', 'user.email=test@example.com']
  const env = { PATH: process.env.PATH }
  return execFileSync('git', [...user, ...args], { cwd: top, env, encoding: 'utf8', stdio: 'pipe' }).trim()
}

function write(file: string, text = 'node_modules'): void {
  mkdirSync(dirname(join(top, file)), { recursive: true })
  writeFileSync(join(top, file), text)
}

function commitAll(...files: string[]): string {
  for (const file of files) write(file)
  git('init')
  git('add', '.')
  git('commit', '-m', 'store')
  return git('rev-parse', 'HEAD')
}

const revision = (file = 'my tests/store.yaml', root = 'results/runs') => revisionAt(join(top, file), join(top, root))

test('a built-in store has the revision of faultline, and an installed server has none', () => {
  expect(['raft-kv', 'etcd'].map((name) => revisionOf(name, systemNamed(name), top))).toEqual([gitState(), undefined])
})

describe.skipIf(spawnSync('git', ['--version']).status !== 0)('the revision of a definition (needs git)', () => {
  test('is dirty after an edit of the store, but not after results were written', { tags: ['slow'] }, () => {
    const results = ['results/runs/findings.json', 'results/campaigns/a/summary.md']
    const commit = commitAll('my tests/store.yaml', 'results/runs.js', ...results)
    for (const file of [...results, 'night.log']) write(file, 'new')
    expect(revision()).toEqual({ commit, dirty: false })
    write('results/runs.js', 'new')
    expect([revision()?.dirty, revision(undefined, '.')?.dirty]).toEqual([true, true])
  })

  test('is dirty if it is untracked, and unknown if it is ignored', () => {
    const commit = commitAll('.gitignore', 'node_modules/store.yaml')
    write('store.yaml')
    expect([revision('store.yaml'), revision('node_modules/store.yaml')]).toEqual([{ commit, dirty: true }, undefined])
  })

  test('is known in a shallow clone, also in a hook of another repository', { tags: ['slow'] }, () => {
    commitAll('first')
    const commit = commitAll('store.yaml')
    git('clone', '--depth=1', `file://${top}`, 'clone')
    vi.stubEnv('GIT_DIR', join(top, 'other'))
    expect(revision('clone/store.yaml')).toEqual({ commit, dirty: false })
  })

  test('is unknown without a repository, a commit or git', () => {
    vi.stubEnv('GIT_CEILING_DIRECTORIES', tmpdir())
    write('my tests/store.yaml')
    expect(revision()).toBeUndefined()
    git('init')
    expect(revision()).toBeUndefined()
    commitAll()
    vi.stubEnv('PATH', top)
    expect(revision()).toBeUndefined()
  })
})
