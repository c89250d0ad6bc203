import { describe, expect, test } from 'vitest'
import { type Random, seededRandom } from '../../cluster/base/random.ts'
import type { Json } from '../../cluster/interfaces/operation.ts'
import { conform } from '../../cluster/interfaces/workload-spec.ts'
import type { Op } from '../checking/op.ts'
import { guaranteeOf, violationOf } from '../definition/guarantee.ts'
import { workloadOptions } from '../definition/options.ts'
import { usualWorkloadsFor, workloadNamed } from '../index.ts'

/** An operation from its start to its end in ms. The results `info` and `fail` stand for these outcomes. */
type Row = readonly [startMs: number, endMs: number, f: string, value: Json | undefined, result?: Json | undefined]

function judged(name: string, rows: readonly Row[], given = {}, run: { faults?: string[] } = { faults: [] }) {
  const operations = rows.map(([startMs, endMs, f, value, result], client): Op => {
    const [startUs, endUs] = [startMs * 1000, result === 'info' ? Infinity : endMs * 1000]
    const call = { f, key: 'k', value, client, process: client, node: 'n1', startUs, endUs }
    const op = { ...call, index: startUs, endIndex: endUs }
    return result === 'info' || result === 'fail' ? { ...op, type: result, error: '' } : { ...op, type: 'ok', result }
  })
  const workload = workloadNamed(name)
  operations.sort((a, b) => a.index - b.index)
  const found = violationOf(guaranteeOf(workload, workloadOptions(workload, given), run), operations)
  return typeof found === 'object' ? found.kind : (found?.split(':')[0] ?? 'valid')
}

function recorded(name: string, f: string, given: unknown): unknown {
  return conform(workloadNamed(name).operations[f]!.returns!, given, { f, key: 'k' })
}

const seeds = Array.from({ length: 300 }, (_none, at) => seededRandom(String(at)))

/** Times of a request that takes effect at `atMs`. Some requests and responses are late by several leases. */
function around(atMs: number, random: Random): [number, number] {
  const delayMs = () => 1 + random.fraction() * (random.chance(0.2) ? 3000 : 20)
  return [atMs - delayMs(), atMs + delayMs()]
}

describe('unique-ids', () => {
  const ids = (...all: Json[]) => all.map((id, at): Row => [at, at + 1, 'generate', undefined, id])

  test.each([
    ['ids in any order', ids(3, 1, 2), 'valid'],
    ['a number and its string', ids(1, '1'), 'valid'],
    ['neighbouring 64-bit ids', ids('9223372036854775806', '9223372036854775807'), 'valid'],
    ['ops without a result', ids(1, 'info', 'info', 'fail', 'fail', 2), 'valid'],
    ['a repeated id', ids(1, 2, 1), 'duplicate id'],
    ['objects with reordered fields', ids([{ a: 1, b: 2 }], [{ b: 2, a: 1 }]), 'duplicate id'],
    ['a single id', ids(1, 'info'), 'undecided'],
  ])('%s', (_title, rows, expected) => expect(judged('unique-ids', rows)).toBe(expected))

  test('a large id stays exact or is refused', () => {
    expect(recorded('unique-ids', 'generate', 2n ** 63n + 1n)).toBe('9223372036854775809')
    expect(() => recorded('unique-ids', 'generate', 2 ** 63)).toThrow('rounded')
    expect(() => recorded('unique-ids', 'generate', { parts: [2 ** 53] })).toThrow('rounded')
    expect(() => recorded('unique-ids', 'generate', null)).toThrow('expected an id')
  })
})

describe('bank', () => {
  const pay = (amount: number, result?: Json): Row => [10, 20, 'transfer', { from: 'a', to: 'e', amount }, result]
  const read = (atMs: number, result: Json): Row => [atMs, atMs + 1, 'balances', undefined, result]
  const moved = (amount: number) => ({ a: -amount, e: amount })
  const ending = (amount: number) => [read(0, null), read(1e6, moved(amount)), read(2e6, moved(amount))]

  test.each([
    ['an indeterminate transfer that took effect', [pay(1), pay(2, 'info'), ...ending(3)], 'valid'],
    ['an indeterminate transfer without effect', [pay(1), pay(2, 'info'), ...ending(1)], 'valid'],
    ['stale reads', [pay(1), read(30, null), ...ending(1), read(3e6, null)], 'valid'],
    ['half of a transfer', [pay(1), read(15, { a: -1 }), ...ending(1)], 'wrong total'],
    ['a lost transfer', [pay(4), pay(1), pay(2, 'info'), ...ending(3)], 'lost transfer'],
    ['a transfer that is lost after a read has shown it', [pay(1), read(30, moved(1)), ...ending(0)], 'lost transfer'],
    ['a failed transfer that took effect', [pay(1), pay(2, 'fail'), ...ending(3)], 'extra transfer'],
    ['final reads that were stale only briefly', [pay(1), read(0, null), read(30, null), read(99, null)], 'undecided'],
    ['no final read', [pay(1), read(0, null)], 'undecided'],
    ['only final reads', [pay(1), read(30, moved(1))], 'undecided'],
    ['no acknowledged transfer', [pay(1, 'info'), ...ending(1)], 'undecided'],
  ])('%s', (_title, rows, expected) => expect(judged('bank', rows)).toBe(expected))

  test('accounts at 0 need not be listed, and balances are numbers', () => {
    expect(recorded('bank', 'balances', { a: 0, b: 0 })).toBe(null)
    expect(() => recorded('bank', 'balances', { a: '1' })).toThrow('number')
    expect(() => recorded('bank', 'balances', [1, -1])).toThrow('expected balances')
  })
})

describe('lock', () => {
  const acquire = (owner: string, startMs: number, result: Json = true, endMs = startMs + 10): Row => [
    startMs,
    endMs,
    'acquire',
    { owner, leaseMs: 1000 },
    result,
  ]
  const release = (owner: string, atMs: number, result: Json): Row => [atMs, atMs + 10, 'release', { owner }, result]
  const refusal = acquire('refused', 20, false)
  const [a, b] = [acquire('a', 0), acquire('b', 500)]

  // The last two columns are the results without and with the fault `clock`.
  test.each([
    ['a grant after a release', [a, release('a', 100, true), b], 'valid', 'valid'],
    ['a grant after an indeterminate release', [a, release('a', 100, 'info'), b], 'valid', 'undecided'],
    ['a grant after the lease', [a, acquire('b', 1000), release('a', 1500, false)], 'valid', 'undecided'],
    [
      'a grant whose response came after its lease',
      [acquire('a', 0, true, 1600), acquire('b', 1500)],
      'valid',
      'undecided',
    ],
    ['a grant during the lease', [a, b, release('a', 600, false)], 'two holders', 'undecided'],
    [
      'a grant before a confirmed release',
      [a, acquire('b', 1500), release('a', 2000, true)],
      'two holders',
      'two holders',
    ],
    ['a grant within a slow acquire', [a, acquire('b', 50, true, 500), release('a', 100, true)], 'valid', 'valid'],
    ['an indeterminate acquire', [a, acquire('b', 50, 'info')], 'undecided', 'undecided'],
  ])('%s', (_title, rows, expected, withClockFault) => {
    expect(judged('lock', [...rows, refusal])).toBe(expected)
    expect(judged('lock', [...rows, refusal], {}, { faults: ['clock'] })).toBe(withClockFault)
    expect(judged('lock', [...rows, refusal], {}, {})).toBe(withClockFault)
    expect(judged('lock', [...rows, refusal], { earlyExpiry: true })).toBe(withClockFault)
  })

  test('locks that no two clients wanted at once prove nothing', () => {
    expect(judged('lock', [a, acquire('b', 2000)])).toBe('undecided')
  })

  test.each([
    ['increase', 9, '10', 10, 'valid'],
    ['differ only as 64-bit numbers', '9223372036854775806', '9223372036854775807', 10, 'valid'],
    ['decrease', 2, 1, 10, 'stale fencing token'],
    ['decrease in concurrent grants', 2, 1, 3000, 'valid'],
    ['repeat in concurrent grants', 1, 1, 3000, 'stale fencing token'],
    ['are missing', true, true, 10, 'undecided'],
  ])('fencing tokens that %s', (_title, first, second, endMs, expected) => {
    const rows = [acquire('a', 0, first, endMs), acquire('b', 2000, second), refusal]
    expect(judged('lock', rows, { fencing: true })).toBe(expected)
    expect(judged('lock', rows)).toBe('valid')
  })

  test.each([0, '0', 'OK', 2 ** 53])('%j is refused as the result of acquire', (given) => {
    expect(() => recorded('lock', 'acquire', given)).toThrow('fencing token')
  })

  /** What clients see of a correct lock. Its clock may jump ahead. */
  function correctHistory(random: Random, jumps: boolean): Row[] {
    const rows: Row[] = []
    const holders: string[] = []
    let [holder, untilMs] = ['', 0]
    for (let atMs = 5000; rows.length < 40; atMs += 1 + random.fraction() * 300) {
      if (jumps && random.chance(0.2)) untilMs = 0
      const owner = random.chance(0.5) ? holders.splice(random.below(3), 1)[0] : undefined
      const outcome = (result: Json): Json => (random.chance(0.15) ? 'info' : result)
      const [startMs, endMs] = around(atMs, random)
      if (owner === undefined) {
        const isFree = atMs >= untilMs
        if (isFree) [holder, untilMs] = [`o${rows.length}`, atMs + 1000]
        if (isFree) holders.push(holder)
        rows.push(acquire(`o${rows.length}`, startMs, outcome(isFree && rows.length + 1), endMs))
      } else {
        rows.push([startMs, endMs, 'release', { owner }, outcome(owner === holder)])
        if (owner === holder) [holder, untilMs] = ['', 0]
      }
    }
    return rows
  }

  test('a correct lock is never blamed for late messages, and for its clock only without a clock fault', () => {
    const results = (jumps: boolean, faults: string[]) =>
      new Set(
        seeds.map((random) =>
          judged('lock', correctHistory(random.fork(`${jumps}`), jumps), { fencing: true }, { faults }),
        ),
      )
    expect(['valid', 'undecided']).toEqual(expect.arrayContaining([...results(false, []), ...results(true, ['clock'])]))
    expect(results(false, [])).toContain('valid')
    expect(results(true, [])).toContain('two holders')
  })

  test('the checks agree with a comparison of all pairs', () => {
    const results = seeds.map((random) => {
      const grants = [0, 1, 2, 3].map((at) => {
        const [startMs, endMs] = around(5000 + at * random.between(600, 1500), random)
        return { startMs, endMs, token: 2 * at + random.between(1, 4) }
      })
      const some = (isWrong: (a: (typeof grants)[0], b: (typeof grants)[0]) => boolean) =>
        grants.some((a) => grants.some((b) => a !== b && isWrong(a, b)))
      const overlaps = some((a, b) => a.endMs < b.startMs + 900 && b.endMs < a.startMs + 900)
      const isStale = some((a, b) => a.token === b.token || (a.token > b.token && a.endMs < b.startMs))
      const rows = grants.map(({ endMs, startMs, token }, at) => acquire(`o${at}`, startMs, token, endMs))
      const found = judged('lock', [...rows, refusal], { fencing: true }).replace('undecided', 'valid')
      expect(found).toBe(overlaps ? 'two holders' : isStale ? 'stale fencing token' : 'valid')
      return found
    })
    expect(new Set(results).size).toBe(3)
  })
})

test('a campaign runs these workloads unasked only if no other suits the system', () => {
  expect(usualWorkloadsFor(['read', 'txn', 'transfer', 'balances', 'generate'])).toEqual(['transactions'])
  expect(usualWorkloadsFor(['transfer', 'balances', 'generate'])).toEqual(['bank', 'unique-ids'])
})
