/** `check` as programs import it. Their operations have passed no reader, so they are inspected first. */

import type { Model } from '../base/model.ts'
import type { Operation } from '../base/operation.ts'
import type { CheckOptions, CheckResult } from '../engines/check/check.ts'
import { type CallOrReturn, isSequence, pairCalls, type SequencedOperation } from '../engines/check/events.ts'
import type { BuiltInModel, InputOf, NotBuiltIn, OutputOf } from '../models/objects.ts'
import { fieldOf, type Signatures, signatureOf, signaturesOf } from '../models/shape.ts'
import { check as checkWithCore } from './check.ts'
import { inspect, nameOf, shown } from './inspect.ts'

type AnyOperation = Operation<unknown, unknown>
/** Like `NoInfer`, which TypeScript has only from 5.4 on. */
type Uninferred<T> = [T][T extends unknown ? 0 : never]

/**
 * Decides whether a history is linearizable. The history is a list of operations with times, or a list of calls and
 * returns in their order. The check ends at the first illegal partition. The result's `notes` name the facts that it did
 * not check.
 *
 * Throws a `TypeError` that names an operation of the wrong shape, and a `ModelError` if a function of the model throws.
 */
export function check<S, I, O, Op extends Operation<I, O>>(
  model: Model<S, I, O> & NotBuiltIn,
  history: readonly Op[],
  options?: CheckOptions,
): CheckResult<Op>
export function check<S, I, O>(
  model: Model<S, I, O>,
  history: readonly CallOrReturn<I, O>[],
  options?: CheckOptions,
): CheckResult<SequencedOperation<I, O>>
// Only for explicit type arguments, which a model of `objects` may have too. Without them, no model fits.
export function check<S = never, I = never, O = never, Op extends Operation<I, O> = never>(
  model: Uninferred<Model<S, I, O>>,
  history: readonly Uninferred<Op>[],
  options?: CheckOptions,
): CheckResult<Uninferred<Op>>
export function check<M extends BuiltInModel, const Op extends AnyOperation>(
  model: M,
  history: readonly Op[] & Fitting<Op, M>,
  options?: CheckOptions,
): CheckResult<Op>
export function check(
  model: Model<unknown, unknown, unknown>,
  history: readonly AnyOperation[] | readonly CallOrReturn<unknown, unknown>[],
  options?: CheckOptions,
): CheckResult<AnyOperation> {
  const given = isSequence(history) ? pairCalls(history) : history
  return guarded(model, given, (operations) => checkWithCore(model, operations, options))
}

/** Inspects the operations, lets `decide` check them, and adds the notes. */
export function guarded<Op extends AnyOperation>(
  model: Model<unknown, unknown, unknown>,
  given: readonly Op[],
  decide: (operations: readonly Op[]) => CheckResult<Op>,
): CheckResult<Op> {
  const signatures = signaturesOf(model)
  const { operations, notes, allBlind, possiblyFailed } = inspect(
    given,
    signatures,
    signatures && fieldOf(model.init(), 'value'),
  )
  const result = decide(operations)
  const [blind] = allBlind
  if (result.verdict === 'valid' && signatures !== undefined && blind !== undefined) {
    // The history shows nothing. That is harmless only if it is also valid with `undefined` as a real result.
    const completed = asCompleted(operations, new Set(allBlind.map(({ id }) => id)), signatures)
    if (completed === undefined || decide(completed).verdict === 'illegal') throw provesNothing(blind)
  }
  if (result.verdict === 'illegal' && possiblyFailed[0] !== undefined) {
    // The verdict stands only if it also holds where those changes have failed.
    const ids = new Set(possiblyFailed.map(({ id }) => id))
    const pending = { output: undefined, return: Number.POSITIVE_INFINITY }
    const relaxed = operations.map((each) => (ids.has(each.id) ? { ...each, ...pending } : each))
    if (decide(relaxed).verdict !== 'illegal') throw mayHaveFailed(possiblyFailed[0])
  }
  return notes.length === 0 ? result : { ...result, notes: [...notes, ...(result.notes ?? [])] }
}

/**
 * Demands the types of a model of `objects` if an input or an output cannot have them. Wider types such as `unknown`
 * or `{ f: string }` pass, and are inspected at run time.
 */
type Fitting<Op extends AnyOperation, M> = unknown extends Op['input']
  ? unknown
  : [Misfit<Op['input'], InputOf<M>> | Misfit<Op['output'], OutputOf<M> | undefined>] extends [never]
    ? unknown
    : readonly Operation<InputOf<M>, OutputOf<M>>[]

/** The members of the union `Given` that have no value in common with `Wanted`. */
type Misfit<Given, Wanted> = object extends Given
  ? never
  : Given extends unknown
    ? [Given & Candidates<Given, Wanted>] extends [never]
      ? Given
      : never
    : never

/** An object can only be one of the objects of `Wanted`, and one whose required fields it has. */
type Candidates<Given, Wanted> = Given extends object
  ? Wanted extends object
    ? Pick<Wanted, keyof Given & keyof Wanted> extends Wanted
      ? Wanted
      : never
    : never
  : Exclude<Wanted, object>

/** Reads each missing output as that of a call that resolved to `undefined`. Returns `undefined` if there is none. */
function asCompleted<Op extends AnyOperation>(
  operations: readonly Op[],
  blindIds: ReadonlySet<number>,
  signatures: Signatures,
): readonly Op[] | undefined {
  const completed = operations.map((each) => {
    const signature = blindIds.has(each.id) ? signatureOf(signatures, each.input) : undefined
    if (signature === undefined) return each
    const output = signature.outputOf(Array.isArray(each.output) ? each.output : undefined, each.input)
    return signature.output(each.input, output).accepts(output) ? { ...each, output } : undefined
  })
  return completed.every((each) => each !== undefined) ? completed : undefined
}

function mayHaveFailed(change: AnyOperation): TypeError {
  return new TypeError(
    `${nameOf(change)}: output is ${shown(change.output)}, unlike that of other such operations, and the verdict depends ` +
      "on whether this means a failure. Record 'ok' for a change that was made, and leave out one that failed",
  )
}

function provesNothing(blind: AnyOperation): TypeError {
  return new TypeError(
    `${nameOf(blind)} completed with the output ${shown(blind.output)}, which leaves its result unknown. No other ` +
      'operation shows the state, so a verdict would prove nothing. Record the result, such as null for an absent ' +
      'value, or return: Infinity for a timeout',
  )
}
