/**
 * Simulates plans in child processes, which stay for later plans. A program can leave state behind in one, or read
 * something that the simulation does not control. So a failure is repeated in a new process before it is returned.
 */
import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import module from 'node:module'
import type { Socket } from 'node:net'
import { dirname } from 'node:path'
import { fileURLToPath } from 'node:url'
import { UsageError } from '../../cluster/base/usage.ts'
import { readable } from '../../cluster/processes/program-output.ts'
import { SimulationRefused } from '../../cluster/system/runtime.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import { isFailure, type Outcome } from '../../results/store/outcome.ts'
import type { Finding } from '../responses/verdicts.ts'
import { frameOf, frameReader, isLast, type Job, type Observed, type Request, type Response } from './frames.ts'
import type { SimulatedRun, SimulateOptions } from './simulate-here.ts'

interface Isolated {
  readonly plan: Plan
  /** The flags of Node.js that the runtime needs. */
  readonly flags: readonly string[]
}

type Simulated = Extract<Response, { run: unknown }>

/** The signal of a simulation was aborted before its end. */
export class Interrupted extends Error {}

/** Only flags that leave `v8.cachedDataVersionTag` unchanged, so that the compiled code of Node.js and of the tester is reused. */
const heapFlags = ['--max-semi-space-size=16']

/** The hashes of the runs that a new process has repeated. */
const repeated = new Set<string>()

/**
 * Rejects with `SimulationRefused` if a program leaves the simulation, or if a failure does not repeat. Rejects with
 * `Interrupted` as soon as the signal is aborted.
 */
export async function simulateIsolated({ plan, flags }: Isolated, options: SimulateOptions): Promise<SimulatedRun> {
  const { onTrace, onSystem, failFast = false, ignoresStalls, inspect, isDiscarded, signal } = options
  const { repeats = ({ outcome }: Outcome) => isFailure(outcome) } = options
  const job = {
    plan,
    failFast,
    ignoresStalls,
    inspect,
    isDiscarded,
    isObserved: onTrace !== undefined || onSystem !== undefined,
  }
  const key = keyOf(flags)
  let simulator = (!inspect && takeIdle(key)) || new Simulator(flags, key)
  const inNewProcess = (again: Job): Promise<Simulated> => {
    simulator.close()
    simulator = new Simulator(flags, key)
    return simulator.simulate(again, signal)
  }
  const first = await simulator.simulate(job, signal)
  const isWanted = typeof repeats === 'string' ? repeats === 'always' : repeats(first.run.outcome)
  const isRepeated = isWanted && !inspect && !repeated.has(hashOf(first))
  const { run, observed } = isRepeated ? await confirmed(first, job, inNewProcess) : first
  if (inspect) simulator.close()
  else idle.push(simulator)
  for (const each of observed) {
    if ('trace' in each) onTrace?.(...each.trace)
    else onSystem?.(each.event)
  }
  return run
}

/** Tests what the responses of the plan's system mean. Rejects like `simulateIsolated`. */
export async function testResponsesIsolated(
  { plan, flags }: Isolated,
  signal?: AbortSignal,
): Promise<readonly Finding[]> {
  const key = keyOf(flags)
  const simulator = takeIdle(key) ?? new Simulator(flags, key)
  const response = await simulator.send({ responsesOf: plan }, signal)
  idle.push(simulator)
  assert('findings' in response)
  return response.findings
}

function keyOf(flags: readonly string[]): string {
  return JSON.stringify([flags, process.cwd(), process.env])
}

/** If a used process disagrees with new ones, the new ones count: a replay starts a new process too. */
async function confirmed(
  first: Simulated,
  job: Job,
  inNewProcess: (job: Job) => Promise<Simulated>,
): Promise<Simulated> {
  const again = await inNewProcess(job)
  const hash = hashOf(again)
  if (hashOf(first) !== hash) {
    const observed = { ...job, isObserved: true }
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

/** The processes that wait for a plan. There are never more than have been busy at once. */
let idle: Simulator[] = []

function takeIdle(key: string): Simulator | undefined {
  for (const each of idle) if (each.key !== key) each.close()
  idle = idle.filter(({ isOpen }) => isOpen)
  return idle.pop()
}

/** Frees the memory of the processes that wait, except for so many. */
export function closeIdleProcesses(kept = 0): void {
  idle = idle.filter(({ isOpen }) => isOpen)
  for (const each of idle.splice(kept)) each.close()
}

/** A process that runs `child.ts`. It also exits when this process ends. */
class Simulator {
  /** What it was started with. */
  readonly key: string
  isOpen = true
  readonly #child: ChildProcess
  readonly #channel: Socket
  #errors = ''
  #showsErrors = false
  #respond: (response: Response) => void = () => undefined

  constructor(flags: readonly string[], key: string) {
    this.key = key
    const entry = fileURLToPath(new URL('./child.ts', import.meta.url))
    const cache = module.getCompileCacheDir?.()
    this.#child = spawn(process.execPath, [...flags, '--no-warnings', ...heapFlags, entry], {
      stdio: ['ignore', 'ignore', 'pipe', 'pipe'],
      env: { ...(cache && { NODE_COMPILE_CACHE: dirname(cache) }), ...process.env },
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
    this.#child.on('error', (error) => this.#respond({ refusal: `the simulating process did not start: ${error}` }))
    this.#child.on('close', (code, signal) => {
      this.isOpen = false
      const refusal = `the simulating process ended with ${signal ?? `exit ${code}`}\n${this.#errors}`.trimEnd()
      this.#respond({ refusal })
    })
    for (const handle of [errors, channel, this.#child]) handle.unref()
  }

  async simulate(job: Job, signal: AbortSignal | undefined): Promise<Simulated> {
    this.#showsErrors = job.inspect !== undefined // Node.js prints the address for the debugger there.
    const response = await this.send(job, signal)
    assert('run' in response)
    return response
  }

  async send(request: Request, signal: AbortSignal | undefined): Promise<Response> {
    const { seed } = 'plan' in request ? request.plan : request.responsesOf
    const interrupt = (): void => this.close()
    signal?.addEventListener('abort', interrupt)
    for (const handle of [this.#channel, this.#child]) handle.ref()
    const response = await new Promise<Response>((resolve) => {
      this.#respond = resolve
      if (signal?.aborted) interrupt()
      else this.#channel.write(frameOf(request))
    })
    for (const handle of [this.#channel, this.#child]) handle.unref()
    signal?.removeEventListener('abort', interrupt)
    if (isLast(response)) this.close()
    if ('run' in response || 'findings' in response) return response
    if (signal?.aborted) throw new Interrupted()
    if ('usage' in response) throw new UsageError(response.usage)
    throw new SimulationRefused(`with seed ${seed}, ${response.refusal}`)
  }

  close(): void {
    this.isOpen = false
    this.#child.kill('SIGKILL')
    this.#channel.destroy()
    this.#respond({ refusal: 'it was stopped' })
  }
}
