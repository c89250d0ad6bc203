/**
 * The model of a cache: a read may miss at any time, but a hit returns the last written value. A value may return after
 * a miss, as it does in a cache with several tiers. So a cache is a register in which a miss is a read with an unknown
 * output, and the register's search and explanations apply once the misses are in that form.
 */

import { isFields, type Json } from '../base/data/json.ts'
import type { KvInput, KvOutput, KvState } from '../base/history/kv-operations.ts'
import {
  isItem,
  keyOf,
  type ObjectModel,
  onlyFor,
  type RecordedOp,
  throwUnexpected,
  throwUnknownFunction,
} from '../base/object-model.ts'
import type { Operation } from '../base/operation.ts'
import { registerSearch } from '../engines/register/search.ts'
import { explain } from '../explain/explain.ts'
import { casRegister, describeParts } from './kv.ts'
import { removableGroups } from './kv-core.ts'
import { shrinkingKv } from './kv-shrink.ts'

export type CacheInput = Exclude<KvInput, { readonly f: 'append' | 'cas' }>
/** A read has a `value`, which is `null` for a miss. */
export type CacheOutput = Pick<KvOutput, 'value'>

type CacheOperation = Operation<KvInput, CacheOutput>

const functions = ['read', 'write', 'delete']

export const cache: ObjectModel<KvState, KvInput, CacheOutput> = {
  summary: 'a cache: write, delete, read (may miss, but is never stale)',
  functions,
  init: casRegister.init,
  withInitial: (value) => ({ ...cache, init: () => ({ value, version: 0 }) }),
  key: ({ key }) => key,
  step,
  readOnly: ({ f }) => f === 'read',
  equal: (a, b) => a.value === b.value,
  hash: ({ value }) => String(value),
  weaken: (output) => (output.value === null ? {} : output),
  removable(operations) {
    return removableGroups(operations.map(asRegister), this.init().value)
  },
  // The moves take a read of `null` for an observation, so they need the misses in the form that `weaken` gives them.
  shrinking: (operations) => (operations.some(isMiss) ? undefined : shrinkingKv(casRegister, operations)),
  procedures: [
    onlyFor(step, () => true, {
      name: registerSearch.name,
      decide: (model, operations, limits) => registerSearch.decide(model, operations.map(asRegister), limits),
    }),
  ],
  describeOperation: (input, output) => describeParts(input, output).join(' -> '),
  describeState: ({ value }) => JSON.stringify(value),
  explain(core, _at, { operations }) {
    const withoutMisses = (some: readonly CacheOperation[]) =>
      some.filter((each) => !isMiss(each)).map((each) => ({ completedAt: undefined, ...asRegister(each) }))
    const found = explain(withoutMisses(core), { history: withoutMisses(operations), initial: this.init().value })
    return found.kind === 'no order' ? undefined : found
  },
  codec: {
    input: inputOf,
    output: outputOf,
    unchecked: (_input, decoded, output) =>
      isFields(output) ? Object.keys(output).filter((name) => !(name in decoded)) : [],
  },
}

function step(state: KvState, input: KvInput, output: CacheOutput | undefined): readonly KvState[] {
  if (input.f === 'read') return (output?.value ?? state.value) === state.value ? [state] : []
  return [{ value: input.f === 'write' ? input.value : null, version: 0 }]
}

function isMiss({ output }: CacheOperation): boolean {
  return output?.value === null
}

/** Also drops other fields of an output, such as a version, which the cache does not check. */
function asRegister(operation: CacheOperation): CacheOperation {
  if (operation.output === undefined) return operation
  const { value = null } = operation.output
  return { ...operation, output: value === null ? {} : { value } }
}

function inputOf(op: RecordedOp): CacheInput {
  const { f, value } = op
  if (isFields(value)) return throwUnexpected('a request without a condition', f, value)
  if (f === 'read' || f === 'delete') return { f, ...keyOf(op) }
  if (f !== 'write') return throwUnknownFunction(f, functions)
  return value === null || isItem(value) ? { f, ...keyOf(op), value } : throwUnexpected('a value', f, value)
}

function outputOf({ f }: KvInput, output: Json): CacheOutput {
  if (f !== 'read') {
    const isDone = output === null || (isFields(output) && output.applied !== false)
    return isDone ? {} : throwUnexpected('an acknowledgement', f, output)
  }
  const value = isFields(output) ? output.value : output
  return value === null || isItem(value) ? { value } : throwUnexpected('a value, or null for a miss', f, output)
}
