import { mkdirSync, mkdtempSync, realpathSync, renameSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, onTestFinished, test } from 'vitest'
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
    said(1, /^still failing: .+\n {2}Fix .*now +fails in \d+ of \d+ tries$/ms),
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
