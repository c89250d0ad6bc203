/** `verify` on simulated stores that have a second bug, or whose edit hides a failure instead of fixing it. */

import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, assert, expect, test } from 'vitest'
import { findingNamed } from '../../../results/findings/causes.ts'
import { statusOf } from '../../../results/findings/findings.ts'
import { readFindings, record } from '../../../results/findings/store.ts'
import { readWithoutHistory } from '../../../results/store/load.ts'
import { launch } from '../../tests/fixtures/launch.ts'
import { withoutFaults } from '../shrink/loop.ts'

const dir = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'faultline-many-bugs-')))
afterAll(() => fs.rmSync(dir, { recursive: true }))

const [slow, long] = ['slow', 'long'].map((tag) => ({ tags: [tag], timeout: 900_000 }))

function project(store: string, { fixesDraws = false } = {}) {
  const cwd = fs.mkdtempSync(join(dir, 'project-'))
  for (const file of [`${store}.mjs`, `${store}.yaml`])
    fs.cpSync(join(import.meta.dirname, '../../tests/fixtures/stores', file), join(cwd, file))
  const root = join(cwd, 'results/runs')
  let commands = 0
  return {
    root,
    async typed(words: string): Promise<unknown[]> {
      const options = { cwd, ...(fixesDraws && { draws: String(++commands) }) }
      const { exitCode, stdout, stderr } = await launch(words.split(' '), options)
      return [exitCode, `${stdout}${stderr}`.trimEnd()]
    },
    edit(extension: string, text: string, replacement: string): void {
      const file = join(cwd, `${store}.${extension}`)
      const source = fs.readFileSync(file, 'utf8')
      expect(source).toContain(text)
      fs.writeFileSync(file, source.replace(text, replacement))
    },
    statuses: () => readFindings(root).map((each) => `${each.signature} ${statusOf(each)}`),
  }
}

const said = (exitCode: number, text: RegExp): unknown[] => [exitCode, expect.stringMatching(text)]
const twoBugs =
  'simulate --system two-bugs.yaml --first-seed v6-1 --runs 1 --jobs 1 --faults kill --scenario none --time 6 --clients 2'
const [term, writes] = ['two-bugs/invariant/term-went-back', 'two-bugs/illegal/missing-write']
/** Tries have new seeds, and the finding takes the worse name once a client of one has seen its damage. */
const termOrWorse = 'two-bugs/(invariant|illegal)/term-went-back'

test('a fix beside a second bug is confirmed once that is a known issue, or fixed too', long, async () => {
  const { typed, edit, root, statuses } = project('two-bugs')
  expect(await typed(`${twoBugs} --workload register`)).toEqual(
    said(1, /kinds of failure: 1 finding, and .*\n {2}also +two-bugs\/illegal\/missing-write in 1 run; run \S+/s),
  )
  // A failure that is only listed under the finding has its own answer.
  expect(await typed(`verify ${writes} --for 10m`)).toEqual(
    said(1, new RegExp(`^still failing: ${writes}$.*^ +received +written +synced`, 'ms')),
  )

  edit('mjs', "keepsTerm === 'kept' && ", '')
  const beside = `^undecided: ${termOrWorse}\n.*other +${writes}: .*report ${writes}\\).*faultline test two-bugs.yaml$`
  expect(await typed(`verify ${term} --for 10m`)).toEqual(said(2, new RegExp(beside, 'ms')))
  const issues = join(root, '../../faultline-known-issues.yaml')
  fs.writeFileSync(issues, `${writes}: 1\ntwo-bugs/illegal/stale-read: 1\n`)
  expect(await typed(`verify ${term} --for 10m`)).toEqual(said(0, new RegExp(`^fixed: ${termOrWorse}$`, 'm')))
  expect(statuses()).toEqual(expect.arrayContaining([`${writes} new`, expect.stringMatching(`^${termOrWorse} gone$`)]))

  fs.rmSync(issues)
  edit('mjs', 'new Map()', "new Map(existsSync('data') ? JSON.parse(readFileSync('data', 'utf8')) : [])")
  edit(
    'mjs',
    '  response.end(JSON.stringify({ value',
    "  writeFileSync('new', JSON.stringify([...data]))\n  renameSync('new', 'data')\n$&",
  )
  expect(await typed('verify')).toEqual(said(0, new RegExp(`^fixed: ${writes}$`, 'm')))
})

test('verify repeats the newest run of a failure, even if its reproducer passes', long, async () => {
  const { typed, edit, root } = project('two-bugs')
  const finding = () => findingNamed(readFindings(root), writes)
  await typed(`${twoBugs} --workload register`)
  edit('mjs', "keepsTerm === 'kept' && ", '')
  await typed(`verify ${term} --for 10m`)
  await typed(`verify ${writes} --for 10m`)
  const first = finding()?.example
  assert(first?.plan && first.rate?.hits)

  // Without a kill, it passes like the reproducer of another bug with this name that has been fixed.
  const plan = withoutFaults({ plan: { ...first.plan, sweep: false } }).plan
  record(root, { type: 'outdated', signature: writes, example: { ...first, plan } })
  edit('mjs', '  const body =', '  // An edit.\n$&')
  await typed(`verify ${term} --for 10m`)
  expect(finding()).toMatchObject({ example: { plan }, recent: [{ run: expect.not.stringMatching(`^${first.run}$`) }] })
  // With its stored run, a try of this plan would count only if a kill took effect.
  const { run: _run, ...passing } = { ...first, plan }
  record(root, { type: 'outdated', signature: writes, example: passing })
  const [exitCode, text] = await typed(`verify ${writes} --for 10m`)
  expect([exitCode, text]).toEqual(said(1, /^still failing: /m))
  expect(text).not.toContain('nearby plans')
})

test('a failure that has moved gets another reproducer, and the old one still counts', long, async () => {
  // With other draws, the shrunk plan can keep as many requests as the first run.
  const { typed, edit, root } = project('two-bugs', { fixesDraws: true })
  await typed(`${twoBugs.replace('--time 6', '--time 3')} --workload register`)
  await typed(`shrink ${term} --for 10m`)
  fs.writeFileSync(join(root, '../../faultline-known-issues.yaml'), `${writes}: 1\ntwo-bugs/illegal/stale-read: 1\n`)
  // The small reproducer has few requests, and the run that was found first has many.
  edit('mjs', '  const body =', "  if (++served === 20) writeFileSync('busy', '', { flush: true })\n$&")
  edit('mjs', "let term = keepsTerm === 'kept'", "let served = 0\nlet term = !existsSync('busy')")
  expect(await typed(`verify ${term} --for 10m`)).toEqual(said(1, /^The reproducer of \S+term-went-back now passes/m))
  edit('mjs', "!existsSync('busy')", "existsSync('busy')")
  expect(await typed(`verify ${term} --for 10m`)).toEqual(said(1, /^still failing: /m))
})

test('another failure is stored with its trail, and all open findings are verified', slow, async () => {
  const { typed, edit, root } = project('two-bugs')
  await typed(`${twoBugs.replace('--time 6', '--time 3')} --workload register`)
  expect(await typed('verify')).toEqual(said(1, new RegExp(`^still failing: ${termOrWorse}$`, 'm')))
  edit('mjs', "keepsTerm === 'kept' && ", '')
  expect(await typed('verify --for 10m')).toEqual(
    said(1, new RegExp(`^undecided: ${termOrWorse}$.*^also found: ${writes} .report: `, 'ms')),
  )
  const run = join(root, findingNamed(readFindings(root), writes)!.example.run!)
  expect(readWithoutHistory(run)).toMatchObject({
    outcome: { failures: [{ origin: { clues: { trail: expect.anything() } } }] },
    environment: { keepsCode: true },
  })
})

test('a definition that no longer checks the rule is no fix', slow, async () => {
  const { typed, edit, statuses } = project('two-bugs')
  await typed(twoBugs)
  edit('yaml', 'protocol: raft', '')
  await typed(twoBugs)
  expect(await typed(`verify ${term}`)).toEqual(
    said(2, /^undecided: .*can hide this failure.*the definition, in protocol\n.*issue \S+ --delete$/ms),
  )
  expect(statuses()).toContainEqual(expect.stringMatching(`^${termOrWorse} (new|known)$`))
})

test('a crash that the definition now expects is no fix', slow, async () => {
  const { typed, edit } = project('crashing')
  await typed('simulate --system crashing.yaml --plain --seed v6-1 --faults none --time 4 --clients 2 --recovery 1000')
  edit('yaml', 'nodes: 1', `nodes: 1\nexpectedCrashes: ["reading 'run'"]`)
  expect(await typed('verify latest')).toEqual(said(1, /^still failing: .*the definition, in expectedCrashes\n/ms))
})

test(
  'a crash that an edit has only renamed is not fixed by campaigns, a saved reproducer or the definition',
  long,
  async () => {
    const { typed, edit, statuses } = project('crashing')
    // An expected crash restarts after a second, which must fit into the recovery.
    const flags =
      '--runs 1 --jobs 1 --faults none --scenario none --workload register --time 4 --clients 2 --recovery 3000'
    await typed(`simulate --system crashing.yaml ${flags}`)
    const [name] = String(statuses()).split(' ')
    const expectUndecided = async (text: RegExp) =>
      expect(await typed(`verify ${name} --for 10m`)).toEqual(said(2, text))
    await typed(`shrink ${name}`)
    edit('mjs', 'compactor.run()', "throw new Error('no compactor')")
    await typed(`simulate --system crashing.yaml ${flags}`)
    await expectUndecided(/ other +\S+no-compactor/)
    expect(await typed(`save ${name} saved.yaml`)).toEqual(said(0, /^wrote/))
    expect(await typed('verify saved.yaml')).toEqual(said(1, /^still failing: .*no compactor/ms))
    await typed(`simulate --system crashing.yaml ${flags} --keep-going`)
    expect(statuses()).toContain(`${name} not seen`)
    await expectUndecided(/ other +\S+no-compactor/)
    edit('yaml', 'nodes: 1', "nodes: 1\nexpectedCrashes: ['no compactor']")
    await expectUndecided(/no compactor in crashing.mjs, which expectedCrashes\s+tolerates/)
  },
)
