import { expect, test } from 'vitest'
import { migratedFindingRow, migratedRun } from '../store/migrations/campaign.ts'
import { defaultRoot } from '../store/run.ts'
import { findingTitle, nextSteps } from './advice.ts'
import { failureNamed } from './signatures.ts'

const system = { name: './store.yaml', setOptions: {} }

test.each([
  ['illegal/stale-read-from-deposed-leader', 'Stale read on key k19', 'Stale read from a deposed leader'],
  ['illegal/stale-read/fixed-2', 'Non-monotonic read on key k1', 'Stale read'],
  ['illegal/missing-write-after-power-cut', 'Lost writes: 3 of 9 appends', 'Missing write after a power cut'],
  ['illegal/election-safety', 'Lost write on key k2', 'Broken Raft invariant: election safety'],
  ['illegal/member-vanished', 'Lost write on key k2', 'Broken membership invariant: member vanished'],
  ['illegal/g-nonadjacent', 'G-nonadjacent in at least 4 transactions', 'G-nonadjacent'],
  ['illegal/no-order', 'No valid order on key k3', 'No valid order'],
  ['node-crash/rangeerror-in-load', 'Node crash: n1, n3 with RangeError in load', 'Node crash: RangeError in load'],
  ['node-crash/exit-2', 'Node crash: n1', 'Node crash: exit 2'],
  ['stuck', 'No recovery: n2 is behind', 'No recovery'],
  ['harness', 'The system did not start', 'The system did not start'],
])('the title of %s from an older release names its cause', (name, title, expected) => {
  const signature = `store/${name}`
  const stored = {
    id: '1',
    group: '',
    seconds: 1,
    cause: '',
    signature,
    outcome: failureNamed({ signature }).outcome,
    title,
  }
  expect(findingTitle({ ...migratedRun(stored), signature })).toBe(expected)
})

test.each([
  ['illegal/split-brain-tso', 'split-brain TSO', 'Split-brain TSO'],
  ['node-crash/sigsegv', 'SIGSEGV', 'Node crash: SIGSEGV'],
])('the title of %s does not depend on the wording of its run', (name, problemName, expected) => {
  const signature = `store/${name}`
  const { outcome } = failureNamed({ signature })
  expect(findingTitle({ signature, outcome, title: 'A title with other words', problemName })).toBe(expected)
})

test.each([
  [{ dir: 'run', system }, ['test', 'verify']],
  [{ dir: 'run' }, ['verify']],
  [{ dir: 'run', system, status: 'not seen' }, ['verify']],
  [{ dir: 'run', system, status: 'not seen', hasSameCode: true }, ['test', 'verify']],
  [{ dir: 'run', system, status: 'not seen', hasSameCode: true, lacksRate: true }, ['test', 'verify', 'issue']],
  [{ dir: 'run', status: 'gone' }, ['save']],
  [{ dir: 'run', outcome: 'harness' }, ['replay']],
  [{ repeat: 'npx faultline simulate --seed 1' }, ['simulate']],
  [{}, []],
] as const)('a finding with %j leads to %j', (fields, commands) => {
  const steps = nextSteps({ signature: 'store/stuck', outcome: 'stuck', status: 'new', ...fields }, defaultRoot)
  expect(steps.map(({ command }) => command.split(' ')[2])).toEqual(commands)
})

test('the advised test has the bug, the options and the root of the failure', () => {
  const failed = { name: 'raft-kv', bug: 'no-sync', setOptions: { flags: '-a -b' } }
  const finding = { signature: 'raft-kv/stuck', outcome: 'stuck', status: 'new', dir: 'run', system: failed } as const
  expect(nextSteps(finding, 'my runs')[0]?.command).toBe(
    "npx faultline test raft-kv --bug no-sync --set 'flags=-a -b' --root 'my runs'",
  )
})

test('a finding whose rate an older release has measured counts as shrunk', () => {
  const seen = { campaign: 'night', status: 'new', hits: 1, runs: 1, groups: {}, bugs: {}, workloads: [] } as const
  const row = { ...seen, signature: 'store/stuck', outcome: 'stuck', title: '', cause: '', since: 'night' } as const
  expect(migratedFindingRow({ ...row, rate: { hits: 1, tries: 2 } })).toMatchObject({ isShrunk: true })
})
