/** A process that simulates one plan at a time for `simulate.ts`. It has no other work, so its reads and writes block. */
import { readSync, writeSync } from 'node:fs'
import module from 'node:module'
import { format } from 'node:util'
import { setFlagsFromString } from 'node:v8'
import { masked } from '../../../cluster/base/secrets.ts'
import { UsageError } from '../../../cluster/base/usage.ts'
import { SimulationRefused } from '../../../cluster/interfaces/runtime.ts'
import { setKnownLoops, startWatchdog } from '../../../cluster/runtimes/nodejs/budget/watchdog.ts'
import { goMemory } from '../../../cluster/runtimes/nodejs/go/instances.ts'
import {
  channelFd,
  frameOf,
  frameReader,
  isLast,
  type Job,
  type Notice,
  type ObserverCall,
  type Request,
  type Response,
  watchdogFd,
} from './frames.ts'
import type { SimulatedRun } from './simulate-here.ts'

/**
 * Programs leak memory into the objects that they share, and V8 returns little of it. Without a leak, the process stays at
 * 320 to 380 MB. A new one needs several runs to regain its speed.
 */
const maxBytes = 420e6
const defaultLoopLimitS = 10

const laterFlags = [
  // By default, the garbage grows to three times the live objects, which would reach `maxBytes`.
  '--heap-growing-percent=150',
  // Each start of a node has new instances of its ES modules, and most die before their optimization pays off.
  '--no-profile-guided-optimization',
  '--invocation-count-for-maglev=1000',
  '--invocation-count-for-turbofan=7000',
]

// A terminal signals the whole process group, but the tester decides which runs end.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => undefined)

const { simulateHere } = await import('./simulate-here.ts')
const { inSimulation } = await import('../probe-cluster.ts')
startWatchdog({
  limitS: Number(process.env.FAULTLINE_LOOP_LIMIT ?? defaultLoopLimitS),
  fd: watchdogFd,
  onRefusal: (refusal) => sendAndDie({ refusal }),
})
for (let job = receive(), isFirst = true; job !== undefined; job = receive(), isFirst = false) {
  const response = await perform(job).catch(failure)
  if (isFirst) afterFirstJob()
  send(response)
  if (isLast(response)) break
}
process.exit(0)

/** V8 rejects cached code once a flag has changed, so the flags wait until the modules are loaded and cached. */
function afterFirstJob(): void {
  module.flushCompileCache()
  for (const flag of laterFlags) setFlagsFromString(flag)
}

async function perform(request: Request): Promise<Response> {
  if ('plan' in request) return simulate(request)
  const { experiment, knownLoops } = request
  if (experiment.samples) setKnownLoops(knownLoops)
  const result = await inSimulation(experiment, (result, loop) => sendAndDie({ result, isLast: true, loop }))
  return { result, isLast: false }
}

async function simulate({ plan, announcesFailure, isObserved, knownLoops, ...options }: Job): Promise<Response> {
  const observed: ObserverCall[] = []
  const before = process.cpuUsage()
  const responseWith = ({ responses, ...run }: SimulatedRun): Extract<Response, { run: unknown }> => {
    // Only this process knows the secrets that the steps of the run have read.
    const shown = observed.map(
      (each): ObserverCall =>
        'trace' in each ? { trace: [each.trace[0], each.trace[1], masked(each.trace[2])] } : each,
    )
    const { user, system } = process.cpuUsage(before)
    const isLast = residentBytes() > maxBytes + goMemory.instanceBytes + goMemory.codeBytes
    return { run: { ...run, cpuSeconds: (user + system) / 1e6 }, observed: shown, isLast }
  }
  setKnownLoops(knownLoops)
  const run = await simulateHere(plan, {
    ...options,
    hashes: true,
    onWait: (wait) => send({ wait }),
    ...(announcesFailure && { onFailure: (failure) => send({ failure }) }),
    ...(isObserved && {
      onTrace: (...trace) => observed.push({ trace }),
      onSystem: (event) => observed.push({ event }),
    }),
    onAbandoned: (run, loop) => sendAndDie({ ...responseWith(run), isLast: true, loop }),
  })
  return responseWith(run)
}

/** Works in the middle of a callback that never returns. */
function sendAndDie(response: Response): void {
  send(response)
  process.kill(process.pid, 'SIGKILL')
}

/** Linux reports the current size in `/proc`, which a sandbox may hide. The peak size then stands in for it. */
function residentBytes(): number {
  try {
    return process.memoryUsage.rss()
  } catch {
    return process.resourceUsage().maxRSS * 1024
  }
}

/** Programs share the built-in objects with the simulator, so one of them may have caused any error. */
function failure(error: unknown): Response {
  if (error instanceof SimulationRefused) return { refusal: error.message, facts: error.refusal }
  return error instanceof UsageError
    ? { usage: error.facts }
    : { refusal: `the simulating process crashed: ${format(error)}` }
}

/** Returns `undefined` when the tester has closed the channel. */
function receive(): Request | undefined {
  const read = frameReader<Request>()
  for (;;) {
    const chunk = Buffer.alloc(65_536)
    const bytes = readSync(channelFd, chunk)
    const [job] = read(chunk.subarray(0, bytes))
    if (bytes === 0 || job !== undefined) return job
  }
}

function send(message: Response | Notice): void {
  const frame = frameOf(message)
  for (let at = 0; at < frame.length;) at += writeSync(channelFd, frame, at)
}
