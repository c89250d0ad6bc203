import { expect, test } from 'vitest'
import type { RunFailure } from './failures.ts'
import type { Finding } from './finding.ts'
import type { Layer } from './relation.ts'
import { reproduces, shows, soughtOf } from './wanted.ts'

function failure(name: string, layer: Layer, outcome: RunFailure['outcome'] = 'illegal'): RunFailure {
  return { signature: `kv/${outcome}/${name}`, outcome, layer, symptoms: [], explains: [] }
}

const stale = failure('stale-read-from-new-leader', 'read')
const missing = failure('missing-write', 'write')
const twoLeaders = failure('election-safety', 'rule')

test.each<[string, RunFailure, RunFailure, boolean, boolean]>([
  ['a stale read for a missing write', missing, stale, true, false],
  ['a missing write for a stale read', stale, missing, true, true],
  ['a broken rule for a missing write', missing, twoLeaders, true, true],
  ['a missing write with another cause', failure('missing-write-after-power-cut', 'write'), missing, true, false],
  ['a stale read that needs no fault', missing, { ...stale, isBeforeFaults: true }, false, false],
  ['a missing write for a stale read that needs no fault', { ...stale, isBeforeFaults: true }, missing, false, false],
  ['another kind of anomaly', missing, failure('double-apply', 'anomaly'), false, false],
  ['another kind of anomaly for a stale read', stale, failure('phantom', 'anomaly'), false, false],
  ['a node that is only behind for a missing write', missing, { ...stale, isTransient: true }, false, false],
  ['a crash', missing, failure('sigsegv', 'crash', 'node-crash'), false, false],
])('whether %s is a hit, and can be the reproducer', (_title, first, tried, isHit, isReproducer) => {
  const sought = soughtOf(first)
  expect([shows(tried, sought.finding), reproduces(tried, sought)]).toEqual([isHit, isReproducer])
})

test('a read that is only behind is no symptom of a missing write', () => {
  const { finding } = soughtOf({ ...missing, explains: [stale.signature] })
  const early = { ...stale, isBeforeFaults: true }
  const behind = { ...stale, isTransient: true }
  expect([shows(early, finding), shows(behind, finding)]).toEqual([true, false])
  expect(shows(behind, soughtOf(stale).finding)).toBe(true)
})

test('the failure of another stored finding is no hit', () => {
  const other: Finding = { ...stale, sightings: [], example: { mode: 'sim', cause: '' } }
  expect(shows(stale, soughtOf(missing, [other]).finding)).toBe(false)
})

test('another stored finding is no symptom of a failure that needs no fault', () => {
  const other: Finding = { ...stale, sightings: [], example: { mode: 'sim', cause: '' } }
  const early = { ...missing, isBeforeFaults: true, explains: [stale.signature] }
  expect([[], [other]].map((stored) => shows(stale, soughtOf(early, stored).finding))).toEqual([true, false])
})

test('a broken rule reproduces an illegal run only beside an anomaly of the same bug', () => {
  const alone = failure('election-safety', 'rule', 'invariant')
  expect(reproduces(alone, soughtOf(twoLeaders))).toBe(false)
  expect(reproduces(alone, soughtOf(twoLeaders), [missing, alone])).toBe(true)
})

test('a cause that is ambiguous may give way to another of its layer, but not to a symptom', () => {
  const sought = { ...soughtOf(failure('missing-write-after-power-cut', 'write')), isAmbiguous: true }
  expect([reproduces(missing, sought), reproduces(stale, sought)]).toEqual([true, false])
})
