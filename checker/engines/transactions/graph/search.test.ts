/** Compares the search with all permutations. Random conflicts need more wrong guesses than small histories do. */
import { expect, test } from 'vitest'
import { caseCount } from '../../../../scripts/case-count.ts'
import { chances } from '../../../tests/chances.fixture.ts'
import type { Conflict } from './conflicts.ts'
import type { Dependency } from './dependency.ts'
import { searchOrder } from './search.ts'

const points = [0, 1, 2, 3, 4, 5]

function permutationsOf(items: readonly number[]): readonly (readonly number[])[] {
  if (items.length === 0) return [[]]
  return items.flatMap((item, place) => permutationsOf(items.toSpliced(place, 1)).map((rest) => [item, ...rest]))
}

function isSolved(order: readonly number[], { solutions }: Conflict): boolean {
  return solutions.some((links) => links.every(({ from, to }) => order.indexOf(from) < order.indexOf(to)))
}

test('the search finds an order if there is one, and otherwise the conflicts that leave none', () => {
  const below = chances(1)
  const orders = permutationsOf(points)
  const link = (): Dependency => {
    const from = below(points.length)
    return { kind: 'ww', from, to: (from + 1 + below(points.length - 1)) % points.length }
  }
  const verdicts = new Set<boolean>()
  for (let round = 0; round < caseCount(800); round++) {
    const conflicts = Array.from({ length: 8 + below(25) }, (): Conflict => {
      const solutions = Array.from({ length: 2 + below(2) }, () => (below(4) === 0 ? [link(), link()] : [link()]))
      return { solutions, members: [] }
    })
    const conflictsIn = (order: ArrayLike<number>) => conflicts.filter((each) => !isSolved(Array.from(order), each))
    const problem = { points: points.length, order: points, known: [], link: (each: Dependency) => each, conflictsIn }
    const { order, causes } = searchOrder(problem, { budget: 1_000_000, isOver: () => false })
    verdicts.add(order === undefined)
    if (order !== undefined) expect([conflictsIn(order), order.toSorted()], `round ${round}`).toEqual([[], points])
    else {
      const needed = conflicts.filter((each) => causes?.includes(each))
      expect(
        orders.find((each) => needed.every((conflict) => isSolved(each, conflict))),
        `round ${round}`,
      ).toBeUndefined()
    }
  }
  expect(verdicts.size).toBe(2)
})
