import { appendFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { freshRoot } from '../../../results/catalog/runs.fixture.ts'
import type { Example } from '../../../results/findings/finding.ts'
import { storeFindings } from '../../../results/findings/findings.fixture.ts'
import { withoutHits } from '../../../results/findings/findings.ts'
import { readFindings } from '../../../results/findings/store.ts'
import { examplePlan as plan } from '../../../results/store/examples.fixture.ts'
import { reproducerOfFinding } from '../verify/reproducer.ts'
import { storeRates } from '../verify/stored-rates.ts'
import { append, readLedger, triesFile } from './ledger.ts'
import { idOf } from './rated-plan.ts'
import { newSeedPrefix, ratedTriesIn, ratesOf, shownForm, storeMeasurement } from './rates.ts'
import { hitsOf } from './totals.ts'
import { enter, storeTries } from './tries.ts'

let root = ''
beforeEach(() => {
  root = freshRoot()
})
afterEach(() => rmSync(root, { recursive: true }))

const [signature, other] = ['raft-kv/stuck', 'raft-kv/invariant/election-safety']
const stored = () => readFindings(root)[0]!
const reproducer = () => reproducerOfFinding(root, stored())!

function storeWith(example: Partial<Example>): void {
  const sightings = [{ ...withoutHits({ campaign: 'first', runs: 1 }, 'new'), hits: 1 }]
  storeFindings(root, [
    { signature, outcome: 'stuck', sightings, example: { mode: 'real', cause: '', plan, ...example } },
  ])
}

/** One letter for each try: `F` failed, `p` passed. */
function triesOf(letters: string, name = signature) {
  return [...letters].map((letter, at) => ({
    seed: `seed-${at}`,
    outcome: 'valid' as const,
    seconds: 1,
    failures: letter === 'F' ? [{ signature: name }] : [],
  }))
}

function measure(letters: string) {
  const { keepsSeed } = reproducer()
  const { rate } = storeMeasurement(root, { finding: stored(), mode: 'real', plan, keepsSeed }, triesOf(letters))
  storeRates(root)
  expect([stored().example.rate, ratesOf(root, reproducer()).rate]).toEqual([rate, rate])
  return rate
}

function verified(letters: string, name = signature): void {
  const tries = triesOf(letters, name).map((each) => {
    const result = each.failures[0]?.signature === signature ? 'failed' : 'passed'
    return { ...each, call: letters, codeFingerprint: 'same', code: 'current', purpose: 'test', result } as const
  })
  enter(root, reproducer())
  storeTries(root, reproducer(), tries)
  storeRates(root)
}

test('new tries join the totals of an older release, which count once', () => {
  storeWith({ rate: { hits: 2, tries: 2 }, secondsPerFailure: 1 })
  expect(measure('pppp')).toEqual({ hits: 2, tries: 6 })
  expect(measure('Fpp')).toEqual({ hits: 3, tries: 9 })
  expect(stored().example.secondsPerFailure).toBe(3)
})

test('a lucky rate does not survive a measurement that contradicts it', () => {
  storeWith({ rate: { hits: 2, tries: 2 } })
  expect(measure('F'.padEnd(20, 'p'))).toEqual({ hits: 1, tries: 20 })
})

test('a finding keeps its rate if the ledger is lost', () => {
  storeWith({})
  measure('FFp')
  rmSync(join(root, triesFile))
  expect(measure('F')).toEqual({ hits: 3, tries: 4 })
})

test('the tries of verify join the rate once one has failed, and keep their reproducer', () => {
  storeWith({})
  const id = idOf(reproducer())
  verified('pp')
  expect(stored().example.rate).toBeUndefined()
  verified('FF')
  expect(stored().example).toMatchObject({ rate: { hits: 2, tries: 4 }, isShrunk: false })
  expect([idOf(reproducer()), ratesOf(root, reproducer()).rate]).toEqual([id, { hits: 2, tries: 4 }])
})

test('the tries that a stored line shares with a second failure measure it, without the hit that chose its plan', () => {
  storeWith({})
  verified('FpFF', other)
  const second = { finding: { signature: other, sightings: [] }, mode: 'real', plan, keepsSeed: false } as const
  append(root, [{ type: 'sharing', reproducer: idOf(second), from: { call: 'FpFF', reproducer: idOf(reproducer()) } }])
  expect(ratesOf(root, second).rate).toEqual({ hits: 2, tries: 3 })
})

test('each measurement has its own seeds', () => {
  storeWith({})
  const prefixes = [newSeedPrefix(root, signature), measure('F') && newSeedPrefix(root, signature)]
  expect(prefixes).toEqual(['try', 'try.2'])
})

test.each([
  [2, signature, signature, 6],
  [2, other, signature, 2],
  [2, undefined, signature, 6],
  [1, other, other, 5],
  [0, other, other, 6],
])('if %i of six hits are named, and the others %s, a bisection looks for %s with %i', (named, form, shown, hits) => {
  storeWith({ rate: { hits: 6, tries: 6 } })
  const failedTries = [...hitsOf({ hits: named, tries: 6 }, signature), ...hitsOf({ hits: 6 - named, tries: 6 }, form)]
  const rated = ratedTriesIn(root, { ...reproducer(), failedTries })
  expect(shownForm(rated, signature)).toEqual({ signature: shown, rate: { hits, tries: 6 } })
})

test.each([
  ['{"faultline-tries":2}', 'which has version 2'],
  ['{"faultline-tries":1,"type":"try","result":"perhaps"}', 'whose field result is missing or wrong'],
  ['[]', 'which is no object'],
])('the line %s is refused', (line, problem) => {
  appendFileSync(join(root, triesFile), `\n${line}\n`)
  expect(() => readLedger(root)).toThrow(`line 2 of ${join(root, triesFile)}, ${problem}`)
})
