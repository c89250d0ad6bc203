/**
 * The model of one key of a key-value store, with reads, writes, deletes, appends and compare-and-sets. `register`,
 * `cas-register` and `append-kv` are this model with some of these functions.
 */

import {
  changes,
  type KvInput,
  type KvModel,
  type KvOutput,
  type KvState,
  type KvValue,
} from '../base/history/kv-operations.ts'
import type { Procedure } from '../base/model.ts'
import type { Operation } from '../base/operation.ts'
import { appends } from '../engines/register/appends.ts'
import { registerSearch } from '../engines/register/search.ts'
import { versions } from '../engines/register/versions.ts'
import { relaxedKv, removableGroups } from './kv-core.ts'
import { shrinkingKv } from './kv-shrink.ts'
import { simplifyKv } from './kv-simplify.ts'
import { declareSignatures } from './shape.ts'
import { kvSignatures } from './shapes-kv.ts'

const refused: readonly KvState[] = []

/** Creates a model with these functions. Keys are absent at first. */
export function kvModel<F extends KvInput['f']>(
  functions: readonly F[],
): KvModel & { readonly functions: readonly F[] } {
  const known: readonly string[] = functions
  const ownStep: KvModel['step'] = (state, input, output) => {
    if (!known.includes(input.f)) throw new Error(`the model knows ${functions.join(', ')}, but not ${input.f}`)
    return step(state, input, output)
  }
  declareSignatures(ownStep, kvSignatures(functions))
  return {
    functions,
    init: () => ({ value: null, version: 0 }),
    key: (input) => input.key,
    step: ownStep,
    readOnly: (input, output) => input.f === 'read' || (input.f === 'cas' && output?.swapped === false),
    // Versions and revisions only increase.
    lost: (state, input, output) =>
      (output?.version !== undefined && state.version > output.version - (changes(input, output) ? 1 : 0)) ||
      (output?.revision !== undefined && (state.revision ?? 0) > output.revision),
    equal: (a, b) => a.value === b.value && a.version === b.version && a.revision === b.revision,
    hash: (state) => `${state.version} ${state.revision} ${typeof state.value} ${state.value}`,
    simplify(operations) {
      return simplifyKv(this, operations)
    },
    weaken(output) {
      const { version: _, revision: __, ...rest } = output
      return rest
    },
    removable(operations) {
      return removableGroups(operations, this.init().value)
    },
    relax(operations) {
      return relaxedKv(operations, () => this.init())
    },
    shrinking(operations) {
      return shrinkingKv(this, operations)
    },
    procedures: [versions, appends, registerSearch].map((procedure) => onlyFor(ownStep, functions, procedure)),
    describeOperation: describe,
    describeState: (state) => JSON.stringify(state.value),
  }
}

/** A register: a read returns the last written value. */
export const register = kvModel(['read', 'write'])
/** A register with delete and compare-and-set. */
export const casRegister = kvModel(['read', 'write', 'delete', 'cas'])
/** A register for strings with append. One read shows the order of all appends before it. */
export const appendKv = kvModel(['read', 'write', 'append', 'delete'])

/**
 * Limits a procedure to models with the original step, because the procedures only work for this step. They do not
 * support revisions. Functions that the model lacks are left to the general search, whose first step with them throws.
 */
function onlyFor(
  ownStep: KvModel['step'],
  functions: readonly string[],
  { name, decide }: Procedure<KvState, KvInput, KvOutput>,
): Procedure<KvState, KvInput, KvOutput> {
  const isSupported = ({ input, output }: Operation<KvInput, KvOutput>) =>
    output?.revision === undefined && functions.includes(input.f)
  return {
    name,
    decide: (model, operations, limits) =>
      model.step === ownStep && operations.every(isSupported) ? decide(model, operations, limits) : undefined,
  }
}

/** Returns the model with another initial value of every key, such as 0 or ''. */
export function withInitial(model: KvModel, value: KvValue): KvModel {
  return { ...model, init: () => ({ value, version: 0 }) }
}

function step(state: KvState, input: KvInput, output: KvOutput | undefined): readonly KvState[] {
  switch (input.f) {
    case 'read':
      return output?.value === undefined || output.value === state.value ? kept(state, output) : refused
    case 'write':
      return changed(state, input.value, output)
    case 'delete':
      return changed(state, null, output)
    case 'append':
      return changed(state, `${state.value ?? ''}${input.value}`, output)
    case 'cas':
      return compareAndSet(state, input.value, output)
    default:
      return input satisfies never
  }
}

function compareAndSet(state: KvState, [from, to]: readonly [KvValue, KvValue], output: KvOutput | undefined) {
  const matches = state.value === from
  if (output?.swapped !== undefined && output.swapped !== matches) return refused
  if (matches) return changed(state, to, output)
  return output?.found === undefined || output.found === state.value ? kept(state, output) : refused
}

function kept(state: KvState, { version = state.version, revision }: KvOutput = {}): readonly KvState[] {
  // The revision can be that of a later change of another key.
  const isLater = revision === undefined || revision >= (state.revision ?? revision)
  return version === state.version && isLater ? [state] : refused
}

function changed(state: KvState, value: KvValue, output: KvOutput = {}): readonly KvState[] {
  const version = state.version + 1
  if (output.version !== undefined && output.version !== version) return refused
  const { revision = state.revision } = output
  if (revision === undefined) return [{ value, version }]
  const isLater = output.revision === undefined || revision > (state.revision ?? Number.NEGATIVE_INFINITY)
  return isLater ? [{ value, version, revision }] : refused
}

function describe(input: KvInput, output: KvOutput | undefined): string {
  return describeParts(input, output).join(' -> ')
}

/** A change that only succeeded has no result to show. */
export function describeParts(input: KvInput, output: KvOutput | undefined): [call: string, result?: string] {
  const name = input.key === undefined ? input.f : `${input.f} ${input.key}`
  const revision = output?.revision === undefined ? '' : ` (revision ${output.revision})`
  const version = output?.version === undefined ? revision : ` (version ${output.version})`
  switch (input.f) {
    case 'read':
      return [name, `${output?.value === undefined ? '?' : JSON.stringify(output.value)}${version}`]
    case 'delete':
    case 'write':
    case 'append': {
      const call = input.f === 'delete' ? name : `${name} ${JSON.stringify(input.value)}`
      return output === undefined ? [call, '?'] : [`${call}${version}`]
    }
    case 'cas': {
      const [from, to] = input.value
      return [`${name} ${JSON.stringify(from)} to ${JSON.stringify(to)}`, `${describeSwap(output)}${version}`]
    }
    default:
      return input satisfies never
  }
}

function describeSwap(output: KvOutput | undefined): string {
  if (output?.swapped === undefined) return '?'
  if (output.swapped) return 'done'
  return output.found === undefined ? 'refused' : `refused, found ${JSON.stringify(output.found)}`
}
