import { rmSync } from 'node:fs'
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { UsageError } from '../../../cluster/base/usage.ts'
import { freshRoot, makeRun } from '../../../results/catalog/runs.fixture.ts'
import { storeFindings } from '../../../results/findings/findings.fixture.ts'
import { readFindings } from '../../../results/findings/store.ts'
import { writeOutcome } from '../../../results/headline/outcome-file.ts'
import { crashNamed, failedWith } from '../../../results/store/examples.fixture.ts'
import { readWithoutHistory } from '../../../results/store/store.ts'
import { reportCommand } from '../results/report.ts'
import { otherForms, shrinkCommand } from './shrink.ts'

const root = freshRoot()
beforeAll(() => {
  const stored = makeRun(root, { name: 'twice', outcome: 'node-crash' })
  const failures = ['SIGSEGV', 'SIGABRT'].map((name) => crashNamed(name, 1))
  writeOutcome(stored.dir, failedWith(readWithoutHistory(stored.dir).outcome, ...failures))
})
afterEach(() => vi.restoreAllMocks())
afterAll(() => rmSync(root, { recursive: true }))

/** No real try fits into one second. */
function shrink(...words: string[]) {
  return shrinkCommand().parseAsync(['twice', ...words, '--for', '1s', '--root', root], { from: 'user' })
}

test('--finding aims at a failure that is not in the headline, which is then stored as a finding', async () => {
  const log = vi.spyOn(console, 'log').mockImplementation(() => {})
  await shrink('--finding', 'raft-kv/node-crash/sigabrt')
  expect(log.mock.lastCall?.[0]).toMatch(
    /^No failure rate was measured.*\nraft-kv\/node-crash\/sigabrt: .*\n {2}before .*\n {2}after +unchanged/,
  )
  expect(readFindings(root)).toMatchObject([
    { signature: 'raft-kv/node-crash/sigabrt', example: { run: 'twice' }, sightings: [{ isFromCommand: true }] },
  ])
})

test('the report of a finding is headed by its failure, and still lists the others', async () => {
  const log = vi.spyOn(console, 'log').mockImplementation(() => {})
  await shrink('--finding', 'raft-kv/node-crash/sigabrt')
  await reportCommand().parseAsync(['raft-kv/node-crash/sigabrt', '--root', root], { from: 'user' })
  process.exitCode = undefined
  expect(log.mock.lastCall?.[0].match(/(?<=n1 exited unexpectedly \()\w+/g)).toEqual(['SIGABRT', 'SIGSEGV'])
})

test('a name that is no failure of the run is refused with those that are', async () => {
  await expect(shrink('--finding', 'raft-kv/stuck')).rejects.toSatisfy(
    (error) =>
      error instanceof UsageError &&
      error.usage.expected === 'one of raft-kv/node-crash/sigsegv, raft-kv/node-crash/sigabrt',
  )
})

test('a rate says how many of its failures had another name', () => {
  const [lost, stale] = ['kv/illegal/missing-write', 'kv/illegal/stale-read']
  const hit = (...names: string[]) =>
    ({ seed: '', isHit: true, failures: names.map((signature) => ({ signature })) }) as const
  expect(otherForms(lost, [hit(lost), hit(stale, lost)])).toEqual([])
  expect(otherForms(lost, [hit(lost), hit(stale), hit(stale)])).toEqual([
    `2 of these had only a failure that may be the same bug: ${stale}`,
  ])
})

test.each([
  ['raft-kv/illegal/stale-read', 'own'],
  ['raft-kv/stuck', 'listed'],
])('%s keeps its name and its run %s, although that shows another form of it', async (name, run) => {
  const log = vi.spyOn(console, 'log').mockImplementation(() => {})
  const own = freshRoot()
  onTestFinished(() => rmSync(own, { recursive: true }))
  for (const each of ['own', 'listed']) makeRun(own, { name: each, outcome: 'node-crash' })
  const signature = 'raft-kv/illegal/stale-read'
  const example = { mode: 'real', cause: '', run: 'own' } as const
  storeFindings(own, [
    { signature, outcome: 'illegal', sightings: [], example, otherRuns: { 'raft-kv/stuck': 'listed' } },
  ])
  await shrinkCommand().parseAsync([name, '--for', '1s', '--root', own], { from: 'user' })
  expect(log.mock.calls.join('\n')).toMatch(RegExp(`^${name}: .*reproducer +${own}/${run}$`, 'ms'))
  if (run === 'own') expect(readFindings(own)).toMatchObject([{ signature }])
})
