/**
 * Runs random sequences of campaigns, edits, moves and commands on a scripted store with several bugs.
 *
 * @module-tag slow
 */
import { expect, onTestFinished, test } from 'vitest'
import { type Random, seededRandom } from '../../cluster/base/random.ts'
import { assumeMachine } from '../../cluster/interfaces/runtime.ts'
import { nextSteps } from '../../results/findings/advice.ts'
import type { Finding } from '../../results/findings/finding.ts'
import { statusOf } from '../../results/findings/findings.ts'
import { rowOf } from '../../results/findings/rows.ts'
import { originalSignatureOf } from '../../results/findings/signatures.ts'
import { readFindings, record } from '../../results/findings/store.ts'
import { defaultRoot } from '../../results/store/run.ts'
import { openFindings } from '../commands/results/findings.ts'
import { readReproducer } from '../investigate/verify/reproducer-file.ts'
import { bugs, type Printed, ScriptedProject } from './findings-model.fixture.ts'

const findings = () => readFindings(defaultRoot)
const stored = (name: string) => findings().find(({ signature }) => signature === name) ?? expect.unreachable(name)
const rateOf = ({ example: { rate } }: Finding) => (rate?.tries ? `${rate.hits} of ${rate.tries}` : undefined)

// The seed 8 has a search that measures no hit, and 38 has a partial fix.
const usualSeeds = [1, 2, 4, 8, 38]
const otherSeeds = Array.from({ length: 40 }, (_none, at) => at + 1).filter((seed) => !usualSeeds.includes(seed))

test.for(usualSeeds)('all commands agree, and their advice leads to an end, with the seed %i', runSequence)
test.for(otherSeeds)('the same with the seed %i', { tags: ['long'] }, runSequence)

test('findings agrees with a verify that fails after a call has missed the finding', async () => {
  const project = new ScriptedProject(seededRandom('missed'))
  onTestFinished(assumeMachine({}))
  onTestFinished(() => project.remove())
  const signature = 'kv/node-crash/torn-log'
  project.edit(signature, 1)
  await project.campaign(1)
  record(defaultRoot, { type: 'missed', signature, by: { campaign: 'test with other options', runs: 2 } })
  expect(openFindings(defaultRoot)).toMatchObject([{ standing: 'passes' }])
  expect((await project.command('verify')).exitCode).toBe(1)
  expect(openFindings(defaultRoot)).toMatchObject([
    { status: 'known', standing: 'fails', next: [{ purpose: 'Edit the store, and run' }, expect.anything()] },
  ])
})

test('verify shows another failure in its tries, and does not say that it is still failing', async () => {
  const project = new ScriptedProject(seededRandom('another'))
  onTestFinished(assumeMachine({}))
  onTestFinished(() => project.remove())
  const [old, other] = ['kv/illegal/stale-read', 'kv/node-crash/torn-log']
  project.edit(old, 1)
  await project.campaign(1)
  await project.command(`shrink ${old}`)
  project.edit(old, 0)
  project.edit(other, 0.3)
  const { exitCode, text } = await project.command('verify')
  expect(exitCode).toBe(1)
  expect(text).toContain(`also found: ${other} (report: npx faultline report ${other})`)
  expect(text).not.toContain(`still failing: ${other}`)
})

async function runSequence(seed: number): Promise<void> {
  const random = seededRandom(`findings ${seed}`)
  const project = new ScriptedProject(random.fork('tries'))
  onTestFinished(assumeMachine({}))
  onTestFinished(() => project.remove())
  for (const bug of Object.keys(bugs)) project.edit(bug, random.pick([0, 0.5, 1]))
  project.edit(random.pick(Object.keys(bugs)), 0.9)
  try {
    while (findings().length === 0) await project.campaign(random.pick([1, 3, 30]))
    for (let step = 0; step < 10; step++) {
      const names = findings().map(({ signature }) => signature)
      await act(project, random, random.pick(names))
      expect(findings().map(({ signature }) => signature)).toEqual(expect.arrayContaining(names))
      for (const finding of findings()) await expectAgreement(project, finding)
    }
    for (const { signature } of findings()) await followAdvice(project, signature)
  } catch (error) {
    console.log(project.transcript.filter((text) => !/^\$ (issue|report)/.test(text)).join('\n\n'))
    throw error
  }
}

async function act(project: ScriptedProject, random: Random, name: string): Promise<void> {
  const tries = random.pick([2, 6, 40])
  const actions = [
    async () => expect((await project.campaign(tries)).isRefused).toBe(false),
    () => project.edit(originalSignatureOf(name), 0),
    () => project.edit(random.pick(Object.keys(bugs)), random.pick([0.4, 1])),
    () => project.move(),
    () => {
      project.renameDefinition()
      return project.campaign(tries)
    },
    () => shrink(project, name, tries),
    () => verify(project, name, tries),
    () => verify(project, name, 40),
    () => verifyAll(project),
  ]
  await random.pick(actions)()
}

async function shrink(project: ScriptedProject, name: string, tries: number): Promise<void> {
  const { isRefused, text } = await project.command(`shrink ${name}`, tries)
  expect([isRefused, text]).toEqual([false, expect.stringContaining(`${originalSignatureOf(name)}: `)])
  if (!text.includes('keeps its reproducer'))
    expect(/fails +in (\d+ of \d+)/.exec(text)?.[1]).toBe(rateOf(stored(name)))
  if (/^ +after +\d/m.test(text)) expect(statusOf(stored(originalSignatureOf(name)))).not.toBe('gone')
}

async function verify(project: ScriptedProject, name: string, tries: number): Promise<void> {
  const { text } = await project.command(`verify ${name}`, tries)
  const [, answer, named = ''] = /^(fixed|still failing|undecided): (\S+)$/m.exec(text) ?? []
  expect(named).toBe(originalSignatureOf(name))
  if (answer === 'fixed') expect(statusOf(stored(name))).toBe('gone')
  if (answer === 'still failing') expect(statusOf(stored(named))).not.toBe('gone')
  if (project.shares[named] === 0) expect(answer).not.toBe('still failing')
  if (project.shares[named] === 1) expect(answer).toBe('still failing')
}

async function verifyAll(project: ScriptedProject): Promise<void> {
  const open = findings().filter((finding) => statusOf(finding) !== 'gone')
  const { exitCode, text } = await project.command('verify', 80)
  for (const { signature } of open) {
    const share = project.shares[signature]
    const [, answer] =
      [...text.matchAll(new RegExp(`^(fixed|still failing|undecided): ${signature}$`, 'gm'))].at(-1) ?? []
    expect(answer).toMatch(share === 1 ? /^still failing/ : share === 0 ? /^(?!still failing)/ : /./)
  }
  expect(exitCode === 0).toBe(findings().every((finding) => statusOf(finding) === 'gone'))
}

/** Each command gets a prefix of the name, and no time for a try. */
async function expectAgreement(project: ScriptedProject, finding: Finding): Promise<void> {
  const { example, signature } = finding
  const own = originalSignatureOf(signature)
  const name = own === signature ? signature.slice(0, -3) : signature
  const rate = rateOf(finding)
  expect(Object.keys(bugs)).toContain(own)
  const [issue, report] = [await project.command(`issue ${name}`), await project.command(`report ${name}`)]
  expect(/plan fails in (\d+ of \d+)/.exec(issue.text)?.[1]).toBe(rate)
  expect(/plan failed in (\d+ of \d+)/.exec(report.text)?.[1]).toBe(rate)
  expect(report.text).toContain(example.run)
  const saved = await project.command(`save ${name} ../saved.yaml`)
  expect(saved.isRefused).toBe(!example.rate?.hits)
  if (saved.isRefused) return
  expect(readReproducer('../saved.yaml')).toMatchObject({ finding: { signature: own }, rate: example.rate })
  expect((await project.command(`verify ${name}`, 0)).text).toMatch(new RegExp(`before +failed in ${rate} tr`))
}

/** Does what each command says last, and fixes a bug where it says so. No command may print the same advice in vain. */
async function followAdvice(project: ScriptedProject, name: string): Promise<void> {
  // `test` confirms nothing, and the scripted store has no nodes for it.
  const first = nextSteps(rowOf(stored(name), defaultRoot), defaultRoot).find(
    ({ command }) => !command.startsWith('npx faultline test '),
  )
  const seen: string[] = []
  let current = name
  for (let step = adviceIn({ text: `${first?.purpose}:\n  ${first?.command}`, isRefused: false }); step;) {
    const { purpose } = step
    // The scripted store cannot run `test`. It would show the open findings, and then advise `verify`.
    const isTest = step.line.startsWith('test ')
    const target = /^Fix (\S+?),? /.exec(purpose)?.[1] ?? current
    if (isTest && statusOf(stored(name)) === 'gone') break
    const line: string = isTest ? `verify ${purpose.startsWith('Go on') ? name : target}` : step.line
    current = line.split(' ')[1] ?? ''
    const bug = originalSignatureOf(current)
    if (/^(Fix|After your)/.test(purpose)) project.edit(bug, 0)
    if (/code that (has the bug|failed)/.test(purpose)) project.edit(bug, 1)
    const state = JSON.stringify([line, project.shares, findings().map((each) => [statusOf(each), rateOf(each)])])
    expect(seen).not.toContain(state)
    expect(seen.push(state)).toBeLessThan(20)
    step = adviceIn(await project.command(line, 3_000))
  }
  expect(statusOf(stored(name))).toBe('gone')
}

/** Returns `undefined` if the next step is no further work on a finding. */
function adviceIn({ isRefused, text }: Printed) {
  const [, before = '', line, after = ''] =
    /(.*)\n.*npx faultline ((?:shrink|verify|save|test) [^,\n]+)(.*)\s*$/.exec(text) ?? []
  return line === undefined ? undefined : { line, purpose: isRefused ? after : before }
}
