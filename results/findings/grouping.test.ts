import { describe, expect, test } from 'vitest'
import { outcomeJson } from '../headline/outcome-file.ts'
import { summaryText } from '../headline/words.ts'
import { crashNamed, failedWith, illegalRun } from '../store/examples.fixture.ts'
import {
  anomalyFailure,
  cluesIn,
  type Failure,
  failureIn,
  occurrences,
  ruleFailure,
  withUniqueIds,
} from '../store/failure.ts'
import { migratedFindings } from '../store/migrations/findings.ts'
import type { Fact, Origin, OriginKind, Response } from '../store/origin.ts'
import type { Outcome } from '../store/outcome.ts'
import { causeOf, isWorse } from './causes.ts'
import { failureIdOf, failuresOf } from './failures.ts'
import type { CampaignRun, Finding } from './finding.ts'
import { findingsOf, withSighting } from './findings.ts'
import { relatedIssueText } from './issues-file.ts'
import { isExplained, knownIssue } from './known-issues.ts'
import { apply } from './life-cycle.ts'
import { findingCalled } from './resolve.ts'
import { isOpen, kindsText, otherTexts, rowOf, symptomsText } from './rows.ts'
import { relationTo, reproduces, shows, soughtOf } from './wanted.ts'

const example = illegalRun().outcome!

function anomaly(name: string, second: number, kind: OriginKind, facts: Origin['facts'] = []): Failure {
  const problem = anomalyFailure({ ...outcomeJson(example).anomaly!, class: name, sentence: `a ${name}` }, [
    second * 1e6,
  ])
  return { ...problem, origin: { kind, facts } }
}

function rule(name: string, second: number): Failure {
  return ruleFailure({ name, node: 'n1', term: 1, sentence: `${name} broke`, timeUs: second * 1e6 })
}

function crash(name: string): Failure {
  return crashNamed(name, 9e6)
}

function responseOf(isRead: boolean): Response {
  return { node: 'n1', f: isRead ? 'read' : 'write', callUs: 0, timeUs: 1, isRead }
}

function outdated(isRead: boolean): Fact {
  return { type: 'outdated', isLeader: true, response: responseOf(isRead) }
}

const stuck: Failure = {
  type: 'recovery',
  outcome: 'stuck',
  ...occurrences('no service', []),
  words: { cause: 'stuck' },
}
const twoLeaders = rule('election-safety', 2)
const lost = anomaly('lost acknowledged write', 5, 'election')
const twice = anomaly('double apply', 5, 'unknown')
const stale = anomaly('stale read', 7, 'outdated-node', [outdated(true)])
const onFollower: Fact = { type: 'follower', response: responseOf(true), leader: { node: 'n2', timeUs: 0 } }
const early: Failure = { ...anomaly('stale read', 1, 'follower', [onFollower]), isAfterFault: false }
const behind = anomaly('stale read', 7, 'outdated-node', [
  outdated(true),
  { type: 'returned', shown: responseOf(true) },
])
const acknowledged = { ...responseOf(false), timeUs: 4e6 }
const period = { had: acknowledged, lacked: responseOf(true), outages: [], elections: [], faults: [] }
const unconfirmed = anomaly('lost acknowledged write', 5, 'election', [
  { type: 'loss', ...period, isUnconfirmed: true },
])
const vanished = rule('member-vanished', 9)
const panic = crash('panic: boom in apply')

function judged(...problems: readonly Failure[]): Outcome {
  return failedWith(example, ...withUniqueIds(problems))
}

const failureOf = (...problems: readonly Failure[]) => failuresOf('x', judged(...problems))[0]!

function runOf(all: readonly Failure[], at = 0): CampaignRun {
  const { outcome, cause } = outcomeJson(judged(...all))
  const failures = failuresOf('x', judged(...all))
  const { signature } = failures[0]!
  return {
    id: `seed ${at}`,
    mode: 'sim',
    group: 'register',
    workload: 'register',
    seconds: 1,
    outcome,
    cause,
    signature,
    failures,
  }
}

type Runs = readonly (readonly Failure[])[]

function campaign(name: string, runs: Runs, known: readonly Finding[] = []): Finding[] {
  return findingsOf({ name, modes: ['sim'], system: 'x', runs: runs.map(runOf), finished: 50 }, known)
}

const times = (count: number, ...problems: readonly Failure[]): Runs => Array(count).fill(problems)
const hitsOf = (findings: readonly Finding[]) =>
  Object.fromEntries(findings.map(({ signature, sightings }) => [signature.slice(2), sightings.at(-1)?.hits]))
const filed = (finding: Finding): Finding => ({ ...finding, issue: knownIssue('123', finding.sightings) })

test.each<[string, Failure[], string[]]>([
  ['problems after a broken rule are its symptoms', [lost, stale, twoLeaders, stuck], ['illegal/election-safety']],
  ['a later rule is a symptom of the first', [twoLeaders, rule('member-vanished', 3)], ['invariant/election-safety']],
  [
    'but not if a node breaks it by itself',
    [twoLeaders, rule('term-went-back', 3)],
    ['invariant/election-safety', 'invariant/term-went-back'],
  ],
  [
    'an anomaly before a broken rule is not',
    [early, twoLeaders],
    ['illegal/stale-read-from-follower', 'invariant/election-safety'],
  ],
  [
    'a crash is never a symptom',
    [lost, panic, twoLeaders],
    ['illegal/election-safety', 'node-crash/panic-boom-in-apply'],
  ],
  [
    'each crash is a failure',
    [panic, crash('SIGSEGV'), stuck],
    ['node-crash/panic-boom-in-apply', 'node-crash/sigsegv'],
  ],
  [
    'diverging reads are stale reads',
    [early, { ...early, name: 'diverging reads' } as Failure],
    ['illegal/stale-read-from-follower'],
  ],
  [
    'a read whose value returned is no symptom of a lost write',
    [lost, behind],
    ['illegal/missing-write', 'illegal/stale-read-from-deposed-leader'],
  ],
  ['a stale read explains no lost write', [early, lost], ['illegal/stale-read-from-follower', 'illegal/missing-write']],
  [
    'a stale read explains no failed recovery',
    [stale, stuck],
    ['illegal/stale-read-from-deposed-leader', 'stuck/no-service'],
  ],
  [
    'a write of a deposed leader went missing',
    [anomaly('no order', 1, 'outdated-node', [outdated(false)])],
    ['illegal/missing-write'],
  ],
  [
    'a read of a deposed leader proves no missing write',
    [anomaly('no order', 1, 'outdated-node', [outdated(true)])],
    ['illegal/no-order'],
  ],
  ['nor does a lost update that rests on a read', [anomaly('lost update', 1, 'election')], ['illegal/lost-update']],
  ['a phantom is a symptom of a missing write', [lost, anomaly('phantom', 6, 'unknown')], ['illegal/missing-write']],
  [
    'a value of another key is not',
    [lost, anomaly('phantom', 6, 'other-key')],
    ['illegal/missing-write', 'illegal/phantom'],
  ],
  ['a power cut is a cause', [anomaly('stale read', 1, 'power-cut')], ['illegal/missing-write-after-power-cut']],
  ['an unknown cause leaves the anomaly', [anomaly('non-monotonic read', 1, 'unknown')], ['illegal/stale-read']],
])('in one run, %s', (_title, problems, names) => {
  expect(failuresOf('x', judged(...problems)).map(({ signature }) => signature.slice(2))).toEqual(names)
})

test.each<[string, Runs, Record<string, number>]>([
  [
    'anomalies with one cause are one finding',
    [[lost], [anomaly('split-brain CAS', 3, 'restart')]],
    { 'illegal/missing-write': 2 },
  ],
  [
    'runs without the evidence of a rule join it',
    [[lost, twoLeaders], [twoLeaders], [lost], [stale]],
    { 'illegal/election-safety': 4 },
  ],
  [
    'a frequent shallow cause stays apart from a rare deep one',
    [[stale, twoLeaders], ...times(9, stale)],
    { 'illegal/election-safety': 1, 'illegal/stale-read-from-deposed-leader': 9 },
  ],
  [
    'a rare deep cause stays apart from a frequent shallow one',
    [[early, lost], ...times(9, early)],
    { 'illegal/missing-write': 1, 'illegal/stale-read-from-follower': 10 },
  ],
  [
    'a cause that needs no fault is not joined',
    [[early], ...times(9, lost)],
    { 'illegal/missing-write': 9, 'illegal/stale-read-from-follower': 1 },
  ],
  [
    'other anomalies stay apart if they occur apart',
    [[twice], ...times(9, twoLeaders)],
    { 'illegal/double-apply': 1, 'invariant/election-safety': 9 },
  ],
  [
    'other anomalies join a rule with which they occur',
    [[twice], [twice, twoLeaders]],
    { 'illegal/election-safety': 2 },
  ],
  [
    'a node that was only behind has its own cause',
    [[behind], ...times(9, lost)],
    { 'illegal/missing-write': 9, 'illegal/stale-read-from-deposed-leader': 1 },
  ],
  [
    'unless that is rare, and a write was lost too',
    [[lost, behind], ...times(9, lost)],
    { 'illegal/missing-write': 10 },
  ],
  [
    'two frequent causes stay apart although they share all runs',
    times(9, lost, behind),
    { 'illegal/missing-write': 9, 'illegal/stale-read-from-deposed-leader': 9 },
  ],
  [
    'a rare loss that may be a stale read joins frequent stale reads',
    [[early, unconfirmed], ...times(9, early)],
    { 'illegal/stale-read-from-follower': 10 },
  ],
  [
    'one confirmed loss keeps the others apart',
    [[early, unconfirmed], [early, lost], ...times(9, early)],
    { 'illegal/missing-write': 2, 'illegal/stale-read-from-follower': 11 },
  ],
  ['a rare lost member joins frequent lost writes', [[vanished], ...times(3, lost)], { 'illegal/missing-write': 4 }],
  ['otherwise it explains them', [[vanished], [lost]], { 'invariant/member-vanished': 2 }],
  ['a crash stays apart', times(3, lost, panic), { 'illegal/missing-write': 3, 'node-crash/panic-boom-in-apply': 3 }],
])('in a campaign, %s', (_title, runs, hits) => {
  expect(hitsOf(campaign('a', runs))).toEqual(hits)
  expect(hitsOf(campaign('a', runs.toReversed()))).toEqual(hits)
})

test('a finding lists its symptoms, and each name that it replaces resolves', () => {
  const findings = campaign('a', [[lost, stale, twoLeaders], [lost, twoLeaders], [lost]])
  expect(symptomsText(rowOf(findings[0]!, ''))).toBe('lost acknowledged write (3), stale read (1)')
  for (const name of ['x/invariant/election-safety', 'x/illegal/missing-write', 'x/illegal/stale-read'])
    expect(findingCalled(findings, name)).toBe(findings[0])
  expect(findingCalled(findings, 'x/illegal/double-apply')).toBeUndefined()
})

test('a crash explains a failed recovery better than an anomaly does', () => {
  const symptoms = failuresOf('x', judged(lost, panic, stuck)).map((failure) => failure.symptoms)
  expect(symptoms).toEqual([['lost acknowledged write'], ['no recovery']])
})

test('a failure beside the headline is described by its own problem', () => {
  const finding = campaign('a', [[lost, panic]]).find(({ outcome }) => outcome === 'node-crash')
  expect(finding?.example).toMatchObject({ title: 'Node crash: n1', cause: expect.stringContaining('boom') })
  expect(finding?.example.failureId).toBe(panic.id)
  expect(finding?.example.cause).not.toContain('lost')
})

describe('a known issue', () => {
  test('explains only its own failure of a run', () => {
    const [write, crashed] = campaign('a', [[lost, panic]])
    expect(isExplained(runOf([lost]), [filed(write!), crashed!])).toBe(true)
    expect(isExplained(runOf([lost, panic]), [filed(write!), crashed!])).toBe(false)
    expect(isExplained(runOf([lost, panic]), [write!, filed(crashed!)])).toBe(false)
    expect(isExplained(runOf([lost, panic]), [filed(write!), filed(crashed!)])).toBe(true)
  })

  test('does not explain a cause that is joined later, until it is recorded again', () => {
    const [finding] = campaign('b', [[lost], [lost], [stale]], campaign('a', [[lost]]).map(filed))
    expect(rowOf(finding!, '').unexplained).toEqual(['runs with x/illegal/stale-read-from-deposed-leader'])
    expect([isExplained(runOf([stale]), [finding!]), isExplained(runOf([lost]), [finding!])]).toEqual([false, true])
    expect([isExplained(runOf([stale]), [filed(finding!)]), isOpen(rowOf(filed(finding!), ''))]).toEqual([true, false])
  })

  test('in a file explains a joined cause only if that has its own line', () => {
    const runs = [[lost], [lost], [stale]].map(runOf)
    const explainedWith = (...causes: string[]) => {
      const issues = new Map(causes.map((cause) => [`x/illegal/${cause}`, '1']))
      const findings = findingsOf({ name: 'a', modes: ['sim'], system: 'x', runs, finished: 3, issues }, [])
      return runs.map((run) => isExplained(run, findings))
    }
    expect(explainedWith('missing-write')).toEqual([true, true, false])
    expect(explainedWith('missing-write', 'stale-read-from-deposed-leader')).toEqual([true, true, true])
  })

  test('about a deposed leader explains a stale read at a node of unknown role, but not at a follower', () => {
    const runs = [[stale], [anomaly('stale read', 1, 'unknown')], [early]]
    const findings = campaign('b', runs, campaign('a', [[stale]]).map(filed))
    expect(hitsOf(findings)).toEqual({ 'illegal/stale-read-from-deposed-leader': 3 })
    expect(runs.map((run) => isExplained(runOf(run), findings))).toEqual([true, true, false])
  })

  test('does not explain another anomaly that always occurs beside it', () => {
    const findings = campaign('b', [[lost], [lost, twice]], campaign('a', [[lost]]).map(filed))
    expect(hitsOf(findings)).toEqual({ 'illegal/missing-write': 2 })
    expect([isExplained(runOf([lost, twice]), findings), isOpen(rowOf(findings[0]!, ''))]).toEqual([false, true])
  })

  test('of an older release about stale reads keeps its name and all roles, but explains no other failure', () => {
    const stored = campaign('a', [[stale]])[0]!
    const old = { ...stored, signature: 'x/illegal/stale-read', issue: { name: '1', workloads: ['register'] } }
    const runs = [[stale], [early], [stale, panic]]
    const findings = campaign('b', runs, migratedFindings([old], { version: 1, root: '', causeOf, isWorse }))
    expect(hitsOf(findings)).toEqual({ 'illegal/stale-read': 3, 'node-crash/panic-boom-in-apply': 1 })
    expect(runs.map((run) => isExplained(runOf(run), findings))).toEqual([true, true, false])
  })
})

test('a join lasts until many runs contradict it, or the finding is gone', () => {
  const known = campaign('a', [[lost], [lost], [stale]])
  const apart = 'illegal/stale-read-from-deposed-leader'
  expect(hitsOf(campaign('b', [[stale]], known))).toEqual({ 'illegal/missing-write': 1 })
  expect(hitsOf(campaign('b', times(10, stale), known))).toEqual({ 'illegal/missing-write': 0, [apart]: 10 })
  const gone = known.map((each) =>
    withSighting(each, { campaign: 'b', status: 'gone', hits: 0, runs: 1, groups: {}, workloads: [], bugs: {} }),
  )
  expect(hitsOf(campaign('c', [[stale]], gone))).toEqual({ [apart]: 1 })
})

test('a stored finding is joined to another only by the campaign that has found it', () => {
  const runs = [[stale], [lost], [lost]].map(runOf)
  const after = (name: string) =>
    apply(campaign('a', [[stale]]), { type: 'failed', campaign: { name, runs, finished: 3 } })
  expect(after('b')).toHaveLength(2)
  expect(hitsOf(after('a'))).toEqual({ 'illegal/missing-write': 3 })
})

test.each<[string, Failure[], Failure[], boolean, boolean]>([
  ['another symptom', [lost, twoLeaders], [stale, twoLeaders], true, true],
  ['another anomaly with the same cause', [lost], [anomaly('split-brain CAS', 1, 'restart')], true, true],
  ['the rule without a symptom', [lost, twoLeaders], [twoLeaders], true, false],
  ['the symptom without the rule', [lost, twoLeaders], [lost], true, false],
  ['the anomaly without a known cause', [stale], [anomaly('stale read', 1, 'unknown')], true, true],
  ['a cause for an anomaly that had none', [anomaly('stale read', 1, 'unknown')], [stale], true, true],
  ['a stale read at a node with another role', [stale], [early], true, true],
  ['another crash', [panic], [crash('SIGSEGV')], false, false],
])('whether a try with %s is a hit, and can be the reproducer', (_title, run, tried, isHit, isReproducer) => {
  const [sought, failure] = [soughtOf(failureOf(...run)), failureOf(...tried)]
  expect([shows(failure, sought.finding), reproduces(failure, sought)]).toEqual([isHit, isReproducer])
})

test('a failure that only a search has shown does not absorb the finding of that search', () => {
  const countWith = (isFromShrinking: boolean): number => {
    const runs = [runOf([stale]), { ...runOf([twice]), isFromShrinking }]
    return findingsOf({ name: 'a', modes: ['sim'], system: 'x', runs, finished: 2 }, []).length
  }
  expect([false, true].map(countWith)).toEqual([1, 2])
})

test('a campaign counts all kinds of failure, and says which occurred without their finding', () => {
  const findings = campaign('monday', [...times(3, lost, twoLeaders), ...times(1, lost), ...times(1, panic, stuck)])
  const rows = findings.map((finding) => rowOf(finding, ''))
  expect([kindsText(rows), ...rows.flatMap(otherTexts)]).toEqual([
    '3 kinds of failure: 2 findings, and 1 that may be a symptom or a further bug',
    'x/illegal/missing-write in 4 runs, 1 of them without this failure',
  ])
})

test('a joined failure that remains after a fix becomes a finding', () => {
  const known = campaign('monday', [...times(3, lost, twoLeaders), ...times(1, lost)])
  const later = { name: 'verify', isFromCommand: true, runs: times(2, lost).map(runOf), finished: 2 }
  expect(hitsOf(apply(known, { type: 'failed', campaign: later }))).toEqual({ 'illegal/election-safety': 2 })
  expect(hitsOf(apply(known, { type: 'remained', campaign: later }))).toEqual({
    'illegal/election-safety': 4,
    'illegal/missing-write': 2,
  })
})

test('equally frequent stale reads at followers and at deposed leaders are one finding', () => {
  const findings = campaign('a', [...times(5, early), ...times(4, stale)])
  expect(hitsOf(findings)).toEqual({ 'illegal/stale-read-from-follower': 9 })
  const apart = [...campaign('a', times(5, early)), ...campaign('a', times(4, stale))]
  expect(kindsText(apart.map((each) => rowOf(each, '')))).toBe(
    '2 kinds of failure, of which 2 are stale reads that one mistake may cause',
  )
})

test('stale reads in both roles are named after the follower, unless the known issues list only the other name', () => {
  const runs = [runOf([stale, early])]
  const hitsWith = (...lines: string[]) => {
    const issues = new Map(lines.map((line) => [line, '123']))
    return hitsOf(findingsOf({ name: 'a', modes: ['sim'], system: 'x', runs, finished: 1, issues }, []))
  }
  expect(hitsWith()).toEqual({ 'illegal/stale-read-from-follower': 1 })
  expect(hitsWith('x/illegal/stale-read-from-deposed-leader')).toEqual({ 'illegal/stale-read-from-deposed-leader': 1 })
})

test.each([
  ['x/illegal/double-apply', twice, 'a double apply'],
  ['x/illegal/election-safety', twoLeaders, 'election-safety broke'],
])('%s is shown with its own example and source, although its symptom heads the run', (signature, problem, text) => {
  const clues = { quoted: [], sources: [{ type: 'crash', node: 'n1', timeUs: 1, stack: [] }] } as const
  const own: Failure = { ...problem, origin: { kind: 'unknown', facts: [], clues } }
  const stored = illegalRun()
  const run = { ...stored, plan: { ...stored.plan, label: 'x' }, outcome: judged(stale, own) }
  const [finding] = campaign('monday', [[stale, own]])
  expect(finding).toMatchObject({ signature, example: { problemName: problem.name } })
  const id = failureIdOf(signature, run)
  expect([finding?.example.failureId, id]).toEqual([own.id, own.id])
  expect([summaryText(failureIn(run.outcome, id)!), cluesIn(run.outcome, id)]).toEqual([text, clues])
  expect(failureIdOf('x/illegal/stale-read', run)).toBe(stale.id)
})

describe('a name that a failure does not have', () => {
  const inLibrary = { ...crash('Error in notify'), symptoms: ['Error: unavailable in call'] }
  const [newer, forgotten] = [rule('accepted-older-term', 1), rule('acknowledged-entry-forgotten', 3)]

  function night(name: string, problems: Runs, lines: readonly string[], known: readonly Finding[] = []) {
    const runs = problems.map(runOf)
    const issues = new Map(lines.map((line) => [causeOf(line), '123']))
    const findings = findingsOf({ name, modes: [], system: 'x', runs, finished: 50, issues }, known)
    const advice = findings.map((finding) => relatedIssueText(rowOf(finding, ''))).join('')
    return { findings, advice, passes: runs.every((run) => isExplained(run, findings)) }
  }

  test.each<[string, Failure[], string]>([
    ['x/node-crash/error-unavailable-in-call', [inLibrary], 'x/node-crash/error-in-notify'],
    ['x/node-crash', [panic], 'x/node-crash/panic-boom-in-apply'],
    ['x/illegal/lost-acknowledged-write', [lost], 'x/illegal/missing-write'],
    ['x/invariant/acknowledged-entry-forgotten', [newer, forgotten], 'x/invariant/accepted-older-term'],
    ['x/invariant/acknowledged-entry-forgotten', [twoLeaders, forgotten], 'x/invariant/election-safety'],
  ])('a known issue for %s exempts nothing, and the campaign prints the line that does', (name, problems, now) => {
    const stored = filed({ ...campaign('a', [problems])[0]!, signature: name })
    for (const { advice, passes } of [night('b', [problems], [name]), night('b', [problems], [], [stored])]) {
      expect(passes).toBe(false)
      expect(advice).toMatch(RegExp(`^\\d+ covers ${name}\\. .* ${now}: \\d+$`))
    }
    expect(night('b', [problems], [name, now], [stored])).toMatchObject({ passes: true, advice: '' })
  })

  test('the line is printed again for as long as the other one stays', () => {
    const listed = 'x/invariant/acknowledged-entry-forgotten'
    const { findings } = night('a', [[newer, forgotten]], [listed])
    expect([[listed], []].map((lines) => night('b', [[newer]], lines, findings).advice !== '')).toEqual([true, false])
  })

  test('no line is printed for another crash', () => {
    expect(night('a', [[inLibrary]], ['x/node-crash/error-other-in-call'])).toMatchObject({ passes: false, advice: '' })
  })

  test.each<[string, Failure]>([
    ['x/node-crash/error-unavailable-in-call', inLibrary],
    ['x/node-crash', panic],
    ['x/illegal/lost-acknowledged-write', lost],
  ])('a reproducer of %s still fails, even if its failure is another finding by now', (signature, problem) => {
    const failure = failureOf(problem)
    expect(relationTo({ signature, sightings: [], otherCauses: [causeOf(failure.signature)] }, failure)).toBe('same')
  })
})

test('in the edit loop, only a finding with a known issue takes the failures that an earlier campaign has joined to it', () => {
  const known = campaign('first', [...times(6, lost), ...times(1, stale)])
  expect(hitsOf(known)).toEqual({ 'illegal/missing-write': 7 })
  const later = (earlier: readonly Finding[], joinsOnlyIssues: boolean) =>
    hitsOf(
      findingsOf(
        { name: 'later', modes: [], system: 'x', runs: [runOf([stale])], finished: 1, joinsOnlyIssues },
        earlier,
      ),
    )
  expect(later(known, false)).toEqual({ 'illegal/missing-write': 1 })
  expect(later(known, true)).toEqual({ 'illegal/stale-read-from-deposed-leader': 1 })
  expect(later(known.map(filed), true)).toEqual({ 'illegal/missing-write': 1 })
})
