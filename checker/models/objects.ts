/**
 * The models of all other objects, by name. Their codecs define the functions, values and outputs in a history. (A
 * register with compare-and-set, with or without versions, is `cas-register` in `models`.)
 */

import type { Model } from '../base/model.ts'
import type { IsolationLevel, Item, LogRules, ObjectModel, PartitionContext } from '../base/object-model.ts'
import { etcd } from '../engines/etcd/model.ts'
import { log } from '../engines/logs/model.ts'
import { transactions } from '../engines/transactions/model.ts'
import { bank, bankTotal } from './bank.ts'
import { type CacheInput, type CacheOutput, cache } from './cache.ts'
import { conditionalKv } from './conditional-kv.ts'
import { priorityQueue, queue, stack, unorderedQueue } from './containers.ts'
import { type CounterInput, type CounterOutput, counter } from './counter.ts'
import { itemSet } from './item-set.ts'
import { list } from './list.ts'
import { fencedLock, mutex } from './locks.ts'
import { declareSignatures, type Signatures } from './shape.ts'
import { conditionalKvSignatures } from './shapes-conditional.ts'
import { cacheSignatures, versionedKvSignatures } from './shapes-kv.ts'
import {
  bankSignatures,
  counterSignatures,
  fencedLockSignatures,
  listSignatures,
  mutexSignatures,
  priorityQueueSignatures,
  queueSignatures,
  setSignatures,
  stackSignatures,
  transactionSignatures,
  unorderedQueueSignatures,
} from './shapes-objects.ts'
import { etcdSignatures, logSignatures } from './shapes-stores.ts'
import { versionedKv } from './versioned-kv.ts'

/** `check` converts these to `add`. The default amount is 1. */
export interface CounterStep {
  readonly f: 'increment' | 'decrement'
  readonly key?: string
  readonly value?: number
}

export const objects = {
  counter: builtIn<number, CounterInput | CounterStep, CounterOutput>(counter, counterSignatures),
  set: builtIn(itemSet, setSignatures),
  list: builtIn(list, listSignatures),
  queue: builtIn(queue, queueSignatures),
  'unordered-queue': builtIn(unorderedQueue, unorderedQueueSignatures),
  'priority-queue': builtIn(priorityQueue, priorityQueueSignatures),
  stack: builtIn(stack, stackSignatures),
  mutex: builtIn(mutex, mutexSignatures),
  'fenced-lock': builtIn(fencedLock, fencedLockSignatures),
  transactions: builtIn(transactions, transactionSignatures),
  'versioned-kv': builtIn(versionedKv, versionedKvSignatures),
  etcd: builtIn(etcd, etcdSignatures),
  bank: builtIn(bank, bankSignatures),
  'bank-total': builtIn(bankTotal, bankSignatures),
  log: builtIn(log, logSignatures),
  'conditional-kv': builtIn(conditionalKv, conditionalKvSignatures),
  cache: builtIn(cache, cacheSignatures) as BuiltInModel<CacheInput, CacheOutput>,
} as const

export type ObjectName = keyof typeof objects

export function isObjectName(name: string): name is ObjectName {
  return Object.hasOwn(objects, name)
}

type AnyModel = ObjectModel<unknown, unknown, unknown>
type Explain = NonNullable<AnyModel['explain']>

/**
 * A model of `objects`. Its functions accept `unknown`, because a program that chooses a model by name only passes data
 * from the codec to the model. `check` and `recorder` use the real types, which `InputOf` and `OutputOf` name.
 */
export interface BuiltInModel<I = unknown, O = unknown> extends AnyModel, BuiltIn {
  /** Without the third argument, it treats the core as the whole history and returns only the sentence. */
  readonly explain?: ((core: Parameters<Explain>[0], at: Parameters<Explain>[1]) => string | undefined) & Explain
  withInitial?(value: Item | null): BuiltInModel<I, O>
  withIsolation?(level: IsolationLevel, failed?: PartitionContext<unknown, unknown>['failed']): BuiltInModel<I, O>
  withRules?(rules: LogRules): BuiltInModel<I, O>
}

declare const isBuiltIn: unique symbol

/** Exists only for the compiler. A spread drops the methods of a class, so a copy may have another step and other types. */
declare class BuiltIn {
  [isBuiltIn]?(): void
}

/** Any model but those of `objects`. */
export interface NotBuiltIn {
  readonly [isBuiltIn]?: never
}

/** The type of a model's inputs, such as `InputOf<typeof objects.queue>`. */
export type InputOf<M> = TypesOf<M>[0]
export type OutputOf<M> = TypesOf<M>[1]

type TypesOf<M> = M extends unknown
  ? typeof isBuiltIn extends keyof M
    ? M extends BuiltInModel<infer I, infer O>
      ? [I, O]
      : [unknown, unknown]
    : M extends Model<infer _S, infer I, infer O>
      ? [I, O]
      : never
  : never

/** Declares the signatures of a model and of its variants, each of which has its own step. */
function builtIn<S, I, O>(given: ObjectModel<S, I, O>, signatures: Signatures): BuiltInModel<I, O> {
  const model: AnyModel = given
  const { withInitial, withIsolation, withRules } = model
  const variant = (other: AnyModel) => builtIn(other, signatures)
  const variants: Partial<AnyModel> = {
    ...(withInitial && { withInitial: (value) => variant(withInitial(value)) }),
    ...(withIsolation && { withIsolation: (level, failed) => variant(withIsolation(level, failed)) }),
    ...(withRules && { withRules: (rules) => variant(withRules(rules)) }),
  }
  declareSignatures(model.step, signatures)
  return { ...explainingAlone(model), ...variants } as BuiltInModel<I, O>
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
