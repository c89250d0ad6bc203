/**
 * Tests the rules of the register search: compares the moves from configurations of random histories with brute force
 * on the remaining operations.
 */
import { expect, test } from 'vitest'
import { infinity, none, type RegisterHistory } from './operations.ts'
import { executed, historyFrom, isLegal, scattered } from './search-histories.suite.ts'
import {
  afterMove,
  type Configuration,
  covers,
  firstConfiguration,
  historyOf,
  type SearchedOperation,
  type SearchHistory,
} from './search-history.ts'
import { Moves } from './search-moves.ts'

const maxHideable = 5

/** Whether a configuration can be completed, where open writes that can be hidden may be left out. */
function isCompletable({ open: called, hideable, called: next, state, used }: Configuration, history: SearchHistory) {
  const isOptional = ({ meets, puts, number }: SearchedOperation) =>
    meets === none && puts !== none && number < hideable
  const optional = called.filter(isOptional)
  if (optional.length > maxHideable) return undefined
  const pending = history.pending.flatMap(({ members, index }) => members.slice(used[index]))
  const required = [...called.filter((each) => !isOptional(each)), ...history.operations.slice(next), ...pending]
  return Array.from({ length: 1 << optional.length }, (_, subset) => subset).some((subset) => {
    const rest = [...required, ...optional.filter((_each, i) => ((subset >> i) & 1) === 1)]
    return rest.length === 0 || isLegal(restOf(rest, state))
  })
}

function restOf(operations: readonly SearchedOperation[], state: number): RegisterHistory {
  const timed = operations.map((each) => {
    return { ...each, return: each.return === infinity ? Number.POSITIVE_INFINITY : each.return }
  })
  return historyFrom(timed, state)
}

/** Returns about `most` configurations that can be reached by moves, breadth first. */
function reachable(history: SearchHistory, most: number): readonly Configuration[] {
  const found = [firstConfiguration(history)]
  for (const configuration of found) {
    const due = history.byReturn[configuration.passed]
    if (due === undefined || found.length >= most) continue
    for (const move of new Moves(history).from(configuration, due)) found.push(afterMove(configuration, move, history))
  }
  return found
}

const histories = (count: number, most: number) =>
  Array.from({ length: count }, (_, seed) => historyOf(seed % 2 === 0 ? executed(seed, most) : scattered(seed, most)))

test('a configuration can be completed if and only if it can be completed after one of its moves', {
  tags: ['slow'],
}, () => {
  const seen = { completable: 0, dead: 0, choices: 0 }
  for (const [seed, history] of histories(3000, 12).entries()) {
    for (const configuration of reachable(history, 40)) {
      const due = history.byReturn[configuration.passed]
      const expected = isCompletable(configuration, history)
      if (due === undefined || expected === undefined) continue
      const moves = new Moves(history).from(configuration, due)
      const found = moves.map((move) => isCompletable(afterMove(configuration, move, history), history))
      if (found.includes(undefined)) continue
      expect({ seed, passed: configuration.passed, found: found.includes(true) }).toMatchObject({ found: expected })
      seen[expected ? 'completable' : 'dead']++
      if (moves.length > 1) seen.choices++
    }
  }
  expect(seen.completable).toBeGreaterThan(2500)
  expect(seen.dead).toBeGreaterThan(1000)
  expect(seen.choices).toBeGreaterThan(1500)
})

test('a configuration that covers another one can be completed if the other one can', { tags: ['slow'] }, () => {
  let covered = 0
  for (const history of histories(2000, 18)) {
    const configurations = reachable(history, 200)
    for (const one of configurations) {
      for (const other of configurations) {
        if (one === other || !covers(one, other) || covers(other, one)) continue
        covered++
        if (isCompletable(other, history) === true) expect(isCompletable(one, history)).not.toBe(false)
      }
    }
  }
  expect(covered).toBeGreaterThan(100)
})
