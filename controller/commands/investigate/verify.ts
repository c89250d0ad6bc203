/** `faultline verify [FINDING|RUN|FILE]`: repeats a reproducer until it can say whether the bug is fixed. */

import { join } from 'node:path'
import { styleText } from 'node:util'
import { Command } from 'commander'
import { storedOptions } from '../../../cluster/base/secrets.ts'
import { UsageError } from '../../../cluster/base/usage.ts'
import type { NextStep } from '../../../results/findings/advice.ts'
import { findingNamed } from '../../../results/findings/causes.ts'
import type { Finding } from '../../../results/findings/finding.ts'
import { byImportance, statusOf } from '../../../results/findings/findings.ts'
import { runOrFinding } from '../../../results/findings/resolve.ts'
import { readFindings } from '../../../results/findings/store.ts'
import { plural } from '../../../results/format/figures.ts'
import { visible } from '../../../results/format/html.ts'
import { commandOn } from '../../../results/format/shell.ts'
import { DamagedRunError } from '../../../results/store/load.ts'
import { defaultRoot } from '../../../results/store/run.ts'
import { excludedText } from '../../../results/text/campaign/caveats.ts'
import { nowOf, type Runner } from '../../investigate/try-plans.ts'
import { costOf, costText, timeLeftMs, timeText } from '../../investigate/verify/cost.ts'
import type { Answer } from '../../investigate/verify/next.ts'
import type { Assignments } from '../../investigate/verify/options.ts'
import { reproducerNamed } from '../../investigate/verify/reproducer-file.ts'
import { setAside } from '../../investigate/verify/set-aside.ts'
import { progressText, setFlags, stepText, tryText, verificationLines } from '../../investigate/verify/text.ts'
import { Verifier } from '../../investigate/verify/verifier.ts'
import { nearbyCount, usualVerifyMs, type VerifyOptions, verify } from '../../investigate/verify/verify.ts'
import { verifyResultOf } from '../../library/verify.ts'
import { doRunsHere, type RunsOptions } from '../../run/parallel/do-runs.ts'
import { showProgress, wrapped } from '../../terminal/display.ts'
import { interruptSignal } from '../../terminal/interrupt.ts'
import { withJson } from '../../terminal/json-output.ts'
import { printStep } from '../next-step.ts'
import { addYes, duration, jobsOption, jsonOption, setOption, timeLeft } from '../options.ts'
import { storeVerification } from '../store-findings.ts'
import { commandFor, fixStep, isOpen, needsFix, stepAfter } from './verify-advice.ts'

interface VerifyCommandOptions {
  readonly set: Assignments
  readonly for?: number
  readonly jobs?: number
  readonly yes: boolean
  readonly json: boolean
  readonly root: string
}

const answers = {
  fixed: { exitCode: 0, colour: 'green' },
  'still failing': { exitCode: 1, colour: 'red' },
  undecided: { exitCode: 2, colour: 'yellow' },
} as const satisfies Record<Answer, unknown>

export function verifyCommand(runner: Runner = {}): Command {
  const command = new Command('verify')
    .description(
      'Repeat a reproducer and plans near it with the current code, until its failure is fixed (exit code 0) or still failing (1). Any other failure, or the time limit, makes the answer undecided (2). Running `verify` again without an edit continues the count of passes. To learn the failure rate, it may also simulate the old code, and then says so.',
    )
    .argument('[finding]', `${runOrFinding}, or a file that \`save\` has written (default: all open findings)`)
    .addOption(setOption())
    .option(
      '--for <duration>',
      `time limit, such as 90s, 10m or 2h. A build of the store can take longer (default: ${usualVerifyMs / 60_000}m for each finding)`,
      duration,
    )
    .addOption(jobsOption())
    .addOption(jsonOption('the answer'))
    .option('--root <dir>', 'directory of stored runs', defaultRoot)
  return addYes(command).action(async (given: string | undefined, options: VerifyCommandOptions) => {
    const { root, yes, jobs = 'auto' as const } = options
    const doRuns = (runs: RunsOptions) => doRunsHere({ ...runs, consent: { mayTouch: yes } })
    const trials = { root, jobs, signal: interruptSignal({ isAfterPlanning: true }).signal, doRuns, ...runner }
    const asked = { trials, set: storedOptions(options.set) }
    const forMs = options.for === undefined ? undefined : timeLeft(options.for)
    const { exitCode } = await withJson(options.json, async () => {
      const { answer, facts, step } = await (given === undefined
        ? verifyOpen(asked, forMs)
        : verifyNamed(given, asked, forMs ?? usualVerifyMs))
      if (step) printStep(step)
      return { answer, exitCode: answers[answer].exitCode, ...facts, next: step ? [step] : [] }
    })
    process.exitCode = exitCode
  })
}

interface Settings extends Pick<VerifyOptions, 'trials'> {
  readonly set: Assignments
}

interface Answered {
  readonly answer: Answer
  readonly step: NextStep | undefined
  /** The further fields for `--json`. */
  readonly facts: object
  /** The step after the last fix. */
  readonly nightly?: NextStep
  /** The other findings that the tries have shown. */
  readonly others?: readonly { readonly name: string; readonly step: NextStep }[]
}

function verifyNamed(given: string, settings: Settings, forMs: number): Promise<Answered> {
  const endMs = nowOf(settings.trials) + forMs
  console.log(wrapped(estimate(given, settings, 1).text))
  return verifyOne(given, settings, { forMs: endMs - nowOf(settings.trials), findings: 1 })
}

/**
 * Says what each open finding will cost, and takes the cheapest first. Each may use all of the remaining time, because one
 * answer is worth more than several half counts. The worst answer counts.
 */
async function verifyOpen(settings: Settings, totalMs: number | undefined): Promise<Answered> {
  const { set, trials } = settings
  const { root } = trials
  const startMs = nowOf(trials)
  const open = openFindings(root)
  const endMs = startMs + (totalMs ?? open.length * usualVerifyMs)
  const all = new Map<string, Answered>()
  for (const signature of cheapestFirst(open, settings)) {
    if (all.has(signature)) continue
    const forMs = endMs - nowOf(trials)
    console.log('')
    const answered = await verifyOne(signature, settings, { forMs, findings: open.length }).catch(
      (error: unknown): Answered => {
        if (!concernsOneFinding(error)) throw error
        console.log(visible(`${signature} cannot run: ${error.message}`))
        const command = `${commandOn('verify', signature, root)} ${setFlags(set)}`.trimEnd()
        return { answer: 'undecided', facts: {}, step: { purpose: 'Then run', command } }
      },
    )
    all.set(signature, answered)
    // The tries may have shown a further bug, or one whose own tries have passed.
    for (const { name, step } of answered.others ?? []) {
      const known = findingNamed(open, name)?.signature ?? name
      if (all.get(known)?.answer !== 'still failing') all.set(known, { answer: 'still failing', facts: {}, step })
    }
  }
  if (all.size > 1) console.log('')
  for (const [name, { answer }] of all.size > 1 ? all : []) {
    const report = commandOn('report', name, root)
    const line = findingNamed(open, name) ? `${answer}: ${name}` : `also found: ${name} (report: ${report})`
    console.log(styleText(answers[answer].colour, visible(line)))
  }
  const facts = { findings: [...all].map(([finding, each]) => ({ ...each.facts, finding, answer: each.answer })) }
  const firstWith = (wanted: Answer) => [...all.values()].find(({ answer }) => answer === wanted)
  const worst = firstWith('still failing') ?? firstWith('undecided')
  return { answer: worst?.answer ?? 'fixed', facts, step: worst ? worst.step : firstWith('fixed')?.nightly }
}

/** Prints the cost of each finding. Simulated ones come first. One that cannot run comes last, and then says why. */
function cheapestFirst(open: readonly Finding[], settings: Settings): string[] {
  const estimates = open.map(({ signature }) => {
    try {
      return { signature, ...estimate(signature, settings, open.length) }
    } catch (error) {
      if (!concernsOneFinding(error)) throw error
      return { signature, isReal: true, ms: Number.MAX_VALUE, text: `${signature} cannot run.` }
    }
  })
  estimates.sort((a, b) => Number(a.isReal) - Number(b.isReal) || a.ms - b.ms)
  for (const { text } of estimates) console.log(wrapped(`  ${text}`))
  return estimates.map(({ signature }) => signature)
}

interface Estimate {
  readonly isReal: boolean
  readonly ms: number
  readonly text: string
}

function estimate(given: string, { set, trials }: Settings, findings: number): Estimate {
  const reproducer = reproducerNamed(trials.root, given)
  const { progress } = new Verifier(reproducer, { trials, set, nearby: nearbyCount(reproducer, findings) })
  const cost = costOf(reproducer, progress)
  return { isReal: cost.mode === 'real', ms: cost.ms, text: `${reproducer.finding.signature} ${costText(cost)}.` }
}

/** Each finding may have another definition, with other options. */
function concernsOneFinding(error: unknown): error is Error {
  return error instanceof UsageError || error instanceof DamagedRunError
}

/** Prints which findings are left out. Throws a `UsageError` if the directory has no findings at all. */
function openFindings(root: string): Finding[] {
  const all = readFindings(root)
  if (all.length === 0)
    throw new UsageError({
      given: `verify without a name, and no finding in ${root}`,
      expected: 'the findings of a campaign, or the name of a run or a saved reproducer',
      type: 'npx faultline verify latest',
    })
  const others = all.filter((finding) => statusOf(finding) !== 'gone' && !needsFix(finding, root)).length
  if (others > 0) console.log(`Leaving out ${plural(others, 'finding')} with a known issue or a failed setup.`)
  for (const finding of all.filter((each) => needsFix(each, root))) {
    const aside = setAside(finding, root)
    if (aside) console.log(visible(`Set aside without a fix: ${finding.signature} ${excludedText(aside.faults)}.`))
  }
  const open = all.filter((finding) => isOpen(finding, root)).sort(byImportance)
  console.log(
    open.length === 0 ? 'No finding is open.' : `Verifying ${plural(open.length, 'open finding')}, the cheapest first:`,
  )
  return open
}

/** `findings` is the number of findings in this command. */
async function verifyOne(
  given: string,
  { set, trials }: Settings,
  { findings, forMs }: { readonly findings: number; readonly forMs: number },
): Promise<Answered> {
  const { root } = trials
  const reproducer = reproducerNamed(root, given)
  const { finding, isFromFile, mode, planFile, title } = reproducer
  let [state, announced] = ['the first try is running', '']
  // A real try prints a line, so a log needs no others.
  const isShown = mode === 'sim' || process.stdout.isTTY
  const progress = isShown ? showProgress(() => `${Math.round(performance.now() / 1000)} s: ${state}`) : undefined
  const print = (text: string): void => (progress?.print ?? console.log)(visible(text))
  print(`${finding.signature}: ${title}.`)
  const verification = await verify(reproducer, {
    trials,
    set,
    forMs,
    nearby: nearbyCount(reproducer, findings),
    onOldCode: (source) => print(`Running the old code ${source}.`),
    onStep(step, now) {
      if (step !== announced) print(stepText(step, now))
      announced = step
    },
    onTry(made, now) {
      const leftMs = now.hasFailed ? undefined : timeLeftMs(reproducer, now)
      state = progressText(now) + (leftMs ? `; ${timeText(leftMs)} to go` : '')
      if (mode === 'real') print(tryText(made, now))
    },
  }).finally(progress?.stop)
  const [first = '', ...lines] = verificationLines(reproducer, verification).map((line) => wrapped(line))
  console.log(['', styleText(answers[verification.answer].colour, first), ...lines].join('\n'))
  if (!isFromFile && verification.others.size > 0) console.log('Preparing the report of each other failure.')
  const others = isFromFile ? [] : await storeVerification(root, reproducer, verification)
  // `latest` has moved on by now.
  const name = given === 'latest' && planFile ? join(planFile, '..') : given
  const on = (command: Parameters<typeof commandFor>[0]): string =>
    commandFor(command, reproducer, { changes: verification.changes, root })
  return {
    answer: verification.answer,
    facts: { finding: finding.signature, ...verifyResultOf(reproducer, verification) },
    step: stepAfter(verification, { reproducer, name, root, others }),
    nightly: { purpose: 'Search for longer, such as each night', command: on('nightly --system') },
    others: others.map((other) => ({ name: other.signature, step: fixStep(other, on('test'), root) })),
  }
}
