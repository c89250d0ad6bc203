import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { illegalRun, stuckRun } from '../store/examples.fixture.ts'
import { anomalyFailure, ruleFailure } from '../store/failure.ts'
import type { OutcomeName } from '../store/outcome.ts'
import type { Trait } from '../store/traits.ts'
import { commonIn } from './figures.ts'
import type { Finding, FindingStatus } from './finding.ts'
import { withFailures } from './findings.fixture.ts'
import { findingsOf, withSighting } from './findings.ts'
import { isExplained, knownIssue } from './known-issues.ts'
import { isOpen, rowOf } from './rows.ts'
import { symptomSignatureOf } from './signatures.ts'
import { readFindings, record } from './store.ts'

const { anomaly: example } = illegalRun().outcome!.failures[0]!
const anomaly = (kind: string) => anomalyFailure({ ...example!, class: kind })
const broken = { node: 'n1', term: 1, timeUs: 1, sentence: '' }
const [staleRead, audited] = [anomaly('stale read'), ruleFailure({ ...broken, name: 'log-matching' })]
const rule = ruleFailure({ ...broken, name: 'election-safety', isFromEvents: true })

test.each([
  ['etcd', 'illegal', [staleRead, rule], 'etcd/illegal/stale-read'],
  ['etcd', 'invariant', [rule], 'etcd/invariant/election-safety'],
  ['raft-kv', 'illegal', [rule, audited], 'raft-kv/illegal/log-matching'],
  ['raft-kv', 'illegal', [staleRead], 'raft-kv/illegal/stale-read'],
  ['raft-kv', 'illegal', [staleRead, audited], 'raft-kv/illegal/log-matching'],
  ['etcd', 'illegal', [anomaly('non-monotonic read')], 'etcd/illegal/stale-read'],
  ['etcd', 'illegal', [anomaly('skipped entry')], 'etcd/illegal/lost-write'],
  ['../My Store.yaml', 'stuck', [], 'my-store/stuck'],
] as const)(
  'for %s a signature consists of system, outcome, and invariant or kind of anomaly',
  (system, outcome, failures, text) => {
    expect(symptomSignatureOf(system, { outcome, failures })).toBe(text)
  },
)

test('a signature does not depend on the cause, which names keys and times', () => {
  const { outcome } = stuckRun()
  expect(symptomSignatureOf('a', outcome!)).toBe(symptomSignatureOf('a', { outcome: 'stuck', failures: [] }))
})

/** A campaign of 100 runs that saw these failures. */
const night = (name: string, ...failures: readonly (readonly [signature: string, bug?: string])[]) => ({
  name,
  modes: ['sim'] as const,
  system: 'raft-kv',
  finished: 100,
  runs: failures.map(([signature, bug], at) =>
    withFailures({
      id: `seed ${at}`,
      mode: 'sim' as const,
      group: 'register',
      outcome: signature.split('/')[1] as OutcomeName,
      title: signature,
      cause: signature,
      seconds: 1,
      signature,
      ...(bug === undefined ? {} : { bug }),
    }),
  ),
})
const stale = 'raft-kv/illegal/stale-read'

test('the worst findings come first, then the rarest, each with the failures of each bug', () => {
  const [lost, stuck] = ['raft-kv/illegal/lost-write', 'raft-kv/stuck']
  const findings = findingsOf(night('one', [stuck], [stale, 'a'], [stale, 'b'], [stale, 'b'], [lost]), [])
  expect(findings.map(({ signature, sightings }) => [signature, sightings[0]?.hits])).toEqual([
    [lost, 1],
    [stale, 3],
    [stuck, 1],
  ])
  expect(findings[1]?.sightings).toMatchObject([{ status: 'new', first: 'seed 1', bugs: { a: 1, b: 2 } }])
})

test('a finding is new, then known, not seen or gone, and back after it was gone', () => {
  let known: readonly Finding[] = []
  const statuses: (FindingStatus | undefined)[] = []
  const nights = [[stale], [stale], [], [stale], [], 'gone', [], [stale], [stale]] as const
  for (const [at, seen] of nights.entries()) {
    if (seen === 'gone') {
      known = known.map((each) => withSighting(each, { ...each.sightings.at(-1)!, status: 'gone' }))
      continue
    }
    const findings = findingsOf(night(`${at}`, ...seen.map((each) => [each] as const)), known)
    statuses.push(findings[0]?.sightings.at(-1)?.status)
    if (findings.length > 0) known = findings
  }
  expect(statuses).toEqual(['new', 'known', 'not seen', 'known', 'not seen', undefined, 'back', 'known'])
})

test('a known issue explains the runs of its workloads, until the finding comes back after it was gone', () => {
  const issue = { name: '123', workloads: ['register'] }
  const filed = findingsOf(night('one', [stale]), []).map((each) => ({ ...each, issue }))
  const { runs } = night('two', [stale], ['raft-kv/stuck'])
  const isExplainedNow = (known: readonly Finding[], group: string) =>
    runs.map((run) =>
      isExplained({ ...run, group, workload: group.replace(/ .*/, '') }, findingsOf(night('two', [stale]), known)),
    )
  expect(isExplainedNow(filed, 'register')).toEqual([true, false])
  expect(isExplainedNow(filed, 'register partition+kill')).toEqual([true, false])
  expect(isExplainedNow(filed, 'append')).toEqual([false, false])
  const gone = filed.map((each) => withSighting(each, { ...each.sightings[0]!, status: 'gone', hits: 0 }))
  expect(isExplainedNow(gone, 'register')).toEqual([false, false])
})

test('a known issue explains no runs with another known bug or another cause', () => {
  const seen = (name: string, bug: string | undefined, traits: Trait[]) => {
    const campaign = night(name, bug === undefined ? [stale] : [stale, bug])
    return {
      ...campaign,
      runs: campaign.runs.map((run) => ({ ...run, traits })),
    }
  }
  const cutOff: Trait[] = ['partitioned']
  const filed = findingsOf(seen('one', 'a', cutOff), []).map((each) => ({
    ...each,
    issue: knownIssue('123', each.sightings),
  }))
  const unexplained = (bug: string | undefined, traits: Trait[]) => {
    const campaign = seen('two', bug, traits)
    const findings = findingsOf(campaign, filed)
    const row = rowOf(findings[0]!, '')
    expect(isOpen(row)).toBe(!isExplained(campaign.runs[0]!, findings))
    return row.unexplained
  }
  expect(unexplained('a', cutOff)).toBeUndefined()
  expect(unexplained('b', cutOff)).toEqual(['runs with the bug b'])
  expect(unexplained(undefined, cutOff)).toEqual(['runs without a known bug'])
  expect(unexplained('a', ['not-leader'])).toEqual(['runs in which the answering node did not lead'])
  expect(unexplained('a', [])).toEqual(['runs with another cause'])
})

test('a campaign that continues counts its findings once, and they stay new', () => {
  const first = findingsOf(night('one', [stale]), [])
  const [again] = findingsOf(night('one', [stale], [stale]), first)
  expect(again?.sightings).toMatchObject([{ campaign: 'one', status: 'new', hits: 2 }])
})

test('a finding whose example was repeated before the campaign keeps the result', () => {
  const known = findingsOf(night('one', [stale]), [])
  const gone = findingsOf(night('two'), known).map((each) =>
    withSighting(each, { ...each.sightings.at(-1)!, status: 'gone' }),
  )
  expect(findingsOf(night('two'), gone)[0]?.sightings.at(-1)).toMatchObject({ campaign: 'two', status: 'gone' })
  expect(findingsOf(night('two', [stale]), gone)[0]?.sightings.at(-1)).toMatchObject({ status: 'known', hits: 1 })
})

test('a campaign does not miss findings of other systems', () => {
  const known = findingsOf(night('one', [stale]), [])
  expect(findingsOf({ ...night('two'), system: 'etcd' }, known)).toEqual([])
  expect(findingsOf({ ...night('two'), modes: ['real'] }, known)).toEqual([])
})

test('stored findings are read again, and a damaged file is reported', () => {
  const root = mkdtempSync(join(tmpdir(), 'faultline-findings-'))
  try {
    expect(readFindings(root)).toEqual([])
    const campaign = night('one', [stale], ['raft-kv/stuck'])
    record(root, { type: 'failed', campaign })
    expect(readFindings(root)).toEqual(findingsOf(campaign, []))
    writeFileSync(join(root, 'findings.json'), '{')
    expect(() => readFindings(root)).toThrow(/damaged/)
  } finally {
    rmSync(root, { recursive: true })
  }
})

test.each<[Trait[][], string]>([
  [[['partitioned'], ['no-faults', 'partitioned'], []], 'in 2 of 3 runs the node was partitioned from the majority'],
  [[['partitioned'], [], []], ''],
  [[['not-leader']], ''],
  [[], ''],
])('what most runs have in common: %j', (runs, text) => {
  expect(commonIn(runs.map((traits) => ({ traits })))).toBe(text)
})
