/**
 * `faultline replay --inspect`: chooses where a debugger stops. A first simulation runs until the failure, and finds the
 * callback that caused it. A second one stops in that callback.
 */

import { once } from 'node:events'
import { createServer } from 'node:net'
import { UsageError } from '../../../cluster/base/usage.ts'
import type { Act } from '../../../cluster/interfaces/stacks.ts'
import type { BrokenInvariant } from '../../../cluster/interfaces/system.ts'
import { nodeNames } from '../../../nemesis/plan/plan.ts'
import { failureIdOf } from '../../../results/findings/failures.ts'
import type { FindingName } from '../../../results/findings/finding.ts'
import { visible } from '../../../results/format/html.ts'
import { brokeAt, deathOf } from '../../../results/headline/moments.ts'
import { cluesIn, failureIn, ruleBehind } from '../../../results/store/failure.ts'
import type { LoadedRun } from '../../../results/store/run.ts'
import { endOfRun } from '../../../results/store/run.ts'
import type { SimulatedRun, SimulateOptions } from '../../run/simulate/simulate.ts'

export interface InspectOptions {
  /** The port, or true for the usual one. */
  readonly inspect?: number | true
  readonly at?: number
  readonly node?: string
}

interface Inspected {
  readonly run: LoadedRun
  /** The finding that was given instead of the run. */
  readonly named: FindingName | undefined
  /** Repeats the run. */
  simulate(options: SimulateOptions): Promise<SimulatedRun>
}

/** Times are on the history's clock. */
interface Stop {
  /** The action in whose callback the replay stops. If that callback is not known, the period counts. */
  readonly act?: Act
  readonly node?: string | undefined
  readonly fromUs: number
  readonly untilUs: number
  readonly why: string
}

const usualPort = 9229
/** How long before a failure the debugger stops if its callback is not known. */
const marginUs = 100_000

/** Prints where the replay stops, and returns its run after the debugger has let it finish. */
export async function simulateInDebugger(inspected: Inspected, options: InspectOptions): Promise<SimulatedRun> {
  const { run, simulate } = inspected
  const { at, inspect } = options
  const port = typeof inspect === 'number' ? inspect : usualPort
  checkOptions(run, options)
  await checkPort(port)
  const stop: Stop =
    at === undefined
      ? beforeFailure(inspected)
      : { fromUs: Math.round(at * 1e6), untilUs: Number.POSITIVE_INFINITY, why: 'as you asked' }
  const node = options.node ?? stop.node
  const isOtherNode = at === undefined && stop.node !== undefined && node !== stop.node
  const { act, fromUs, untilUs, why } = isOtherNode ? shortlyBefore(stop.untilUs, 'the failure') : stop
  const { located, startUs } = await simulate({ locates: act ?? 'start', takesStacks: act !== undefined })
  const period = {
    from: located ?? { timeUs: startUs + fromUs, number: 0 },
    untilUs: located?.timeUs ?? startUs + untilUs,
  }
  const place = (): string =>
    `${node ?? 'the next node that runs'} at ${((period.from.timeUs - startUs) / 1e6).toFixed(6)} s`
  console.log(visible(`The replay stops in ${place()}, ${why}.`))
  console.log('Attach your editor to the address below, or open chrome://inspect.')
  // A node can fail without running the user's code, such as by an `error` event that has no listener.
  for (let earlierUs = marginUs; ; earlierUs *= 10) {
    const again = await simulate({ inspect: { ...period, port, ...(node && { node }) } })
    if (again.wasInspected) return again
    if (at !== undefined || period.from.timeUs <= 0) {
      throw new UsageError({
        given: `a stop in ${place()}, but your code does not run there from then on`,
        expected: `another --at or --node. The run ends at ${(endOfRun(run) / 1e6).toFixed(3)} s`,
      })
    }
    period.from = { timeUs: Math.max(0, period.from.timeUs - earlierUs), number: 0 }
    console.log(visible(`Your own code does not run at that moment. The replay stops earlier, in ${place()}.`))
  }
}

function checkOptions(run: LoadedRun, { node }: InspectOptions): void {
  if (run.environment.fingerprint === undefined) {
    throw new UsageError({
      given: `--inspect with ${run.name}`,
      expected: 'a simulated run of your own Node.js programs',
      type: 'npx faultline simulate --system FILE',
    })
  }
  const names = nodeNames(run.plan.system)
  if (node !== undefined && !names.includes(node))
    throw new UsageError({ given: `--node ${node}`, expected: `one of ${names.join(', ')}` })
}

async function checkPort(port: number): Promise<void> {
  const server = createServer().listen(port, '127.0.0.1')
  try {
    await once(server, 'listening')
  } catch (error) {
    throw new UsageError({ given: `--inspect ${port} (${error})`, expected: 'a free port', type: '--inspect 0' })
  }
  await once(server.close(), 'close')
}

/** Prefers the first event whose stack the report shows. */
function beforeFailure({ run, named }: Inspected): Stop {
  const { outcome } = run
  const id = failureIdOf(named, run)
  const death = deathOf(run, id)
  if (death) {
    const { cause, node, timeUs } = death
    const instant = { node, fromUs: timeUs, untilUs: timeUs }
    // A storm would take millions of stacks.
    if (cause === 'runaway') return { ...instant, why: 'right before it is stopped' }
    return { ...instant, act: { type: 'crash', node, timeUs }, why: 'right before it crashes' }
  }
  const invariant = ruleBehind(outcome, id)
  const [source] = cluesIn(outcome, id)?.sources ?? []
  if (source?.type === 'response') return before(source, `sends the wrong response to a ${source.f}`)
  if (source?.type === 'message') return before(source, `sends ${source.to} the message that the report shows`)
  const last = failureIn(outcome, id)
    ?.anomaly?.core.toSorted((a, b) => (a.returnUs ?? 0) - (b.returnUs ?? 0))
    .at(-1)
  if (invariant && invariant.timeUs <= (last?.returnUs ?? invariant.timeUs)) return beforeRule(invariant)
  if (last?.node !== undefined && last.returnUs !== undefined) {
    const act = { type: 'response', node: last.node, timeUs: last.returnUs } as const
    return { ...before(act, 'responds to the last operation of the anomaly'), fromUs: last.callUs }
  }
  const { timeUs, what } = brokeAt(run, endOfRun(run), id)
  return shortlyBefore(timeUs, what)
}

function beforeRule({ lines, node, timeUs }: BrokenInvariant): Stop {
  const sent = lines?.findLast((line) => line.node === node)
  if (sent?.to === undefined) return { ...shortlyBefore(timeUs, 'it breaks a rule'), node }
  return before(
    { type: 'message', node, to: sent.to, timeUs: sent.timeUs },
    `sends ${sent.to} the message that breaks a rule`,
  )
}

function before(act: Act, what: string): Stop {
  return { act, node: act.node, fromUs: act.timeUs, untilUs: act.timeUs, why: `right before it ${what}` }
}

function shortlyBefore(timeUs: number, what: string): Stop {
  return { fromUs: timeUs - marginUs, untilUs: timeUs, why: `shortly before ${what}` }
}
