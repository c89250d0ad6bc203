/** `faultline replay --inspect`: chooses where a debugger stops. */
import { UsageError } from '../../../cluster/base/usage.ts'
import { crashesIn } from '../../../cluster/interfaces/crashes.ts'
import type { Inspection } from '../../../cluster/interfaces/runtime.ts'
import { nodeNames } from '../../../nemesis/plan/plan.ts'
import { endOfRun } from '../../../results/report/page.ts'
import { failureOf } from '../../../results/store/messages.ts'
import { isDeathOutcome } from '../../../results/store/outcome.ts'
import type { LoadedRun } from '../../../results/store/run.ts'
import { runSimulated } from '../../run/simulate/simulate.ts'

export interface InspectOptions {
  /** The port, or true for the usual one. */
  readonly inspect?: number | true
  readonly at?: number
  readonly node?: string
}

const usualPort = 9229
/** How long before a failure without an operation or a crash the debugger stops. */
const marginUs = 100_000

/** Prints where the replay will stop. */
export async function inspectionOf(run: LoadedRun, { inspect, at, node: given }: InspectOptions): Promise<Inspection> {
  if (run.environment.fingerprint === undefined) {
    throw new UsageError({
      given: `--inspect with ${run.name}`,
      expected: 'a simulated run of your own Node.js programs',
      type: 'npx faultline simulate --system FILE',
    })
  }
  const names = nodeNames(run.plan.system)
  if (given !== undefined && !names.includes(given))
    throw new UsageError({ given: `--node ${given}`, expected: `one of ${names.join(', ')}` })
  const stop = at === undefined ? beforeFailure(run) : { timeUs: Math.round(at * 1e6), why: 'as you asked' }
  const node = given ?? stop.node
  console.log(
    `The replay stops in ${node ?? 'the next node that runs'} at ${(stop.timeUs / 1e6).toFixed(6)} s, ${stop.why}.`,
  )
  console.log('Attach your editor to the address below, or open chrome://inspect.')
  const { startUs } = await runSimulated(run.plan, { repeats: 'never', cutoff: run.environment.cutoff })
  return { atUs: startUs + stop.timeUs, port: typeof inspect === 'number' ? inspect : usualPort, ...(node && { node }) }
}

/** The time is on the history's clock. */
function beforeFailure(run: LoadedRun): { timeUs: number; node?: string | undefined; why: string } {
  const { events, outcome } = run
  const [crash] = isDeathOutcome(outcome?.outcome) ? crashesIn(events) : []
  if (crash)
    return {
      timeUs: crash.timeUs,
      node: crash.node,
      why: `right before it ${crash.cause === 'runaway' ? 'is stopped' : 'crashes'}`,
    }
  const last = outcome?.anomaly?.core?.toSorted((a, b) => (a.returnUs ?? a.callUs) - (b.returnUs ?? b.callUs)).at(-1)
  if (last) return { timeUs: last.callUs, node: last.node, why: 'when the last operation of the anomaly is sent' }
  const { timeUs, what } = failureOf(outcome, events, endOfRun(run))
  return { timeUs: timeUs - marginUs, why: `shortly before ${what}` }
}
