/** Checks operations of the right shape. Each illegal partition offers a core, also if its engine found none. */

import type { Model } from '../base/model.ts'
import { byCall, type Operation } from '../base/operation.ts'
import type { PartitionResult } from '../base/result.ts'
import type { CheckOptions, CheckResult } from '../engines/check/check.ts'
import type { CallOrReturn, SequencedOperation } from '../engines/check/events.ts'
import { checkInClientOrder } from '../engines/check/ties.ts'
import { longestPrefix } from '../explain/longest-prefix.ts'
import { exactCore, longHistory } from '../explain/minimize.ts'

/**
 * Decides whether a history is linearizable. The history is a list of operations with times, or a list of calls and
 * returns in their order. The check ends at the first illegal partition. Throws a `ModelError` if a function of the
 * model throws.
 */
export function check<S, I, O, Op extends Operation<I, O>>(
  model: Model<S, I, O>,
  history: readonly Op[],
  options?: CheckOptions,
): CheckResult<Op>
export function check<S, I, O>(
  model: Model<S, I, O>,
  history: readonly CallOrReturn<I, O>[],
  options?: CheckOptions,
): CheckResult<SequencedOperation<I, O>>
export function check<S, I, O>(
  model: Model<S, I, O>,
  history: readonly Operation<I, O>[] | readonly CallOrReturn<I, O>[],
  options?: CheckOptions,
): CheckResult<Operation<I, O>> {
  const result = checkInClientOrder(model, history as readonly Operation<I, O>[], options) // This function takes both forms.
  if (result.verdict === 'valid') return withCaveats(model, result)
  const illegal = result.partitions.find(({ verdict }) => verdict === 'illegal')
  if (illegal === undefined || illegal.core || illegal.unconfirmedCore || model.removable === undefined) return result
  // The core takes further checks, so it is only searched when it is read. Copies of the result leave it out.
  let found: { readonly core: readonly Operation<I, O>[] | undefined } | undefined
  const get = () => {
    found ??= { core: coreOf(model, illegal) }
    return found.core
  }
  Object.defineProperty(illegal, 'core', { get, configurable: true })
  return result
}

/** The caveats of further partitions would differ only in their key. */
function withCaveats<S, I, O>(model: Model<S, I, O>, result: CheckResult<Operation<I, O>>) {
  for (const { operations } of result.partitions) {
    const caveats = model.caveats?.(operations) ?? []
    if (caveats.length > 0) return { ...result, notes: [...(result.notes ?? []), ...caveats] }
  }
  return result
}

/** The recorded operations of a confirmed core. */
function coreOf<S, I, O>(model: Model<S, I, O>, { operations, stuck }: PartitionResult<Operation<I, O>>) {
  if (operations.length > longHistory) return undefined
  const ordered = operations.toSorted(byCall)
  const found = exactCore(model, ordered, stuck ?? longestPrefix(model, ordered).stuck)
  const ids = new Set(found?.core.map(({ id }) => id))
  return found?.confirmed === true ? ordered.filter(({ id }) => ids.has(id)) : undefined
}
