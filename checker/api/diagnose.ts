/**
 * Explains why a partition is illegal. If the history shows an anomaly with a name, the core is searched among the operations
 * of its sentence. Otherwise a smallest illegal part is searched.
 */

import type { WeakerConsistency } from '../explain/consistency.ts'
import { timeFormatOf } from '../explain/evidence.ts'
import { longestPrefix } from '../explain/longest-prefix.ts'
import {
  coreAround,
  coreOfWindow,
  longHistory,
  type Minimized,
  minimize,
  reduced,
  smallestCore,
} from '../explain/minimize.ts'
import { deadEndText, type NameOf, operationText } from '../explain/stuck.ts'
import { isIllegalByBruteForce } from '../explain/trial.ts'
import type { Model } from '../model.ts'
import { wrapModelErrors } from '../model-error.ts'
import type { Arrow, CoreExplanation, Proof } from '../object-model.ts'
import { byCall, type Operation } from '../operation.ts'
import type { PartitionResult } from '../result.ts'
import type { CheckInput } from './check-input.ts'

export interface Diagnosis<Op> extends Minimized<Op> {
  /** The kind of anomaly, if the model distinguishes kinds. */
  readonly kind: string | undefined
  readonly text: string
  /** `text` without the totals at its end. Absent if `text` has no totals. */
  readonly example?: string
  /** Why each operation of the core must come before another one, by their places in it. */
  readonly arrows?: readonly Arrow[] | undefined
  /** The core and the other operations that the text mentions, as recorded, in the order of their calls. */
  readonly shown: readonly Op[]
  /** Those of `shown` that the text is about. The core may need others, such as earlier writes of the same value. */
  readonly mentioned: readonly Op[]
  /** Which weaker kinds of consistency the key still has, if the model is one of a key-value store. */
  readonly weaker: WeakerConsistency | undefined
  /** For a log: the key of the anomaly. */
  readonly key?: string
  /** How many entries of a log, or how many transactions, have this kind of anomaly, of all of them. */
  readonly extent?: CoreExplanation<Op>['extent']
  /** For a log: one anomaly of each further kind. */
  readonly others?: readonly CoreExplanation<Op>[]
}

export interface DiagnoseOptions {
  /** Names an operation in a text that the model does not provide. Default: `event` and its id. */
  readonly nameOf?: NameOf | undefined
}

const maxListed = 8
/** The latest operations before the history became illegal. One of them shows the anomaly. */
const windowSize = 200
/** For each of some 20 checks that find where the history became illegal. */
const prefixLimits = { maxConfigurations: 1_000_000, timeLimitMs: 2000 }

export function diagnose<S, I, O, Op extends Operation<I, O>>(
  input: CheckInput<S, I, O, Op>,
  illegal: PartitionResult<Op>,
  { nameOf = ({ id }) => `event ${id}` }: DiagnoseOptions = {},
): Diagnosis<Op> {
  const timeText = timeFormatOf(input.operations)
  const at = (time: number) => `at ${timeText(time)}`
  const named = namedAnomaly(input, illegal, at)
  const smallest = named?.found ?? reducedCore(input, illegal)
  const explained = named?.explained ?? input.explain?.(smallest.core, illegal, at)
  const { operations, proof, key, example, extent, others } = explained ?? {}
  const found = proof && operations ? proven(operations, proof) : smallest
  const isIn = (some: readonly Op[] = []) => {
    const ids = new Set(some.map(({ id }) => id))
    return ({ id }: Op) => ids.has(id)
  }
  const shown = illegal.operations.filter(isIn([...found.core, ...(operations ?? [])])).toSorted(byCall)
  return {
    ...found,
    kind: explained?.kind,
    arrows: explained?.arrows,
    text: explained?.text ?? unnamedText(input.model, illegal, found.core, nameOf),
    shown,
    mentioned: shown.filter(isIn(operations ?? found.core)),
    weaker: input.weaker?.(illegal.operations),
    ...(key !== undefined && { key }),
    ...(example !== undefined && { example }),
    ...(extent && { extent }),
    ...(others && { others }),
  }
}

/** The operations as a core, if brute force finds their proof illegal. */
function proven<Op>(core: readonly Op[], { model, operations }: Proof): Minimized<Op> {
  if (!isIllegalByBruteForce(model, operations)) return unconfirmed(core)
  const found = reduced(model, operations)
  return { ...found, core, isMinimal: found.isMinimal && found.core.length === operations.length }
}

interface NamedAnomaly<Op> {
  readonly found: Minimized<Op>
  readonly explained: CoreExplanation<Op>
}

/** Looks for an anomaly with a name, first where the history became illegal, then everywhere. */
function namedAnomaly<S, I, O, Op extends Operation<I, O>>(
  { model, anomaly }: CheckInput<S, I, O, Op>,
  illegal: PartitionResult<Op>,
  at: (time: number) => string,
): NamedAnomaly<Op> | undefined {
  if (anomaly === undefined) return undefined
  const { operations, stuck } = illegal
  const last = stuck ?? longestPrefix(model, operations, prefixLimits).stuck
  const latest = operations.filter((each) => last !== undefined && each.return <= last.return)
  const near = latest.toSorted((a, b) => b.return - a.return).slice(0, windowSize)
  for (const part of operations.length <= 10 * windowSize ? [near, operations] : [near]) {
    const explained = part.length === 0 ? undefined : anomaly(part, illegal, at)
    if (explained?.operations === undefined) continue
    const found = explained.proof ? undefined : confirmedCore(model, operations, explained.operations, last)
    return { explained, found: found ?? unconfirmed(explained.operations) }
  }
  return undefined
}

/**
 * A core that brute force confirms, among the named operations if possible. If their values repeat, they depend on too many
 * others, and a core is searched near `stuck`.
 */
function confirmedCore<S, I, O, Op extends Operation<I, O>>(
  model: Model<S, I, O>,
  operations: readonly Op[],
  named: readonly Op[],
  stuck: Op | undefined,
): Minimized<Op> | undefined {
  const around = coreAround(model, operations, named)
  if (around !== undefined) return reduced(around.model, around.core)
  const found =
    operations.length > longHistory
      ? coreOfWindow(model, operations.toSorted(byCall), stuck)
      : smallestCore(model, operations, stuck)
  return found?.confirmed === true ? found : undefined
}

function unconfirmed<Op>(core: readonly Op[]): Minimized<Op> {
  return { core, confirmed: false, isMinimal: false, start: 'given', explored: 0 }
}

function reducedCore<S, I, O, Op extends Operation<I, O>>(
  { model }: CheckInput<S, I, O, Op>,
  { operations, stuck, core, unconfirmedCore }: PartitionResult<Op>,
): Minimized<Op> {
  if (unconfirmedCore !== undefined) return unconfirmed(unconfirmedCore)
  return wrapModelErrors(model, operations, (watched) => minimize(watched, operations, stuck, { core }))
}

export interface DescribedOperation {
  readonly id: number
  readonly process: number
  readonly text: string
}

/** Describes each operation, with `Model.describeOperation` if the model has it. */
export function describeCore<S, I, O, Op extends Operation<I, O>>(
  { model }: CheckInput<S, I, O, Op>,
  core: readonly Op[],
): readonly DescribedOperation[] {
  return wrapModelErrors(model, core, (watched) =>
    core.map((each) => ({ id: each.id, process: each.process, text: operationText(watched, each) })),
  )
}

/** The text for a model that does not explain its anomalies. A long core says little, so it is not listed. */
function unnamedText<S, I, O, Op extends Operation<I, O>>(
  given: Model<S, I, O>,
  illegal: PartitionResult<Op>,
  core: readonly Op[],
  nameOf: NameOf,
): string {
  return wrapModelErrors(given, illegal.operations, (model) => {
    const { stuck, linearization } = illegal.stuck ? illegal : longestPrefix(model, illegal.operations, prefixLimits)
    const list = core
      .slice(-maxListed)
      .map((each) => `${nameOf(each)}, process ${each.process}: ${operationText(model, each)}`)
    const more = core.length > maxListed ? `; and ${core.length - maxListed} earlier ones` : ''
    const ofCore = `These operations cannot be put in any order that fits their times and responses: ${list.join('; ')}${more}.`
    if (stuck === undefined) return ofCore
    const deadEnd = deadEndText(model, illegal.operations, { stuck, linearization }, nameOf)
    return core.length > 1 && core.length <= maxListed ? `${deadEnd} ${ofCore}` : deadEnd
  })
}
