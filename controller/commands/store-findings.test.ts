import { rmSync } from 'node:fs'
import { expect, onTestFinished, test } from 'vitest'
import { freshRoot } from '../../results/catalog/runs.fixture.ts'
import type { Finding } from '../../results/findings/finding.ts'
import { storeFindings } from '../../results/findings/findings.fixture.ts'
import { statusOf } from '../../results/findings/findings.ts'
import { readFindings } from '../../results/findings/store.ts'
import { validRun } from '../../results/store/examples.fixture.ts'
import { type Reproducer, reproducerOfFinding } from '../investigate/verify/reproducer.ts'
import { storeAnswer } from './store-findings.ts'

const { plan } = validRun()
const finding: Finding = {
  signature: 'x/stuck',
  outcome: 'stuck',
  sightings: [{ campaign: 'a', status: 'new', hits: 1, runs: 1, groups: {}, workloads: [], bugs: {} }],
  example: { mode: 'sim', cause: '', plan },
}
const fixed = { answer: 'fixed', changes: {} } as const

test.each<[string, string, Parameters<typeof storeAnswer>[2][], Partial<Reproducer>]>([
  ['a proved fix', 'gone', [fixed], {}],
  ['a proof and then a failure', 'new', [fixed, { ...fixed, answer: 'still failing' }], {}],
  ['no answer', 'new', [{ ...fixed, answer: 'undecided' }], {}],
  ['a proof with other options', 'new', [{ ...fixed, changes: { bug: '' } }], {}],
  ['a proof for another of its runs', 'new', [fixed], { plan: { ...plan, seed: 'other' } }],
])('after %s, a finding is %s', (_title, status, answers, changed) => {
  const root = freshRoot()
  onTestFinished(() => rmSync(root, { recursive: true }))
  storeFindings(root, [finding])
  for (const answer of answers) storeAnswer(root, [{ ...reproducerOfFinding(root, finding)!, ...changed }], answer)
  expect(readFindings(root).map(statusOf)).toEqual([status])
})
