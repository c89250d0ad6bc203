/**
 * The models of all other objects, by name. Their codecs define the functions, values and outputs in a history. (A
 * register with compare-and-set, with or without versions, is `cas-register` in `models`.)
 */
import { etcd } from '../etcd/model.ts'
import { log } from '../logs/model.ts'
import type { ObjectModel } from '../object-model.ts'
import { transactions } from '../transactions/model.ts'
import { bank, bankTotal } from './bank.ts'
import { priorityQueue, queue, stack, unorderedQueue } from './containers.ts'
import { counter } from './counter.ts'
import { itemSet } from './item-set.ts'
import { list } from './list.ts'
import { fencedLock, mutex } from './locks.ts'
import { versionedKv } from './versioned-kv.ts'

const all = {
  counter,
  set: itemSet,
  list,
  queue,
  'unordered-queue': unorderedQueue,
  'priority-queue': priorityQueue,
  stack,
  mutex,
  'fenced-lock': fencedLock,
  transactions,
  'versioned-kv': versionedKv,
  etcd,
  bank,
  'bank-total': bankTotal,
  log,
} satisfies Record<string, ObjectModel<unknown, unknown, unknown>>

export type ObjectName = keyof typeof all

/**
 * Inputs and outputs have the type `unknown` here, because they are only passed from the codec of a model to the model.
 */
export const objects = Object.fromEntries(
  Object.entries(all).map(([name, model]) => [name, explainingAlone(model)]),
) as Readonly<Record<ObjectName, BuiltInModel>> // It has the names of `all`.

type AnyModel = ObjectModel<unknown, unknown, unknown>
type Explain = NonNullable<AnyModel['explain']>

export interface BuiltInModel extends AnyModel {
  /** Without the third argument, it treats the core as the whole history and returns only the sentence. */
  readonly explain?: ((core: Parameters<Explain>[0], at: Parameters<Explain>[1]) => string | undefined) & Explain
}

function explainingAlone(model: AnyModel): AnyModel {
  const { explain } = model
  if (explain === undefined) return model
  return {
    ...model,
    explain(core, at, context?: Parameters<Explain>[2]) {
      const found = explain.call(this, core, at, context ?? { operations: core, failed: () => [] })
      return context === undefined && typeof found === 'object' ? found.text : found
    },
  }
}

export function isObjectName(name: string): name is ObjectName {
  return Object.hasOwn(objects, name)
}
