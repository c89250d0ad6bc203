/**
 * The models of all other objects, by name. Their codecs define the functions, values and outputs in a history. (A
 * register with compare-and-set, with or without versions, is `cas-register` in `models`.)
 */
import { etcd } from '../etcd/model.ts'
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
} satisfies Record<string, ObjectModel<unknown, unknown, unknown>>

export type ObjectName = keyof typeof all

/**
 * Inputs and outputs have the type `unknown` here, because they are only passed from the codec of a model to the model.
 */
export const objects: Readonly<Record<ObjectName, ObjectModel<unknown, unknown, unknown>>> = all

export function isObjectName(name: string): name is ObjectName {
  return Object.hasOwn(objects, name)
}
