/**
 * Does real runs, also side by side. A run that begins beside another one gets a child process. Its clients then do not
 * wait for the other's checker, and the user's code shares no variables and no uncaught errors between clusters.
 */

import { type ChildProcess, fork } from 'node:child_process'
import { rmSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { scratchVariables } from '../../../cluster/base/scratch.ts'
import { setting, UsageError, type UsageFacts } from '../../../cluster/base/usage.ts'
import { warn } from '../../../cluster/base/warnings.ts'
import { StoreError } from '../../../results/store/disk.ts'
import { outcomes } from '../../../results/store/outcome.ts'
import { systemNamed } from '../../planning/inputs/parts.ts'
import type { RunOptions } from '../prepare.ts'
import type { RunProgress } from '../progress.ts'
import { WaitInterrupted } from '../project-turn.ts'
import { runReal } from '../run.ts'
import { type FinishedRun, finishedRun, refusalIn, storedCounts, withFaults } from './finished-run.ts'
import { Load } from './load.ts'
import type { PlannedRun } from './planned-run.ts'

/** The number of runs at once. `auto`: one simulation for each core, or as many clusters as the measured load allows. */
export type Jobs = number | 'auto'

export interface RealOptions {
  /** The directory of the runs. */
  readonly root: string
  /** Ends a real run early. */
  readonly signal: AbortSignal
  /** Removes the files of a real run that was interrupted. Default: they stay. */
  readonly removesInterrupted?: boolean | undefined
  /** For a cluster that already runs. Default: the user is asked in the terminal. */
  readonly consent?: Pick<RunOptions, 'isLibrary' | 'mayTouch'>
  /** Default: all cores for simulated runs, and one real run at a time, in this process. */
  readonly jobs?: Jobs | undefined
  /** Called about twice a second during a real run, or a simulation of the user's programs. */
  readonly onProgress?: ((planned: PlannedRun, progress: RunProgress) => void) | undefined
}

export type ToChild = { readonly planned: PlannedRun; readonly options: Omit<RealOptions, 'signal'> } | 'abort'

export type FromChild = { readonly warnings: readonly string[] } & (
  | { readonly finished: FinishedRun | undefined }
  | { readonly usage: UsageFacts }
  | { readonly path: string; readonly cause: unknown; readonly isDiskFull: boolean }
  | { readonly crash: unknown }
)

/** Precedes the response. */
export interface ProgressOfChild {
  readonly progress: RunProgress
}

const load = new Load()
/** A new process needs a second to load its code, so it stays for the next run. It exits with this one. */
const idleChildren = new Set<ChildProcess>()

/** How many clusters of this system may run at once now. Throws a `UsageError` if it cannot have as many as `jobs`. */
export function clustersAtOnce(system: string, jobs: Jobs = 1): number {
  if (jobs === 1) return 1
  const { real } = systemNamed(system).runtimes
  if (jobs === 'auto') return real?.isParallel ? load.limit() : 1
  if (real?.startsNodes !== false) return jobs
  throw new UsageError({
    given: [setting('jobs', jobs), ` with ${system}, a cluster that already runs`],
    expected: 'one run at a time, because all runs would break the same nodes',
    type: setting('jobs', 1),
  })
}

/** Returns `undefined` if the run was interrupted before it could begin. */
export async function doReal(planned: PlannedRun, options: RealOptions): Promise<FinishedRun | undefined> {
  const isBesideOthers = options.jobs !== undefined && load.running > 0
  const uncount = load.count(planned.plan.durationMs)
  try {
    return await (isBesideOthers ? inChild : doRealHere)(planned, options)
  } finally {
    uncount()
  }
}

export async function doRealHere(planned: PlannedRun, options: RealOptions): Promise<FinishedRun | undefined> {
  try {
    return await finishReal(planned, options)
  } catch (error) {
    if (error instanceof WaitInterrupted && options.signal.aborted) return undefined
    throw error
  }
}

async function finishReal(planned: PlannedRun, options: RealOptions): Promise<FinishedRun> {
  const { root, signal, removesInterrupted, consent } = options
  const refusal = await refusalIn(planned, options)
  const startMs = performance.now()
  const ended = await runReal(planned.plan, {
    ...(planned.repeat === undefined ? {} : { repeat: planned.repeat }),
    ending: planned.ending,
    onProgress: (progress) => options.onProgress?.(planned, progress),
    root,
    signal,
    ...consent,
  })
  const { acceptedPayloads, outcome, dir, systemVersion, codeFingerprint, evidence, shortened, spent } = ended
  const plan = { ...planned.plan, ...(acceptedPayloads && { acceptedPayloads }) }
  const finished = finishedRun({ ...planned, plan }, outcome, {
    seconds: (performance.now() - startMs) / 1000,
    spent,
    dir,
    ...(systemVersion && { systemVersion }),
    ...(codeFingerprint && { codeFingerprint }),
    ...storedCounts(dir),
  })
  const isCutShort = signal.aborted && !planned.isTry && outcomes[outcome.outcome].exitCode !== 1
  if (isCutShort && removesInterrupted) rmSync(dir, { recursive: true, force: true })
  return { ...withFaults(finished, { evidence, shortened }), ...refusal, ...(isCutShort && { isCutShort }) }
}

async function inChild(planned: PlannedRun, options: RealOptions): Promise<FinishedRun | undefined> {
  const { root, signal, removesInterrupted } = options
  const [child = startChild()] = idleChildren
  idleChildren.delete(child)
  // A failed `send` means that the child has exited, which `responseOf` reports.
  const send = (message: ToChild): unknown => child.send(message, () => undefined)
  const abort = (): unknown => send('abort')
  send({ planned, options: { root, removesInterrupted } })
  if (signal.aborted) abort()
  signal.addEventListener('abort', abort)
  const onProgress = (progress: RunProgress): void => options.onProgress?.(planned, progress)
  const response = await responseOf(child, onProgress).finally(() => signal.removeEventListener('abort', abort))
  if (response === undefined) {
    if (signal.aborted) return undefined // Ctrl-C has reached it before it could ignore that.
    throw new UsageError({
      given: `the run ${planned.id}, whose process ended with ${child.signalCode ?? `exit code ${child.exitCode}`}`,
      expected: 'enough memory for all clusters, and a definition that does not end the process',
      type: setting('jobs', 1),
    })
  }
  response.warnings.forEach(warn)
  if ('usage' in response) throw new UsageError(response.usage)
  if ('path' in response) throw new StoreError(response.path, response.cause, response.isDiskFull)
  if ('crash' in response) throw response.crash
  idleChildren.add(child)
  return response.finished
}

/** The child gets the arguments of this process, which its runs store as their command. */
function startChild(): ChildProcess {
  const child = fork(fileURLToPath(new URL('./real-child.ts', import.meta.url)), process.argv.slice(2), {
    execArgv: process.execArgv.filter((flag) => !flag.startsWith('--inspect')),
    env: { ...process.env, ...scratchVariables() },
    serialization: 'advanced',
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
  })
  child.unref()
  return child.once('exit', () => idleChildren.delete(child))
}

/** `undefined` if the child exits first. Only this wait keeps the present process running. */
function responseOf(child: ChildProcess, onProgress: (progress: RunProgress) => void): Promise<FromChild | undefined> {
  child.ref()
  return new Promise<FromChild | undefined>((resolve, reject) => {
    const end = (response?: FromChild): void => {
      child.off('message', onMessage).off('exit', onExit).off('error', reject).unref()
      child.channel?.unref()
      resolve(response)
    }
    const onExit = (): void => end()
    const onMessage = (message: FromChild | ProgressOfChild): void =>
      'progress' in message ? onProgress(message.progress) : end(message)
    child.on('message', onMessage).on('exit', onExit).on('error', reject)
  })
}
