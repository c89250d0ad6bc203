import { expect, test } from 'vitest'
import type { Plan } from '../../nemesis/plan/plan.ts'
import { validRun } from '../store/examples.fixture.ts'
import type { Example } from './finding.ts'
import { isBetter, isPoor } from './reproducers.ts'
import { exampleText, type FindingRow } from './rows.ts'

/** A reproducer that failed in all its tries. */
function failing(tries: number, secondsPerFailure: number, faults = 2): Example {
  const size = { faults, operations: 50, nodes: 3, clients: 5 }
  return { mode: 'real', cause: '', rate: { hits: tries, tries }, secondsPerFailure, size }
}

function unmeasured(faults: number, isShrunk: boolean): Example {
  return { mode: 'sim', cause: '', isShrunk, size: { faults, operations: 50, nodes: 3, clients: 5 } }
}

const experiments = [{ type: 'without', fault: 'partition', hits: 0, tries: 2 }] as const

test.each<[string, Example, Example]>([
  ['is quicker', failing(5, 7), failing(5, 9)],
  ['has failed five times, against one lucky try', failing(5, 7), failing(1, 5)],
  ['is a little slower, but explains the cause', { ...failing(5, 9), experiments }, failing(5, 7)],
  ['is a little slower, but has fewer faults', failing(5, 12, 1), failing(5, 11)],
  ['is much quicker than one that explains the cause', failing(5, 7), { ...failing(5, 30), experiments }],
  ['has a rate', failing(1, 60), { mode: 'real', cause: '' }],
  ['is slower, but fails often', failing(5, 60), { ...failing(1, 5), rate: { hits: 1, tries: 34 } }],
  ['is much slower, but has more than two hits', failing(5, 60), failing(2, 5)],
  ['is simulated', { ...failing(5, 60), mode: 'sim' }, failing(5, 7)],
  ['was shrunk by a search that had no time for a rate', unmeasured(2, true), unmeasured(31, false)],
  ['was shrunk further', unmeasured(7, true), unmeasured(11, true)],
])('a reproducer is better if it %s', (_title, better, worse) => {
  expect([isBetter(better, worse), isBetter(worse, better)]).toEqual([true, false])
})

test('a larger plan never replaces a smaller one, even if it fails more often', () => {
  const { plan } = validRun()
  const kill = { id: 'f1', fault: 'kill', target: { pick: 'one', draw: 0 }, begin: { atMs: 0 }, forMs: 100 }
  const small: Example = { mode: 'real', cause: '', plan: { ...plan, faults: [kill] } }
  const often = (changes: Partial<Plan>): Example => ({ ...failing(5, 7), plan: { ...small.plan!, ...changes } })
  const withSecond = (id: string) => ({ faults: [kill, { ...kill, id }] })
  const candidates = [withSecond('f1-2'), withSecond('f2'), { system: { ...plan.system, nodes: 9 } }].map(often)
  expect(candidates.map((each) => isBetter(each, small))).toEqual([true, false, false])
})

test('a reproducer is poor unless it is shrunk and fails often', () => {
  const good = failing(5, 7)
  const poor = [unmeasured(2, true), { ...good, isShrunk: false }, { ...good, rate: { hits: 3, tries: 100 } }]
  expect([good, ...poor].map(isPoor)).toEqual([false, true, true, true])
})

test('a whole run with a rate does not replace a run of the suite that failed after a few faults', () => {
  const { plan } = validRun()
  const [ofTest, ofNight] = [unmeasured(5, true), unmeasured(43, false)].map((each) => ({ ...each, plan }))
  const measured = { ...ofNight!, rate: { hits: 5, tries: 5 } }
  expect([isBetter(measured, ofTest!), isBetter(measured, { ...ofTest!, isShrunk: false })]).toEqual([false, false])
  expect(isBetter(measured, ofNight!)).toBe(true)
})

test('only a run as it was found is called "not shrunk"', () => {
  const row = { faults: 4, isShrunk: false } as FindingRow
  expect([exampleText(row), exampleText({ ...row, isReduced: true })]).toEqual(['4 faults, not shrunk', '4 faults'])
})
