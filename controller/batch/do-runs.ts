/** Does runs on this machine. */
import { once } from 'node:events'
import { rmSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { setImmediate } from 'node:timers/promises'
import { Worker } from 'node:worker_threads'
import type { Mode } from '../../cluster/system/runtime.ts'
import { outcomes } from '../../results/store/outcome.ts'
import { NotSimulated } from '../plan/parts.ts'
import type { RunOptions } from '../run/prepare.ts'
import { runReal } from '../run/run.ts'
import { type FinishedRun, finishedRun, simulate, storedSituations, withFaults } from './finished-run.ts'
import type { PlannedRun } from './planned-runs.ts'

export interface RunsOptions {
  /** All runs are of this kind. */
  readonly mode: Mode
  /** Returns the next run, or `undefined` if there is none. */
  readonly next: () => PlannedRun | undefined
  /** Runs that another machine has not begun by then are dropped. Default: never. */
  readonly isTimeOver?: () => boolean
  /** May return a promise, for which the next run waits. */
  readonly onFinished: (finished: FinishedRun) => unknown
  /** The directory of the runs. */
  readonly root: string
  /** Ends a real run early. */
  readonly signal: AbortSignal
  /** Removes the files of a real run that was interrupted. Default: they stay. */
  readonly removesInterrupted?: boolean
  /** For a cluster that already runs. Default: the user is asked in the terminal. */
  readonly consent?: Pick<RunOptions, 'isLibrary' | 'mayTouch'>
  /** Threads for simulated runs. Default: one for each core. */
  readonly jobs?: number | undefined
}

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

  /** Rejects with a `RunError` if the simulation crashes, and with `NotSimulated` if it refuses a program. */
  async simulate(at: number, planned: PlannedRun): Promise<FinishedRun> {
    const worker =
      this.#workers.get(at) ?? new Worker(new URL('./simulation-thread.ts', import.meta.url), { resourceLimits })
    this.#workers.set(at, worker)
    worker.postMessage(planned)
    const [finished] = await once(worker, 'message').catch((cause: unknown) => {
      throw new RunError(planned, cause)
    })
    if ('refusal' in finished) throw new NotSimulated(planned.plan.system.name, finished.refusal)
    return finished
  }

  async stop(): Promise<void> {
    const workers = [...this.#workers.values()]
    this.#workers.clear()
    await Promise.all(workers.map((worker) => worker.terminate()))
  }
}

/**
 * Simulates on all cores, and does real runs one after another. Resolves when all runs have ended that were begun, so
 * that the failure with the lowest seed is always found, even if another one ended first.
 */
export async function doRuns(options: RunsOptions, given?: Pick<Threads, 'simulate' | 'stop'>): Promise<void> {
  const { mode, next, onFinished, jobs = availableParallelism() } = options
  const threads = given ?? new Threads()
  let isOver = false
  const doOneByOne = async (at: number): Promise<void> => {
    for (let planned = next(); planned !== undefined; planned = isOver ? undefined : next()) {
      const finished = mode === 'sim' ? await threads.simulate(at, planned) : await doReal(planned, options)
      if (finished === undefined) return
      await onFinished(finished)
    }
  }
  try {
    await Promise.all(Array.from({ length: mode === 'sim' ? jobs : 1 }, (_none, at) => doOneByOne(at)))
  } catch (error) {
    isOver = true
    await threads.stop() // The others are still simulating.
    throw error
  } finally {
    if (given === undefined) await threads.stop()
  }
}

/** Simulates one run after another in this thread: for searches, which often need only a few short runs. */
export function doRunsHere(options: RunsOptions): Promise<void> {
  const thisThread = {
    async simulate(_at: number, planned: PlannedRun) {
      await setImmediate() // Lets a Ctrl-C through.
      return simulate(planned)
    },
    stop: () => Promise.resolve(),
  }
  return doRuns({ ...options, jobs: 1 }, thisThread)
}

/** Returns `undefined` if the run was interrupted and has not found a failure. It is then repeated later. */
async function doReal(planned: PlannedRun, options: RunsOptions): Promise<FinishedRun | undefined> {
  const { root, signal, removesInterrupted, consent } = options
  const startMs = performance.now()
  const { outcome, dir, systemVersion, evidence, shortened } = await runReal(planned.plan, {
    ...(planned.repeat === undefined ? {} : { repeat: planned.repeat }),
    ...{ root, signal, ...consent },
  })
  if (!signal.aborted || outcomes[outcome.outcome].exitCode === 1) {
    const finished = finishedRun(planned, outcome, {
      seconds: (performance.now() - startMs) / 1000,
      dir,
      ...(systemVersion && { systemVersion }),
      ...storedSituations(dir),
    })
    return withFaults(finished, { evidence, shortened })
  }
  if (removesInterrupted) rmSync(dir, { recursive: true, force: true })
  return undefined
}
