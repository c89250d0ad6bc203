/** Random histories of collections, and a comparison of procedures with the general search and a simple search. */

import type { Model } from '../../base/model.ts'
import type { Item } from '../../base/object-model.ts'
import type { Operation } from '../../base/operation.ts'
import type { Decision, Limits } from '../../base/procedure.ts'
import type { ContainerInput } from '../../models/containers.ts'
import type { SetInput, SetOutput } from '../../models/item-set.ts'
import { itemSet } from '../../models/item-set.ts'
import type { ListInput, ListOutput } from '../../models/list.ts'
import { list } from '../../models/list.ts'
import { type Chance, chances } from '../../tests/chances.fixture.ts'
import { check } from '../check/check.ts'
import { replay } from '../check/replay.ts'
import { isLegal, randomHistory, type Shape, type TestObject } from '../general/test-objects.fixture.ts'

export const limits: Limits = { budget: 1_000_000, attempt: 0, isOver: () => false }

/**
 * Puts of unique items, and takes, some of which get a wrong item or nothing. `puts` is the share of puts in percent.
 */
function containerSubject<Put extends string, Take extends string>(
  names: { readonly put: Put; readonly take: Take; readonly puts: number },
  nextOf: (state: readonly number[]) => number,
): TestObject<readonly number[], ContainerInput<Put, Take>, Item | null> {
  const { put, take, puts } = names
  let newest = 0
  return {
    model: {
      init: () => [],
      step(state, input) {
        if ('value' in input) return [[...state, Number(input.value)]]
        const right = state.toSpliced(nextOf(state), 1)
        return [...Array.from({ length: 5 }, () => right), state, ...state.map((_, i) => state.toSpliced(i, 1))]
      },
    },
    // The leading digits are random, so that items are not inserted into a priority queue in ascending order.
    input: (below) => (below(100) < puts ? { f: put, value: below(20) * 1000 + (newest++ % 1000) } : { f: take }),
    answer: (input, before, after) => (input.f === put ? null : (before.find((item) => !after.includes(item)) ?? null)),
  }
}

export const queues = (puts: number) => containerSubject({ put: 'enqueue', take: 'dequeue', puts }, () => 0)
export const stacks = (puts: number) => containerSubject({ put: 'push', take: 'pop', puts }, ({ length }) => length - 1)
export const priorityQueues = (puts: number) =>
  containerSubject({ put: 'insert', take: 'remove-min', puts }, (state) => state.indexOf(Math.min(...state)))

/** The next item. Items are unique. */
let last = 0

export const growingSets: TestObject<readonly Item[], SetInput, SetOutput> = {
  model: itemSet,
  input: (below) => (below(2) === 0 ? { f: 'read' } : { f: 'add', value: last++ }),
  answer: (input, _before, after, isDamaged, below) => (input.f === 'read' ? damaged(after, isDamaged, below) : null),
}

export const growingLists: TestObject<readonly Item[], ListInput, ListOutput> = {
  model: list,
  input: (below) => (below(2) === 0 ? { f: 'read' } : { f: 'append', value: last++ }),
  answer: (input, _before, after, isDamaged, below) => (input.f === 'read' ? damaged(after, isDamaged, below) : null),
}

function damaged(items: readonly Item[], isDamaged: boolean, below: Chance): readonly Item[] {
  if (!isDamaged || items.length === 0) return items
  return below(2) === 0 ? items.toSpliced(below(items.length), 1) : items.toReversed()
}

export interface Examined {
  readonly failures: readonly string[]
  /** The number of decisions of the procedure, by verdict. `undecided`: the procedure did not decide the history. */
  readonly counts: Readonly<Record<'valid' | 'illegal' | 'undecided', number>>
}

export interface ExamineOptions {
  readonly seed: number
  readonly rounds: number
  readonly shape: Shape
  /** The reference: a simple search over all permutations, or the general search. */
  readonly reference: 'permutations' | 'search'
  /** Ends at the first failure. */
  readonly isOneEnough?: boolean
}

/** Compares the decisions of a procedure over random histories with the reference, and replays its orders. */
export function examine<S, T, I, O>(
  model: Model<S, I, O>,
  subject: TestObject<T, I, O>,
  decide: (operations: readonly Operation<I, O>[]) => Decision | undefined,
  { seed, rounds, shape, reference, isOneEnough = false }: ExamineOptions,
): Examined {
  const failures: string[] = []
  const counts = { valid: 0, illegal: 0, undecided: 0 }
  const below: Chance = chances(seed)
  for (let round = 0; round < rounds; round++) {
    const operations = randomHistory(subject, below, shape)
    const fault = examineOne(model, operations, decide, reference, counts)
    if (fault !== undefined) failures.push(`round ${round}: ${fault}`)
    if (isOneEnough && fault !== undefined) break
  }
  return { failures, counts }
}

function examineOne<S, I, O>(
  model: Model<S, I, O>,
  operations: readonly Operation<I, O>[],
  decide: (operations: readonly Operation<I, O>[]) => Decision | undefined,
  reference: ExamineOptions['reference'],
  counts: Record<'valid' | 'illegal' | 'undecided', number>,
): string | undefined {
  const decision = decide(operations)
  if (decision === undefined || decision.verdict === 'unknown') {
    counts.undecided++
    return undefined
  }
  counts[decision.verdict]++
  const truth = verdictBy(reference, model, operations)
  if (decision.verdict !== truth) return `${decision.verdict}, but it is ${truth}: ${JSON.stringify(operations)}`
  if (truth === 'valid') {
    const order = Array.from(decision.order, (index) => operations[index])
    const known = order.filter((each) => each !== undefined)
    const objection = known.length < order.length ? 'no operation' : replay(model, known, operations)
    return objection && `an order that does not replay: ${objection}: ${JSON.stringify(operations)}`
  }
  const core = decision.core?.flatMap((index) => operations[index] ?? [])
  if (core !== undefined && verdictBy(reference, model, core) !== 'illegal')
    return `a legal core: ${JSON.stringify(core)}`
  return undefined
}

function verdictBy<S, I, O>(
  reference: ExamineOptions['reference'],
  model: Model<S, I, O>,
  operations: readonly Operation<I, O>[],
): string {
  if (reference === 'permutations') return isLegal(model, operations) ? 'valid' : 'illegal'
  return check({ ...model, procedures: [] }, operations).verdict
}
