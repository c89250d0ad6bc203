/** The built-in models, by name. */

import type { KvModel } from '../base/history/kv-operations.ts'
import { appendKv, casRegister, register } from './kv.ts'
import { isObjectName, objects } from './objects.ts'

export type { KvInput, KvModel, KvOutput, KvState, KvValue } from '../base/history/kv-operations.ts'
export { type Codec, type Item, type ObjectModel, type RecordedOp, UnreadableOp } from '../base/object-model.ts'
export type { EtcdAnswer, EtcdRequest } from '../engines/etcd/requests.ts'
export type { LogInput, LogOutput } from '../engines/logs/operations.ts'
export type { TxnInput, TxnOutput, TxnPart } from '../engines/transactions/model.ts'
export type { Balances, BankInput, BankOutput } from './bank-operations.ts'
export type { CacheInput, CacheOutput } from './cache.ts'
export type { ConditionalInput, ConditionalOutput, Tag } from './conditional-step.ts'
export type { ContainerInput, ContainerOutput } from './containers.ts'
export type { CounterInput, CounterOutput } from './counter.ts'
export type { SetInput, SetOutput } from './item-set.ts'
export { appendKv, casRegister, kvModel, register, withInitial } from './kv.ts'
export type { ListInput, ListOutput } from './list.ts'
export type { FencedOutput, MutexInput } from './locks.ts'
export {
  type BuiltInModel,
  type CounterStep,
  type InputOf,
  isObjectName,
  type ObjectName,
  type OutputOf,
  objects,
} from './objects.ts'
export type { VersionedInput, VersionedOutput } from './versioned-kv.ts'

/** A history's header names its model by one of these keys. */
export const models = {
  register,
  'cas-register': casRegister,
  'append-kv': appendKv,
} satisfies Record<string, KvModel>

export type ModelName = keyof typeof models

export function isModelName(name: string): name is ModelName {
  return Object.hasOwn(models, name)
}

/** Whether the operations of this model are those of a key-value store, possibly with conditions. */
export function isStoreName(name: string): boolean {
  return isModelName(name) || name === 'conditional-kv' || name === 'cache'
}

/** What a caller must know about a model to check its histories. */
export interface ModelTraits {
  /** Operations with different keys never influence each other, so a long history can be checked in batches of keys. */
  readonly hasIndependentKeys: boolean
  /** The model checks rules, and takes `LogRules`. One of its operations can cover several keys. */
  readonly hasRules: boolean
  /** A history is only valid with reads that follow all writes. */
  readonly needsFinalReads: boolean
  /** `keys` for `HistoryMonitor`, and `log` for `LogMonitor`. */
  readonly monitor: 'keys' | 'log' | undefined
}

/** An unknown name has no traits. */
export function traitsOf(name: string): ModelTraits {
  if (isModelName(name)) return { hasIndependentKeys: true, hasRules: false, needsFinalReads: false, monitor: 'keys' }
  const model = isObjectName(name) ? objects[name] : undefined
  return {
    // The partitions of the built-in models never join keys.
    hasIndependentKeys: (model?.key ?? model?.partition) !== undefined,
    hasRules: model?.withRules !== undefined,
    needsFinalReads: model?.needsFinalReads ?? false,
    monitor: model?.monitor,
  }
}

/** Throws a `TypeError` if no key-value model has this name. */
export function modelNamed(name: string): KvModel {
  if (isModelName(name)) return models[name]
  throw new TypeError(`${name} is not one of the key-value models ${Object.keys(models).join(', ')}`)
}
