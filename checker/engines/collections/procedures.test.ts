/** Compares the procedures for collections with a simple search and with the general search, over random histories. */
import { describe, expect, test } from 'vitest'
import { caseCount } from '../../../scripts/case-count.ts'
import type { Model } from '../../base/model.ts'
import { priorityQueue, queue, stack } from '../../models/containers.ts'
import { itemSet } from '../../models/item-set.ts'
import { list } from '../../models/list.ts'
import { check } from '../check/check.ts'
import type { TestObject } from '../general/test-objects.fixture.ts'
import {
  type Examined,
  type ExamineOptions,
  examine,
  growingLists,
  growingSets,
  limits,
  priorityQueues,
  queues,
  stacks,
} from './histories.fixture.ts'

type Comparison = (options: ExamineOptions) => Examined

/** Examines the procedure of a model. */
function procedureOf<S, T, I, O>(model: Model<S, I, O>, subject: TestObject<T, I, O>): Comparison {
  return (options) => examine(model, subject, (o) => model.procedures?.[0]?.decide(model, o, limits), options)
}

const comparisons: Readonly<Record<string, Comparison>> = {
  queue: procedureOf(queue, queues(60)),
  stack: procedureOf(stack, stacks(60)),
  'priority queue': procedureOf(priorityQueue, priorityQueues(60)),
  'growing set': procedureOf(itemSet, growingSets),
  'growing list': procedureOf(list, growingLists),
}

const small = { seed: 1, rounds: caseCount(1500), shape: { most: 7, span: 14 }, reference: 'permutations' } as const
const large = { seed: 2, rounds: caseCount(600), shape: { most: 12, span: 36 }, reference: 'search' } as const

describe.each(Object.entries(comparisons))('%s', (_, comparison) => {
  test.each([
    ['up to 7 operations like a search over all permutations', small],
    ['up to 12 operations like the general search', large],
  ] as const)('decides histories of %s', (_title, options) => {
    const { failures, counts } = comparison(options)
    expect(failures).toEqual([])
    expect(counts.valid).toBeGreaterThan(options.rounds / 2)
    expect(counts.illegal).toBeGreaterThan(options.rounds / 50)
  })
})

test('a read of a set that lacks one item and has another twice is illegal', () => {
  const answered = [
    { input: { f: 'add', value: 'a' }, output: null },
    { input: { f: 'read' }, output: ['a'] },
    { input: { f: 'add', value: 'b' }, output: null },
    { input: { f: 'read' }, output: ['b', 'b'] },
  ] as const
  const operations = answered.map((each, id) => ({ ...each, id, process: 0, call: 2 * id, return: 2 * id + 1 }))
  expect(check(itemSet, operations).verdict).toBe('illegal')
})
