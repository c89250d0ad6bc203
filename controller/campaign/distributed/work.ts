/** A worker of a campaign: takes one job after another from the queue. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { PgBoss } from 'pg-boss'
import { UsageError } from '../../../cluster/base/usage.ts'
import type { Refusal } from '../../../cluster/interfaces/runtime.ts'
import { NotSimulated } from '../../planning/inputs/parts.ts'
import { doRuns, RunError, Threads } from '../../run/parallel/do-runs.ts'
import type { FinishedRun } from '../../run/parallel/finished-run.ts'
import type { PlannedRun } from '../../run/parallel/planned-run.ts'
import { type JobData, type PackedRun, pack, packRun, type Queue, unpack } from './queue.ts'

export type Result =
  | {
      readonly finished: readonly FinishedRun[]
      /** How long the worker needed. */
      readonly ms: number
      /** The files of a real run, unless they are in the directory of the campaign's runs already. */
      readonly packed?: PackedRun
    }
  | { readonly crashed: Pick<PlannedRun, 'id' | 'repeat'> & { readonly cause: string } }
  | { readonly refused: Refusal & { readonly system: string } }

export interface WorkOptions {
  /** Ends the work. A job that is not done is given to another worker. */
  readonly signal: AbortSignal
  /** The campaign of this process. Its runs are stored in `root`, and those of other campaigns are sent to them. */
  readonly own?: { readonly campaign: string; readonly root: string }
  readonly onWork?: (runs: readonly PlannedRun[]) => void
  readonly onDone?: () => void
  /** Called once for each other version of faultline that has a campaign in the same database. */
  readonly onOtherVersion?: (queueName: string) => void
}

const lookEveryMs = 1_000
const touchEveryMs = 10_000

/** Rejects with a `UsageError` if this machine lacks the system of a job. */
export async function work(queue: Queue, options: WorkOptions): Promise<void> {
  const { signal, own, onWork, onDone, onOtherVersion } = options
  const { boss, name } = queue
  const refused = new Set([name])
  const threads = new Threads()
  try {
    while (!signal.aborted) {
      const [job] = (await queue.ask(() => boss.fetch<JobData>(name), signal)) ?? []
      if (job === undefined) {
        if (onOtherVersion !== undefined) await queue.ask(() => refuseOthers(boss, refused, onOtherVersion), signal)
        await sleep(lookEveryMs, undefined, { signal }).catch(() => undefined)
        continue
      }
      const runs = unpack<PlannedRun[]>(job.data.runs)
      using _timer = setInterval(() => void boss.touch(name, job.id).catch(() => undefined), touchEveryMs)
      try {
        onWork?.(runs)
        const result = await resultOf(runs, threads, job.data.campaign === own?.campaign ? own.root : undefined, signal)
        await queue.ask(
          () =>
            result === undefined
              ? boss.fail(name, job.id, pack('the worker was stopped'))
              : boss.complete(name, job.id, pack(result)),
          signal,
        )
        onDone?.()
      } catch (error) {
        const why = error instanceof UsageError ? error.usage : { message: String(error) }
        await queue.ask(() => boss.fail(name, job.id, pack(why)), signal)
        throw error
      }
    }
  } finally {
    await threads.stop()
  }
}

async function refuseOthers(boss: PgBoss, refused: Set<string>, onRefused: (name: string) => void): Promise<void> {
  for (const { name } of await boss.getQueues()) {
    if (refused.has(name) || (await boss.findJobs(name, { queued: true })).length === 0) continue
    refused.add(name)
    onRefused(name)
  }
}

/**
 * Returns `undefined` if the work was interrupted. The campaign of this process then ends too, and takes what there is.
 * Without a `root`, the files of a real run are a part of the result.
 */
async function resultOf(
  runs: readonly PlannedRun[],
  threads: Threads,
  root: string | undefined,
  signal: AbortSignal,
): Promise<Result | undefined> {
  const { mode = 'sim' } = runs[0] ?? {}
  const place = root ?? mkdtempSync(join(tmpdir(), 'faultline-worker-'))
  const left = [...runs]
  const finished: FinishedRun[] = []
  const startMs = performance.now()
  try {
    const next = (): PlannedRun | undefined => (signal.aborted ? undefined : left.shift())
    const onFinished = ({ simulated: _tooLarge, ...one }: FinishedRun): void => void finished.push(one)
    await doRuns({ mode, next, isTimeOver: () => false, onFinished, root: place, signal }, threads)
    const ms = performance.now() - startMs
    if (root !== undefined) return { finished, ms }
    const run = finished[0]?.run
    if (finished.length < runs.length || run === undefined) return undefined
    return { finished, ms, ...(run.dir === undefined ? {} : { packed: packRun(run.dir) }) }
  } catch (error) {
    if (error instanceof NotSimulated) return { refused: { ...error.refusal, system: runs[0]?.plan.system.name ?? '' } }
    if (!(error instanceof RunError)) throw error
    return { crashed: { ...error.planned, cause: String(error.cause) } }
  } finally {
    if (root === undefined) rmSync(place, { recursive: true, force: true })
  }
}
