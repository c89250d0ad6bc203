import { rmSync } from 'node:fs'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { freshRoot } from '../../../results/catalog/runs.fixture.ts'
import type { Example } from '../../../results/findings/finding.ts'
import { storeFindings } from '../../../results/findings/findings.fixture.ts'
import { withoutHits } from '../../../results/findings/findings.ts'
import { failureNamed } from '../../../results/findings/signatures.ts'
import { readFindings } from '../../../results/findings/store.ts'
import { wantedNamed } from '../../../results/findings/wanted.ts'
import { writeOutcome } from '../../../results/headline/outcome-file.ts'
import { exampleEnvironment, examplePlan, stuckRun, validRun } from '../../../results/store/examples.fixture.ts'
import { ruleFailure } from '../../../results/store/failure.ts'
import type { Outcome } from '../../../results/store/outcome.ts'
import { createRun, readWithoutHistory } from '../../../results/store/store.ts'
import { ratesOf } from '../../investigate/ledger/rates.ts'
import { soughtIn } from '../../investigate/shrink/sought.ts'
import { reproducerGiven, reproducerOfRun } from '../../investigate/verify/reproducer.ts'
import { finishedRun } from '../../run/parallel/finished-run.ts'
import { storeReplays } from './replay-rates.ts'

let root = ''
beforeEach(() => {
  root = freshRoot()
  vi.spyOn(console, 'log').mockReturnValue()
})
afterEach(() => rmSync(root, { recursive: true }))

const [stall, rule] = ['raft-kv/stuck', 'raft-kv/invariant/term-went-back']
const stuck = stuckRun().outcome!
const broken = ruleFailure({ name: 'term-went-back', node: 'n1', term: 1, sentence: '', timeUs: 1 })
const both: Outcome = { ...stuck, failures: [...stuck.failures, { ...broken, timesUs: [1] }] }
/** `F` stalls, `B` also breaks the rule, and `p` passes. */
const outcomes: Readonly<Record<string, Outcome>> = { F: stuck, B: both, p: validRun().outcome! }

function storeRun(name: string, plan: Plan, outcome = stuck): string {
  const stored = createRun(root, name, { plan, environment: { ...exampleEnvironment, codeFingerprint: 'buggy' } })
  writeOutcome(stored.dir, outcome)
  return stored.dir
}

/** The run `first` is the reproducer of these findings, and `later` their newest failure. */
function storeWith(signatures: readonly string[], more: Partial<Example> = {}) {
  const first = storeRun('first', examplePlan, signatures.length > 1 ? both : stuck)
  const later = storeRun('later', { ...examplePlan, clients: 2 })
  const example = { mode: 'real', cause: '', run: 'first', plan: examplePlan, isShrunk: false, ...more } as const
  const sightings = [{ ...withoutHits({ campaign: 'test', runs: 22 }, 'new'), hits: 1 }]
  const recent = [{ mode: 'real', cause: '', run: 'later' } as const]
  storeFindings(
    root,
    signatures.map((signature) => ({
      signature,
      outcome: failureNamed({ signature }).outcome,
      sightings,
      example,
      recent,
    })),
  )
  return { first, later }
}

function replay(dir: string, letters: string, codeFingerprint = 'buggy'): void {
  const [run, named] = [readWithoutHistory(dir), wantedNamed(stall)]
  const planned = { id: '1', mode: 'real', group: '', plan: run.plan } as const
  const tries = [...letters].map((letter) => finishedRun(planned, outcomes[letter]!, { seconds: 1, codeFingerprint }))
  const sought = soughtIn(run.plan, run.outcome!, root, named)!
  storeReplays(root, { run, sought, reproducer: reproducerOfRun(root, run, named) }, tries)
}

/** What `verify` finds. */
function rateOf(signature: string): string {
  const { rate } = ratesOf(root, reproducerGiven(root, signature))
  expect(readFindings(root).find((each) => each.signature === signature)?.example.rate).toEqual(rate)
  return rate ? `${rate.hits} of ${rate.tries}` : 'unknown'
}

test.each<[string, string[], string]>([
  ['count their hits', ['buggy FFFF'], '4 of 4'],
  ['count their misses with the code that failed', ['buggy ppp', 'buggy FF'], '2 of 5'],
  ['count misses without any hit', ['buggy ppp'], '0 of 3'],
  ['of an edit that passes do not count', ['buggy FF', 'fixed ppp'], '2 of 2'],
  ['of an edit that fails count, also later ones', ['edited Fp', 'edited pp'], '1 of 4'],
  ['of idle edits count once the bug shows again', ['one p', 'two p', 'three F'], '1 of 3'],
])('replays %s', (_title, commands, rate) => {
  const { first } = storeWith([stall])
  for (const [code, letters] of commands.map((each) => each.split(' '))) replay(first, letters!, code)
  expect(rateOf(stall)).toBe(rate)
})

test('replays measure each finding whose reproducer has their plan', () => {
  replay(storeWith([stall, rule]).first, 'BBFp')
  expect([rateOf(stall), rateOf(rule)]).toEqual(['3 of 4', '2 of 4'])
})

test('a later failure that repeats becomes the reproducer, without the hit that chose it, and the old plan stays', () => {
  replay(storeWith([stall]).later, 'FFFF')
  const { otherPlans, plan } = reproducerGiven(root, stall)
  expect([rateOf(stall), plan.clients, otherPlans]).toEqual(['3 of 3', 2, [examplePlan]])
})

test.each<[string, Partial<Example>, string, string]>([
  ['has a rate', { rate: { hits: 2, tries: 3 } }, 'FFFF', '2 of 3'],
  ['is shrunk', { isShrunk: true }, 'FFFF', 'unknown'],
  ['is no worse than a plan with one hit', {}, 'Fppp', 'unknown'],
])('the replays of another plan say nothing about a reproducer that %s', (_title, example, letters, rate) => {
  replay(storeWith([stall], example).later, letters)
  expect([rateOf(stall), reproducerGiven(root, stall).plan]).toEqual([rate, examplePlan])
})
