/** Does runs on this machine. */

import { once } from 'node:events'
import { availableParallelism } from 'node:os'
import { setImmediate } from 'node:timers/promises'
import { Worker } from 'node:worker_threads'
import { warn } from '../../../cluster/base/warnings.ts'
import type { Mode } from '../../../cluster/interfaces/runtime.ts'
import { NotSimulated } from '../../planning/inputs/parts.ts'
import { closeIdleProcesses, Interrupted, isIsolated } from '../simulate/simulate.ts'
import { type FinishedRun, simulate } from './finished-run.ts'
import { keepBusy } from './keep-busy.ts'
import type { PlannedRun, PlannedRuns } from './planned-run.ts'
import { clustersAtOnce, doReal, type RealOptions } from './real-runs.ts'

export interface RunsOptions extends RealOptions {
  /** All runs are of this kind. */
  readonly mode: Mode
  /** Returns the next run, or `undefined` if there is none. It is asked again after each run that was still in progress. */
  readonly next: () => PlannedRun | undefined
  /** Runs that another machine has not begun by then are dropped. Default: never. */
  readonly isTimeOver?: () => boolean
  /** Once this is true, simulations of the user's programs are dropped if no later run has ended. Default: never. */
  readonly isAnswered?: () => boolean
  /** `doRunsHere` also simulates the user's programs side by side. Default: false. */
  readonly isParallel?: boolean | undefined
  /** May return a promise, for which the next run waits. */
  readonly onFinished: (finished: FinishedRun) => unknown
  /** Gets the first failure of a simulation of the user's programs when it occurs. */
  readonly onFailure?: (planned: PlannedRun, text: string) => void
  /** If present, a run of the user's programs that the signal ends counts if it has failed by then. This gets the others, and the real runs that were cut short. */
  readonly onCutShort?: (finished: FinishedRun) => void
}

export type DoRuns = (options: RunsOptions) => Promise<void>

/** Thrown if the simulation or the checker crashed, which is a bug in faultline. */
export class RunError extends Error {
  override readonly name = 'RunError'
  readonly planned: Pick<PlannedRun, 'id' | 'repeat'>

  constructor(planned: Pick<PlannedRun, 'id' | 'repeat'>, cause: unknown) {
    super(`the simulation of ${planned.id} failed; to repeat it, run ${planned.repeat ?? 'the same command'}`, {
      cause,
    })
    this.planned = planned
  }
}

/** With a large young generation, most objects of a run die before a collection would copy them. */
const resourceLimits = { maxYoungGenerationSizeMb: 192 }

/** The threads that simulate. A new one needs half a second until it is fast, so they stay until `stop`. */
export class Threads {
  readonly #workers = new Map<number, Worker>()
  /** Ends the wait for a thread that is stopped during its run. */
  #stopped = new AbortController()

  /** Rejects with a `RunError` if the simulation crashes, and with `NotSimulated` if it refuses a program. */
  async simulate(at: number, planned: PlannedRun): Promise<FinishedRun> {
    const worker = this.#workers.getOrInsertComputed(
      at,
      () => new Worker(new URL('./simulation-thread.ts', import.meta.url), { resourceLimits }),
    )
    worker.postMessage(planned)
    const [finished] = await once(worker, 'message', { signal: this.#stopped.signal }).catch((cause: unknown) => {
      throw new RunError(planned, cause)
    })
    if ('refusal' in finished) throw new NotSimulated(planned.plan.system.name, finished.refusal.why, finished.refusal)
    return finished
  }

  async stop(): Promise<void> {
    const workers = [...this.#workers.values()]
    this.#workers.clear()
    this.#stopped.abort()
    this.#stopped = new AbortController()
    closeIdleProcesses(1) // The searches that follow use one.
    await Promise.all(workers.map((worker) => worker.terminate()))
  }
}

/**
 * Does runs side by side. Waits for all runs that began before one that has ended, so that the failure with the lowest seed is
 * always found, even if another one ended first. The signal ends real runs and simulations of the user's programs.
 */
export function doRuns(options: RunsOptions, threads?: Pick<Threads, 'simulate' | 'stop'>): Promise<void> {
  const onFinished = (finished: FinishedRun): unknown => {
    finished.outcome.setupWarnings?.forEach(warn)
    return options.onFinished(finished)
  }
  const runs = { ...options, onFinished }
  return options.mode === 'sim' ? doSimulated(runs, threads) : doRealRuns(runs)
}

interface PlannedOptions extends Omit<RunsOptions, 'mode' | 'next'> {
  /** Asked before each run. Default: all planned runs are done. */
  readonly isOver?: () => boolean
}

/** Does runs with the plans that a campaign would give them, but keeps no summary and no findings. For measurements. */
export function doPlanned(planned: PlannedRuns, options: PlannedOptions, run = doRuns): Promise<void> {
  const { signal, isOver, onFinished } = options
  let given = 0
  return run({
    ...options,
    mode: planned.mode,
    next: () => (signal.aborted || given === planned.count || isOver?.() ? undefined : planned.at(given++)),
    onFinished(finished) {
      planned.learn?.(finished.plan, finished.outcome)
      return onFinished(finished)
    },
  })
}

async function doSimulated(options: RunsOptions, given?: Pick<Threads, 'simulate' | 'stop'>): Promise<void> {
  const { next, onFinished, onProgress, onFailure, onCutShort, isAnswered, jobs } = options
  const threads = given ?? new Threads()
  const dropped = new AbortController()
  const signal = AbortSignal.any([options.signal, dropped.signal])
  let [begun, ended, lastEnded] = [0, 0, 0]
  let isInterrupted = false
  // A child process needs no thread that waits for it.
  const doOne = (at: number, planned: PlannedRun): Promise<FinishedRun> =>
    isIsolated(planned.plan.system.name)
      ? simulate(planned, {
          signal,
          keepsInterrupted: onCutShort !== undefined,
          onProgress: (progress) => onProgress?.(planned, progress),
          onFailure: onFailure && planned.atFailure && ((text) => onFailure(planned, text)),
        })
      : threads.simulate(at, planned)
  const length = typeof jobs === 'number' ? jobs : availableParallelism()
  const idle = Array.from({ length }, (_none, at) => at)
  const doAndReport = async (at: number, planned: PlannedRun): Promise<void> => {
    const place = ++begun
    try {
      const finished = await doOne(at, planned)
      ended++
      lastEnded = Math.max(lastEnded, place)
      if (finished.isCutShort) onCutShort?.(finished)
      else if (!dropped.signal.aborted) await onFinished(finished)
      if (ended === lastEnded && isIsolated(planned.plan.system.name) && isAnswered?.()) dropped.abort()
      idle.unshift(at)
    } catch (error) {
      if (!(error instanceof Interrupted)) throw error
      isInterrupted = true
    }
  }
  const start = (): Promise<void> | undefined => {
    const planned = isInterrupted || dropped.signal.aborted ? undefined : next()
    return planned && doAndReport(idle.shift() ?? 0, planned)
  }
  const stopAll = (): Promise<void> => {
    dropped.abort()
    return threads.stop()
  }
  await keepBusy(() => length, start, stopAll).finally(() => given ?? threads.stop())
}

function doRealRuns(options: RunsOptions): Promise<void> {
  const { next, onFinished, jobs } = options
  const broken = new AbortController()
  const signal = AbortSignal.any([options.signal, broken.signal])
  let system = ''
  let isInterrupted = false
  const doOne = async (planned: PlannedRun): Promise<void> => {
    system = planned.plan.system.name
    clustersAtOnce(system, jobs) // Refuses a wrong number before the first run.
    const finished = await doReal(planned, { ...options, signal })
    if (finished !== undefined && !finished.isCutShort) return void (await onFinished(finished))
    isInterrupted = true
    if (finished !== undefined) options.onCutShort?.(finished)
  }
  const start = (): Promise<void> | undefined => {
    const planned = isInterrupted ? undefined : next()
    return planned && doOne(planned)
  }
  return keepBusy(
    () => clustersAtOnce(system, jobs),
    start,
    () => broken.abort(),
  )
}

/** Like `doRuns`, but simulates one run after another in this thread. Searches often need only a few short runs. */
export function doRunsHere(options: RunsOptions): Promise<void> {
  const thisThread = {
    async simulate(_at: number, planned: PlannedRun) {
      await setImmediate() // Lets a Ctrl-C through.
      return simulate(planned)
    },
    stop: () => Promise.resolve(),
  }
  return doRuns(options.mode === 'sim' && !options.isParallel ? { ...options, jobs: 1 } : options, thisThread)
}
