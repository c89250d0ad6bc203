import { rmSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { freshRoot, makeRun } from '../catalog/runs.fixture.ts'
import { readSmallFiles } from '../store/load.ts'
import type { Finding } from './finding.ts'
import { storeFindings } from './findings.fixture.ts'
import { findingGiven, isRunOrFinding, resolveRunOrFinding } from './resolve.ts'
import { rowOf } from './rows.ts'

function findingOf(signature: string, run: string): Finding {
  const sightings = [
    { campaign: 'monday', status: 'new', hits: 1, runs: 1, groups: {}, workloads: [], bugs: {} } as const,
  ]
  return { signature, outcome: 'illegal', sightings, example: { mode: 'real', cause: '', run, operations: 2 } }
}

let root = ''
beforeEach(() => {
  root = freshRoot()
  makeRun(root, { name: 'found', outcome: 'illegal' })
  storeFindings(root, [findingOf('store/illegal/stale-read', 'found'), findingOf('store/illegal/lost', 'removed')])
})
afterEach(() => rmSync(root, { recursive: true }))

test.each([
  ['store/illegal/stale-read', 'store/illegal/stale-read'],
  ['store/invariant/stale-read', 'store/illegal/stale-read'],
  ['fou', undefined],
  ['latest', undefined],
])('%s names the stored run', (given, signature) => {
  const { dir, finding } = resolveRunOrFinding(root, given)
  expect([isRunOrFinding(root, given), basename(dir), finding?.signature]).toEqual([true, 'found', signature])
})

test.each([
  ['store/illegal/lost', 'whose reproducer is not in'],
  ['store/illegal/other', 'one of store/illegal/lost, store/illegal/stale-read'],
  ['store/ill', 'with which several names begin'],
  ['stale-raed', 'Try: store/illegal/stale-read'],
  ['stale-read', 'Try: store/illegal/stale-read'],
  ['store/illegal/stale-raed', 'Try: store/illegal/stale-read'],
  ['other', 'the run "other"'],
])('%s is refused', (given, message) => {
  expect(() => resolveRunOrFinding(root, given)).toThrow(message)
})

test.each([
  [['store/illegal/missing-write'], 'store/illegal/missing-write'],
  [['store/illegal/missing-write', 'store/illegal/stale-read-from-follower'], 'store/illegal/stale-read-from-follower'],
  [['store/illegal/missing-write', 'store/illegal/missing-write-after-power-cut'], undefined],
  [['other/illegal/missing-write', 'store/illegal/election-safety'], undefined],
])('among %s, a stale read stands for %s', (names, meant) => {
  storeFindings(
    root,
    names.map((name) => findingOf(name, 'found')),
  )
  expect(findingGiven(root, 'store/illegal/stale-read')?.finding.signature).toBe(meant)
})

test('a finding without its run can still be verified', () => {
  const { plan } = readSmallFiles(join(root, 'found'))
  const lost = findingOf('store/illegal/pruned', 'removed')
  storeFindings(root, [{ ...lost, example: { ...lost.example, plan, repeat: 'run --plan removed/plan.json' } }])
  expect(() => resolveRunOrFinding(root, lost.signature)).toThrow('npx faultline verify store/illegal/pruned')
})

test('a run opens although the findings are damaged', () => {
  writeFileSync(join(root, 'findings.json'), '{')
  expect(basename(resolveRunOrFinding(root, join(root, 'found')).dir)).toBe('found')
})

test('the size of a reproducer is that of its run, also if its finding has not stored it', () => {
  const { dir } = resolveRunOrFinding(root, 'found')
  const { counts, faults } = readSmallFiles(dir).outcome ?? expect.unreachable()
  const size = { faults: faults.begun, operations: counts.ok + counts.fail + counts.info }
  expect(rowOf(findingOf('store/illegal/stale-read', 'found'), root)).toMatchObject(size)
  expect(rowOf(findingOf('store/illegal/lost', 'removed'), root)).not.toHaveProperty('operations')
})

test.each([
  ['store/node-crash', 'store/node-crash/a-long-error', 'found'],
  ['store/node-crash/a-long-error/f', 'store/node-crash/a-long-error', 'other'],
  ['store/stuck/no-leader', 'store/stuck/no-leader', 'other'],
  ['store/stu', 'store/stuck/no-leader', 'other'],
])('%s stands for the failure %s in the run %s', (given, signature, run) => {
  makeRun(root, { name: 'other', outcome: 'stuck' })
  const crash = 'store/node-crash/a-long-error'
  storeFindings(root, [
    { ...findingOf(crash, 'found'), otherRuns: { 'store/stuck/no-leader': 'other' } },
    { ...findingOf(`${crash}/fixed-1`, 'other'), originalSignature: crash },
  ])
  expect(resolveRunOrFinding(root, given)).toMatchObject({ named: { signature }, dir: join(root, run) })
})

test.each([
  ['store/illegal/stale-read', 'found'],
  ['store/illegal/stale-read-from-follower', 'other'],
])('beside a stale read from a deposed leader, the listed name %s stands for the run %s', (given, run) => {
  makeRun(root, { name: 'other', outcome: 'illegal' })
  const finding = findingOf('store/illegal/stale-read-from-deposed-leader', 'found')
  storeFindings(root, [{ ...finding, otherRuns: { [given]: 'other' } }])
  expect(findingGiven(root, given)?.run).toBe(run)
})
