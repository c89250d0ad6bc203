/**
 * Repeats a failed simulation in a new process, and records the messages, the stacks and the tape for its report. The
 * second run also shows whether the failure repeats. A program can leave state behind in a used process, or read something that
 * the simulation does not control.
 */

import { isDeepStrictEqual } from 'node:util'
import { masked } from '../../../cluster/base/secrets.ts'
import { readable } from '../../../cluster/machine/processes/program-output.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { failureTimes } from '../../../results/headline/moments.ts'
import { summaryText } from '../../../results/headline/words.ts'
import { isFailure, type Outcome, outcomes } from '../../../results/store/outcome.ts'
import { NotSimulated } from '../../planning/inputs/parts.ts'
import { WaitInterrupted } from '../project-turn.ts'
import { withNeedTests } from './need-tests.ts'
import {
  checkNodeSupport,
  Interrupted,
  isIsolated,
  planAsRun,
  runSimulated,
  type SimulatedRun,
  type SimulateOptions,
} from './simulate.ts'

/** The run in which the failure was seen. Of a run on another thread or machine, only the outcome is at hand. */
export type FirstRun = SimulatedRun | Pick<SimulatedRun, 'outcome'>

export type ExplainOptions = Pick<SimulateOptions, 'onProgress' | 'signal'>

type Trace = Parameters<NonNullable<SimulateOptions['onTrace']>>

const storms = ['message loop', 'message flood', 'callback storm']

/**
 * Returns the run to store. If new processes agree with each other but not with the first run, their run counts, because a
 * replay starts a new process too. Rejects with `NotSimulated` if each process gives another run.
 *
 * After the signal, or after an edit of the store, the first run is returned unexplained, so its failure is not lost.
 * Without a whole first run, the signal rejects with `Interrupted`.
 */
export async function explain(plan: Plan, first: FirstRun, options: ExplainOptions = {}): Promise<SimulatedRun> {
  const whole = isWhole(first) ? first : undefined
  if (whole?.isExplained) return whole
  const unrepeatedFailure = failureText(plan, first.outcome)
  try {
    const again = await simulateAgain(whole ? planAsRun(plan, whole) : plan, first, options)
    if (again === first) return again
    const outcome = await withNeedTests(planAsRun(plan, again), again.outcome, options)
    // Leaks and endless loops are measured, and the second run is there to refute a wrong measurement.
    const isLost = !isFailure(outcome.outcome) && first.outcome.outcome !== 'runaway'
    return {
      ...again,
      outcome,
      isExplained: true,
      ...(whole?.isCutShort && { isCutShort: true }),
      ...(isLost && unrepeatedFailure && { unrepeatedFailure }),
    }
  } catch (error) {
    if (error instanceof NotSimulated)
      throw new NotSimulated(plan.system.name, error.refusal.why, { ...error.refusal, unrepeatedFailure })
    if (!(error instanceof Interrupted || error instanceof WaitInterrupted) || whole === undefined) throw error
    return whole
  }
}

/** Simulates a plan for a command that always stores its run. Explains the run unless it is valid. */
export async function simulateToStore(plan: Plan, options: SimulateOptions = {}): Promise<SimulatedRun> {
  const run = await runSimulated(plan, { ...options, isStored: true })
  const { onProgress, signal } = options
  return run.outcome.outcome === 'valid' ? run : explain(plan, run, { onProgress, signal })
}

/** Endless loops and leaks are measured, and a tape would change their measurements. Their reports have their lines already. */
export function needsStacks({ outcome, failures, setupError }: Outcome): boolean {
  if (outcome === 'runaway') return failures.some(({ name }) => storms.includes(name))
  return outcomes[outcome].exitCode === 1 || setupError?.kind === 'trial'
}

async function simulateAgain(plan: Plan, first: FirstRun, watching: ExplainOptions): Promise<SimulatedRun> {
  const whole = isWhole(first) ? first : undefined
  const options: SimulateOptions = {
    ...watching,
    cutoff: whole?.cutoff,
    inNewProcess: true,
    hashes: true,
    isStored: true,
    keepsMessagesAt: failureTimes({ outcome: first.outcome, events: [] }, Number.POSITIVE_INFINITY).filter(
      Number.isFinite,
    ),
  }
  const again = await runSimulated(plan, { ...options, takesStacks: needsStacks(first.outcome) })
  if (!isIsolated(plan.system.name) || areSame(first, again)) return again
  if (whole && whole.codeFingerprint !== again.codeFingerprint) return whole
  // A replay takes no stacks, so only runs without them may decide.
  const plain = await agreedRun(plan, options)
  return areSame(plain, again) ? again : plain
}

/** Simulates a plan in two new processes. Rejects with `NotSimulated` if they differ. */
async function agreedRun(plan: Plan, options: SimulateOptions): Promise<SimulatedRun> {
  const traces: [Trace[], Trace[]] = [[], []]
  const one = await runSimulated(plan, { ...options, onTrace: (...trace) => traces[0].push(trace) })
  // A new process may find a leak at another step, at which its repetition must end too.
  const { cutoff } = one
  const other = await runSimulated(plan, { ...options, cutoff, onTrace: (...trace) => traces[1].push(trace) })
  if (areSame(one, other)) return one
  const why = masked(`seed ${plan.seed} gives another run each time. ${firstDifference(...traces)}`.trimEnd())
  await checkNodeSupport(plan, { signal: options.signal })
  throw new NotSimulated(plan.system.name, why)
}

function isWhole(run: FirstRun): run is SimulatedRun {
  return 'history' in run
}

function areSame(first: FirstRun, again: SimulatedRun): boolean {
  const [was, is] = [first.outcome, again.outcome]
  if (was.outcome !== is.outcome) return false
  if (!isWhole(first)) return isDeepStrictEqual(was.counts, is.counts)
  return first.digest === again.digest && isDeepStrictEqual(first.history, again.history)
}

function failureText({ seed }: Plan, judged: Outcome): string | undefined {
  const { outcome } = judged
  return outcomes[outcome].exitCode === 1
    ? `seed ${seed} was ${outcome}: ${readable(summaryText(judged), 300)}`
    : undefined
}

/** Shows the first event in which two runs differ, from shortly before the difference. Empty if there is none. */
function firstDifference(first: readonly Trace[], second: readonly Trace[]): string {
  for (let at = 0; at < Math.max(first.length, second.length); at++) {
    const events = [first[at], second[at]]
    if (String(events[0]) === String(events[1])) continue
    const [one = '', other = ''] = events.map((event) => event?.[2])
    const from = Math.max(0, one.split('').findIndex((letter, place) => letter !== other[place]) - 100)
    const lines = events.map((event) => {
      if (event === undefined) return 'nothing'
      const [timeUs, node, what] = event
      const part = from === 0 ? what : `${what.slice(0, 20)}…${what.slice(from)}`
      return `at ${timeUs / 1e6} s, ${node} received ${readable(JSON.stringify(part), 300)}`
    })
    return `The first difference:\n  first run:  ${lines[0]}\n  second run: ${lines[1]}`
  }
  return ''
}
