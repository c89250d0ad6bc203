/** `faultline shrink RUN`: searches for a small plan that quickly shows the failure of a stored run. */

import { basename, join } from 'node:path'
import { Command } from 'commander'
import { UsageError } from '../../../cluster/base/usage.ts'
import { editStep, verifyPurpose } from '../../../results/findings/advice.ts'
import { failuresOf } from '../../../results/findings/failures.ts'
import type { Example, RunSize } from '../../../results/findings/finding.ts'
import { rateText } from '../../../results/findings/findings.ts'
import { findingOf } from '../../../results/findings/grouping.ts'
import { isSame } from '../../../results/findings/relation.ts'
import { hasRecurred } from '../../../results/findings/reproducers.ts'
import { completed, findingGiven, resolveRunOrFinding, runOrFinding } from '../../../results/findings/resolve.ts'
import { sizeOf, systemOfRun } from '../../../results/findings/rows.ts'
import { labelOf } from '../../../results/findings/signatures.ts'
import { readFindings, record } from '../../../results/findings/store.ts'
import { type Sought, soughtAs, soughtOf } from '../../../results/findings/wanted.ts'
import { plural } from '../../../results/format/figures.ts'
import { commandOn } from '../../../results/format/shell.ts'
import type { FailedTry } from '../../../results/store/experiments.ts'
import type { Outcome } from '../../../results/store/outcome.ts'
import { type RunWithoutHistory, versionText } from '../../../results/store/run.ts'
import { defaultRoot, files, readWithoutHistory } from '../../../results/store/store.ts'
import { experimentSentences } from '../../../results/text/run/experiments.ts'
import { findingMs } from '../../campaign/work/budget.ts'
import { exampleOf, realExample, simulatedExample } from '../../investigate/shrink/example.ts'
import { originalOf } from '../../investigate/shrink/original.ts'
import { progressText, type ShrinkSearch } from '../../investigate/shrink/shrink.ts'
import { soughtIn } from '../../investigate/shrink/sought.ts'
import { type Runner, type Trials, withTimeLimit } from '../../investigate/try-plans.ts'
import { runnablePlan } from '../../investigate/verify/options.ts'
import { storeRates } from '../../investigate/verify/stored-rates.ts'
import { requireObjects } from '../../planning/inputs/parts.ts'
import { relocated, requireDefinition } from '../../planning/inputs/relocate.ts'
import { codeFingerprintOf } from '../../run/code-fingerprint.ts'
import { describeEnvironment } from '../../run/environment.ts'
import { finishedRun } from '../../run/parallel/finished-run.ts'
import { Interrupted, isIsolated } from '../../run/simulate/simulate.ts'
import { showProgress } from '../../terminal/display.ts'
import { interruptSignal } from '../../terminal/interrupt.ts'
import { printStep } from '../next-step.ts'
import { duration, jobsOption } from '../options.ts'
import { OtherFindings, storeExample } from '../store-findings.ts'

interface ShrinkOptions {
  readonly finding?: string
  readonly for?: number
  readonly jobs?: number
  readonly root: string
}

/** Without a rate, `verify` needs many passes, and fixed code cannot give one. */
const unknownRate =
  'No failure rate was measured. Without one, a fix needs many passes, so shrink with a longer --for before you fix the bug.'
const thinRate =
  'After one failure, a fix needs many passes. Run verify once before you fix the bug, to measure the rate'

export function shrinkCommand(runner: Runner = {}): Command {
  return new Command('shrink')
    .description(
      'Search for a plan that shows the failure of a run in fewer seconds, with fewer faults, nodes, clients and keys. Then test which faults the failure needs.',
    )
    .argument('[run]', runOrFinding, 'latest')
    .option('--finding <name>', 'the failure to look for, if the run has several (default: that in its headline)')
    .option(
      '--for <duration>',
      'time limit, such as 90s, 10m or 2h. A simulation of built-in nodes finishes (default: 5m for a real run, 100s for a simulation of your store, 20s for other simulations)',
      duration,
    )
    .addOption(jobsOption(', or of simulations of your store'))
    .option('--root <dir>', 'directory of stored runs', defaultRoot)
    .action((given: string, options: ShrinkOptions) => shrinkRun(given, options, runner))
}

async function shrinkRun(given: string, options: ShrinkOptions, runner: Runner): Promise<void> {
  const startMs = performance.now()
  const { root, jobs = 'auto' } = options
  const { dir, finding, isListed, named } = resolveRunOrFinding(root, given)
  const run = relocated(readWithoutHistory(dir))
  requireDefinition(run.plan, finding, root)
  const { plan, outcome, environment } = run
  const { mode } = environment
  requireObjects(plan, {}, join(run.dir, files.plan))
  const headline = outcome && soughtIn(plan, outcome, root, named)
  if (outcome === undefined || headline === undefined) {
    throw new UsageError({
      given: `${run.name}, which has the outcome ${outcome?.outcome ?? 'none'}`,
      expected: 'a run that failed',
      type: 'npx faultline runs --outcome illegal,stuck',
    })
  }
  const sought =
    options.finding === undefined ? soughtAs(named, headline) : soughtByName(options.finding, { ...run, outcome }, root)
  if (mode === 'real') runnablePlan(plan, mode, {}, join(run.dir, files.plan)) // Refuses faults that this machine lacks.
  let work = mode === 'sim' ? 'repeating the failed run' : 'starting'
  const progress = showProgress(() => `${Math.round((performance.now() - startMs) / 1000)} s: ${work}`)
  const others = new OtherFindings(root, sought.finding, progress.print)
  const trials: Trials = {
    mode,
    root,
    jobs,
    signal: interruptSignal({ isAfterPlanning: true }).signal,
    isKept: others.isKept,
    ...runner,
  }
  const search: ShrinkSearch = {
    trials,
    forMs: (options.for ?? findingMs(mode, plan.system.name)) - (performance.now() - startMs),
    onProgress: (now) => {
      work = progressText(now)
    },
  }
  const example = await exampleFrom(run, sought, search).finally(progress.stop)
  if (example === undefined) {
    throw new UsageError({
      given: `${run.name}, which no longer fails in the same way`,
      expected: `a failure that still occurs. ${changeSince(run)}`,
      type: commandOn('verify', given, root),
    })
  }
  const finished = finishedRun({ id: run.name, mode, group: plan.workload.name, plan }, outcome, { seconds: 0 })
  const campaign = `shrink ${run.name}`
  const owner = isListed || options.finding !== undefined ? undefined : finding
  const kept = storeExample({ finished, failure: sought.failure }, example, { root, campaign, owner })
  const by = { campaign: `shrink ${new Date().toISOString()}`, isFromCommand: true, runs: 0 }
  if (owner && example.isShrunk) record(root, { type: 'unfixed', signature: sought.finding.signature, by })
  await others.store(campaign)
  storeRates(root)
  if (trials.signal.aborted) console.log('Interrupted. This is the best plan so far.')
  // A search without a result leaves the run, and the rate that it had.
  const shown =
    kept.run === example.run ? { ...example, ...kept, ...(example.plan && { plan: example.plan }) } : example
  console.log(resultText(sought, shown, { root, run, before: sizeOf(plan, outcome) }))
  if (kept.run !== undefined && kept.run !== example.run)
    console.log(`The finding keeps its reproducer ${kept.run}. To use this one, pass its name instead of the finding.`)
  const purpose = purposeOfVerify(run, { found: example, kept })
  const system = systemOfRun(run)
  if (system && purpose === verifyPurpose) printStep(editStep(system, root))
  if (purpose) console.log(`${purpose}:\n  ${commandOn('verify', sought.finding.signature, root)}`)
}

/** Returns `undefined` if only a longer search can help. */
function purposeOfVerify(
  { environment, plan }: RunWithoutHistory,
  { found, kept }: Record<'found' | 'kept', Example>,
): string | undefined {
  const { codeFingerprint, mode } = environment
  const isEdited = codeFingerprint !== undefined && codeFingerprint !== codeFingerprintOf(plan.system, mode)
  if (isEdited && !found.isShrunk) return 'The code may have changed since the run. Find out whether the bug is fixed'
  if (hasRecurred(kept)) return verifyPurpose
  return kept.rate || found.isShrunk ? 'Or measure this plan further, before you fix the bug' : undefined
}

/** Says what may have changed a simulated run. */
function changeSince({ plan, environment }: RunWithoutHistory): string {
  const recorded = versionText(environment)
  const isSameVersion = recorded === versionText(describeEnvironment('sim'))
  const changed = isIsolated(plan.system.name) ? 'The store or its definition' : 'The store'
  return `${changed} may have changed since the run${isSameVersion ? '' : `, which was made by faultline ${recorded}`}`
}

function exampleFrom(run: RunWithoutHistory, sought: Sought, search: ShrinkSearch): Promise<Example | undefined> {
  const { mode, repeat, repeatsPlanFile } = run.environment
  if (mode === 'real') return realExample(run, sought, search)
  return simulatedExample(
    { plan: run.plan, original: originalOf(run), repeat: repeatsPlanFile ? undefined : repeat, records: run },
    sought,
    { ...search, signal: withTimeLimit(search.trials.signal, search.forMs) },
  ).catch((error: unknown) => {
    if (!(error instanceof Interrupted)) throw error
    return exampleOf({ ...run, mode, ...(!repeatsPlanFile && { repeat }) }, sought)
  })
}

/** Throws a `UsageError` if the run has no failure with this name, or of the finding with this name. */
function soughtByName(name: string, run: RunWithoutHistory & { outcome: Outcome }, root: string): Sought {
  const findings = readFindings(root)
  const failures = failuresOf(labelOf(run.plan), run.outcome)
  const finding = findingGiven(root, name)?.finding
  const failure =
    failures.find((each) => isSame(each, name)) ??
    failures.find(({ signature }) => signature === completed(name, failures)) ??
    failures.find((each) => finding !== undefined && findingOf(each, findings) === finding)
  if (failure !== undefined) return soughtOf(failure, findings)
  const names = failures.map(({ signature }) => signature)
  throw new UsageError({
    given: `--finding ${name}, which is no failure of ${run.name}`,
    expected: `one of ${names.join(', ')}`,
    type: `--finding ${names[0]}`,
  })
}

function resultText(
  { finding }: Sought,
  example: Example,
  { root, run, before }: { root: string; run: RunWithoutHistory; before: RunSize },
): string {
  const { experiments = [], plan, rate, secondsPerFailure, size = before } = example
  const speed = secondsPerFailure === undefined ? '' : `, once in ${secondsPerFailure} s`
  const isUnchanged = plan === run.plan
  const dir = example.run === basename(run.dir) ? run.dir : join(root, example.run ?? '')
  const facts = rate && readWithoutHistory(dir).outcome?.reproducer
  const rows = [
    ['before', sizeText(before)],
    [
      'after',
      isUnchanged ? 'unchanged, as no try showed the failure in time. Allow more time with --for' : sizeText(size),
    ],
    ['fails', rate === undefined ? 'at an unknown rate' : `in ${rateText(rate)}${speed}`],
    ...(rate?.hits === 1 ? [['', thinRate]] : []),
    ...otherForms(finding.signature, facts?.failedTries).map((text) => ['', text]),
    ...experimentSentences(experiments).map((sentence, at) => [at === 0 ? 'cause' : '', sentence]),
    ['reproducer', dir],
    ['repeat', example.repeat],
  ]
  const lines = rows.map(([name = '', text]) => `  ${name.padEnd(11)} ${text}`)
  return [...(hasRecurred(example) ? [] : [unknownRate]), `${finding.signature}: ${example.cause}`, ...lines].join('\n')
}

/** The rate also counts other forms of the bug, such as a stale read for a lost write. */
export function otherForms(signature: string, failedTries: readonly FailedTry[] = []): string[] {
  const hits = failedTries.filter(({ isHit }) => isHit)
  const others = hits.filter(({ failures }) => !failures.some((each) => isSame(each, signature)))
  const names = new Set(others.flatMap(({ failures, form = failures[0]?.signature }) => form ?? []))
  return others.length === 0
    ? []
    : [`${others.length} of these had only a failure that may be the same bug: ${[...names].join(', ')}`]
}

function sizeText({ clients, faults, nodes, operations }: RunSize): string {
  return [
    plural(faults, 'fault'),
    plural(operations, 'operation'),
    plural(nodes, 'node'),
    plural(clients, 'client'),
  ].join(', ')
}
