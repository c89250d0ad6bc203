import { mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { quoted } from '../../../results/format/shell.ts'
import { preparedBisection, typedIn } from './bisect.fixture.ts'

test("the commands of a finding's page find its commit, and change no results", {
  tags: ['slow'],
  timeout: 600_000,
}, async () => {
  const cwd = realpathSync(mkdtempSync(join(tmpdir(), "faultline bisect's-")))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  const { commands, ids } = await preparedBisection(cwd, { commits: 7, firstBad: 2, broken: 3, rate: 1 })
  const results = async () => (await typedIn(cwd, 'find results -type f -exec cksum {} +')).stdout
  const before = await results()
  const { all } = await typedIn(cwd, commands)
  expect(all).toContain(`${ids[2]} is the first bad commit`)
  expect(all).toMatch(/^skip: .*SyntaxError/ms)
  expect(await results()).toBe(before)

  const exitCodeOf = async (command: string) => (await typedIn(cwd, command)).exitCode
  expect(await exitCodeOf('sh .git/bisect.sh false'), 'a failed build').toBe(125)
  expect(await exitCodeOf('sh .git/bisect.sh rm journal.yaml'), 'no definition').toBe(125)
  expect(await exitCodeOf('sed s/bisect-step/removed/ .git/bisect.sh | sh'), 'no faultline').toBe(255)

  const save = `npx faultline save journal/illegal/phantom .git/bisect.sh --root ../results/runs`
  const refused = await typedIn(cwd, `git worktree add -q linked; cd linked; ${save}`)
  expect(refused).toMatchObject({ exitCode: 254, all: expect.stringContaining('.git is a file') })
  expect(await exitCodeOf(`cd linked; ${refused.all.split('try:')[1]}`), 'the advice in a worktree').toBe(0)
})

describe('a store that is built, and older than its definition', { tags: ['slow'], timeout: 600_000 }, () => {
  let cwd = ''
  afterAll(() => rmSync(cwd, { recursive: true }))
  beforeAll(async () => {
    cwd = realpathSync(mkdtempSync(join(tmpdir(), 'faultline-bisect-')))
    const { ids } = await preparedBisection(cwd, { commits: 4, firstBad: 2, broken: -1, rate: 1 })
    const commits = ids.map(
      (id, at) => `git show ${id}:journal.mjs > source; git add source; git commit -qm built-${at}`,
    )
    const { all, exitCode } = await typedIn(
      cwd,
      `npx faultline save journal/illegal/phantom .git/bisect.sh
      git checkout -q --orphan built; git rm -qr --cached .; ${commits.join('\n')}
      git add journal.yaml; git commit -q --amend --no-edit`,
    )
    expect(exitCode, all).toBe(0)
  }, 600_000)

  const bisected = async (run: string, before = ':'): Promise<string> => {
    const start = `cp source journal.mjs; ${before}; git bisect start HEAD HEAD~3`
    return (await typedIn(cwd, `${start}; git bisect run ${run} || :; git bisect reset`)).all
  }
  const rightCommit = /is the first bad commit.*\n {4}built-2\n/s

  test('is bisected with a line of shell, even one that removes the script', async () => {
    const all = await bisected("./bisect.sh 'git clean -fdq && cp source journal.mjs'", 'cp .git/bisect.sh .')
    expect(all).toMatch(rightCommit)
    expect(all).toContain('tested with that of built')
    expect(all).not.toContain('warning')
  })

  test('has no commit blamed if its build does not run', { tags: ['long'] }, async () => {
    const all = await bisected('.git/bisect.sh true')
    expect(all).toMatch(/^warning: all steps have run the same journal\.mjs.*^stop: /ms)
    expect(all).not.toContain('first bad commit')
  })

  test.each([
    [
      'stops for an untracked module that a node loads',
      '"./unbuilt.mjs"',
      /^stop: each step was new.* git bisect new\./m,
    ],
    ['is not stopped by an untracked script that no node loads', '"node:fs"', /is the first new commit/],
  ])('%s', async (_title, imported, expected) => {
    const { all } = await typedIn(
      cwd,
      `echo > unbuilt.mjs; git checkout -q --detach; git show built:source > journal.mjs; echo 'import ${imported}' >> journal.mjs
      git add journal.mjs; for at in 1 2 3; do git commit -q --allow-empty -m tracked; done
      git bisect start --term-old=old --term-new=new HEAD HEAD~2; git bisect run .git/bisect.sh || :
      git bisect reset; git checkout -q built; rm unbuilt.mjs`,
    )
    expect(all).toMatch(expected)
  })

  test('has no commit blamed in another checkout', async () => {
    const all = await bisected('../.git/bisect.sh', 'git clone -q . other; cd other')
    expect(all).toMatch(/^stop: .* does not have the commit to test/m)
  })

  test('is bisected by a script of 0.7.0', async () => {
    const archive = join(import.meta.dirname, '../../tests/fixtures/released/977253b.tar.gz')
    const { stdout: released } = await typedIn(cwd, `tar -xzOf ${quoted(archive)} ./bisect.sh`)
    const reproducer = /<<'END_OF_REPRODUCER'.*^END_OF_REPRODUCER/ms
    const [own = ''] = reproducer.exec(readFileSync(join(cwd, '.git/bisect.sh'), 'utf8')) ?? []
    const source = (path: string): string => quoted(join(import.meta.dirname, '../../..', `${path}.ts`))
    const moved = released
      .replace(/^\S+ \S+\/dist\/(\S+)\.js/m, (_all, path) => `${quoted(process.execPath)} ${source(path)}`)
      .replace('/srv/store', quoted(cwd))
    writeFileSync(
      join(cwd, '.git/old.sh'),
      moved.replace(reproducer, () => own),
    )
    expect(await bisected('sh .git/old.sh cp source journal.mjs')).toMatch(rightCommit)

    writeFileSync(join(cwd, '.git/old.sh'), moved)
    const { all } = await typedIn(cwd, `sh .git/old.sh tar -xzf ${quoted(archive)} ./raft.yaml ./raft.mjs`)
    // Its seeds are random, so it may miss the bug.
    expect(all).toMatch(/^(bad:|good: no) raft\/illegal\/stale-read-from-deposed-leader/m)
  })
})
