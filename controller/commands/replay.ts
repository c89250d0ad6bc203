/**
 * `faultline replay RUN`: repeats a stored run. A simulated run repeats exactly. The plan of a real run is run several
 * times, on real processes or in simulation.
 */

import { join } from 'node:path'
import { Command } from 'commander'
import pc from 'picocolors'
import { UsageError } from '../../cluster/base/usage.ts'
import type { SystemEvent } from '../../cluster/system/system.ts'
import type { Plan } from '../../nemesis/plan.ts'
import { rateText } from '../../results/findings/findings.ts'
import { formerSignatureOf } from '../../results/findings/signatures.ts'
import { count, plural } from '../../results/report/figures.ts'
import { explanationOf, headlineOf } from '../../results/report/headline.ts'
import { exitCodeOf, type Outcome, type OutcomeName, outcomes, worstOf } from '../../results/store/outcome.ts'
import type { LoadedRun, RunWithoutHistory } from '../../results/store/run.ts'
import { defaultRoot, files, readRun, readWithoutHistory, resolveRun } from '../../results/store/store.ts'
import { doRuns } from '../batch/do-runs.ts'
import { showing, type Trials, type TryOptions, tryPlans } from '../batch/try-plans.ts'
import { exitCodeOfRuns } from '../campaign/results.ts'
import { soughtIn } from '../findings/example.ts'
import { checkRules } from '../judge/rules/rules.ts'
import { asUsage, requireObjects, runtimeOf, systemNamed } from '../plan/parts.ts'
import { runSimulated } from '../simulate/simulate.ts'
import { storeSimulated } from '../simulate/store-simulated.ts'
import { showProgress } from '../terminal/display.ts'
import { interruptSignal } from '../terminal/interrupt.ts'
import { jobCount, whole } from './options.ts'

interface ReplayOptions {
  readonly times: number
  readonly simulate: boolean
  readonly runs: number
  readonly jobs?: number
  readonly root: string
}

export function replayCommand(): Command {
  return new Command('replay')
    .description(
      'Repeat a stored run. A simulated run replays exactly. A real run is repeated several times to measure how often it fails.',
    )
    .argument('[run]', 'name or directory of the run', 'latest')
    .option('--times <n>', 'number of repetitions of a real run', whole(1), 5)
    .option(
      '--simulate',
      'simulate the plan of a real run with different timings, until it fails in the same way',
      false,
    )
    .option('--runs <n>', 'maximum number of runs for --simulate', whole(1), 1000)
    .option('--jobs <n>', 'worker threads for --simulate (default: one per core)', jobCount)
    .option('--root <dir>', 'directory of stored runs', defaultRoot)
    .action(async (given: string, options: ReplayOptions, command: Command) => {
      const run = readWithoutHistory(resolveRun(options.root, given))
      requireObjects(run.plan, {}, join(run.dir, files.plan))
      refuseUnusedOptions(run, options, (name) => command.getOptionValueSource(name) === 'cli')
      if (run.environment.mode === 'sim') process.exitCode = await replaySimulated(readRun(run.dir))
      else process.exitCode = await (options.simulate ? searchSimulation : replayReal)(run, options)
    })
}

/** Throws a `UsageError` if an option was given that has no effect on this kind of run. */
function refuseUnusedOptions(
  run: RunWithoutHistory,
  { simulate }: ReplayOptions,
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
    type: `npx faultline replay ${run.name}${isReal && simulate ? ' --simulate' : ''}`,
  })
}

/** Repeats a simulated run and prints any difference: a bug in the simulation, or the run is of another version. */
async function replaySimulated(run: LoadedRun): Promise<number> {
  const again = await runSimulated(run.plan)
  const different = differences(run, again)
  for (const { what, recorded, now } of different)
    console.log(`${pc.red('not the same')}: ${what} differs\n  recorded: ${recorded}\n  now:      ${now}`)
  if (different.length > 0) {
    const { faultline, git } = run.environment
    console.log(`recorded by faultline ${faultline}, ${git?.commit ?? 'no commit'}${git?.dirty ? ' with changes' : ''}`)
    return outcomes.harness.exitCode
  }
  const { outcome } = again.outcome
  const { history, events, evidence } = run
  const was = run.outcome?.outcome
  const judged =
    was === outcome
      ? 'and the outcome'
      : was
        ? `but the recorded outcome ${was} missed a broken rule`
        : 'but no outcome was recorded'
  console.log(
    `${pc.green('identical')}: ${history.length} history events, ${events.length} system events, the evidence of ${evidence.length} faults, ${judged}`,
  )
  console.log(`${outcome}: ${explanationOf(again.outcome)}`)
  return outcomes[outcome].exitCode
}

async function replayReal(run: RunWithoutHistory, { times, root }: ReplayOptions): Promise<number> {
  const system = run.plan.system.name
  const { signature: wanted, isSame } = wantedIn(run, outcomeOf(run), root)
  const change = versionChange(run)
  if (change !== undefined) console.log(`${pc.yellow('another version')}: ${change}`)
  const { signal } = interruptSignal()
  const seen: OutcomeName[] = []
  const trials: Trials = { mode: 'real', root, signal, isKept: () => true }
  const { hits, tries } = await tryPlans(Array<Plan>(times).fill(run.plan), trials, {
    isHit(finished) {
      const { run, outcome } = finished
      const signature =
        run.failures?.map((failure) => failure.signature).join(', ') ?? formerSignatureOf(system, outcome)
      const isHit = isSame(finished)
      seen.push(outcome.outcome)
      console.log(`${isHit ? pc.red('hit ') : 'miss'} ${signature}: ${headlineOf(outcome).title}\n     ${run.dir}`)
      return isHit
    },
  })
  const isCutShort = tries < times
  console.log(
    `${wanted}: ${rateText({ hits: hits.length, tries })}${isCutShort ? `, interrupted before all ${times} had run` : ''}`,
  )
  return exitCodeOf(isCutShort ? [...seen, 'vacuous'] : seen)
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
async function searchSimulation(run: RunWithoutHistory, { runs, jobs, root }: ReplayOptions): Promise<number> {
  const { name } = run.plan.system
  runtimeOf(name, systemNamed(name), 'sim') // Throws if there is none.
  const { signature: wanted, isSame } = wantedIn(run, failureOf(run), root)
  const seen: OutcomeName[] = []
  const { signal } = interruptSignal()
  const progress = showProgress(() => `looking for ${wanted}: ${plural(seen.length, 'run')}`)
  function* otherWorlds(): Iterable<Plan> {
    for (let roll = 1; roll <= runs; roll++) yield inOtherWorld(run.plan, String(roll))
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
      `not reproduced in simulation in ${plural(seen.length, 'run')}${isCutShort ? `, interrupted before all ${count(runs)} had run` : ''}: ${wanted}. It may depend on real time, sockets or disks, or need more runs (--runs).`,
    )
    return worstOf([exitCodeOfRuns('drawn', seen), ...(isCutShort ? [outcomes.vacuous.exitCode] : [])])
  }
  const { plan } = first
  const simulated = await runSimulated(plan)
  const { text } = await storeSimulated(plan, simulated, { root })
  console.log(`${text}\nreproduced in simulation: ${wanted}, after ${plural(Number(first.run.id), 'run')}`)
  return outcomes[simulated.outcome.outcome].exitCode
}

/** A try is a hit if it shows the finding of the run's headline. Of a run that did not fail, the outcome must recur. */
function wantedIn(
  { plan }: RunWithoutHistory,
  outcome: Outcome,
  root: string,
): { signature: string; isSame: TryOptions['isHit'] } {
  const { finding } = soughtIn(plan, outcome, root) ?? {}
  if (finding !== undefined) return { signature: finding.signature, isSame: showing(finding) }
  return {
    signature: formerSignatureOf(plan.system.name, outcome),
    isSame: ({ run }) => run.outcome === outcome.outcome,
  }
}

function failureOf(run: RunWithoutHistory): Outcome {
  const outcome = outcomeOf(run)
  if (outcome.outcome !== 'valid') return outcome
  throw new UsageError({
    given: `--simulate with ${run.name}, which was valid`,
    expected: 'a run that failed',
    type: `npx faultline replay ${run.name}`,
  })
}

function outcomeOf(run: RunWithoutHistory): Outcome {
  if (run.outcome) return run.outcome
  throw new UsageError({
    given: `run ${run.name}, which has no outcome`,
    expected: 'a run that was checked',
    type: `npx faultline check ${run.dir}`,
  })
}

/** Returns the plan with another world seed: the same ops and faults, but for example other latencies. */
export function inOtherWorld(plan: Plan, roll: string): Plan {
  return { ...plan, world: { ...plan.world, seed: `${plan.seed}/${roll}` } }
}

/** The first difference of one kind. */
interface Difference {
  /** `op 17`, `evidence of fault 3`, `outcome`. */
  readonly what: string
  readonly recorded: string
  readonly now: string
}

type Simulated = Pick<LoadedRun, 'history' | 'events' | 'evidence' | 'outcome'>

/**
 * Compares a repeated simulated run with the recorded one. Returns the first difference of each kind, or an empty list if both runs are the same. Sentences do not count, as
 * versions word them differently. For a recorded run without an outcome, only events are compared.
 */
export function differences(recorded: Simulated, again: Simulated): Difference[] {
  const { outcome } = recorded
  // Earlier versions did not record odd member lists.
  const isOddList = ({ type }: SystemEvent): boolean => type === 'member-list'
  const events = recorded.events.some(isOddList) ? again.events : again.events.filter((event) => !isOddList(event))
  const judged =
    outcome === undefined
      ? []
      : [
          firstOf('evidence of fault', recorded.evidence, again.evidence),
          breaksNewRule(recorded, again) ? undefined : differing('outcome', outcome.outcome, again.outcome?.outcome),
        ]
  return [
    firstOf('op', recorded.history, again.history),
    firstOf('system event', recorded.events, events),
    ...judged,
  ].filter((difference) => difference !== undefined)
}

/** Whether the run is now `invariant` by a rule for events, which the version that recorded it did not check. */
function breaksNewRule(recorded: Simulated, { events, outcome }: Simulated): boolean {
  if (recorded.outcome?.invariant !== undefined || outcome?.outcome !== 'invariant') return false
  return checkRules(events, 'raft').broken.some(({ name }) => name === outcome.invariant?.name)
}

function firstOf(kind: string, recorded: readonly unknown[], now: readonly unknown[]): Difference | undefined {
  const length = Math.max(recorded.length, now.length)
  for (let at = 0; at < length; at++) {
    const difference = differing(`${kind} ${at}`, recorded[at], now[at])
    if (difference) return difference
  }
  return undefined
}

function differing(what: string, recorded: unknown = 'nothing', now: unknown = 'nothing'): Difference | undefined {
  if (JSON.stringify(recorded, withoutWording) === JSON.stringify(now, withoutWording)) return undefined
  return { what, recorded: textOf(recorded), now: textOf(now) }
}

/** Fields of evidence and events that hold sentences. */
const sentences = new Set(['text', 'effect', 'skipped', 'error', 'how', 'where'])

/** Facts about a death that earlier releases did not record, or only in its sentence. */
const laterFacts = new Set(['hadUnsyncedData', 'cause', 'crashPoint', 'exitCode', 'signal'])

/** For `JSON.stringify`: of a sentence, only its presence counts. */
function withoutWording(field: string, value: unknown): unknown {
  if (laterFacts.has(field)) return undefined
  return sentences.has(field) && typeof value === 'string' ? '' : value
}

function textOf(value: unknown): string {
  return typeof value === 'string' ? value : JSON.stringify(value)
}
