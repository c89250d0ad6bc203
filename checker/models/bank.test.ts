/** The procedures and hints of the banks, compared with brute force and on a history of the size of a real test. */
import { expect, test } from 'vitest'
import { caseCount } from '../../scripts/case-count.ts'
import type { Model } from '../base/model.ts'
import type { Operation } from '../base/operation.ts'
import { check } from '../engines/check/check.ts'
import { replayIndexes } from '../engines/check/replay.ts'
import { isLegal } from '../engines/general/test-objects.fixture.ts'
import { type Chance, chances } from '../tests/chances.fixture.ts'
import { bank, bankTotal } from './bank.ts'
import { explainChange } from './bank-change.ts'
import type { BankInput, BankOutput } from './bank-operations.ts'

interface Shape {
  readonly size: number
  readonly accounts: number
  /** One in so many transfers times out, and one in so many reads is wrong. 0: none. */
  readonly timeouts: number
  readonly wrongReads: number
  /** About how many other operations each one overlaps. Default: 10. */
  readonly overlap?: number
}

/** Operation n takes effect at time n. A wrong read is stale or has another total. */
function history(below: Chance, shape: Shape): Operation<BankInput, BankOutput>[] {
  const { size, accounts, timeouts, wrongReads, overlap = 10 } = shape
  const states = [Array.from({ length: accounts }, () => 5)]
  const isOneIn = (count: number) => count > 0 && below(count) === 0
  return Array.from({ length: size }, (_, id) => {
    const base = {
      id,
      process: id,
      call: id - below(Math.min(overlap, size / 2)),
      return: id + below(Math.min(overlap, size / 2)),
    }
    const present = states.at(-1)!
    if (isOneIn(2)) {
      const wrong = isOneIn(4) ? present.with(0, below(8) - 1) : states[below(states.length)]!
      const balances = isOneIn(wrongReads) ? wrong : present
      return { ...base, input: { f: 'read' }, output: Object.fromEntries(balances.entries()) }
    }
    const [from, to] = [below(accounts), below(accounts)]
    const amount = Math.min(1 + below(5), present[from]!)
    const input = { f: 'transfer', from: String(from), to: String(to), amount } as const
    const isLost = isOneIn(timeouts)
    if (!isLost || isOneIn(2)) {
      states.push(
        present.map((balance, account) => balance + amount * (Number(account === to) - Number(account === from))),
      )
    }
    return isLost ? { ...base, input, output: undefined, return: Infinity } : { ...base, input, output: null }
  })
}

test.each<[string, Model<unknown, BankInput, BankOutput>]>([
  ['bank', bank],
  ['bank-total', bankTotal],
])('%s: procedures and hints change no verdict', { tags: ['slow'] }, (_, model) => {
  const below = chances(7)
  const seen = { valid: 0, illegal: 0 }
  for (let round = 0; round < caseCount(2400); round++) {
    const operations = history(below, { size: 2 * (1 + below(4)), accounts: 3, timeouts: 4, wrongReads: 2 })
    const verdict = isLegal(model, operations) ? 'valid' : 'illegal'
    seen[verdict]++
    expect(check(model, operations).verdict, JSON.stringify(operations)).toBe(verdict)
    expect(check({ ...model, procedures: [] }, operations).verdict).toBe(verdict)
  }
  expect(Math.min(seen.valid, seen.illegal)).toBeGreaterThan(caseCount(200))
})

test('5,000 operations with timeouts are decided without the general search', { tags: ['slow'] }, () => {
  const operations = history(chances(1), { size: 5000, accounts: 8, timeouts: 50, wrongReads: 0 })
  expect(check(bank, operations).partitions).toMatchObject([{ verdict: 'valid', engine: 'bank order' }])
  const read = operations.findLastIndex(({ input }) => input.f === 'read')
  const damaged = operations.with(read, { ...operations[read]!, output: { 0: 39 } })
  expect(check(bank, damaged).partitions).toMatchObject([{ verdict: 'illegal', engine: 'totals' }])
})

test.each([2, 3])('50 clients are decided within 50,000 turns of the guess (seed %i)', { tags: ['slow'] }, (seed) => {
  const operations = history(chances(seed), { size: 300, accounts: 8, timeouts: 0, wrongReads: 0, overlap: 50 })
  let turns = 0
  const guess = bank.procedures?.find(({ name }) => name === 'bank order')
  const decision = guess?.decide(bank, operations, { budget: 0, attempt: 0, isOver: () => ++turns > 50_000 })
  expect(decision?.verdict).toBe('valid')
  expect(replayIndexes(bank, operations, decision?.order ?? [], 'whole')).toBeUndefined()
})

test('a balance is called wrong only in an illegal history, and its operations are illegal alone', () => {
  const below = chances(3)
  let explained = 0
  for (let round = 0; round < caseCount(400); round++) {
    const operations = history(below, { size: 8, accounts: 3, timeouts: 5, wrongReads: 3 })
    const found = explainChange(operations, operations, String)
    if (found === undefined) continue
    explained++
    expect(isLegal(bank, operations), found.text).toBe(false)
    expect(isLegal(bank, found.operations!), found.text).toBe(false)
  }
  expect(explained).toBeGreaterThan(caseCount(400) / 20)
})

test('a stale read is explained by the read before it', () => {
  const at = (id: number) => ({ id, process: id, call: 2 * id, return: 2 * id + 1 })
  const operations: Operation<BankInput, BankOutput>[] = [
    { ...at(0), input: { f: 'read' }, output: { a: 9, b: 1 } },
    { ...at(1), input: { f: 'transfer', from: 'a', to: 'b', amount: 2 }, output: null },
    { ...at(2), input: { f: 'transfer', from: 'a', to: 'b', amount: 3 }, output: undefined, return: Infinity },
    { ...at(3), input: { f: 'read' }, output: { a: 9, b: 1 } },
  ]
  expect(bank.explain?.(operations, (time) => `at ${time}`, { operations, failed: () => [] })).toMatchObject({
    kind: 'wrong balance',
    text: expect.stringMatching(
      /^c3 read 9 in account a at 7, but it must have been at least 4 and at most 7. .* 9 at 1,/,
    ),
  })
})
