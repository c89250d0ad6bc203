/** `faultline verify FINDING|RUN|FILE`: repeats a reproducer until it can say whether the bug is fixed. */

import { basename, join } from 'node:path'
import { Command, Option } from 'commander'
import pc from 'picocolors'
import { storedOptions } from '../../../cluster/base/secrets.ts'
import type { NextStep } from '../../../results/findings/advice.ts'
import { findingNamed } from '../../../results/findings/causes.ts'
import type { Finding } from '../../../results/findings/finding.ts'
import { statusOf } from '../../../results/findings/findings.ts'
import { runOrFinding } from '../../../results/findings/resolve.ts'
import { readFindings } from '../../../results/findings/store.ts'
import { plural } from '../../../results/format/figures.ts'
import { visible } from '../../../results/format/html.ts'
import { commandOn } from '../../../results/format/shell.ts'
import { olderCodeFile } from '../../../results/store/migrations/run.ts'
import { defaultRoot } from '../../../results/store/run.ts'
import { triesIn } from '../../investigate/ledger/counting.ts'
import { idOf } from '../../investigate/ledger/rated-plan.ts'
import { progressText } from '../../investigate/shrink/shrink.ts'
import { nowOf, type Runner } from '../../investigate/try-plans.ts'
import { nearbyPlansIn } from '../../investigate/verify/nearby/nearby.ts'
import { stateOf } from '../../investigate/verify/next.ts'
import { type Assignments, changesOf } from '../../investigate/verify/options.ts'
import { reproducerOfFinding, runOf } from '../../investigate/verify/reproducer.ts'
import { reproducerNamed } from '../../investigate/verify/reproducer-file.ts'
import { storeRates } from '../../investigate/verify/stored-rates.ts'
import {
  experimentText,
  firstRunText,
  openingText,
  passesText,
  setFlags,
  tryText,
  verificationText,
} from '../../investigate/verify/text.ts'
import { type Answer, usualVerifyMs, type VerifyOptions, verify } from '../../investigate/verify/verify.ts'
import { verifyResultOf } from '../../library/verify.ts'
import { doRunsHere, type RunsOptions } from '../../run/parallel/do-runs.ts'
import { hasUntrustedCode } from '../../run/simulate/old-code.ts'
import { showProgress, wrapped } from '../../terminal/display.ts'
import { interruptSignal } from '../../terminal/interrupt.ts'
import { withJson } from '../../terminal/json-output.ts'
import { addYes, duration, jobsOption, jsonOption, setOption, timeLeft } from '../options.ts'
import {
  OtherFindings,
  removeUncited,
  storeAnswer,
  storeExample,
  storeMoved,
  storeNewestOf,
  storeRemaining,
} from '../store-findings.ts'
import { commandFor, stepAfter } from './verify-advice.ts'
import { type Proof, verifyAll } from './verify-all.ts'

interface VerifyCommandOptions {
  readonly set: Assignments
  readonly for: number
  readonly jobs?: number
  readonly yes: boolean
  readonly json: boolean
  readonly root: string
}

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
    .argument('[finding]', `${runOrFinding}, or a file that \`save\` has written (default: all open findings)`)
    .addOption(setOption())
    .addOption(
      new Option('--for <duration>', 'time limit, such as 90s, 10m or 2h. A build of the store can exceed it')
        .argParser(duration)
        .default(usualVerifyMs, `${usualVerifyMs / 60_000}m`),
    )
    .addOption(jobsOption())
    .addOption(jsonOption('the answer'))
    .option('--root <dir>', 'directory of stored runs', defaultRoot)
  return addYes(command, ', and allow old code from the folder of a run').action(
    async (given: string | undefined, options: VerifyCommandOptions) => {
      const { root, yes, jobs = 'auto' as const } = options
      const doRuns = (runs: RunsOptions) => doRunsHere({ ...runs, consent: { mayTouch: yes } })
      const trials = { root, jobs, signal: interruptSignal({ isAfterPlanning: true }).signal, doRuns, ...runner }
      const call = { trials, yes, set: storedOptions(options.set), forMs: timeLeft(options.for) }
      const { exitCode } = await withJson(options.json, async () => {
        const { answer, facts, step } = await (given === undefined ? verifyOpen(call) : verifyOne(given, call))
        if (step) console.log(`${wrapped(visible(`${step.purpose}:`))}\n  ${visible(step.command)}`)
        return { answer, exitCode: answers[answer].exitCode, ...facts, next: step ? [step] : [] }
      })
      process.exitCode = exitCode
    },
  )
}

interface Call extends Pick<VerifyOptions, 'forMs' | 'storedRun' | 'trials'> {
  readonly set: Assignments
  readonly yes: boolean
}

interface Answered {
  readonly answer: Answer
  readonly step: NextStep | undefined
  /** The further fields for `--json`. */
  readonly facts: object
}

function timer({ forMs, trials }: Call): () => number {
  const endMs = nowOf(trials) + forMs
  return () => Math.max(0, endMs - nowOf(trials))
}

/** The worst answer counts. */
async function verifyOpen(call: Call): Promise<Answered> {
  const leftMs = timer(call)
  const proofs = new Map<string, Answered>()
  const open = readFindings(call.trials.root).filter((finding) => statusOf(finding) !== 'gone')
  const all = await verifyAll({
    ...call,
    leftMs,
    async prove(name, share, storedRun) {
      const answered = await verifyOne(name, { ...call, storedRun, forMs: share * leftMs() })
      proofs.set(name, answered)
      return answered
    },
  })
  if (proofs.size > 0) console.log()
  for (const [name, answer] of proofs.size > 0 ? all : []) {
    const report = commandOn('report', name, call.trials.root)
    const line = findingNamed(open, name) ? `${answer}: ${name}` : `also found: ${name} (report: ${report})`
    console.log(answers[answer].colour(visible(line)))
  }
  const facts = { findings: [...all].map(([finding, answer]) => ({ ...proofs.get(finding)?.facts, finding, answer })) }
  const firstWith = (answer: Answer): string | undefined => [...all.keys()].find((name) => all.get(name) === answer)
  const [failing, undecided] = [firstWith('still failing'), firstWith('undecided')]
  const on = (name: string): string => `${commandOn('verify', name, call.trials.root)} ${setFlags(call.set)}`.trimEnd()
  if (failing) {
    const purpose = `Fix ${failing} (report: ${commandOn('report', failing, call.trials.root)}), and then run`
    return {
      answer: 'still failing',
      facts,
      step: { purpose, command: forStoreOf(failing, 'test', call) ?? on(failing) },
    }
  }
  if (undecided === undefined) {
    const last = [...proofs.keys()].at(-1)
    const command = last && forStoreOf(last, 'nightly --system', call)
    const step = command ? { purpose: 'Search for longer, such as each night', command } : undefined
    return { answer: 'fixed', facts, step }
  }
  return {
    answer: 'undecided',
    facts,
    step: proofs.get(undecided)?.step ?? { purpose: 'Then run', command: on(undecided) },
  }
}

/** Returns `undefined` if the finding has no plan that names its definition. */
function forStoreOf(
  name: string,
  command: Parameters<typeof commandFor>[0],
  { set, trials }: Call,
): string | undefined {
  const { root } = trials
  const finding = findingNamed(readFindings(root), name)
  const reproducer = finding && reproducerOfFinding(root, finding)
  if (reproducer === undefined) return undefined
  return commandFor(command, reproducer, { changes: changesOf(reproducer.plan, reproducer.mode, set), root })
}

async function verifyOne(given: string, call: Call): Promise<Answered & Proof> {
  const { forMs, set, yes } = call
  const { root } = call.trials
  const leftMs = timer(call)
  const reproducer = reproducerNamed(root, given)
  const { finding, isFromFile, mode } = reproducer
  let state = 'the first try is running'
  let tries = 0
  let hasFirstRun = false
  // A real try prints a line, so a log needs no others.
  const isShown = mode === 'sim' || process.stdout.isTTY
  const progress = isShown ? showProgress(() => `${Math.round(performance.now() / 1000)} s: ${state}`) : undefined
  const print = (text: string): void => (progress?.print ?? console.log)(visible(text))
  const searched = isFromFile ? undefined : new OtherFindings(root, finding, print)
  const trials = { ...call.trials, ...(searched && { isKept: searched.isKept }) }
  const campaign = `verify ${basename(given)}`
  const verification = await verify(reproducer, {
    trials,
    set,
    refutes: true,
    storedRun: call.storedRun,
    forMs: leftMs(),
    keptCode: { trustsRuns: yes, onOldCode: (source) => print(`Running the old code ${source}.`) },
    search: searched && {
      onExample: (failed, example) => storeExample(failed, example, { root, campaign }),
      onProgress(now) {
        state = progressText(now)
      },
    },
    onBegin(evidence) {
      openingText(reproducer, evidence, forMs).split('\n').forEach(print)
      const run = yes ? undefined : runOf(reproducer)
      if (run && hasUntrustedCode(run))
        print(
          `The old code in ${join(run.dir, olderCodeFile)} is not executed. It can shorten the proof. If you trust this run, add --yes.`,
        )
    },
    onExperiment: (experiment) => print(experimentText(experiment)),
    onTry(made, evidence) {
      const standing = stateOf(evidence)
      const nearby = nearbyPlansIn(triesIn(standing.count))
      state = `${plural(++tries, 'try', 'tries')}, ${passesText(standing)}${nearby > 0 ? `, ${plural(nearby, 'nearby plan')}` : ''}`
      if (mode === 'real') print(tryText(made, standing))
      const isFirst =
        !hasFirstRun && made.code === 'current' && (mode === 'real' || made.reproducer === idOf(reproducer))
      hasFirstRun ||= isFirst
      if (isFirst) print(firstRunText(made, reproducer))
    },
  }).finally(progress?.stop)
  storeAnswer(root, [reproducer, verification.used], verification)
  const { colour } = answers[verification.answer]
  const [first = '', ...lines] = verificationText(reproducer, verification).split('\n').map(visible)
  console.log(['', colour(first), ...lines.map((line) => wrapped(line))].join('\n'))
  let remaining: readonly Finding[] = []
  if (searched) {
    storeMoved(root, reproducer, verification)
    remaining = await storeRemaining(root, verification)
    await searched.store(campaign)
    await storeNewestOf(root, verification)
    removeUncited(root, verification)
    storeRates(root)
  }
  const { answer, lacksTime } = verification
  const facts = { finding: verification.named, ...verifyResultOf(reproducer, verification) }
  return { answer, facts, lacksTime, step: stepAfter(verification, { reproducer, given, root, remaining }) }
}
