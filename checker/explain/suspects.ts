/**
 * Finds the one refused or indeterminate operation that would explain a wrong response.
 *
 * - A **refused** operation failed, or its response says that it changed nothing. The hypothesis is that it took effect
 *   between its call and its response. With a later effect, any old refused delete would explain every absent key.
 * - An **indeterminate** operation may already take effect once, at any time. The hypothesis is that it did so twice.
 *
 * A suspect must make the wrong response legal, and no other response illegal. After `write 1`, a refused delete
 * explains a read of an absent key, but not if the next read returns 1 again.
 */

import type { Model } from '../base/model.ts'
import { isPending, type Operation } from '../base/operation.ts'
import { noDeadline } from './deadline.ts'
import { asPending, endingBefore, Hypotheses, isRead, withEarly, withoutResponse } from './hypotheses.ts'
import { endingWith } from './longest-prefix.ts'

type Op = Operation<unknown, unknown>

export interface Suspicion {
  /** As recorded. */
  readonly suspect: Op
  readonly wrong: Op
}

export interface Suspicions {
  /** In the order of the wrong responses. Each suspicion assumes the earlier ones. */
  readonly found: readonly Suspicion[]
  /** Whether they explain all wrong responses that were examined. */
  readonly isComplete: boolean
}

export interface Suspected {
  /** The operations of an illegal partition. */
  readonly operations: readonly Op[]
  /** The changes of that partition that failed, without outputs. */
  readonly failed: readonly Op[]
  /** A response up to which the partition is illegal, if one is known. */
  readonly end?: Op | undefined
}

const maxWrongResponses = 6
/** Of each kind of suspect, only the latest ones before a wrong response are tried. */
const [minCandidates, maxCandidates] = [2, 24]
/** Each candidate takes a few checks of the partition, so a long one gets fewer of them. */
const operationsPerKind = 100_000

const unexplained: Suspicions = { found: [], isComplete: false }

/** The suspect of the first wrong response that has one. An indeterminate suspect is pending; any other was refused. */
export function firstSuspicion(model: Model<unknown, unknown, unknown>, suspected: Suspected): Suspicion | undefined {
  return suspicionsOf(new Hypotheses(model, noDeadline), suspected).found[0]
}

export function suspicionsOf(hypotheses: Hypotheses, suspected: Suspected): Suspicions {
  const { operations } = suspected
  const end = suspected.end ?? hypotheses.firstWrong(operations)
  if (typeof end === 'string') return unexplained
  // Most anomalies have no suspect, which one check shows.
  const all = candidatesFor(end, hypotheses, suspected)
  if (all.length === 0 || hypotheses.verdictOf(withAny(endingWith(operations, end), all)) === 'illegal')
    return unexplained
  const { wrong: responses, rest } = wrongResponses(hypotheses, operations)
  const found: Suspicion[] = []
  const isSuspect = ({ id }: Op) => found.some(({ suspect }) => suspect.id === id)
  const open: Op[] = []
  let known = rest
  for (const wrong of responses) {
    if (isSuspect(wrong)) continue
    const restored = replaced(known, [wrong])
    const verdict = hypotheses.verdictOf(restored)
    if (verdict === 'valid') {
      known = restored
      continue
    }
    const candidates = candidatesFor(wrong, hypotheses, suspected).filter(
      (each) => each.id !== wrong.id && !isSuspect(each),
    )
    const isNeeded = (each: Op) => {
      if (!isRefusal(hypotheses, each)) return true
      // A refusal may be wrong without an effect. One that fits the history is not blamed for what may be a stale read.
      const without = restored.filter(({ id }) => id !== each.id)
      return hypotheses.verdictOf(open.includes(each) ? without : withEarly(without, wrong)) === 'illegal'
    }
    const suspect = verdict === 'illegal' ? helpfulAmong(candidates, hypotheses, restored).find(isNeeded) : undefined
    if (suspect !== undefined) {
      found.push({ suspect, wrong })
      known = replaced(restored, [effectOf(suspect)])
      continue
    }
    open.push(wrong)
    // A refusal that took effect is a wrong response itself. Only a later response makes it a suspect.
    if (!isRefusal(hypotheses, wrong)) break
  }
  return { found, isComplete: found.length > 0 && open.every(isSuspect) }
}

/** The first wrong responses, and the legal history that remains without them. It ends before the next wrong one. */
function wrongResponses(
  hypotheses: Hypotheses,
  operations: readonly Op[],
): { readonly wrong: readonly Op[]; readonly rest: readonly Op[] } {
  const wrong: Op[] = []
  for (let rest = operations; ;) {
    const next = hypotheses.firstWrong(rest)
    if (next === 'unknown') return { wrong: [], rest: [] }
    if (next === 'valid') return { wrong, rest }
    if (wrong.length === maxWrongResponses) return { wrong, rest: endingBefore(rest, next) }
    wrong.push(next)
    rest = withoutResponse(hypotheses.model, rest, next)
  }
}

/** Refused operations come first, and among those of one kind the latest. */
function candidatesFor(wrong: Op, hypotheses: Hypotheses, { operations, failed }: Suspected): readonly Op[] {
  const refused = operations.filter((each) => isRefusal(hypotheses, each))
  const indeterminate = operations.filter((each) => isPending(each) && !isRead(hypotheses.model, each))
  const count = Math.min(maxCandidates, Math.max(minCandidates, operationsPerKind / operations.length))
  return [failed, refused, indeterminate].flatMap((ofKind) =>
    ofKind
      .filter(({ call }) => call <= wrong.return)
      .sort((a, b) => b.call - a.call)
      .slice(0, count),
  )
}

/** The candidates whose effect alone makes the history legal. */
function helpfulAmong(candidates: readonly Op[], hypotheses: Hypotheses, illegal: readonly Op[]): IteratorObject<Op> {
  return hypotheses
    .promising(candidates, (some) => withAny(illegal, some))
    .filter((each) => hypotheses.verdictOf(replaced(illegal, [effectOf(each)])) === 'valid')
}

/** Whether the response to a change says that it changed nothing, like that of a compare-and-set that did not match. */
function isRefusal({ model }: Hypotheses, operation: Op): boolean {
  const { input, output } = operation
  return !isPending(operation) && !isRead(model, operation) && model.readOnly?.(input, output) === true
}

/** The effect that the hypothesis adds. That of an indeterminate operation is a second one, so it needs another id. */
function effectOf(suspect: Op): Op {
  return { ...suspect, output: undefined, id: isPending(suspect) ? -1 - suspect.id : suspect.id }
}

/**
 * The history with these effects as pending operations. It is legal if any one of the effects makes the history legal:
 * that one takes effect at the same moment, and the others never do.
 */
function withAny(operations: readonly Op[], suspects: readonly Op[]): readonly Op[] {
  return replaced(operations, suspects.map(effectOf).map(asPending))
}

/** Adds operations, each in place of the one with its id. */
function replaced(operations: readonly Op[], added: readonly Op[]): readonly Op[] {
  const ids = new Set(added.map(({ id }) => id))
  return [...operations.filter(({ id }) => !ids.has(id)), ...added]
}
