/**
 * Explains why a partition is illegal. If the history shows an anomaly with a name, the core is searched among the operations
 * of its sentence. Otherwise a smallest illegal part is searched. In a long partition, the core is searched in an excerpt.
 */

import { type Focus, mapFocus } from '../base/focus.ts'
import type { Model, Start } from '../base/model.ts'
import { wrapModelErrors } from '../base/model-error.ts'
import { type Arrow, type CoreExplanation, hasOwnRules, type Proof } from '../base/object-model.ts'
import { byCall, isPending, type Operation } from '../base/operation.ts'
import type { PartitionResult } from '../base/result.ts'
import type { CheckOptions } from '../engines/check/check.ts'
import type { WeakerConsistency } from '../explain/consistency.ts'
import { type Deadline, deadlineOf } from '../explain/deadline.ts'
import { excerptOf } from '../explain/excerpt.ts'
import { Hypotheses } from '../explain/hypotheses.ts'
import { timeFormatOf } from '../explain/key-facts.ts'
import { longestPrefixBy } from '../explain/longest-prefix.ts'
import { coreAround, coreOfWindow, longHistory, type Minimized, reduced, smallestCore } from '../explain/minimize.ts'
import { type DeadEnd, deadEndText, type NameOf, operationText } from '../explain/stuck.ts'
import { type Budget, defaultBudget, isIllegalByBruteForce } from '../explain/trial.ts'
import { staleEvidence } from './blame-stale-read.ts'
import type { CheckInput } from './check-input.ts'

export interface Diagnosis<Op> extends Minimized<Op> {
  /** The kind of anomaly, if the model distinguishes kinds. */
  readonly kind: string | undefined
  readonly text: string
  /** `text` without the kind at its start, and without totals. Absent if `text` does not begin with the kind. */
  readonly description?: string | undefined
  /** `text` without the list of operations at its end. Absent unless a list follows other sentences. */
  readonly lead?: string
  /** `text` without the totals at its end. Absent if `text` has no totals. */
  readonly example?: string
  /** Why each operation of the core must come before another one, by their places in it. */
  readonly arrows?: readonly Arrow[] | undefined
  /** The core and the other operations that the text mentions, as recorded, in the order of their calls. */
  readonly shown: readonly Op[]
  /** The operations of `shown` that the text is about. The core may need others, such as earlier writes of the same value. */
  readonly mentioned: readonly Op[]
  /** The ids of the failed operations that the text mentions. No partition has them, but `examine` adds them to `shown`. */
  readonly failedIds?: readonly number[]
  /** The wrong one of `shown`, and its value. Absent if no single operation is wrong. */
  readonly focus?: Focus<Op> | undefined
  /** Which weaker kinds of consistency the key still has, if the model is one of a key-value store. */
  readonly weaker: WeakerConsistency | undefined
  /** For a log: the key of the anomaly. */
  readonly key?: string
  /** How many entries of a log, or how many transactions, have this kind of anomaly, of all of them. */
  readonly extent?: CoreExplanation<Op>['extent']
  /** For a log: one anomaly of each further kind. */
  readonly others?: readonly CoreExplanation<Op>[]
  /** Present if the time limit ended the search. The anomaly may then lack its name, and the core may be large or empty. */
  readonly isCutShort?: true
}

/** `timeLimitMs` limits the whole diagnosis. Without it, the result is the same on every machine. */
export interface DiagnoseOptions extends Pick<CheckOptions, 'timeLimitMs' | 'now'> {
  /** Names an operation in a text that the model does not provide. Default: `event` and its id. */
  readonly nameOf?: NameOf | undefined
}

/** What all diagnoses of one history share. */
export interface Explaining {
  readonly deadline: Deadline
  /**
   * A key with more operations gets only its first anomaly. Further anomalies and the weaker kinds of consistency take
   * several times as long as reading and checking it. Default: no limit.
   */
  readonly longestExaminedKey?: number | undefined
  readonly nameOf?: NameOf | undefined
  /** The caller has made sure that the explanation does not rely on a stale read. */
  readonly isBlameSettled?: boolean
}

/** The part of a partition in which its core is searched. */
interface Scope<Op> extends Pick<PartitionResult<Op>, 'operations' | 'stuck' | 'core'> {
  readonly start: Start
}

const maxListed = 8
/** The latest operations before the history became illegal. One of them shows the anomaly. */
const windowSize = 200
/** For each of some 20 checks that find where the history became illegal. */
const prefixLimits = { maxConfigurations: 1_000_000 }
/** A search for a core takes hundreds of checks, so it gets at most this many operations. */
const maxSearched = 5000
/** With more operations, the search for weaker kinds of consistency would take minutes. */
const maxOperationsForWeaker = 200_000

export function diagnose<S, I, O, Op extends Operation<I, O>>(
  input: CheckInput<S, I, O, Op>,
  illegal: PartitionResult<Op>,
  options: DiagnoseOptions = {},
): Diagnosis<Op> {
  return diagnosisOf(input, illegal, { deadline: deadlineOf(options), nameOf: options.nameOf })
}

export function diagnosisOf<S, I, O, Op extends Operation<I, O>>(
  input: CheckInput<S, I, O, Op>,
  illegal: PartitionResult<Op>,
  explaining: Explaining,
): Diagnosis<Op> {
  const found = firstDiagnosis(input, illegal, explaining)
  if (explaining.isBlameSettled || hasOwnRules(input.model)) return found
  const { lead: _lead, description: _description, kind, focus, mentioned, shown, ...rest } = found
  const { operations, stuck } = illegal
  // A text without a name or a focus, such as that of a counter, is about the last of its responses.
  const last = () =>
    latestOf(
      mentioned.filter((each) => !isPending(each)),
      1,
    )[0]
  const wrong = focus?.wrong ?? (kind === undefined ? last() : undefined)
  const hypotheses = new Hypotheses(input.model, explaining.deadline)
  const stale = staleEvidence(input, hypotheses, { operations, stuck, wrong, evidence: mentioned })
  if (stale === undefined) return found
  const ids = new Set([...shown, ...stale.operations].map(({ id }) => id))
  const all = operations.filter(({ id }) => ids.has(id)).sort(byCall)
  const { text, description = text } = stale
  return {
    ...rest,
    // The findings of a model without names keep the name that their workload gives them.
    ...(kind === undefined ? { kind, text: description } : { kind: stale.kind, text, description }),
    shown: all,
    mentioned: all.filter((each) => stale.operations.some(({ id }) => id === each.id)),
    focus: stale.focus,
  }
}

function firstDiagnosis<S, I, O, Op extends Operation<I, O>>(
  input: CheckInput<S, I, O, Op>,
  illegal: PartitionResult<Op>,
  { deadline, longestExaminedKey = Number.POSITIVE_INFINITY, nameOf = ({ id }) => `event ${id}` }: Explaining,
): Diagnosis<Op> {
  const timeText = timeFormatOf(input.operations)
  const at = (time: number) => `at ${timeText(time)}`
  const budget = { ...defaultBudget, deadline }
  const watched = <T>(run: (model: Model<S, I, O>) => T) => wrapModelErrors(input.model, illegal.operations, run)
  const scope = watched((model) => scopeOf({ ...input, model }, illegal, budget))
  const named = deadline.isOver() ? undefined : namedAnomaly(input, illegal, { scope, at, budget })
  const first =
    named?.found ??
    (illegal.unconfirmedCore ? unconfirmed(illegal.unconfirmedCore) : watched((model) => coreIn(model, scope, budget)))
  // Without a core, a model of an object searches all operations. That takes too long for a key-value store.
  const maySearchAll = (): boolean => !input.anomaly && !deadline.isOver()
  const shownBy = first?.core ?? (maySearchAll() ? (scope.core ?? scope.operations) : undefined)
  const explained = named?.explained ?? (shownBy && input.explain?.(shownBy, illegal, at))
  const deadEnd = explained ? undefined : watched((model) => deadEndOf(model, illegal, scope, deadline))
  const core = first && deadEnd ? watched((model) => coreWith(model, { ...scope, ...deadEnd }, first, budget)) : first
  const smallest = core ?? unconfirmed(explained?.operations ?? listOf(deadEnd?.stuck ?? scope.stuck))
  const hasWeaker =
    illegal.operations.length <= Math.min(longestExaminedKey, maxOperationsForWeaker) && !deadline.isOver()
  const { operations, proof, key, description, example, extent, others } = explained ?? {}
  const found = proof && operations ? proven(operations, proof) : smallest
  const isIn = (some: readonly Op[] = []) => {
    const ids = new Set(some.map(({ id }) => id))
    return ({ id }: Op) => ids.has(id)
  }
  const mentioned = operations ?? [...found.core, ...listOf(deadEnd?.stuck)]
  const shown = illegal.operations.filter(isIn([...found.core, ...mentioned])).toSorted(byCall)
  const isShown = isIn(shown)
  const failedIds = explained?.failedIds ?? operations?.filter((each) => !isShown(each)).map(({ id }) => id) ?? []
  const blamed = deadEnd ? { wrong: deadEnd.stuck } : explained?.focus
  const focus = mapFocus(blamed, ({ id }) => shown.find((each) => each.id === id))
  return {
    ...found,
    kind: explained?.kind,
    arrows: explained?.arrows,
    ...(explained?.text === undefined
      ? watched((model) => unnamedText(model, illegal.operations, { deadEnd, core: core?.core ?? [], nameOf }))
      : { text: explained.text }),
    ...(description !== undefined && { description }),
    shown,
    mentioned: shown.filter(isIn(mentioned)),
    ...(failedIds.length > 0 && { failedIds }),
    ...(focus && { focus }),
    weaker: hasWeaker ? input.weaker?.(illegal.operations) : undefined,
    ...(deadline.isOver() && { isCutShort: true }),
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

/** A short partition is its own scope. So is a long one if its engine found a core, or if the model cannot cut it down. */
function scopeOf<S, I, O, Op extends Operation<I, O>>(
  { model, anomaly }: CheckInput<S, I, O, Op>,
  { operations, stuck, core, unconfirmedCore }: PartitionResult<Op>,
  budget: Budget,
): Scope<Op> {
  const whole = { operations, stuck, core, start: 'given' } as const
  if (operations.length <= maxSearched || unconfirmedCore !== undefined || budget.deadline.isOver()) return whole
  if (core !== undefined)
    return {
      ...whole,
      stuck:
        stuck ??
        latestOf(
          core.filter((each) => !isPending(each)),
          1,
        )[0],
    }
  if (model.removable === undefined && anomaly === undefined) return whole
  const excerpt = model.removable && excerptOf(model, operations, stuck, budget)
  return (
    excerpt ?? { ...whole, stuck: stuck ?? longestPrefixBy(budget.deadline, model, operations, prefixLimits).stuck }
  )
}

/** Looks for an anomaly with a name, first where the history became illegal, then everywhere. */
function namedAnomaly<S, I, O, Op extends Operation<I, O>>(
  { model, anomaly, anomalyAt }: CheckInput<S, I, O, Op>,
  illegal: PartitionResult<Op>,
  { scope, at, budget }: { readonly scope: Scope<Op>; readonly at: (time: number) => string; readonly budget: Budget },
): NamedAnomaly<Op> | undefined {
  if (anomaly === undefined) return undefined
  const { operations } = illegal
  const stuck = scope.stuck ?? longestPrefixBy(budget.deadline, model, operations, prefixLimits).stuck
  const earlier = () => operations.filter((each) => stuck !== undefined && each.return <= stuck.return)
  // A key-value store compares each of these operations with the whole partition.
  const isSlow = anomalyAt !== undefined && operations.length > maxSearched
  const near = isSlow ? (scope.core ?? listOf(stuck)) : latestOf(earlier(), windowSize)
  for (const part of operations.length <= longHistory ? [near, operations] : [near]) {
    const explained = part.length === 0 ? undefined : anomaly(part, illegal, at)
    if (explained?.operations === undefined) continue
    const found = explained.proof ? undefined : confirmedCore(model, { ...scope, stuck }, explained.operations, budget)
    return { explained, found: found ?? unconfirmed(explained.operations) }
  }
  return undefined
}

/** The operations that returned last, the latest first. */
function latestOf<Op extends Operation<unknown, unknown>>(operations: readonly Op[], count: number): readonly Op[] {
  return operations.toSorted((a, b) => b.return - a.return).slice(0, count)
}

/**
 * A core that brute force confirms, among the named operations if possible. If their values repeat, they depend on too many
 * others, and a core is searched near `stuck`.
 */
function confirmedCore<S, I, O, Op extends Operation<I, O>>(
  model: Model<S, I, O>,
  { operations, stuck, start }: Scope<Op>,
  named: readonly Op[],
  budget: Budget,
): Minimized<Op> | undefined {
  if (budget.deadline.isOver()) return undefined
  const around = start === 'given' ? coreAround(model, operations, named) : undefined
  if (around !== undefined) return reduced(around.model, around.core)
  const found =
    operations.length > longHistory || start === 'any'
      ? coreOfWindow(model, operations.toSorted(byCall), stuck, budget)
      : smallestCore(model, { operations, stuck }, budget)
  return found?.confirmed === true ? found : undefined
}

function listOf<Op>(operation: Op | undefined): readonly Op[] {
  return operation === undefined ? [] : [operation]
}

function unconfirmed<Op>(core: readonly Op[]): Minimized<Op> {
  return { core, confirmed: false, isMinimal: false, start: 'given', explored: 0 }
}

/** Returns `undefined` if the scope is too long, or if the budget runs out before any part is found illegal. */
function coreIn<S, I, O, Op extends Operation<I, O>>(
  model: Model<S, I, O>,
  scope: Scope<Op>,
  budget: Budget,
): Minimized<Op> | undefined {
  const { operations, stuck, core = operations, start } = scope
  if (budget.deadline.isOver()) return undefined
  if (start === 'given' && core.length <= maxSearched) return smallestCore(model, scope, budget)
  return model.shrinking && coreOfWindow(model, operations.toSorted(byCall), stuck, budget)
}

/** A history can have several anomalies. If a core shows another one than `stuck`, a core that ends there replaces it. */
function coreWith<S, I, O, Op extends Operation<I, O>>(
  model: Model<S, I, O>,
  scope: Scope<Op> & DeadEnd<Op>,
  found: Minimized<Op>,
  budget: Budget,
): Minimized<Op> {
  if (hasStuck(found.core, scope) || scope.core === undefined) return found
  const other = coreIn(model, { ...scope, core: undefined }, budget)
  return other !== undefined && hasStuck(other.core, scope) && (other.confirmed || !found.confirmed) ? other : found
}

function hasStuck<Op extends Operation<unknown, unknown>>(core: readonly Op[], { stuck }: DeadEnd<Op>): boolean {
  return core.some(({ id }) => id === stuck.id)
}

/** The order of an excerpt is left out, because its states lack the effects of the other operations. */
function deadEndOf<S, I, O, Op extends Operation<I, O>>(
  model: Model<S, I, O>,
  illegal: PartitionResult<Op>,
  scope: Scope<Op>,
  deadline: Deadline,
): DeadEnd<Op> | undefined {
  if (illegal.stuck === undefined && scope.stuck !== undefined) return { stuck: scope.stuck }
  const { stuck, linearization } = illegal.stuck
    ? illegal
    : longestPrefixBy(deadline, model, illegal.operations, prefixLimits)
  return stuck && { stuck, linearization }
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
  model: Model<S, I, O>,
  operations: readonly Op[],
  {
    deadEnd,
    core,
    nameOf,
  }: { readonly deadEnd: DeadEnd<Op> | undefined; readonly core: readonly Op[]; readonly nameOf: NameOf },
): Pick<Diagnosis<Op>, 'text' | 'lead'> {
  const list = core
    .slice(-maxListed)
    .map((each) => `${nameOf(each)}, process ${each.process}: ${operationText(model, each)}`)
  const more = core.length > maxListed ? `; and ${core.length - maxListed} earlier ones` : ''
  const ofCore = `These operations cannot be put in any order that fits their times and responses: ${list.join('; ')}${more}.`
  if (deadEnd === undefined)
    return { text: core.length > 0 ? ofCore : 'The search for the cause reached its limit before it found one.' }
  const culprit = deadEndText(model, operations, deadEnd, nameOf)
  return core.length > 1 && core.length <= maxListed && hasStuck(core, deadEnd)
    ? { text: `${culprit} ${ofCore}`, lead: culprit }
    : { text: culprit }
}
