/**
 * Simulates plans in a child process, which stays for the next plan. A program can leave state behind in it, or read
 * something that the simulation does not control. So each failure is repeated in a new process before it is returned.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import module from 'node:module'
import type { Socket } from 'node:net'
import { dirname } from 'node:path'
import { fileURLToPath } from 'node:url'
import { UsageError } from '../../cluster/base/usage.ts'
import { readable } from '../../cluster/processes/program-output.ts'
import { SimulationRefused } from '../../cluster/system/runtime.ts'
import type { Plan } from '../../nemesis/plan.ts'
import { isFailure } from '../../results/store/outcome.ts'
import { frameOf, frameReader, type Job, type Observed, type Response } from './frames.ts'
import type { SimulatedRun, SimulateOptions } from './simulate-here.ts'

interface Isolated {
  readonly plan: Plan
  /** The flags of Node.js that the runtime needs. */
  readonly flags: readonly string[]
}

type Simulated = Extract<Response, { run: unknown }>

/** Rejects with `SimulationRefused` if a program leaves the simulation, or if a failure does not repeat. */
export async function simulateIsolated({ plan, flags }: Isolated, options: SimulateOptions): Promise<SimulatedRun> {
  const { onTrace, onSystem, failFast = false, inspect, repeats } = options
  const job = { plan, failFast, inspect, isObserved: onTrace !== undefined || onSystem !== undefined }
  if (inspect) return (await inNewProcess(job, flags)).run
  const first = await inUsedProcess(job, flags)
  const isRepeated = repeats === undefined ? isFailure(first.run.outcome.outcome) : repeats === 'always'
  const { run, observed } = isRepeated ? await confirmed(first, job, flags) : first
  for (const each of observed) {
    if ('trace' in each) onTrace?.(...each.trace)
    else onSystem?.(each.event)
  }
  return run
}

/** If a used process disagrees with new ones, the new ones count: a replay starts a new process too. */
async function confirmed(first: Simulated, job: Job, flags: readonly string[]): Promise<Simulated> {
  const again = await inNewProcess(job, flags)
  if (isSame(first.run, again.run)) return first
  const observed = { ...job, isObserved: true }
  const [a, b] = [await inNewProcess(observed, flags), await inNewProcess(observed, flags)]
  if (isSame(again.run, a.run) && isSame(a.run, b.run)) return again
  const difference = firstDifference(a.observed, b.observed) ?? 'Two further runs were equal.'
  throw new SimulationRefused(`seed ${job.plan.seed} gives another run each time. ${difference}`)
}

function isSame(a: SimulatedRun, b: SimulatedRun): boolean {
  const recordOf = ({ digest, history, outcome }: SimulatedRun) => JSON.stringify([digest, history, outcome.outcome])
  return recordOf(a) === recordOf(b)
}

/** Shows the first event in which two runs differ, from shortly before the difference. */
export function firstDifference(a: readonly Observed[], b: readonly Observed[]): string | undefined {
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

/** The processes that wait for a plan, by what they were started with. */
const idle = new Map<string, Simulator>()

async function inUsedProcess(job: Job, flags: readonly string[]): Promise<Simulated> {
  const key = JSON.stringify([flags, process.cwd(), process.env])
  const simulator = idle.get(key) ?? new Simulator(flags)
  idle.delete(key)
  const simulated = await simulator.simulate(job)
  for (const other of idle.values()) other.close()
  idle.clear()
  if (simulated.isLast) simulator.close()
  else idle.set(key, simulator)
  return simulated
}

async function inNewProcess(job: Job, flags: readonly string[]): Promise<Simulated> {
  const simulator = new Simulator(flags)
  return simulator.simulate(job).finally(() => simulator.close())
}

/** A process that runs `child.ts`. It exits when its channel is closed, also by the end of this process. */
class Simulator {
  readonly #child: ChildProcess
  readonly #channel: Socket
  #errors = ''
  #showsErrors = false
  #respond: (response: Response) => void = () => undefined
  #end: Response | undefined

  constructor(flags: readonly string[]) {
    const entry = fileURLToPath(new URL('./child.ts', import.meta.url))
    const cache = module.getCompileCacheDir?.()
    this.#child = spawn(process.execPath, [...flags, '--no-warnings', '--max-semi-space-size=32', entry], {
      stdio: ['ignore', 'ignore', 'pipe', 'pipe'],
      env: { ...(cache && { NODE_COMPILE_CACHE: dirname(cache) }), ...process.env },
      detached: true, // Ctrl-C lets the current run finish.
    })
    const [, , errors, channel] = this.#child.stdio as unknown as Socket[]
    if (errors === undefined || channel === undefined) throw new Error('the simulating process has no pipes')
    this.#channel = channel
    const read = frameReader<Response>()
    channel.on('data', (chunk: Buffer) => {
      const response = read(chunk)
      if (response) this.#respond(response)
    })
    channel.on('error', () => undefined) // The exit of the process is reported.
    errors.on('data', (chunk) => {
      if (this.#showsErrors) process.stderr.write(chunk)
      this.#errors = (this.#errors + chunk).slice(-3000)
    })
    this.#child.on('error', (error) => this.#respond({ crash: String(error) }))
    this.#child.on('close', (code, signal) => {
      this.#end = {
        refusal: `the simulating process ended with ${signal ?? `exit ${code}`}\n${this.#errors}`.trimEnd(),
      }
      this.#respond(this.#end)
    })
    for (const handle of [errors, channel, this.#child]) handle.unref()
  }

  async simulate(job: Job): Promise<Simulated> {
    this.#showsErrors = job.inspect !== undefined // Node.js prints the address for the debugger there.
    for (const handle of [this.#channel, this.#child]) handle.ref()
    const response = await new Promise<Response>((resolve) => {
      if (this.#end) return resolve(this.#end)
      this.#respond = resolve
      this.#channel.write(frameOf(job))
    })
    for (const handle of [this.#channel, this.#child]) handle.unref()
    if ('run' in response) return response
    this.close()
    if ('usage' in response) throw new UsageError(response.usage)
    if ('refusal' in response) throw new SimulationRefused(`with seed ${job.plan.seed}, ${response.refusal}`)
    throw new Error(`the simulating process crashed: ${response.crash}`)
  }

  close(): void {
    this.#channel.destroy()
  }
}
