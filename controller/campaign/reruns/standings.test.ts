import { expect, test } from 'vitest'
import { withoutHits } from '../../../results/findings/findings.ts'
import { knownIssue } from '../../../results/findings/known-issues.ts'
import { validRun } from '../../../results/store/examples.fixture.ts'
import { codeFingerprintOf } from '../../run/code-fingerprint.ts'
import { standingOf } from './standings.ts'

const [own, known, other] = ['x/illegal/missing-write', 'x/invariant/election-safety', 'x/node-crash/boom']
const { plan } = validRun()

function findingOf(signature: string, hits: number) {
  const sightings = [{ ...withoutHits({ campaign: 'now', runs: 1 }, 'known'), hits, workloads: ['register'] }]
  const issue = signature === known && { issue: knownIssue('7', sightings) }
  return { signature, outcome: signature.split('/')[1], sightings, example: { mode: 'sim', cause: '' }, ...issue }
}

/** `valid`, `vacuous`, or the signature of a failure and those of its symptoms. */
function runOf([result = '', ...explains]: readonly string[]) {
  const outcome = result.split('/')[1] ?? result
  const failures = result.includes('/') ? [{ signature: result, outcome, explains }] : []
  return { id: '1', group: 'register', workload: 'register', outcome, cause: 'why', failures }
}

test.each<[string, string[][], boolean, string]>([
  ['its plan passes', [['valid']], true, 'passes'],
  ['its plan passes on unchanged code', [['valid']], false, 'same code'],
  ['its plan fails again', [[own]], true, 'fails'],
  ['its plan fails in another way', [[other]], true, 'other failure'],
  ['it is a symptom of another failure', [[other, own]], true, 'fails'],
  ['its test misses its aim', [['missed']], true, 'not reached'],
  ['its test reaches its aim with a further seed', [['missed'], ['valid']], true, 'passes'],
  ['its plan has no effect', [['vacuous']], true, 'not reached'],
  ['the checker gives up on its plan', [['x/unknown']], true, 'not reached'],
  ['another failure came first', [], true, 'not reached'],
  ['its plan shows only a known issue', [[known]], true, 'passes'],
  ['its plan shows only a known issue on unchanged code', [[known]], false, 'same code'],
  ['it is a symptom of a known issue', [[known, own]], true, 'known issue'],
])('the standing of a finding if %s', (_title, reruns, isEdited, status) => {
  expect(standingAfter(reruns, isEdited).status).toBe(status)
})

test.each([
  [true, 'still fails'],
  [false, 'still fails, and the store is unchanged since it last failed'],
])('a finding that fails again says whether the store was edited: %s', (isEdited, text) => {
  expect(standingAfter([[own]], isEdited)).toMatchObject({ status: 'fails', text })
})

test('a finding whose old plan passes does not "still fail" if a new plan has its symptom', () => {
  expect(standingAfter([['valid'], [own]], true)).toMatchObject({
    status: 'fails',
    text: 'did not occur in its old plan, but a new seed fails with the same symptom',
  })
})

test('a pass names the edits of the definition that can hide the failure, and no harmless one', () => {
  const standing = standingAfter([['valid']], true, { surelyFailed: 'old', summary: 'old' })
  expect(standing).toMatchObject({ status: 'passes', hiddenBy: ['surelyFailed'] })
  expect(standing.text).toBe(
    'passes now, in 1 run, but the edit of surelyFailed can hide the bug, unless that edit made the test stricter',
  )
  expect(standingAfter([['valid']], true, { summary: 'old' })).not.toHaveProperty('hiddenBy')
})

/** `definition` has the hashes of the fields with which the finding failed last. */
function standingAfter(reruns: readonly string[][], isEdited: boolean, definition?: Record<string, string>) {
  const finding = findingOf(own, 0)
  const codeFingerprint = isEdited ? 'old' : codeFingerprintOf(plan.system, 'sim')
  const target = {
    finding,
    reproducer: { finding, mode: 'sim', plan, definition },
    failed: { system: plan.system, codeFingerprint },
  }
  const done = reruns.map((each, at) => ({
    kind: at === 0 ? 'stored plan' : 'new seed',
    owners: [target],
    finished: { run: runOf(each), outcome: {} },
    missed: ['vacuous', 'x/unknown', 'missed'].includes(each[0]!) ? 'why' : undefined,
    // A known issue does not count as a failure of the rerun.
    outcome: [known, 'missed'].includes(each[0]!) ? 'valid' : runOf(each).outcome,
  }))
  const seen = reruns.flatMap(([name = '']) => ([own, known, other].includes(name) ? findingOf(name, 1) : []))
  const results = { findings: () => seen, setAside: () => undefined }
  return standingOf(target as never, done as never, results as never)
}
