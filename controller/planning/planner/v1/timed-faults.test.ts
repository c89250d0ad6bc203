import { describe, expect, test } from 'vitest'
import { seededRandom } from '../../../../cluster/base/random.ts'
import type { PlannedFault } from '../../../../nemesis/plan/plan.ts'
import { runSimulated } from '../../../run/simulate/simulate.ts'
import { planOf } from '../planner.ts'
import { composites } from './composites.ts'
import { basicFaults as all } from './faults.ts'
import { drawFaults } from './timed-faults.ts'

const seeds = Array.from({ length: 200 }, (_, seed) => seed)

describe('composites', () => {
  const mixed = (seed: number, names = all, nodes = 5) =>
    drawFaults({ faults: names, random: seededRandom(seed), durationMs: 30_000, nodes, composites: true })
  const compositesIn = (planned: readonly PlannedFault[]) =>
    new Set(planned.flatMap(({ composite }) => composite ?? []))

  test('each composite occurs, next to single faults, and its parts have ids with the same prefix', () => {
    const planned = seeds.map((seed) => mixed(seed))
    expect(compositesIn(planned.flat())).toEqual(new Set(Object.keys(composites)))
    for (const each of planned) {
      expect(new Set(each.map(({ id }) => id)).size).toBe(each.length)
      for (const { id, composite } of each) expect(/^f\d+\.\d+$/.test(id)).toBe(composite !== undefined)
      for (const group of Map.groupBy(each, ({ id }) => id.split('.')[0]).values()) {
        expect(new Set(group.map(({ composite }) => composite)).size).toBe(1)
      }
      expect(each.some(({ composite }) => composite === undefined)).toBe(true)
    }
  })

  test('they use only chosen faults, and no fault that was chosen with a target', { tags: ['slow'] }, () => {
    for (const seed of seeds) {
      for (const { fault } of mixed(seed, ['kill', 'power'])) expect(['kill', 'power']).toContain(fault)
      for (const { target } of mixed(seed, ['kill:leader', 'partition'])) expect(target.pick).not.toBe('one')
    }
    const of = (names: string[]) => compositesIn(seeds.flatMap((seed) => mixed(seed, names)))
    expect(of(['kill', 'power'])).toEqual(new Set(['kill-and-power', 'flap']))
    expect(of(['kill:leader', 'clock:slow'])).toEqual(new Set())
  })

  test('they end before the time without faults', () => {
    for (const seed of seeds) {
      for (const { begin, forMs } of mixed(seed)) {
        expect(('atMs' in begin ? begin.atMs : begin.notBeforeMs + begin.afterMs) + forMs).toBeLessThanOrEqual(29_000)
      }
    }
  })

  test('there are no composites with two nodes, as one node alone is no majority', () => {
    for (const seed of seeds) expect(compositesIn(mixed(seed, all, 2))).toEqual(new Set())
  })
})

test('a correct cluster passes under composites, and every fault and composite takes effect', {
  tags: ['slow'],
}, async () => {
  const kinds = new Set<string>()
  for (const seed of [1, 2, 3, 4, 5, 6, 7, 8]) {
    const systemOptions = { snapshotEvery: 20, preVote: false, checkQuorum: seed > 4 }
    const plan = planOf({
      seed: `${seed}`,
      isSimulated: true,
      faults: [],
      durationMs: 20_000,
      clients: 5,
      systemOptions,
    })
    const random = seededRandom(seed).fork('nemesis')
    const faults = drawFaults({ faults: all, random, durationMs: 20_000, nodes: 5, composites: true })
    const { evidence, crashes, outcome } = await runSimulated({ ...plan, faults })
    expect([outcome.verdict, crashes]).toEqual(['valid', []])
    expect(outcome.recovery?.caughtUpMs).toBeLessThan(10_000)
    for (const { planned, effect } of evidence) if (effect !== undefined) kinds.add(planned.composite ?? planned.fault)
  }
  expect(kinds).toEqual(new Set([...all, ...Object.keys(composites)]))
})

test('the default faults of a seed do not change between versions', () => {
  const text = drawFaults({
    faults: ['partition', 'kill', 'pause'],
    random: seededRandom('recorded'),
    durationMs: 12_000,
    nodes: 5,
  }).map(
    ({ id, fault, target, begin, forMs }) =>
      `${id} ${fault} ${target.pick} ${target.draw} ${JSON.stringify(begin)} ${forMs}`,
  )
  expect(text).toMatchInlineSnapshot(`
    [
      "f1 kill all 2922391198 {"atMs":1500} 1406",
      "f2 pause minority 3566920085 {"atMs":3863} 1980",
      "f3 partition bridge 1922396284 {"atMs":4536} 1080",
      "f4 kill all 2116774399 {"on":"leader-elected","notBeforeMs":4536,"afterMs":7} 1041",
      "f5 partition isolate-one 3053710529 {"atMs":8727} 1209",
    ]
  `)
})
