/** `faultline verify FINDING|RUN|FILE`: repeats a reproducer until it can say whether the bug is fixed. */

import { basename, join } from 'node:path'
import { Command, Option } from 'commander'
import pc from 'picocolors'
import { storedOptions } from '../../../cluster/base/secrets.ts'
import { runOrFinding } from '../../../results/findings/resolve.ts'
import { plural } from '../../../results/format/figures.ts'
import { visible } from '../../../results/format/html.ts'
import { defaultRoot, olderCodeFile } from '../../../results/store/run.ts'
import { progressText } from '../../investigate/shrink/shrink.ts'
import type { Runner } from '../../investigate/try-plans.ts'
import { nearbyPlansIn } from '../../investigate/verify/nearby/nearby.ts'
import { stateOf } from '../../investigate/verify/next.ts'
import type { Assignments } from '../../investigate/verify/options.ts'
import { runOf } from '../../investigate/verify/reproducer.ts'
import { reproducerNamed } from '../../investigate/verify/reproducer-file.ts'
import { storeRates } from '../../investigate/verify/stored-rates.ts'
import { experimentText, openingText, passesText, tryText, verificationText } from '../../investigate/verify/text.ts'
import { type Answer, usualVerifyMs, verify } from '../../investigate/verify/verify.ts'
import { doRunsHere, type RunsOptions } from '../../run/parallel/do-runs.ts'
import { hasUntrustedCode } from '../../run/simulate/old-code.ts'
import { showProgress, wrapped } from '../../terminal/display.ts'
import { interruptSignal } from '../../terminal/interrupt.ts'
import { addYes, duration, jobsOption, setOption, timeLeft } from '../options.ts'
import {
  OtherFindings,
  removeUncited,
  storeAnswer,
  storeExample,
  storeMoved,
  storeRemaining,
} from '../store-findings.ts'
import { stepAfter } from './verify-advice.ts'

interface VerifyCommandOptions {
  readonly set: Assignments
  readonly for: number
  readonly jobs?: number
  readonly yes: boolean
  readonly root: string
}

/** The longest time between two lines of progress, if the output is no terminal. */
const progressMs = 30_000

/** Storing so many simulated failures takes no noticeable time. */
const fewFailures = 2

const answers = {
  fixed: { exitCode: 0, colour: pc.green },
  'still failing': { exitCode: 1, colour: pc.red },
  undecided: { exitCode: 2, colour: pc.yellow },
} satisfies Record<Answer, unknown>

export function verifyCommand(runner: Runner = {}): Command {
  const command = new Command('verify')
    .description(
      'Repeat a reproducer and plans near it with the current code, until its failure is fixed (exit code 0) or still failing (1). Otherwise the answer is undecided (2), and the next call continues the count, unless you edit the store. A table compares each kind of failure before and after your edit. For that, it may also simulate the old code, and then says so.',
    )
    .argument('<finding>', `${runOrFinding}, or a file that \`save\` has written`)
    .addOption(setOption())
    .addOption(
      new Option(
        '--for <duration>',
        'time limit, such as 90s, 10m or 2h. A build of the store can exceed it. Storing a simulated failure ends neither at this limit nor at the first Ctrl-C',
      )
        .argParser(duration)
        .default(usualVerifyMs, `${usualVerifyMs / 60_000}m`),
    )
    .addOption(jobsOption())
    .option('--root <dir>', 'directory of stored runs', defaultRoot)
  return addYes(command, ', and allow old code from the folder of a run').action(
    async (given: string, options: VerifyCommandOptions) => {
      process.exitCode = await verifyInTerminal(given, options, runner)
    },
  )
}

async function verifyInTerminal(given: string, options: VerifyCommandOptions, runner: Runner): Promise<number> {
  const { root, yes, jobs = 'auto' as const } = options
  const reproducer = reproducerNamed(root, given)
  const { finding, isFromFile, mode } = reproducer
  let state = 'the first try is running'
  let tries = 0
  // A real try prints a line, so a log needs no others.
  const isShown = mode === 'sim' || process.stdout.isTTY
  const progress = isShown
    ? showProgress(() => `${Math.round(performance.now() / 1000)} s: ${state}`, progressMs)
    : undefined
  const print = (text: string): void => (progress?.print ?? console.log)(visible(text))
  const searched = isFromFile ? undefined : new OtherFindings(root, finding, print)
  const trials = {
    root,
    jobs,
    signal: interruptSignal().signal,
    ...(searched && { isKept: searched.isKept }),
    doRuns: (runs: RunsOptions) => doRunsHere({ ...runs, consent: { mayTouch: yes } }),
    ...runner,
  }
  const campaign = `verify ${basename(given)}`
  const verification = await verify(reproducer, {
    trials,
    set: storedOptions(options.set),
    refutes: true,
    forMs: timeLeft(options.for),
    keptCode: { trustsRuns: yes, onOldCode: (source) => print(`Running the old code ${source}.`) },
    search: searched && {
      onExample: (failed, example) => storeExample(failed, example, { root, campaign }),
      onProgress(now) {
        state = progressText(now)
      },
    },
    onBegin(evidence) {
      openingText(reproducer, evidence, options.for).split('\n').forEach(print)
      const run = yes ? undefined : runOf(reproducer)
      if (run && hasUntrustedCode(run))
        print(
          `The old code in ${join(run.dir, olderCodeFile)} is not executed. It can shorten the proof. If you trust this run, add --yes.`,
        )
    },
    onExperiment: (experiment) => print(experimentText(experiment)),
    onTry(made, evidence) {
      const standing = stateOf(evidence)
      const nearby = nearbyPlansIn(standing.count)
      state = `${plural(++tries, 'try', 'tries')}, ${passesText(standing)}${nearby > 0 ? `, ${plural(nearby, 'nearby plan')}` : ''}`
      if (mode === 'real') print(tryText(made, standing))
    },
  }).finally(progress?.stop)
  storeAnswer(root, [reproducer, verification.used], verification)
  const { colour, exitCode } = answers[verification.answer]
  const [first = '', ...lines] = verificationText(reproducer, verification).split('\n').map(visible)
  console.log(['', colour(first), ...lines.map((line) => wrapped(line))].join('\n'))
  // Storing a try takes another simulation, for which the answer need not wait.
  const afterwards = {
    trials,
    leftMs: () => timeLeft(options.for),
    print: (text: string) => console.log(visible(text)),
  }
  if (!isFromFile && mode === 'sim' && verification.others.length > fewFailures && !trials.signal.aborted)
    console.log('Storing a run for each other failure. This can exceed the time limit.')
  if (!isFromFile) storeMoved(reproducer, verification, afterwards)
  const remaining = isFromFile ? [] : await storeRemaining(verification, afterwards)
  await searched?.store(campaign)
  if (!isFromFile) removeUncited(root, verification)
  if (!isFromFile) storeRates(root)
  const { command, purpose } = stepAfter(verification, { reproducer, given, root, remaining })
  console.log(`${wrapped(visible(`${purpose}:`))}\n  ${visible(command)}`)
  return exitCode
}
