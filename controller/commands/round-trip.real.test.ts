/** Each command accepts the runs that faultline has stored, and prints only commands and flags that exist. */
import { cpSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { launch, sharedProcess } from '../tests/fixtures/launch.ts'
import { mistakesIn, printedCommands, wordsOf } from '../tests/fixtures/printed-commands.ts'

// Printed paths need quotes in this directory.
const cwd = mkdtempSync(join(tmpdir(), 'faultline round trip '))
afterAll(() => rmSync(cwd, { recursive: true }))

test('the check of printed commands finds wrong ones', { tags: ['long'] }, async () => {
  const text = 'try:  --faults kill\nRun npx faultline shrink a b. Or `run --nodes x`, `mend --all` or `run --nodes 3`.'
  expect((await mistakesIn(text, 'replay')).map((mistake) => mistake.split(':')[0])).toEqual([
    'shrink a b',
    'run --nodes x',
    'mend --all',
    'replay has no --faults',
  ])
})

describe('the command line', { tags: ['long'] }, () => {
  let shared: ReturnType<typeof sharedProcess>
  beforeAll(() => {
    cpSync(join(import.meta.dirname, '../tests/fixtures/stores'), cwd, { recursive: true })
    shared = sharedProcess(cwd)
    return shared.end
  })

  /** Runs a command, checks its exit code and its suggestions, and returns its output. */
  async function typed(line: string, root: string, ...codes: readonly number[]): Promise<string> {
    const words = wordsOf(line)
    const { code, out, err } = await shared.typed(...words, '--root', root)
    const text = `${out}\n${err}`
    expect(codes, `${line}\n${text}`).toContain(code)
    expect(await mistakesIn(text, words[0]!), text).toEqual([])
    return text
  }

  const builtIn = 'simulate --bug follower-local-read --workload register --time 3'
  const forgetful = (file: string) =>
    `simulate --system ${file} --faults clock:fast,kill --time 4 --fault-length 0.5 --calm 0.5 --clients 2 --with rate=10 --seed v6-plain-2`

  test.each([
    `${builtIn} --seed 1 --fail-fast`,
    `${builtIn} --seed v6-1 --nodes 3`,
    'simulate --system stale-replica --time 2 --faults none --seed v6-plain-3',
    forgetful('forgetful.yaml'),
  ])('accepts the run of `%s`, and its reproducer', async (line) => {
    const root = mkdtempSync(join(cwd, 'runs '))
    await typed(line, root, 1)
    const run = `'${realpathSync(join(root, 'latest'))}'`
    expect(await typed(`replay ${run}`, root, 1)).toMatch(/^identical: /m)
    await typed(`simulate --plan ${run}/plan.json`, root, 1)
    await typed(`issue ${run}`, root, 0)
    expect(await typed(`verify ${run}`, root, 1)).toMatch(/^still failing: /m)
    await typed(`save ${run} saved.yaml`, root, 0)
    await typed('verify saved.yaml', root, 1)
    const [finding] = (await typed(`shrink ${run} --for 0.5s`, root, 0)).match(/^\S+\/\S+(?=: )/m) ?? []
    expect(await typed(`replay ${finding}`, root, 1)).toMatch(/^identical: /m)
    await typed(`report ${finding}`, root, 1)
  })

  test('accepts a run on real processes', async () => {
    await typed('run --system stale-replica --nodes 3 --time 2 --faults none --seed 13 --quiet', 'real', 1)
    const run = `'${realpathSync(join(cwd, 'real/latest'))}'`
    await typed(`replay ${run} --times 1`, 'real', 1)
    await typed(`simulate --plan ${run}/plan.json`, 'real', 1)
    await typed(`issue ${run}`, 'real', 0)
    await typed(`save ${run} saved.yaml`, 'real', 0)
    await typed('verify saved.yaml --jobs 1', 'real', 1)
    expect(await typed(`shrink ${run} --for 1s`, 'real', 0)).toMatch(
      /^No failure rate was measured.* before you fix.*fails +at an unknown rate/ms,
    )
  })

  test('names a changed store as the cause, and suggests no flag of another command', async () => {
    const definition = readFileSync(join(cwd, 'forgetful.yaml'), 'utf8').replace('forgetful', 'changed')
    writeFileSync(join(cwd, 'changed.yaml'), definition)
    const program = readFileSync(join(cwd, 'forgetful.mjs'), 'utf8')
    writeFileSync(join(cwd, 'changed.mjs'), program)
    await typed(forgetful('changed.yaml'), 'changed', 1)

    const files = `{
      set: (key, value) => fs.writeFileSync(key, String(value)),
      get: (key) => (fs.existsSync(key) ? Number(fs.readFileSync(key)) : undefined),
    }`
    writeFileSync(join(cwd, 'changed.mjs'), `import fs from 'node:fs'\n${program.replace('new Map()', files)}`)
    // A new process loads the changed files.
    const refusalOf = async (name: string) => (await launch([name, 'latest', '--root', 'changed'], { cwd })).stderr
    const ofShrink = await refusalOf('shrink')
    expect(ofShrink).toContain('The store or its definition may have changed since the run')
    expect(printedCommands(ofShrink)).toEqual([['verify', 'latest', '--root', 'changed']])

    writeFileSync(join(cwd, 'changed.yaml'), definition.replace('write:', 'append:'))
    const ofVerify = await refusalOf('verify')
    expect(ofVerify).toMatch(/^given: .*write/)
    expect(await mistakesIn(ofVerify, 'verify')).toEqual([])
  })

  test('says how to continue a simulation whose time is up', async () => {
    const text = await typed('simulate --for 0s --jobs 1 --time 3 --nodes 3 --faults kill', 'timed/runs', 0)
    expect(text).toContain('later seeds were not run; continue with --first-seed v6-2')
  })
})
