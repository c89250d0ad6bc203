import { cpSync, renameSync, rmSync, unlinkSync } from 'node:fs'
import { basename, join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { listRuns, resolveRun } from '../store/load.ts'
import { readRows } from './run-list.ts'
import { freshRoot, makeRun } from './runs.fixture.ts'

let root = ''
beforeEach(() => {
  root = freshRoot()
  makeRun(root, { name: 'first', outcome: 'valid' })
  unlinkSync(join(root, 'latest'))
})
afterEach(() => rmSync(root, { recursive: true }))

function expectRuns(names: readonly string[], latest: string): void {
  expect(readRows(root).map(({ name }) => name)).toEqual(names)
  expect(listRuns(root)).toEqual(names)
  expect(basename(resolveRun(root, 'latest'))).toBe(latest)
}

test('a copy in place of the link `latest` is no further run, and the next run replaces it', () => {
  cpSync(join(root, 'first'), join(root, 'latest'), { recursive: true })
  expectRuns(['first'], 'first')
  makeRun(root, { name: 'second', startedAt: '2030-01-01T00:00:00Z' })
  expectRuns(['first', 'second'], 'second')
})

test('a run that exists only as `latest` is listed, and outlasts the next run', () => {
  renameSync(join(root, 'first'), join(root, 'latest'))
  expectRuns(['latest'], 'latest')
  makeRun(root, { name: 'second', startedAt: '2030-01-01T00:00:00Z' })
  expectRuns(['run-latest', 'second'], 'second')
})
