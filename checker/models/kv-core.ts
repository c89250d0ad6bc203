/**
 * Makes the illegal history of a key smaller. Some operations can be removed so that a legal history stays legal. So if
 * the remaining operations are illegal, the whole history is illegal. Each function says why its operations can be
 * removed. With versions, a weaker model allows to remove any operation.
 */

import { changes, type KvInput, type KvOutput, type KvValue } from '../base/history/kv-operations.ts'
import type { Model } from '../base/model.ts'
import type { Operation } from '../base/operation.ts'
import { failedExpectation, requiredValue, writtenValue } from '../engines/register/kv-facts.ts'

type KvOperation = Operation<KvInput, KvOutput>

/** Returns groups of indexes. Any of these groups can be removed, alone or together with others. */
export function removableGroups(operations: readonly KvOperation[], initial: KvValue): readonly (readonly number[])[] {
  const groups = observers(operations)
  // If answers have versions, no write can be removed: every later version would then be wrong.
  if (operations.some(({ output }) => output?.version !== undefined)) return groups
  const hasAppends = operations.some(({ input }) => input.f === 'append')
  return [...groups, ...(hasAppends ? unseenTexts(operations) : values(operations, initial))]
}

/** Operations that changed nothing can be removed, because no other operation depends on them. */
function observers(operations: readonly KvOperation[]): readonly (readonly number[])[] {
  return operations.flatMap(({ input, output }, index) =>
    input.f === 'read' || (input.f === 'cas' && output?.swapped === false) ? [[index]] : [],
  )
}

/**
 * An append or a write can be removed if its text occurs in no read: then there was no read between it and the next
 * write. (Models with appends have no compare-and-set, which would also observe the value.)
 */
function unseenTexts(operations: readonly KvOperation[]): readonly (readonly number[])[] {
  if (operations.some(({ input }) => input.f === 'cas')) return []
  const seen = new Set(operations.flatMap(({ output }) => (typeof output?.value === 'string' ? [output.value] : [])))
  const texts = [...seen].sort()
  const longest = texts.filter((text, i) => texts[i + 1]?.startsWith(text) !== true)
  return operations.flatMap(({ input }, index) => {
    if (input.f !== 'append' && input.f !== 'write') return []
    return longest.some((text) => text.includes(String(input.value))) || input.value === null ? [] : [[index]]
  })
}

/**
 * All operations that wrote or observed a value can be removed together, along with those of every value that a
 * compare-and-set connects to it. The remaining operations that took effect while the key held such a value are writes
 * and deletes, which do not depend on the value before. The only exception is a refused compare-and-set that does not
 * say what it found: without the others, it could meet the value that it expected. So if there is one, only operations
 * that returned before such a value could be written are removed.
 */
function values(operations: readonly KvOperation[], initial: KvValue): readonly (readonly number[])[] {
  const refused = new Set<KvValue | undefined>(
    operations.flatMap(({ input, output }) => {
      const isBlind = output !== undefined && output.swapped !== true && output.found === undefined
      return input.f === 'cas' && isBlind ? [input.value[0]] : []
    }),
  )
  if (refused.has(initial)) return []
  const writers = operations.filter((each) => refused.has(writtenValue(each)))
  const firstCall = writers.reduce((first, { call }) => Math.min(first, call), Number.POSITIVE_INFINITY)
  const parent = new Map<KvValue, KvValue>()
  const root = (value: KvValue): KvValue => {
    let at = value
    for (let up = parent.get(at); up !== undefined && up !== at; up = parent.get(at)) at = up
    return at
  }
  for (const { input, output } of operations) {
    if (input.f === 'cas' && output?.swapped !== false) parent.set(root(input.value[0]), root(input.value[1]))
  }
  const groups = new Map<KvValue, number[]>()
  for (const [index, operation] of operations.entries()) {
    const value = valueAt(operation)
    if (value === undefined) continue
    const name = root(value)
    const group = groups.get(name)
    if (group === undefined) groups.set(name, [index])
    else group.push(index)
  }
  const all = [...groups.values()]
  if (writers.length === 0) return all
  return all.filter((group) => group.every((index) => (operations[index]?.return ?? 0) < firstCall))
}

/** The value that an operation wrote or observed; `undefined` if there is no such value. */
function valueAt(operation: KvOperation): KvValue | undefined {
  const required = requiredValue(operation)
  return required === undefined ? writtenValue(operation) : required
}

interface SeenState {
  /** `undefined` if an unknown client wrote it. */
  readonly value: KvValue | undefined
  readonly version: number
}

/**
 * A weaker model of a key that relies on versions. It assumes that unknown clients, which are not in the history, can
 * change the key between any two operations, any number of times and to any value, as long as versions increase.
 *
 * It accepts every history that the exact model accepts: if pending operations are left out of a legal order, the gaps
 * in the versions are attributed to unknown clients. For the same reason, any operation can be removed from a legal
 * history. So if a few operations are illegal in this model, the cause is in these operations and not in missing ones.
 * Often two operations suffice.
 *
 * Returns `undefined` if an answer has no version, because this model needs all versions.
 */
export function relaxedKv(
  operations: readonly Operation<KvInput, KvOutput>[],
  init: () => SeenState,
): Model<SeenState, KvInput, KvOutput> | undefined {
  if (operations.some(({ output }) => output !== undefined && output.version === undefined)) return undefined
  return {
    init,
    step: relaxedStep,
    readOnly: (_input, output) => output === undefined,
    equal: (a, b) => a.value === b.value && a.version === b.version,
    hash: (state) => `${state.version} ${typeof state.value} ${state.value}`,
    removable: (left) => left.map((_operation, index) => [index]),
  }
}

function relaxedStep(state: SeenState, input: KvInput, output: KvOutput | undefined): readonly SeenState[] {
  // A pending operation has no version. It is covered by the possible changes of unknown clients.
  if (output?.version === undefined) return [state]
  const { version } = output
  const isChange = changes(input, output)
  if (version < state.version + (isChange ? 1 : 0)) return []
  const before = version - (isChange ? 1 : 0) === state.version ? state.value : undefined
  // A compare-and-set that did not change the version was refused.
  const after = afterwards(before, { input, output: { ...output, swapped: output.swapped === true } })
  return after === 'refused' ? [] : [{ value: after.value, version }]
}

/** The value after the operation, or 'refused' if its output contradicts `before` (`undefined`: any value). */
function afterwards(
  before: KvValue | undefined,
  operation: Pick<KvOperation, 'input' | 'output'>,
): { value: KvValue | undefined } | 'refused' {
  const { input } = operation
  if (input.f === 'append') return { value: before === undefined ? undefined : `${before ?? ''}${input.value}` }
  const [required, written] = [requiredValue(operation), writtenValue(operation)]
  const isOther = before !== undefined && required !== undefined && before !== required
  if (isOther || (before !== undefined && before === failedExpectation(operation))) return 'refused'
  if (written !== undefined) return { value: written }
  return { value: before === undefined ? required : before }
}
