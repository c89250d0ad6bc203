/**
 * A check with hard limits, for Node.js. It runs in a separate thread, which is terminated when its time is up, even
 * inside a step of the model. If the thread runs out of memory, only the thread ends. `check` itself cannot interrupt a
 * step of the model.
 */
import { Worker } from 'node:worker_threads'
import type { KvValue } from '../../base/history/kv-operations.ts'
import { ModelError } from '../../base/model-error.ts'
import type { Operation } from '../../base/operation.ts'
import type { CheckResult, PartitionResult } from '../../base/result.ts'
import type { CheckOptions } from '../../engines/check/check.ts'
import type { Progress } from '../../engines/check/watch.ts'
import type { ModelName } from '../../models/index.ts'

/** Names a model, since functions cannot be sent to a thread: one of `models`, or an export of a module. */
export type ModelSource =
  | { readonly name: ModelName; readonly initial?: KvValue }
  /** The absolute URL of the module, and the name of its export, by default `model`. */
  | { readonly module: URL | string; readonly export?: string }

export interface WorkerCheckOptions extends Omit<CheckOptions, 'now'> {
  /** Ends the check at once. Its promise then rejects with the reason of the signal. */
  readonly signal?: AbortSignal
  /** The maximum heap of the thread in megabytes, without typed arrays. If it needs more, the result is `unknown`. */
  readonly maxOldGenerationSizeMb?: number
}

/** The data that the thread gets. */
export interface Assignment {
  readonly model: ModelSource
  readonly operations: readonly Operation<unknown, unknown>[]
  readonly options: Omit<CheckOptions, 'now' | 'onProgress'>
  readonly hasProgress: boolean
}

/** A message from the thread. Operations are indexes into the list in the assignment. */
export type Report =
  | { readonly kind: 'progress'; readonly progress: Progress }
  | { readonly kind: 'result'; readonly result: CheckResult<number> }
  | { readonly kind: 'error'; readonly error: unknown }
  | {
      readonly kind: 'model error'
      readonly message: string
      readonly of: Pick<ModelError, 'function' | 'operation'>
      readonly cause: unknown
    }

/** The engines should stop at the time limit. If they do not, the thread is terminated this much later. */
const graceMs = 100
/** A timer cannot wait longer than about 24 days. Longer limits are left to the engines. */
const longestTimerMs = 2 ** 31 - 1

/**
 * Like `check`, but in a separate thread. Operations must be plain data. The result contains the given operation
 * objects, and errors are the same as those of `check`.
 */
export async function checkInWorker<Op extends Operation<unknown, unknown>>(
  model: ModelSource,
  operations: readonly Op[],
  options: WorkerCheckOptions = {},
): Promise<CheckResult<Op>> {
  const { signal, maxOldGenerationSizeMb, onProgress, ...rest } = options
  signal?.throwIfAborted()
  const named = 'module' in model ? { ...model, module: String(model.module) } : model
  const assignment: Assignment = { model: named, operations, options: rest, hasProgress: onProgress !== undefined }
  const worker = new Worker(new URL('./worker-thread.ts', import.meta.url), {
    workerData: assignment,
    resourceLimits: maxOldGenerationSizeMb === undefined ? {} : { maxOldGenerationSizeMb },
  })
  try {
    return await outcomeOf(worker, operations, options)
  } finally {
    await worker.terminate()
  }
}

function outcomeOf<Op>(
  worker: Worker,
  operations: readonly Op[],
  { signal, timeLimitMs, onProgress, annotations }: WorkerCheckOptions,
): Promise<CheckResult<Op>> {
  let explored = 0
  const gaveUp = (kind: 'time' | 'memory', reason: string): CheckResult<Op> => {
    const base = { key: undefined, operations, size: operations.length, engine: 'none', explored }
    const partition: PartitionResult<Op> = {
      ...base,
      verdict: 'unknown',
      linearization: [],
      blocked: [],
      reason,
      obstacle: { kind },
    }
    const result: CheckResult<Op> = { verdict: 'unknown', partitions: [partition], explored }
    return annotations === undefined ? result : { ...result, annotations }
  }
  return new Promise((resolve, reject) => {
    const end = (settle: () => void) => {
      clearTimeout(timer)
      signal?.removeEventListener('abort', abort)
      settle()
    }
    const abort = () => end(() => reject(signal?.reason))
    const tooLong = () => end(() => resolve(gaveUp('time', `the thread was terminated after ${timeLimitMs} ms`)))
    const hasTimer = timeLimitMs !== undefined && timeLimitMs + graceMs <= longestTimerMs
    const timer = hasTimer ? setTimeout(tooLong, timeLimitMs + graceMs) : undefined
    signal?.addEventListener('abort', abort, { once: true })
    worker.on('message', (report: Report) => {
      if (report.kind === 'progress') {
        explored = report.progress.explored
        onProgress?.(report.progress)
      } else if (report.kind === 'error') end(() => reject(report.error))
      else if (report.kind === 'model error') {
        const { message, of, cause } = report
        end(() => reject(new ModelError(message, of, cause)))
      } else end(() => resolve(withOperations(report.result, (index) => operations[index] as Op)))
    })
    worker.on('error', (error) => {
      const isMemory = error instanceof Error && 'code' in error && error.code === 'ERR_WORKER_OUT_OF_MEMORY'
      end(() => (isMemory ? resolve(gaveUp('memory', 'the thread ran out of memory')) : reject(error)))
    })
    worker.on('exit', (code) => end(() => reject(new Error(`the thread of the check ended with code ${code}`))))
  })
}

/** Replaces each operation of a result, for example by its index in the history. */
export function withOperations<A, B>(result: CheckResult<A>, replace: (operation: A) => B): CheckResult<B> {
  const partitions = result.partitions.map(({ stuck, core, unconfirmedCore, ...partition }) => ({
    ...partition,
    operations: partition.operations.map(replace),
    linearization: partition.linearization.map(replace),
    blocked: partition.blocked.map(replace),
    ...(stuck === undefined ? {} : { stuck: replace(stuck) }),
    ...(core === undefined ? {} : { core: core.map(replace) }),
    ...(unconfirmedCore === undefined ? {} : { unconfirmedCore: unconfirmedCore.map(replace) }),
  }))
  return { ...result, partitions }
}
