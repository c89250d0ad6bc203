import { mkdirSync, mkdtempSync, realpathSync, renameSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { storeFindings } from '../../../results/findings/findings.fixture.ts'
import { readFindings } from '../../../results/findings/store.ts'
import { readReproducer } from '../../investigate/verify/reproducer-file.ts'
import { sharedProcess } from '../../tests/fixtures/launch.ts'

const dir = realpathSync(mkdtempSync(join(tmpdir(), 'faultline-verify-')))
afterAll(() => rmSync(dir, { recursive: true }))

test('a simulated finding is verified, saved, and accepted by other commands', {
  tags: ['slow'],
  timeout: 600_000,
}, async () => {
  const cwd = join(dir, 'project')
  mkdirSync(cwd)
  let shell = sharedProcess(cwd)
  onTestFinished(() => shell.end())
  const typed = async (words: string): Promise<unknown[]> => {
    const { code, out, err } = await shell.typed(...words.split(' '))
    return [code, `${out}\n${err}`]
  }
  const said = (exitCode: number, text: RegExp): unknown[] => [exitCode, expect.stringMatching(text)]
  const bug = '--bug follower-local-read --faults none --time 2 --with rate=100 --with keys=1 --with anyReads=0.6'
  const finding = 'raft-kv/illegal/stale-read'
  expect(await typed(`simulate --plain ${bug} --first-seed v6-1 --runs 1 --jobs 1`)).toEqual(
    said(1, /^new +raft-kv\/illegal\/stale-read/m),
  )

  expect(await typed(`save ${finding} bug.yaml`)).toEqual(said(254, /has not failed again yet/))
  expect(await typed(`verify ${finding}`)).toEqual(
    said(1, /^still failing: .+\n {2}Fix .+\n +before +now\n {2}stale read.* seen +4 of \d+$/m),
  )
  expect(await typed(`verify ${finding} --set bug= --for 0s`)).toEqual(said(2, /^undecided: /m))
  expect(await typed(`verify ${finding} --set bug=`)).toEqual(said(0, /^fixed: .*^ {2}npx faultline test raft-kv$/ms))
  const printed = async (words: string): Promise<unknown> => JSON.parse((await shell.typed(...words.split(' '))).out)
  expect(await printed(`verify ${finding} --set bug= --for 0s --json`)).toMatchObject({
    finding: `${finding}-from-follower`,
    answer: 'undecided',
    exitCode: 2,
    text: expect.stringMatching(/^undecided: /),
    next: [{ command: expect.stringContaining('npx faultline ') }],
  })
  expect(await printed('verify --json')).toMatchObject({
    exitCode: 1,
    findings: [{ finding: `${finding}-from-follower`, answer: 'still failing' }],
  })
  expect(await typed(`replay ${finding} --set bug=`)).toEqual(said(0, /npx faultline verify \S+ --set bug=$/m))
  expect(await typed(`replay ${finding}`)).toEqual(said(1, /^identical: /))
  expect(await typed(`check ${finding}`)).toEqual(said(1, /stale read/i))

  expect(await typed(`save ${finding} test/bug.yaml --set bug=`)).toEqual(said(0, /^wrote test\/bug\.yaml/))
  renameSync(join(cwd, 'test'), join(dir, 'moved'))
  shell.end()
  shell = sharedProcess(join(dir, 'moved'))
  expect(await typed('verify bug.yaml')).toEqual(said(0, /^fixed: /m))
})

test('a run without a rate is saved with the reproducer that verify would use', { tags: ['slow'] }, async () => {
  const cwd = mkdtempSync(join(dir, 'unmeasured-'))
  const shell = sharedProcess(cwd)
  onTestFinished(() => shell.end())
  const typed = (words: string) => shell.typed(...words.split(' '))
  const bug = '--plain --bug follower-local-read --faults none --with rate=100 --with keys=1 --with anyReads=0.6'
  await typed(`simulate ${bug} --time 3 --seed v6-1`)
  const root = join(cwd, 'results/runs')
  const unmeasured = '20200101-000000-earlier'
  renameSync(realpathSync(join(root, 'latest')), join(root, unmeasured))
  await typed(`simulate ${bug} --time 2 --seed v6-2`)
  expect(await typed(`save ${unmeasured} bug.yaml`)).toMatchObject({ code: 254 })

  await typed('shrink latest --for 5m')
  expect(await typed(`save ${unmeasured} bug.yaml`)).toMatchObject({ code: 0 })
  const finding = readFindings(root)[0]!
  const { example, sightings, signature } = finding
  const { otherPlans, plan, rate } = readReproducer(join(cwd, 'bug.yaml'))
  expect([plan.seed, rate]).toEqual([example.plan?.seed, example.rate])
  expect(otherPlans).toContainEqual(expect.objectContaining({ durationMs: 3000 }))

  // A campaign has listed the run under a stale read with another role, and that finding has been fixed.
  storeFindings(root, [
    {
      ...finding,
      signature: 'raft-kv/illegal/stale-read-from-deposed-leader',
      otherRuns: { [signature]: unmeasured },
      sightings: [...sightings, { ...sightings[0]!, campaign: 'verify', status: 'gone', hits: 0, isFromCommand: true }],
    },
  ])
  expect(await typed(`save ${signature} listed.yaml`)).toMatchObject({ code: 0 })
  expect(readReproducer(join(cwd, 'listed.yaml')).rate).toEqual(example.rate)
})
