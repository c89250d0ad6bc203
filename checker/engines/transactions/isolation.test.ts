/** Compares the verdicts of all isolation levels with brute force, and decides long histories. */
import { expect, test } from 'vitest'
import { caseCount } from '../../../scripts/case-count.ts'
import { type IsolationLevel, isolationLevels } from '../../base/object-model.ts'
import { chances } from '../../tests/chances.fixture.ts'
import { check } from '../check/check.ts'
import { isLegal } from '../general/test-objects.fixture.ts'
import { definitionOf } from './definitions.ts'
import { explainIsolation } from './explain.ts'
import { Arranger } from './graph/order.ts'
import { transactions } from './model.ts'
import { distinctLevels, implies } from './spec/levels.ts'
import type { Transaction, TxnOutput } from './spec/transaction.ts'
import { isAllowed } from './testing/brute-force.fixture.ts'
import { historyOf, modelOf, randomHistory, shapes, storeHistory } from './testing/histories.fixture.ts'

/** FAULTLINE_HISTORIES=20000 checks 100,000 histories in all, which takes some minutes. */
const rounds = Number(process.env.FAULTLINE_HISTORIES ?? caseCount(1600))

const verdictOf = (level: IsolationLevel, history: readonly Transaction[], maxConfigurations = 5_000_000) =>
  check(transactions.withIsolation!(level), history, { maxConfigurations }).verdict

const exhaustive = { timeout: 3_600_000, tags: ['slow'] }

test.each(Object.entries(shapes))('%s: each level agrees with brute force', exhaustive, (_name, shape) => {
  const below = chances(7)
  const verdicts = new Set<string>()
  for (let round = 0; round < rounds; round++) {
    const history = randomHistory(below, shape)
    const about = `round ${round}: ${JSON.stringify({ ...history, failed: history.failed() })}`
    const valid: IsolationLevel[] = []
    for (const level of isolationLevels.toReversed()) {
      const model = modelOf(level, history)
      const { verdict } = check(model, history.transactions)
      const wanted = isAllowed(level, history) ?? (valid.some((each) => implies(each, level)) || undefined)
      if (wanted === undefined) continue
      expect(verdict, `${level}, ${about}`).toBe(wanted ? 'valid' : 'illegal')
      verdicts.add(`${level} ${verdict}`)
      if (wanted) valid.push(level)
      else expect(valid.filter((each) => implies(each, level))).toEqual([])
      // The definitions confirm anomalies, so they must be right too. They are slow.
      if (round % 8 !== 0) continue
      const defined = definitionOf(level, model, history)
      expect(isLegal(defined.model, defined.operations), `the definition of ${level}, ${about}`).toBe(wanted)
    }
  }
  expect(verdicts.size).toBe(2 * isolationLevels.length)
})

test.each<[name: string, history: string, weakestBroken: readonly IsolationLevel[]]>([
  ['no anomaly', 'x: x+1 x+2; x:1,2', []],
  ['G0', 'x+1 y+4; x+2 y+5; x+3 y+6; x:1,2; y:5', ['read-uncommitted']],
  ['G0 of one key', 'x+1 x+2; x+3; x:1,3,2', ['read-uncommitted']],
  ['G0 with a pending transaction, which may have failed', 'x+1 y+3; ? x+2 y+4; x:1,2 y:4,3', ['read-committed']],
  ['incompatible order', 'x+1 y:4; x+2; x+3 y+4; x:1,3; x:1,2,3', ['read-uncommitted']],
  ['duplicate elements', 'x+1 y:3; x+2 y+3; x:1,2,1', ['read-uncommitted']],
  ['G1b', 'x+1 x+2; x:1', ['read-committed']],
  ['G1c', 'x+1 y:3; x+2 y+3; x:1,2 y:3', ['read-committed']],
  ['internal', 'x+1 x:', ['read-committed']],
  ['future read', 'x:1 x+1', ['read-committed']],
  ['G-single', 'x+1 y+3; x+2 y:; x:1,2', ['snapshot-isolation']],
  ['G-nonadjacent', 'x+1 t+2; x:1 y:; y+3 z+4; z:4 t:', ['snapshot-isolation']],
  ['lost update', 'x+9; x:9 x+1; x:9 x+2', ['snapshot-isolation']],
  ['G2-item', 'x+1 y:; y+2 x:', ['serializable']],
  ['G2-item with a read-only transaction', 'x+2; y+1 x:; z: y: x+5; z+3 x:2', ['serializable']],
  ['G-single-process', '@0 x+1 | @0 x:', ['strong-session-snapshot-isolation']],
  ['G1c-process', '@0 x:1 | @0 x+1', ['strong-session-snapshot-isolation']],
  ['G2-item-process', 'x: y+2; @0 x+1 | @0 y:', ['strong-session-serializable']],
  ['G-single-realtime', 'x+1 | x+2 | x:1 | x:1,2', ['strict-serializable']],
  ['a deleted key', 'x=7 | x= | x:', []],
  ['a value that comes back', 'x=1 | x:1 x=2 | x:2 x=1 | x:1', []],
  ['G2-item beside a repeated value', 'z=7; z=7; z:7; x: y=2; y: x=1', ['serializable']],
  ['G1b beside a repeated item on the same key', 'x+7; x+7; x+1 x+2; x:7,7,1', ['read-committed']],
  ['G-single beside a key that is written and appended to', 'z=1; z+2; x+1 y+2; x:1 y:', ['snapshot-isolation']],
])('%s: %s breaks %j and all stronger levels', (_name, text, weakestBroken) => {
  const wanted = (level: IsolationLevel) => (weakestBroken.some((each) => implies(level, each)) ? 'illegal' : 'valid')
  // Dirty reads cannot be decided on a list with a repeated item, unless a stronger level holds.
  const levels = text.includes('x+7') ? isolationLevels.slice(1) : isolationLevels
  expect(levels.map((level) => verdictOf(level, historyOf(text)))).toEqual(levels.map(wanted))
})

test.each<[string, number[], number[], readonly IsolationLevel[]]>([
  ['one begins when the other ends', [1, 4], [4, 9], ['strong-session-snapshot-isolation']],
  ['the first has no duration', [4, 4], [4, 9], ['strong-session-snapshot-isolation']],
  ['the second has no duration', [1, 4], [4, 4], ['strong-session-snapshot-isolation']],
  ['neither has a duration', [4, 4], [4, 4], []],
])('a session that misses its own append, where %s, at %j and %j breaks %j', (_name, first, second, broken) => {
  const timed = (text: string) =>
    historyOf(text).map((each, place) => {
      const [call = 0, end = 0] = [first, second][place] ?? []
      return { ...each, call, return: end }
    })
  for (const level of isolationLevels) {
    const isBroken = broken.some((each) => implies(level, each))
    expect(verdictOf(level, timed('@0 x+1; @0 x:')), level).toBe(isBroken ? 'illegal' : 'valid')
    expect(verdictOf(level, timed('@0 x+1; @1 x:')), level).toBe('valid')
  }
})

test('dirty reads may show a failed transaction, but not an item that was never written', () => {
  const failed = () => historyOf('x+7 y=8')
  const model = transactions.withIsolation!('read-uncommitted', failed)
  expect(check(model, historyOf('x+1; x:7,1 y:8; x:1')).verdict).toBe('valid')
  expect(check(model, historyOf('x+1; x:6,1')).verdict).toBe('illegal')
})

test('dirty reads of a list with a repeated item are unknown, and the reason says why', () => {
  const { partitions } = check(transactions.withIsolation!('read-uncommitted'), historyOf('x+7; x+7; x+1 x+2; x:7,7,1'))
  expect(partitions).toMatchObject([{ verdict: 'unknown', reason: expect.stringContaining('each item only once') }])
})

test.each<[IsolationLevel, boolean]>([
  ['strict-serializable', false],
  ['strong-session-serializable', false],
  ['serializable', false],
  ['strong-session-snapshot-isolation', true],
  ['snapshot-isolation', true],
])(
  '%s: a long history of registers needs hardly any budget, with or without a long fork',
  { tags: ['slow'] },
  (level, hasSnapshots) => {
    const history = storeHistory(chances(1), { count: 2000, hasSnapshots })
    expect(verdictOf(level, history, 10_000)).toBe('valid')
    const fork = historyOf('x=1; y=2; x:1 y:; x: y:2').map((each) => ({ ...each, id: -1 - each.id }))
    expect(verdictOf(level, [...history, ...fork], 10_000)).toBe('illegal')
  },
)

test('with any budget, a history that is valid at one level is valid at all weaker ones', { tags: ['slow'] }, () => {
  const below = chances(3)
  let helped = 0
  for (let round = 0; round < 6; round++) {
    const hasSnapshots = round % 2 === 1
    const kept = hasSnapshots ? 'strong-session-snapshot-isolation' : 'strong-session-serializable'
    // The clocks of the processes differ, so real time does not lead the search to an order.
    const history = storeHistory(below, { count: 150, hasSnapshots, values: 20 }).map((each) => {
      const offset = 1000 * each.process
      return { ...each, call: each.call + offset, return: each.return + offset }
    })
    const limits = { budget: 1 + below(1000), isOver: () => false }
    const arranger = new Arranger({ transactions: history, initial: null, failed: () => [] })
    const valid: IsolationLevel[] = []
    for (const level of distinctLevels) {
      const verdict = verdictOf(level, history, limits.budget)
      if (valid.some((each) => implies(each, level))) expect(verdict, `${level}, round ${round}`).toBe('valid')
      if (implies(kept, level)) expect(verdict, `${level}, round ${round}`).not.toBe('illegal')
      if (verdict !== 'valid') continue
      valid.push(level)
      if (arranger.arrange(level, limits).verdict === 'unknown') helped++
    }
  }
  expect(helped, 'verdicts that only a stronger level gave').toBeGreaterThan(0)
})

test('a linearization leaves out pending transactions that were never seen', () => {
  const [{ linearization } = expect.fail()] = check(transactions, historyOf('? x+1; ? x+2 | x:2')).partitions
  expect(linearization.map(({ id }) => id)).toEqual([1, 2])
})

test('a key can have the name of an inherited property', () => {
  const history = historyOf('constructor: constructor+1 __proto__+2 | constructor:1 __proto__:2')
  expect(check(transactions, history).verdict).toBe('valid')
  expect(check({ ...transactions, procedures: [] }, history).verdict).toBe('valid')
})

test.each<[string, unknown]>([
  ['only the reads', [5]],
  ['no values', []],
  ['too many values', [undefined, 1, 5]],
  ['the values in another order', [5, undefined]],
  ['the recorded parts', JSON.parse('[["w","x",1],["r","y",5]]')],
  ['a recorded read', [undefined, ['r', 'y', 5]]],
  ['an object', [undefined, { value: 5 }]],
  ['no list', 5],
])('an output with %s is refused, and never passes', (_name, output) => {
  const history = historyOf('x=1 y:').map((each) => ({ ...each, output: output as TxnOutput }))
  for (const level of isolationLevels) expect(() => verdictOf(level, history)).toThrow('does not match its parts')
  expect(() => explainIsolation(history)).toThrow('does not match its parts')
  expect(check({ ...transactions, procedures: [] }, history).verdict).toBe('illegal')
})

test('an unknown level is refused', () => {
  const level = 'snapshot' as IsolationLevel
  expect(() => transactions.withIsolation!(level)).toThrow('"snapshot" is unknown; expected one of read-uncommitted')
  expect(() => explainIsolation([], { promised: level })).toThrow('"snapshot" is unknown')
})
