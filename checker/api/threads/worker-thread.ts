/** The thread of `checkInWorker`: loads the model, checks, and returns a result with indexes instead of operations. */
import { parentPort, workerData } from 'node:worker_threads'
import type { Model } from '../../base/model.ts'
import { ModelError } from '../../base/model-error.ts'
import { checkInClientOrder } from '../../engines/check/ties.ts'
import type { Progress } from '../../engines/check/watch.ts'
import { models, withInitial } from '../../models/index.ts'
import { guarded } from '../guarded-check.ts'
import { type Assignment, type ModelSource, type Report, withOperations } from './worker.ts'

type AnyModel = Model<unknown, unknown, unknown>

const { model: source, operations, options, hasProgress }: Assignment = workerData
const send = (report: Report) => parentPort?.postMessage(report)

try {
  const model = await load(source)
  const watching = hasProgress ? { onProgress: (progress: Progress) => send({ kind: 'progress', progress }) } : {}
  const places = new Map<number, number>()
  const result = guarded(model, operations, (inspected) => {
    // The inspection replaces missing and repeated ids.
    for (const [index, { id }] of inspected.entries()) places.set(id, index)
    return checkInClientOrder(model, inspected, { ...options, ...watching })
  })
  send({ kind: 'result', result: withOperations(result, (operation) => places.get(operation.id) ?? -1) })
} catch (error) {
  report(error)
}

/**
 * Sends an error to the main thread. A `ModelError` is sent as its fields, since the class would be lost. If the error
 * contains something that cannot be sent, only its message is sent.
 */
function report(error: unknown): void {
  const isModel = error instanceof ModelError
  const of = isModel ? { function: error.function, operation: error.operation } : undefined
  const message = error instanceof Error ? error.message : String(error)
  const sent = (thrown: unknown): Report =>
    of === undefined ? { kind: 'error', error: thrown } : { kind: 'model error', message, of, cause: thrown }
  try {
    send(sent(isModel ? error.cause : error))
  } catch {
    send(sent(new Error(isModel && error.cause instanceof Error ? error.cause.message : message)))
  }
}

async function load(given: ModelSource): Promise<AnyModel> {
  if ('name' in given) {
    // The caller must pass operations that fit the model, as for `check`.
    return withInitial(models[given.name], given.initial ?? null) as unknown as AnyModel
  }
  const name = given.export ?? 'model'
  const module: { readonly [name: string]: AnyModel | undefined } = await import(String(given.module))
  const model = module[name]
  if (model === undefined) throw new TypeError(`${given.module} has no export named ${name}`)
  if (typeof model.init === 'function' && typeof model.step === 'function') return model
  throw new TypeError(`the export ${name} of ${given.module} is not a model: it lacks the function init or step`)
}
