import { mkdirSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { prune, sizedRuns } from './prune.ts'
import { listed, readRows } from './run-list.ts'
import { freshRoot, makeRun } from './runs.fixture.ts'

let root = ''
beforeEach(() => {
  root = freshRoot()
})
afterEach(() => rmSync(root, { recursive: true }))

const day = (number: number): string => `2026-02-0${number}T10:00:00.000Z`
const options = { maxBytes: 0, keep: new Set(['best']), isDryRun: false }

test('passing runs go first, and the newest and the best example of each failure stay', () => {
  makeRun(root, { name: 'best', outcome: 'illegal', startedAt: day(1) })
  makeRun(root, { name: 'other', outcome: 'illegal', startedAt: day(2) })
  makeRun(root, { name: 'newest', outcome: 'illegal', startedAt: day(3) })
  makeRun(root, { name: 'weak', outcome: 'vacuous', startedAt: day(1) })
  makeRun(root, { name: 'new', outcome: 'valid', startedAt: day(5) })
  makeRun(root, { name: 'old', outcome: 'valid', startedAt: day(4) })
  makeRun(root, { name: 'running', startedAt: day(1) })
  const wanted = prune(root, { ...options, isDryRun: true })
  const names = wanted.removed.map(({ row }) => row.name)
  expect(names).toEqual(['old', 'new', 'other'])
  const small = prune(root, { ...options, maxBytes: wanted.beforeBytes - 1 })
  expect(small.removed.map(({ row }) => row.name)).toEqual(['old'])
  expect(prune(root, options).afterBytes).toBe(wanted.afterBytes)
})

test('two findings with the same anomaly each keep their newest run', () => {
  for (const [at, name] of ['a1', 'a2', 'b1', 'b2'].entries())
    makeRun(root, { name, outcome: 'illegal', startedAt: day(at + 1) })
  const runs = sizedRuns(root).map(({ row, bytes }) => ({ row: { ...row, findings: [row.name.charAt(0)] }, bytes }))
  expect(prune(root, options, runs).removed.map(({ row }) => row.name)).toEqual(['a1', 'b1'])
})

test('removed runs stay in the list', () => {
  makeRun(root, { name: 'old', outcome: 'valid', seed: '77' })
  prune(root, options)
  const { rows } = listed(readRows(root), { text: '77' })
  expect(rows).toMatchObject([{ name: 'old', outcome: 'valid', isRemoved: true }])
})

test('what a killed process has left is removed, even if all runs fit', () => {
  makeRun(root, { name: 'old', outcome: 'valid' })
  mkdirSync(join(root, '.removed-older', 'nodes'), { recursive: true })
  prune(root, { ...options, maxBytes: 1e9 })
  expect(readdirSync(root).filter((name) => name.includes('old'))).toEqual(['old'])
})
