/** Campaigns, `shrink` and `verify` agree with `isSame` on which failures are the same. */

import { expect, test } from 'vitest'
import { failureIdOf, type RunFailure } from '../../results/findings/failures.ts'
import type { Finding } from '../../results/findings/finding.ts'
import { seenFindings } from '../../results/findings/findings.ts'
import { findingOf } from '../../results/findings/grouping.ts'
import { isSame, type Layer } from '../../results/findings/relation.ts'
import { failureNamed } from '../../results/findings/signatures.ts'
import { reproduces, shows, soughtOf } from '../../results/findings/wanted.ts'
import { examplePlan, failedWith, validRun } from '../../results/store/examples.fixture.ts'
import type { Failure } from '../../results/store/failure.ts'
import { type FinishedRun, finishedRun } from '../run/parallel/finished-run.ts'
import { judged } from './verify/judged.ts'

const readers = ['', '-from-follower', '-from-deposed-leader', '-from-new-leader']
const names: readonly [Layer, string[]][] = [
  ['read', [...readers.map((reader) => `illegal/stale-read${reader}`), 'illegal/phantom']],
  ['write', ['illegal/missing-write', 'illegal/missing-write-after-power-cut']],
  ['anomaly', ['illegal/double-apply', 'illegal/no-progress-under-leader', 'illegal/no-progress-of-writes']],
  ['rule', ['invariant/election-safety', 'illegal/election-safety', 'invariant/log-matching']],
  ['crash', ['node-crash/sigsegv', 'node-crash/assertion']],
  ['recovery', ['stuck', 'stuck/no-leader', 'stuck/no-service', 'stuck/leader-does-not-serve']],
]
const failures = names.flatMap(([layer, own]) =>
  own.map((name): RunFailure => {
    const signature = `kv/${name}`
    return { signature, outcome: failureNamed({ signature }).outcome, layer, symptoms: [], explains: [] }
  }),
)
const { outcome, plan } = validRun()
const valid = finishedRun({ id: '1', mode: 'sim', group: 'register', plan }, outcome!, { seconds: 1 })

function runWith(failure: RunFailure): FinishedRun {
  return { ...valid, run: { ...valid.run, outcome: failure.outcome, failures: [failure] } }
}

function campaign(name: string, failure: RunFailure, known: readonly Finding[]): Finding[] {
  return seenFindings({ name, runs: [runWith(failure).run], finished: 1 }, known)
}

test.each(failures)('all commands take the same failures for $signature', (first) => {
  const known = campaign('monday', first, [])
  const sought = soughtOf(first, known)
  const reproducer = { finding: sought.finding, title: '', mode: 'sim', plan, keepsSeed: false, faults: [] } as const
  for (const later of failures.flatMap((each) => [each, { ...each, isBeforeFaults: true, isTransient: true }])) {
    const isOne = isSame(later, first)
    const { isRelated = false, result } = judged(reproducer, runWith(later), () => false)
    const answers = {
      campaign: campaign('tuesday', later, known)[0]?.sightings.length === 2,
      run: findingOf(later, known) !== undefined,
      verify: result === 'failed',
      shrink: shows(later, sought.finding),
    }
    // The rates of `shrink` and `verify` also count the other forms of a bug.
    expect(answers, later.signature).toEqual({
      campaign: isOne,
      run: isOne,
      verify: isOne,
      shrink: isOne || isRelated,
    })
    if (isOne && later.outcome === first.outcome) expect(reproduces(later, sought), later.signature).toBe(true)
  }
})

test('all stale reads are the same failure', () => {
  const reads = failures.slice(0, readers.length)
  expect(new Set(reads.flatMap((a) => reads.map((b) => isSame(a, b))))).toEqual(new Set([true]))
})

test('of several stale reads, the example has the role in the name', () => {
  const read = (kind: 'follower' | 'new-leader'): Failure => ({
    type: 'anomaly',
    outcome: 'illegal',
    name: 'stale read',
    id: kind,
    count: 1,
    timesUs: [1],
    anomaly: { key: 'k', sentence: kind, class: 'stale read', core: [], confirmed: true },
    origin: { kind, facts: [] },
  })
  const both = failedWith(outcome, read('follower'), read('new-leader'))
  const name = 'kv/illegal/stale-read-from-new-leader'
  expect(failureIdOf(name, { outcome: both, plan: { ...examplePlan, label: 'kv' } })).toBe('new-leader')
})
