/** The child processes that simulate, as the tester sees them. They stay for later plans. */

import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import module from 'node:module'
import type { Socket } from 'node:net'
import { dirname } from 'node:path'
import { fileURLToPath } from 'node:url'
import { scratchVariables } from '../../../cluster/base/scratch.ts'
import { UsageError } from '../../../cluster/base/usage.ts'
import { type EndlessLoop, SimulationRefused } from '../../../cluster/interfaces/runtime.ts'
import type { RunWait } from '../../../nemesis/recovery/run-wait.ts'
import type { Experiment, ProbeFacts } from '../probe/facts.ts'
import {
  channelFd,
  frameOf,
  frameReader,
  isLast,
  type Job,
  type Notice,
  type Request,
  type Response,
  watchdogFd,
} from './frames.ts'
import type { SimulateOptions } from './simulate-here.ts'

export type Simulated = Extract<Response, { run: unknown }>
export type Watching = Pick<SimulateOptions, 'signal' | 'keepsInterrupted' | 'onProgress' | 'onFailure'>

/** The signal of a simulation was aborted before its end. */
export class Interrupted extends Error {}

/**
 * Only flags that leave `v8.cachedDataVersionTag` unchanged, so that the compiled code of Node.js and of the tester is reused.
 * The budget of work limits the heap. V8's own limit would crash the process first, as it is meant for a single program.
 */
const heapFlags = ['--min-semi-space-size=32', '--max-semi-space-size=32', '--max-old-space-size=65536']
/** An interrupted run gets this time to check its history. */
const stopMs = 5000

/** The endless loops that runs have found. Later runs need not wait for the whole limit again. */
const knownLoops = new Map<string, EndlessLoop>()

/** The processes that wait for a plan. There are never more than have been busy at once. */
let idle: Simulator[] = []

/** Returns a process that waits, or else a new one. V8 misses the calls of code that it compiled before its coverage began. */
export function takeSimulator(
  flags: readonly string[],
  { coversFunctions }: Pick<SimulateOptions, 'coversFunctions'> = {},
): Simulator {
  const key = keyOf(flags)
  for (const each of idle) if (each.key !== key || (coversFunctions && !each.hasCoverage)) each.close()
  idle = idle.filter(({ isOpen }) => isOpen)
  return idle.pop() ?? new Simulator(flags)
}

function keyOf(flags: readonly string[]): string {
  return JSON.stringify([flags, process.cwd(), process.env, scratchVariables()])
}

/** Frees the memory of the processes that wait, except for so many. */
export function closeIdleProcesses(kept = 0): void {
  idle = idle.filter(({ isOpen }) => isOpen)
  for (const each of idle.splice(kept)) each.close()
}

/** A process that runs `child.ts`. It also exits when this process ends. */
export class Simulator {
  /** What it was started with. */
  readonly key: string
  isOpen = true
  /** Whether its first request has asked for the coverage of functions. */
  hasCoverage: boolean | undefined
  readonly #child: ChildProcess
  readonly #channel: Socket
  readonly #watchdog: Socket
  #watching: Watching = {}
  #wait: RunWait | undefined
  #errors = ''
  #showsErrors = false
  #respond: (response: Response) => void = () => undefined

  constructor(flags: readonly string[]) {
    this.key = keyOf(flags)
    const entry = fileURLToPath(new URL('./child.ts', import.meta.url))
    const cache = module.getCompileCacheDir?.()
    this.#child = spawn(process.execPath, [...flags, '--no-warnings', ...heapFlags, entry], {
      stdio: ['ignore', 'ignore', 'pipe', 'pipe', 'pipe'],
      env: { ...(cache && { NODE_COMPILE_CACHE: dirname(cache) }), ...process.env, ...scratchVariables() },
    })
    const { 2: errors, [channelFd]: channel, [watchdogFd]: watchdog } = this.#child.stdio as unknown as Socket[]
    if (!errors || !channel || !watchdog) throw new Error('the simulating process has no pipes')
    this.#channel = channel
    this.#watchdog = watchdog
    watchdog.on('data', (lines) => {
      const seconds = Number(String(lines).trim().split('\n').at(-1))
      this.#watching.onProgress?.({ nowUs: seconds * 1e6, wait: this.#wait })
    })
    const read = frameReader<Response | Notice>()
    channel.on('data', (chunk: Buffer) => {
      for (const message of read(chunk)) {
        if ('failure' in message) this.#watching.onFailure?.(message.failure)
        else if ('wait' in message) this.#wait = message.wait
        else this.#respond(message)
      }
    })
    for (const socket of [channel, watchdog]) socket.on('error', () => undefined) // The exit of the process is reported.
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
    for (const handle of [errors, channel, watchdog, this.#child]) handle.unref()
  }

  async simulate(job: Omit<Job, 'knownLoops'>, watching: Watching): Promise<Simulated> {
    this.#showsErrors = job.inspect !== undefined // Node.js prints the address for the debugger there.
    const response = await this.#send({ ...job, knownLoops: [...knownLoops.values()] }, watching)
    assert('run' in response)
    return response
  }

  async runExperiment(experiment: Experiment, watching: Watching): Promise<ProbeFacts> {
    const response = await this.#send({ experiment, knownLoops: [...knownLoops.values()] }, watching)
    assert('result' in response)
    return response.result
  }

  /** Lets this process wait for another plan. */
  release(): void {
    idle.push(this)
  }

  async #send(request: Request, watching: Watching): Promise<Response> {
    const { signal, keepsInterrupted } = watching
    const { coversFunctions, plan } = 'plan' in request ? request : request.experiment
    this.hasCoverage ??= coversFunctions === true
    let timer: NodeJS.Timeout | undefined
    const interrupt = (): void => {
      if (!keepsInterrupted) return this.close()
      this.#watchdog.write('stop')
      timer = setTimeout(() => this.close(), stopMs)
    }
    this.#watching = watching
    this.#wait = undefined
    signal?.addEventListener('abort', interrupt)
    for (const handle of [this.#channel, this.#child]) handle.ref()
    const response = await new Promise<Response>((resolve) => {
      this.#respond = resolve
      if (signal?.aborted) this.close()
      else this.#channel.write(frameOf(request))
    })
    for (const handle of [this.#channel, this.#child]) handle.unref()
    signal?.removeEventListener('abort', interrupt)
    clearTimeout(timer)
    this.#watching = {}
    if (isLast(response) || timer !== undefined) this.close()
    if ('loop' in response && response.loop)
      knownLoops.set(`${response.loop.file} ${response.loop.line}`, response.loop)
    if ('run' in response || 'result' in response) return response
    if (signal?.aborted) throw new Interrupted()
    if ('usage' in response) throw new UsageError(response.usage)
    throw new SimulationRefused(`with seed ${plan.seed}, ${response.refusal}`, response.facts)
  }

  close(): void {
    this.isOpen = false
    this.#child.kill('SIGKILL')
    this.#channel.destroy()
    this.#watchdog.destroy()
    this.#respond({ refusal: 'it was stopped' })
  }
}
