/**
 * Simulates plans in child processes. A program can leave state behind in one, or read something that the simulation does
 * not control. So a failure is repeated in a new process before it is returned, unless it is a costly storm that is not
 * stored. That repetition also takes the stacks and the tape for the report.
 */
import { createHash } from 'node:crypto'
import { SimulationRefused } from '../../../cluster/interfaces/runtime.ts'
import { readable } from '../../../cluster/machine/processes/program-output.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { isFailure, type Outcome, outcomes } from '../../../results/store/outcome.ts'
import { judgedFailureText } from './early-failure.ts'
import type { Job, ObserverCall } from './frames.ts'
import type { SimulatedRun, SimulateOptions } from './simulate-here.ts'
import { Interrupted, type Simulated, Simulator, takeSimulator } from './simulator.ts'

export { closeIdleProcesses, Interrupted } from './simulator.ts'

interface Isolated {
  readonly plan: Plan
  /** The flags of Node.js that the runtime needs. */
  readonly flags: readonly string[]
}

type PlainJob = Omit<Job, 'knownLoops'>

/** The hashes of the runs that a new process has repeated. */
const repeated = new Set<string>()
/** A storm that took more processor time is repeated only for its trail. Its counts prove it. */
const repeatedStormS = 8
const storms = ['message loop', 'message flood', 'callback storm']

const stopped = 'the run was stopped before its failure could be repeated in a new process'
const costly = 'the run took too long to be repeated in a new process'

/**
 * Rejects with `SimulationRefused` if a program leaves the simulation, or if a failure does not repeat. Rejects with
 * `Interrupted` as soon as the signal is aborted, unless `keepsInterrupted` is set and the run responds.
 */
export async function simulateIsolated({ plan, flags }: Isolated, options: SimulateOptions): Promise<SimulatedRun> {
  const { onTrace, onSystem, ending, inspect, isDiscarded, cutoff, signal } = options
  const { repeats = ({ outcome }: Outcome) => isFailure(outcome), keepsInterrupted, onProgress } = options
  const { coversFunctions = false, keepsMessages, locates, takesStacks } = options
  const isObserved = onTrace !== undefined || onSystem !== undefined
  const job = {
    plan,
    // A repetition stops at the cutoff of the first run, however long it takes.
    ending: { ...ending, stallCpuMs: undefined },
    inspect,
    locates,
    isDiscarded,
    isObserved,
    cutoff,
    keepsMessages,
    takesStacks,
    coversFunctions,
  }
  let simulator = inspect ? new Simulator(flags) : takeSimulator(flags, { coversFunctions })
  const inNewProcess = (again: PlainJob): Promise<Simulated> => {
    simulator.close()
    simulator = new Simulator(flags)
    return simulator.simulate(again, { signal, onProgress })
  }
  const first = await simulator.simulate({ ...job, ending, announcesFailure: options.onFailure !== undefined }, options)
  const isWanted = typeof repeats === 'string' ? repeats === 'always' : repeats(first.run.outcome)
  const wantsStacks = needsStacks(first.run.outcome)
  const lacksStacks = wantsStacks && !isDiscarded && !takesStacks
  const isRepeated = isWanted && !inspect && (lacksStacks || !repeated.has(hashOf(first)))
  const isCutShort = keepsInterrupted && signal?.aborted && first.run.cutoff !== undefined
  // A caller that keeps what it has seen also wants to store a new failure.
  const isKept = !isDiscarded || keepsInterrupted
  const again = { ...job, cutoff: first.run.cutoff, isDiscarded: !isKept, takesStacks: isKept && wantsStacks }
  const repetition = async (): Promise<Simulated> => {
    const unrepeatedFailure = failureText(plan, first.run.outcome)
    if (unrepeatedFailure && !first.run.hasNoticedFailure) options.onFailure?.(judgedFailureText(first.run.outcome))
    try {
      const second = await confirmed(first, again, inNewProcess)
      // Leaks and endless loops are measured, and the repetition is there to refute a wrong measurement.
      const isLost = !isFailure(second.run.outcome.outcome) && first.run.outcome.outcome !== 'runaway'
      return unrepeatedFailure && isLost ? { ...second, run: { ...second.run, unrepeatedFailure } } : second
    } catch (error) {
      if (error instanceof Interrupted && keepsInterrupted) return unrepeated(first, stopped)
      throw error instanceof SimulationRefused
        ? new SimulationRefused(error.message, { ...error.refusal, unrepeatedFailure })
        : error
    }
  }
  const whyUnrepeated = isCutShort
    ? stopped
    : repeats !== 'never' && !lacksStacks && isCostlyStorm(first.run)
      ? costly
      : undefined
  const { run, observed } = whyUnrepeated ? unrepeated(first, whyUnrepeated) : isRepeated ? await repetition() : first
  if (inspect) simulator.close()
  else simulator.release()
  for (const each of observed) {
    if ('trace' in each) onTrace?.(...each.trace)
    else onSystem?.(each.event)
  }
  return run
}

/** Endless loops and leaks are measured, and a tape would change their measurements. Their reports have their lines already. */
export function needsStacks({
  outcome,
  problems,
  setupError,
}: Pick<Outcome, 'outcome' | 'problems' | 'setupError'>): boolean {
  if (outcome === 'runaway') return problems.some(({ name }) => storms.includes(name))
  return outcomes[outcome].exitCode === 1 || setupError?.kind === 'trial'
}

/** Endless loops and leaks are measured, not counted, so they need their repetition. */
export function isCostlyStorm({ cpuSeconds = 0, events, outcome }: SimulatedRun): boolean {
  const isStorm = events.some(
    (event) => event.type === 'node-dead' && event.cause === 'runaway' && storms.includes(event.error ?? ''),
  )
  return outcome.outcome === 'runaway' && isStorm && cpuSeconds > repeatedStormS
}

function failureText({ seed }: Plan, { outcome, cause }: Outcome): string | undefined {
  return outcomes[outcome].exitCode === 1 ? `seed ${seed} was ${outcome}: ${readable(cause, 300)}` : undefined
}

function unrepeated({ run, ...others }: Simulated, why: string): Simulated {
  const { outcome } = run
  const notes = isFailure(outcome.outcome) ? [...outcome.notes, `${why}. \`replay\` does that`] : outcome.notes
  return { ...others, run: { ...run, outcome: { ...outcome, notes }, isUnrepeated: true } }
}

/** If a used process disagrees with new ones, the new ones count: a replay starts a new process too. */
async function confirmed(
  first: Simulated,
  job: PlainJob,
  inNewProcess: (job: PlainJob) => Promise<Simulated>,
): Promise<Simulated> {
  const again = await inNewProcess(job)
  const hash = hashOf(again)
  if (hashOf(first) !== hash) {
    // A replay takes no stacks, so only runs without them may decide.
    if (job.takesStacks) return confirmed(first, { ...job, takesStacks: false }, inNewProcess)
    // The new process may have found a leak at another step, at which its repetitions must end too.
    const observed = { ...job, cutoff: again.run.cutoff, isObserved: true }
    const [a, b] = [await inNewProcess(observed), await inNewProcess(observed)]
    if (hashOf(a) !== hash || hashOf(b) !== hash) {
      const difference = firstDifference(a.observed, b.observed) ?? 'Two further runs were equal.'
      throw new SimulationRefused(`seed ${job.plan.seed} gives another run each time. ${difference}`)
    }
  }
  repeated.add(hash)
  return again
}

function hashOf({ run: { digest, history, outcome } }: Simulated): string {
  return createHash('sha256')
    .update(JSON.stringify([digest, history, outcome.outcome]))
    .digest('base64')
}

/** Shows the first event in which two runs differ, from shortly before the difference. */
export function firstDifference(a: readonly ObserverCall[], b: readonly ObserverCall[]): string | undefined {
  const [first = [], second = []] = [a, b].map((all) => all.flatMap((each) => ('trace' in each ? [each.trace] : [])))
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
  return undefined
}
