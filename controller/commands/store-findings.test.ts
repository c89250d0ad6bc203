import { rmSync } from 'node:fs'
import { expect, onTestFinished, test } from 'vitest'
import { freshRoot } from '../../results/catalog/runs.fixture.ts'
import type { Finding } from '../../results/findings/finding.ts'
import { storeFindings } from '../../results/findings/findings.fixture.ts'
import { statusOf } from '../../results/findings/findings.ts'
import { readFindings } from '../../results/findings/store.ts'
import { validRun } from '../../results/store/examples.fixture.ts'
import { type Reproducer, reproducerOfFinding } from '../investigate/verify/reproducer.ts'
import type { Verification } from '../investigate/verify/verify.ts'
import { storeVerification } from './store-findings.ts'

const { plan } = validRun()
const finding: Finding = {
  signature: 'x/stuck',
  outcome: 'stuck',
  sightings: [{ campaign: 'a', status: 'new', hits: 1, runs: 1, groups: {}, workloads: [], bugs: {} }],
  example: { mode: 'sim', cause: '', plan },
}
const fixed = { answer: 'fixed', changes: {}, others: new Map() } as const

test.each<[string, string, Partial<Verification>[], Partial<Reproducer>]>([
  ['a confirmed fix', 'gone', [fixed], {}],
  ['`fixed` and then a failure', 'new', [fixed, { ...fixed, answer: 'still failing' }], {}],
  ['no answer', 'new', [{ ...fixed, answer: 'undecided' }], {}],
  ['`fixed` with other options', 'new', [{ ...fixed, changes: { bug: '' } }], {}],
  ['`fixed` for another of its runs', 'new', [fixed], { plan: { ...plan, seed: 'other' } }],
])('after %s, a finding is %s', async (_title, status, answers, changed) => {
  const root = freshRoot()
  onTestFinished(() => rmSync(root, { recursive: true }))
  storeFindings(root, [finding])
  for (const answer of answers)
    await storeVerification(root, { ...reproducerOfFinding(root, finding)!, ...changed }, answer as Verification)
  expect(readFindings(root).map(statusOf)).toEqual([status])
})
