/** `faultline verify` without a name: repeats the stored run of each open finding, and then proves those that pass. */

import { rmSync } from 'node:fs'
import { basename } from 'node:path'
import { UsageError } from '../../../cluster/base/usage.ts'
import { findingNamed } from '../../../results/findings/causes.ts'
import type { Finding } from '../../../results/findings/finding.ts'
import { byImportance, statusOf } from '../../../results/findings/findings.ts'
import { readIssues } from '../../../results/findings/issues-file.ts'
import { issueOf, withListedIssue } from '../../../results/findings/known-issues.ts'
import { isSame } from '../../../results/findings/relation.ts'
import { runsOf } from '../../../results/findings/reproducers.ts'
import { readFindings, record } from '../../../results/findings/store.ts'
import { plural } from '../../../results/format/figures.ts'
import { visible } from '../../../results/format/html.ts'
import { DamagedRunError } from '../../../results/store/load.ts'
import { outcomes } from '../../../results/store/outcome.ts'
import { excludedText } from '../../../results/text/campaign/caveats.ts'
import { exampleFrom } from '../../investigate/shrink/example.ts'
import { type ExperimentOptions, Experiments } from '../../investigate/verify/experiments.ts'
import { firstRun } from '../../investigate/verify/next.ts'
import { reproducerGiven } from '../../investigate/verify/reproducer.ts'
import { failureWithout, setAside } from '../../investigate/verify/set-aside.ts'
import { storeRates } from '../../investigate/verify/stored-rates.ts'
import { firstRunText } from '../../investigate/verify/text.ts'
import type { Answer, Verification } from '../../investigate/verify/verify.ts'
import type { FinishedRun } from '../../run/parallel/finished-run.ts'
import { showProgress } from '../../terminal/display.ts'
import { storeAnswer, storeNewest } from '../store-findings.ts'

export type Proof = Pick<Verification, 'answer' | 'lacksTime'>

interface AllOptions extends Pick<ExperimentOptions, 'set' | 'trials'> {
  readonly leftMs: () => number
  /** Verifies one finding in this share of the remaining time. */
  readonly prove: (name: string, share: number, storedRun: FinishedRun | undefined) => Promise<Proof>
}

/** Returns the answer for each finding. Throws a `UsageError` if the directory has no findings at all. */
export async function verifyAll(options: AllOptions): Promise<Map<string, Answer>> {
  const { trials } = options
  await reportSetAside(options)
  const open = openFindings(trials.root)
  const answers = new Map<string, Answer>()
  const passing = new Map<string, FinishedRun | undefined>()
  for (const { signature } of open) {
    const progress = showProgress(() => `repeating the stored run of ${signature}`)
    const { answer, storedRun, text } = await repeatOnce(signature, options).finally(progress.stop)
    console.log(visible(`${signature}: ${text}`))
    answers.set(signature, answer ?? 'undecided')
    if (answer === undefined) passing.set(signature, storedRun)
  }
  storeRates(trials.root)
  for (const [name, { answer }] of await proveInTurn(passing, { ...options, signal: trials.signal }))
    answers.set(name, answer)
  // The tries of a proof may have shown a further bug, or one that an earlier proof has missed.
  const before = (finding: Finding): string => findingNamed(open, finding.signature)?.signature ?? finding.signature
  for (const finding of readFindings(trials.root).filter((each) => isOpen(each, trials.root))) {
    const sightings = findingNamed(open, finding.signature)?.sightings ?? []
    if (finding.sightings.length > sightings.length) answers.set(before(finding), 'still failing')
  }
  return answers
}

/** Each finding gets an equal share of the time. A second round gives the remaining time to the unfinished proofs. */
export async function proveInTurn(
  storedRuns: ReadonlyMap<string, FinishedRun | undefined>,
  options: Pick<AllOptions, 'leftMs' | 'prove'> & { readonly signal: AbortSignal },
): Promise<Map<string, Proof>> {
  const { leftMs, prove, signal } = options
  const names = [...storedRuns.keys()]
  const proofs = new Map<string, Proof>()
  const round = async (due: readonly string[]): Promise<void> => {
    for (const [at, name] of due.entries()) {
      if (signal.aborted || leftMs() <= 0) return
      console.log()
      proofs.set(name, await prove(name, 1 / (due.length - at), storedRuns.get(name)))
    }
  }
  await round(names)
  const lacksTime = (name = ''): boolean => proofs.get(name)?.lacksTime === true
  // The last finding has had all the remaining time.
  if (!lacksTime(names.at(-1))) await round(names.filter(lacksTime))
  return proofs
}

function openFindings(root: string): Finding[] {
  const all = readFindings(root)
  if (all.length === 0)
    throw new UsageError({
      given: `verify without a name, and no finding in ${root}`,
      expected: 'the findings of a campaign, or the name of a run or a saved reproducer',
      type: 'npx faultline verify latest',
    })
  const open = all.filter((finding) => isOpen(finding, root)).sort(byImportance)
  const others = all.filter((finding) => statusOf(finding) !== 'gone' && !needsFix(finding, root)).length
  if (others > 0) console.log(`Leaving out ${plural(others, 'finding')} with a known issue or a failed setup.`)
  console.log(
    open.length === 0 ? 'No finding is open.' : `Repeating the runs of ${plural(open.length, 'open finding')}.`,
  )
  return open
}

/** Prints the findings that are set aside. One that also fails without its excluded faults gets that try as its reproducer. */
async function reportSetAside({ leftMs, set = {}, trials }: AllOptions): Promise<void> {
  const { root } = trials
  for (const finding of readFindings(root).filter((each) => needsFix(each, root))) {
    const { signature } = finding
    const aside = setAside(finding, root)
    if (aside === undefined) continue
    try {
      const reproducer = reproducerGiven(root, signature)
      const finished = await failureWithout(aside, reproducer, { forMs: leftMs(), set, trials })
      const failure = finished?.run.failures.find((each) => isSame(each, reproducer.finding))
      const example = finished && failure && (await exampleFrom(root, { finished, failure }))
      if (example) {
        record(root, { type: 'reproduced', signature, example, replaces: true })
        continue
      }
    } catch (error) {
      if (!(error instanceof UsageError || error instanceof DamagedRunError)) throw error
      console.log(visible(`${signature} cannot run without the excluded faults: ${error.message}`))
    }
    console.log(visible(`Set aside without a fix: ${signature} ${excludedText(aside.faults)}.`))
  }
}

function isOpen(finding: Finding, root: string): boolean {
  return needsFix(finding, root) && setAside(finding, root) === undefined
}

function needsFix(finding: Finding, root: string): boolean {
  const issue =
    issueOf(finding) ?? issueOf(withListedIssue(finding, { issues: readIssues(), known: readFindings(root) }))
  return statusOf(finding) !== 'gone' && issue === undefined && outcomes[finding.outcome].exitCode === 1
}

/** Without an answer, the finding needs a proof. */
async function repeatOnce(
  name: string,
  options: AllOptions,
): Promise<{ answer?: Answer; storedRun?: FinishedRun; text: string }> {
  const { root } = options.trials
  try {
    const reproducer = reproducerGiven(root, name)
    const experiments = new Experiments(reproducer, options)
    experiments.readCode()
    await experiments.run(firstRun(experiments.evidence), { forMs: options.leftMs(), isOver: () => true })
    const [made] = experiments.made
    if (made === undefined) return { answer: 'undecided', text: 'No try ended in time.' }
    const { dir } = made.finished.run
    if (made.result === 'failed' && Object.keys(experiments.changes).length === 0)
      await storeNewest(root, made.finished, name)
    if (dir !== undefined && !runsOf(readFindings(root)).includes(basename(dir)))
      rmSync(dir, { recursive: true, force: true })
    if (made.result !== 'failed')
      return { text: firstRunText(made, reproducer), ...(made.isExact && { storedRun: made.finished }) }
    storeAnswer(root, [reproducer], { answer: 'still failing', changes: experiments.changes })
    return { answer: 'still failing', text: firstRunText(made, reproducer) }
  } catch (error) {
    // Each finding may have another definition, with other options.
    if (!(error instanceof UsageError || error instanceof DamagedRunError)) throw error
    return { answer: 'undecided', text: `It cannot run: ${error.message}` }
  }
}
