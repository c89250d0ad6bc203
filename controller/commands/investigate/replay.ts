/**
 * `faultline replay RUN`: repeats a stored run. A simulated run repeats exactly. The plan of a real run is run several
 * times, on real processes or in simulation.
 */

import { accessSync, constants, mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { styleText } from 'node:util'
import { Command, Option } from 'commander'
import { storedOptions } from '../../../cluster/base/secrets.ts'
import type { Options } from '../../../cluster/base/settings.ts'
import { UsageError } from '../../../cluster/base/usage.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { editStep } from '../../../results/findings/advice.ts'
import { failureIdOf } from '../../../results/findings/failures.ts'
import { rateText } from '../../../results/findings/findings.ts'
import { resolveRunOrFinding, runOrFinding } from '../../../results/findings/resolve.ts'
import { systemOfRun } from '../../../results/findings/rows.ts'
import { labelOf, symptomSignatureOf } from '../../../results/findings/signatures.ts'
import type { Sought } from '../../../results/findings/wanted.ts'
import { soughtAs, type Wanted } from '../../../results/findings/wanted.ts'
import { count, outcomeWord, plural } from '../../../results/format/figures.ts'
import { visible } from '../../../results/format/html.ts'
import { commandOn, quoted } from '../../../results/format/shell.ts'
import { explanationOf, headlineOf } from '../../../results/headline/headline.ts'
import { writeOutcome } from '../../../results/headline/outcome-file.ts'
import { trailLines } from '../../../results/headline/trail.ts'
import { writeReport } from '../../../results/html/write-report.ts'
import { cluesIn, failureIn } from '../../../results/store/failure.ts'
import {
  exitCodeOf,
  isFailure,
  type Outcome,
  type OutcomeName,
  outcomes,
  worstOf,
} from '../../../results/store/outcome.ts'
import type { LoadedRun, RunWithoutHistory } from '../../../results/store/run.ts'
import { defaultRoot, files, readRun, readWithoutHistory, writeMessages } from '../../../results/store/store.ts'
import { exitCodeOfRuns } from '../../campaign/verdict.ts'
import { focusedTries } from '../../investigate/shrink/focus.ts'
import { soughtIn } from '../../investigate/shrink/sought.ts'
import { endingAtViolation, showing, type Trials, type TryOptions, tryPlans } from '../../investigate/try-plans.ts'
import { type Assignments, changesOf, runnablePlan } from '../../investigate/verify/options.ts'
import { plannedTriesOf } from '../../investigate/verify/planned-tries.ts'
import { reproducerOfRun } from '../../investigate/verify/reproducer.ts'
import { setFlags } from '../../investigate/verify/text.ts'
import { asUsage, requireObjects, runtimeOf, systemNamed } from '../../planning/inputs/parts.ts'
import { withChanges } from '../../planning/inputs/read-plan.ts'
import { relocated, requireDefinition } from '../../planning/inputs/relocate.ts'
import { planFileCommand } from '../../planning/inputs/repeat.ts'
import { version } from '../../run/environment.ts'
import { doRuns } from '../../run/parallel/do-runs.ts'
import type { FinishedRun } from '../../run/parallel/finished-run.ts'
import { differences, differenceText } from '../../run/simulate/differences.ts'
import { explain, needsStacks, simulateToStore } from '../../run/simulate/explain.ts'
import { printedCode, withCode } from '../../run/simulate/kept-code/excerpts.ts'
import { checkNodeSupport, runSimulated, type SimulatedRun, type SimulateOptions } from '../../run/simulate/simulate.ts'
import { storeSimulated, writeLogs } from '../../run/simulate/store-simulated.ts'
import { endOfRunText, showProgress } from '../../terminal/display.ts'
import { interruptSignal } from '../../terminal/interrupt.ts'
import { printStep, stepAfterRun } from '../next-step.ts'
import { durationOption, jobCount, setOption, whole } from '../options.ts'
import { OtherFindings } from '../store-findings.ts'
import { type InspectOptions, simulateInDebugger } from './replay-inspect.ts'
import { storeReplays } from './replay-rates.ts'

interface ReplayOptions extends InspectOptions {
  readonly times: number
  readonly simulate: boolean
  readonly runs: number
  readonly jobs?: number
  readonly set: Assignments
  readonly root: string
}

export function replayCommand(): Command {
  return new Command('replay')
    .description(
      'Repeat a stored run. A simulated run replays exactly. A real run is repeated several times to measure how often it fails. If no try fails, shorter plans repeat the faults around the damage.',
    )
    .argument('[run]', runOrFinding, 'latest')
    .option('--times <n>', 'number of tries of a real run', whole(1), 5)
    .option(
      '--simulate',
      'simulate the plan of a real run with different timings, until it fails in the same way',
      false,
    )
    .option('--runs <n>', 'maximum number of runs for --simulate', whole(1), 1000)
    .option('--jobs <n>', 'worker threads for --simulate (default: one per core)', jobCount)
    .option(
      '--inspect [port]',
      'stop a simulated run of your Node.js store shortly before its failure, and wait for a debugger (default: off; port 9229)',
      whole(0, 65_535),
    )
    .addOption(
      durationOption('--at', 'the time at which --inspect stops (default: before the failure)', {
        isMoment: true,
      }).implies({ inspect: true }),
    )
    .addOption(
      new Option('--node <id>', 'the node in which --inspect stops (default: that of the failure)').implies({
        inspect: true,
      }),
    )
    .addOption(setOption().conflicts('inspect'))
    .option('--root <dir>', 'directory of stored runs', defaultRoot)
    .action(async (given: string, options: ReplayOptions, command: Command) => {
      const { dir, finding, named } = resolveRunOrFinding(options.root, given)
      const run = relocated(readWithoutHistory(dir))
      requireDefinition(run.plan, finding, options.root)
      requireObjects(run.plan, {}, join(run.dir, files.plan))
      refuseUnusedOptions(run, options, (name) => command.getOptionValueSource(name) === 'cli')
      const replayed = {
        run,
        named,
        changes: changesOf(run.plan, run.environment.mode, storedOptions(options.set)),
      }
      const exitCode = await replay(replayed, options)
      process.exitCode = exitCode
      if (exitCode !== 1 || Object.keys(replayed.changes).length > 0) return
      const { root } = options
      const system = finding && systemOfRun(run)
      if (system) printStep(editStep(system, root))
      else if (!finding) printStep(stepAfterRun(run.plan, { mode: run.environment.mode, root }))
    })
}

interface Replayed {
  readonly run: RunWithoutHistory
  /** The finding that was given instead of the run. */
  readonly named: Wanted | undefined
  /** The options that `--set` changes. */
  readonly changes: Options
}

function replay(replayed: Replayed, options: ReplayOptions): Promise<number> {
  const { run, named, changes } = replayed
  if (options.inspect !== undefined) return replaySimulated(relocated(readRun(run.dir)), options, named)
  if (run.environment.mode !== 'sim') return (options.simulate ? searchSimulation : replayReal)(replayed, options)
  return Object.keys(changes).length > 0
    ? simulateChanged(replayed, options)
    : replaySimulated(relocated(readRun(run.dir)), options, named)
}

/** Throws a `UsageError` if an option was given that has no effect on this kind of run. */
function refuseUnusedOptions(
  run: RunWithoutHistory,
  { simulate, root }: ReplayOptions,
  isTyped: (name: string) => boolean,
): void {
  const isReal = run.environment.mode !== 'sim'
  const unused = isReal ? (simulate ? ['times'] : ['runs', 'jobs']) : ['simulate', 'times', 'runs', 'jobs']
  const typed = unused.filter(isTyped).map((name) => `--${name}`)
  if (typed.length === 0) return
  const kind = isReal ? `a real run ${simulate ? 'with' : 'without'} --simulate` : 'which was simulated'
  throw new UsageError({
    given: `${typed.join(', ')} with ${run.name}, ${kind}`,
    expected: isReal
      ? '--times without --simulate, or --runs and --jobs with --simulate'
      : 'a run on real processes, because a simulated run replays exactly',
    type: `${commandOn('replay', run.name, root)}${isReal && simulate ? ' --simulate' : ''}`,
  })
}

/** Repeats a simulated run and prints any difference. The store or faultline has then changed. */
async function replaySimulated(run: LoadedRun, options: ReplayOptions, named?: Wanted): Promise<number> {
  const simulate = (more?: SimulateOptions): Promise<SimulatedRun> => simulatedAgain(run, more)
  const again = await (options.inspect === undefined
    ? simulate()
    : simulateInDebugger({ run, named, simulate }, options))
  const { faultline, fingerprint, git, node } = run.environment
  const different = differences(run, again)
  if (again.logs) {
    const dir = isWritable(run.dir) ? join(run.dir, 'replay') : mkdtempSync(join(tmpdir(), 'faultline-replay-'))
    writeLogs(dir, again.logs)
    console.log(`the logs of this replay are in ${dir}`)
  }
  if (different.length > 0) {
    await checkNodeSupport(run.plan)
    console.log(`${styleText('red', 'not the same')}: ${visible(differenceText(different))}`)
    console.log(`recorded by faultline ${faultline}, ${git?.commit ?? 'no commit'}${git?.dirty ? ' with changes' : ''}`)
    const release = releaseChange(run)
    if (release) {
      console.log(`${release} The outcome this time: ${outcomeWord(again.outcome.outcome)}.`)
      console.log(`To store and show the new run: ${planFileCommand('sim', join(run.dir, files.plan))}`)
    } else if (fingerprint) {
      if (node !== process.version)
        console.log(`It ran on Node.js ${node}, and this is ${process.version}. For an exact replay, use ${node}.`)
      console.log(
        `The store or its definition may have changed. The outcome this time: ${outcomeWord(again.outcome.outcome)}. To test a fix, run ${commandOn('verify', run.name, options.root)}`,
      )
    }
    return outcomes.harness.exitCode
  }
  const stored = options.inspect === undefined ? await withTrail(run, again, named) : run.outcome
  const { outcome } = again.outcome
  const { history, events, evidence } = run
  const judged = run.outcome ? 'and the outcome' : 'but no outcome was recorded'
  console.log(
    `${styleText('green', 'identical')}: ${history.length} history events, ${events.length} system events, the evidence of ${plural(evidence.length, 'fault')}, ${judged}`,
  )
  if (fingerprint && fingerprint !== again.digest)
    console.log('The nodes sent other bytes than in the stored run, without an effect on these events.')
  // A replay records no tape, so the trail is that of the stored run.
  const whole =
    stored && cluesIn(stored)?.trail && failureIn(stored)?.id === failureIn(again.outcome)?.id ? stored : again.outcome
  const id = failureIdOf(named, { plan: run.plan, outcome: whole })
  const { advice, faults, trail } = headlineOf(whole, id)
  const lines = [
    ...explanationOf(whole, id).split('\n'),
    ...advice,
    ...faults,
    ...trailLines(trail),
    ...printedCode(run.dir, cluesIn(whole, id)),
  ]
  console.log(`${outcomeWord(outcome)}: ${lines.map(visible).join('\n')}`)
  return outcomes[outcome].exitCode
}

/** Explains a failure of the user's programs that was stored without its trail. Returns the outcome of the run. */
async function withTrail(run: LoadedRun, replayed: SimulatedRun, named?: Wanted): Promise<Outcome | undefined> {
  const { dir, outcome, plan } = run
  if (!replayed.logs || !outcome || cluesIn(outcome)?.trail || !needsStacks(outcome)) return outcome
  const { messages = [], outcome: explained } = await explain(plan, replayed)
  if (!cluesIn(explained)?.trail) return outcome
  if (isWritable(dir)) {
    if (messages.length > 0) writeMessages(dir, messages)
    writeOutcome(dir, { ...explained, ...(outcome.reproducer && { reproducer: outcome.reproducer }) })
    writeReport(dir, undefined, named)
  }
  return explained
}

function isWritable(dir: string): boolean {
  try {
    accessSync(dir, constants.W_OK)
    return true
  } catch {
    return false
  }
}

function simulatedAgain({ environment, plan }: LoadedRun, more: SimulateOptions = {}): Promise<SimulatedRun> {
  return runSimulated(plan, { isStored: true, cutoff: environment.cutoff, ...more })
}

/** Returns `undefined` if this release has recorded the run. */
function releaseChange({ environment }: LoadedRun): string | undefined {
  if (environment.faultline === version) return undefined
  return `The release has changed from faultline ${environment.faultline} to ${version}, which may run the same plan with other timings.`
}

/** Other options move the whole schedule, so the run cannot be compared with the stored one. */
async function simulateChanged({ run, changes }: Replayed, { root }: ReplayOptions): Promise<number> {
  const plan = runnablePlan(run.plan, 'sim', changes)
  const simulated = await simulateToStore(plan)
  const { outcome } = simulated.outcome
  const stored = storeSimulated(plan, simulated, { root })
  console.log(endOfRunText(withCode(stored, cluesIn(simulated.outcome)), outcome))
  if (outcome === 'valid' && run.outcome && isFailure(run.outcome.outcome)) printVerifyHint(run, changes, root)
  return outcomes[outcome].exitCode
}

async function replayReal(replayed: Replayed, { times, root }: ReplayOptions): Promise<number> {
  const { run, named, changes } = replayed
  const { signature: wanted, isSame, sought } = wantedIn(replayed, outcomeOf(run), root)
  const change = Object.keys(changes).length === 0 ? versionChange(run) : undefined
  if (change !== undefined) console.log(`${styleText('yellow', 'another version')}: ${change}`)
  const trials: Trials = { mode: 'real', root, signal: interruptSignal().signal, isKept: () => true }
  const reproducer = sought && reproducerOfRun(root, run, named)
  const others = sought && new OtherFindings(root, sought.finding, console.log)
  const seen: OutcomeName[] = []
  const onTry: TryOptions['onTry'] = (finished, isHit) => {
    const { run: tried, outcome, plan } = finished
    const names = tried.failures?.map(({ signature }) => signature).join(', ')
    seen.push(outcome.outcome)
    console.log(
      `${isHit ? styleText('red', 'hit ') : 'miss'} ${names ?? symptomSignatureOf(labelOf(plan), outcome)}: ${headlineOf(outcome).title}\n     ${tried.dir}`,
    )
    others?.isKept(finished)
  }
  const plan = runnablePlan(run.plan, 'real', changes, join(run.dir, files.plan))
  const planned = reproducer && [...plannedTriesOf({ ...reproducer, plan }, { seeds: times })]
  const plans = planned?.map((each) => (reproducer?.isSearched ? each.plan : endingAtViolation(each.plan)))
  const replays: FinishedRun[] = []
  const { hits, tries } = await tryPlans(plans ?? Array<Plan>(times).fill(plan), trials, {
    isHit: isSame,
    onTry(finished, isHit) {
      replays.push(finished)
      onTry(finished, isHit)
    },
  })
  if (sought && reproducer && Object.keys(changes).length === 0)
    storeReplays(root, { run, sought, reproducer }, replays)
  const isCutShort = tries < times
  console.log(
    `${wanted}: ${rateText({ hits: hits.length, tries })}${isCutShort ? `, interrupted before all ${times} had run` : ''}`,
  )
  if (sought && hits.length === 0 && !isCutShort) {
    // A reproducer that the search has seen fail is focused already.
    const focused = reproducer?.isSearched && reproducer.rate?.hits ? [] : focusedTries({ ...run, plan }, sought)
    await tryFocused(focused.slice(0, times), trials, { isHit: isSame, onTry })
    if (!seen.some((name) => outcomes[name].exitCode === 1)) printVerifyHint(run, changes, root)
  }
  await others?.store(`replay ${run.name}`)
  // Of a focused plan, only a failure of the system counts.
  const counted = seen.filter((name, at) => at < times || outcomes[name].exitCode === 1)
  return exitCodeOf(isCutShort ? [...counted, 'vacuous'] : counted)
}

async function tryFocused(plans: readonly Plan[], trials: Trials, options: TryOptions): Promise<void> {
  if (plans.length === 0) return
  console.log('The plan missed. These tries repeat only the faults around the moment of the damage:')
  const [hit] = (await tryPlans(plans, trials, { ...options, isOver: ({ hits }) => hits.length > 0 })).hits
  if (hit !== undefined)
    console.log(`reproduced by a focused plan: ${planFileCommand('real', `${hit.run.dir}/${files.plan}`)}`)
}

function printVerifyHint({ name }: RunWithoutHistory, changes: Options, root: string): void {
  console.log(
    `Unfixed code can pass too. To test a fix, run ${commandOn('verify', name, root)} ${setFlags(changes)}`.trimEnd(),
  )
}

/** Says how the installed system differs from that of the stored run; `undefined` if it does not, or none was stored. */
export function versionChange({ plan, environment }: Pick<LoadedRun, 'plan' | 'environment'>): string | undefined {
  const { name } = plan.system
  const stored = environment.systemVersion
  if (stored === undefined) return undefined
  const installed = asUsage(name, () => systemNamed(name).runtimes.real?.prepare?.(plan.system))
  if (installed === stored) return undefined
  return `the outcome may differ from that of the stored run\n  stored:    ${stored}\n  installed: ${installed ?? 'unknown'}`
}

/** Simulates the plan with other timings until a run fails in the same way. */
async function searchSimulation(replayed: Replayed, { runs, jobs, root }: ReplayOptions): Promise<number> {
  const { run, changes } = replayed
  const { name } = run.plan.system
  runtimeOf(name, systemNamed(name), 'sim') // Throws if there is none.
  const { signature: wanted, isSame } = wantedIn(replayed, failureOf(run, root), root)
  const seen: OutcomeName[] = []
  const { signal } = interruptSignal()
  const progress = showProgress(() => `looking for ${wanted}: ${plural(seen.length, 'run')}`)
  function* otherWorlds(): Iterable<Plan> {
    for (let roll = 1; roll <= runs; roll++) yield inOtherWorld(withChanges(run.plan, changes), String(roll))
  }
  const onAllCores: Trials['doRuns'] = (options) => doRuns({ ...options, jobs })
  const trials: Trials = { mode: 'sim', root, signal, doRuns: onAllCores }
  const { hits } = await tryPlans(otherWorlds(), trials, {
    isHit(finished) {
      seen.push(finished.run.outcome)
      return isSame(finished)
    },
    isOver: ({ hits }) => hits.length > 0,
  }).finally(progress.stop)
  const [first] = hits // If several parallel runs failed, the first in order counts.
  if (first === undefined) {
    const isCutShort = seen.length < runs
    console.log(
      `not reproduced in simulation in ${plural(seen.length, 'run')}${isCutShort ? `, interrupted before all ${count(runs)} had run` : ''}: ${wanted}. The failure may depend on real time, sockets or disks, or need more runs (--runs).`,
    )
    return worstOf([exitCodeOfRuns('drawn', seen), ...(isCutShort ? [outcomes.vacuous.exitCode] : [])])
  }
  const { plan } = first
  const simulated = await explain(plan, first.simulated ?? first, { signal })
  const { text } = storeSimulated(plan, simulated, { root })
  console.log(`${text}\nreproduced in simulation: ${wanted}, after ${plural(Number(first.run.id), 'run')}`)
  return outcomes[simulated.outcome.outcome].exitCode
}

/** A try is a hit if it shows the finding of the run's headline. Of a run that did not fail, the outcome must recur. */
function wantedIn(
  { run: { plan }, named }: Replayed,
  outcome: Outcome,
  root: string,
): { signature: string; isSame: TryOptions['isHit']; sought?: Sought } {
  const shown = soughtIn(plan, outcome, root, named)
  const sought = shown && soughtAs(named, shown)
  if (sought !== undefined) return { signature: sought.finding.signature, isSame: showing(sought.finding), sought }
  return {
    signature: symptomSignatureOf(labelOf(plan), outcome),
    isSame: ({ run }) => run.outcome === outcome.outcome,
  }
}

function failureOf(run: RunWithoutHistory, root: string): Outcome {
  const outcome = outcomeOf(run)
  if (outcome.outcome !== 'valid') return outcome
  throw new UsageError({
    given: `--simulate with ${run.name}, which passed`,
    expected: 'a run that failed',
    type: commandOn('replay', run.name, root),
  })
}

function outcomeOf(run: RunWithoutHistory): Outcome {
  if (run.outcome) return run.outcome
  throw new UsageError({
    given: `run ${run.name}, which has no outcome`,
    expected: 'a run that was checked',
    type: `npx faultline check ${quoted(run.dir)}`,
  })
}

/** Returns the plan with another world seed: the same ops and faults, but for example other latencies. */
export function inOtherWorld(plan: Plan, roll: string): Plan {
  return { ...plan, world: { ...plan.world, seed: `${plan.seed}/${roll}` } }
}
