import { globSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { beforeEach, expect, test } from 'vitest'
import { makeDirectory } from './make-directory.ts'
import { packageRoot } from './package-root.ts'

let base = ''
beforeEach(() => {
  const start = process.cwd()
  base = mkdtempSync(join(tmpdir(), 'faultline-directory-'))
  process.chdir(base)
  return () => {
    process.chdir(start)
    rmSync(base, { recursive: true, force: true })
  }
})

test('missing parents are created, and a file is not taken for a directory', () => {
  expect([makeDirectory('a/b/c', 0o700), makeDirectory('a/b/c')]).toEqual(['a', undefined])
  expect(statSync('a/b').mode & 0o777).toBe(0o700)
  writeFileSync('file', '')
  expect(() => makeDirectory('file')).toThrow('EEXIST')
  expect(() => makeDirectory('file/a/b')).toThrow('ENOTDIR')
})

test.for(['results/runs', './results/runs'])('%s in a deleted working directory is an error', (path) => {
  rmSync(base, { recursive: true })
  expect(() => makeDirectory(path)).toThrow('ENOENT')
})

test('only tests and simulated code use the recursive mkdir of Node.js', { tags: ['slow'] }, () => {
  const cwd = fileURLToPath(packageRoot)
  const users = globSync('{cluster,controller,nemesis,results,workloads}/**/*.ts', { cwd })
    .filter((file) => !/\.(test|suite|fixture)\.ts$|\/(tests|fixtures|guest|runs|campaigns)\//.test(file))
    .filter((file) => /mkdir(Sync)?\(.*recursive: true/.test(readFileSync(join(cwd, file), 'utf8')))
  // This file also runs on the simulated disk. Its real paths are absolute, and lie within a run.
  expect(users).toEqual(['cluster/definitions/nodes.ts'])
})
