import { expect, test } from 'vitest'
import type { Example } from '../../results/findings/finding.ts'
import { isBetter } from './store-findings.ts'

/** A reproducer that failed in all its tries. */
function failing(tries: number, secondsPerFailure: number, faults = 2): Example {
  const size = { faults, operations: 50, nodes: 3, clients: 5 }
  return { mode: 'real', cause: '', rate: { hits: tries, tries }, secondsPerFailure, size }
}

const experiments = [{ type: 'without', fault: 'partition', hits: 0, tries: 2 }] as const

test.each<[string, Example, Example]>([
  ['is quicker', failing(5, 7), failing(5, 9)],
  ['has failed five times, against one lucky try', failing(5, 7), failing(1, 5)],
  ['is a little slower, but explains the cause', { ...failing(5, 9), experiments }, failing(5, 7)],
  ['is a little slower, but has fewer faults', failing(5, 12, 1), failing(5, 11)],
  ['is much quicker than one that explains the cause', failing(5, 7), { ...failing(5, 30), experiments }],
  ['has a rate', failing(1, 60), { mode: 'real', cause: '' }],
])('a reproducer is better if it %s', (_title, better, worse) => {
  expect([isBetter(better, worse), isBetter(worse, better)]).toEqual([true, false])
})
