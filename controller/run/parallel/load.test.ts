import { expect, test } from 'vitest'
import { Load } from './load.ts'

/** A machine on which as many clusters run as the limit allows. Returns the limit after each phase of two minutes. */
function limitsOn(cores: number, phases: { cluster: number; others?: number; freeBytes?: number; most?: number }[]) {
  const state = { nowMs: 0, busyMs: 0, freeBytes: 0 }
  const load = new Load({
    cores,
    nowMs: () => state.nowMs,
    busyMs: () => state.busyMs,
    freeBytes: () => state.freeBytes,
  })
  const running: (() => void)[] = []
  return phases.map(({ cluster, others = 0, freeBytes = 8e9, most = 99 }) => {
    state.freeBytes = freeBytes
    for (let second = 0; second < 120; second++) {
      while (load.running < Math.min(most, load.limit())) running.push(load.count(Infinity))
      while (load.running > load.limit()) running.pop()?.()
      state.nowMs += 1_000
      state.busyMs += 1_000 * Math.min(cores, others + cluster * load.running)
    }
    return load.limit()
  })
}

test.for([
  ['cheap clusters share two cores', 2, [{ cluster: 0.5 }], [3]],
  ['clusters that leave a little room share them too', 2, [{ cluster: 0.6 }], [3]],
  ['an expensive cluster runs alone', 2, [{ cluster: 1.1 }], [1]],
  ['a large machine runs many', 16, [{ cluster: 0.5, freeBytes: 64e9 }], [30]],
  ['idle clusters are limited too', 2, [{ cluster: 0.01 }], [12]],
  ['a machine that is already busy runs one', 2, [{ cluster: 0.2, others: 2 }], [1]],
  ['the limit follows the load of other programs', 2, [{ cluster: 0.5 }, { cluster: 0.5, others: 1.5 }], [3, 1]],
  ['no cluster is added if memory is short', 8, [{ cluster: 0.1, freeBytes: 5e8 }], [1]],
  ['a limit that was not used does not rise', 8, [{ cluster: 0.1, most: 1 }], [2]],
] as const)('%s', ([, cores, phases, limits]) => {
  expect(limitsOn(cores, [...phases])).toEqual(limits)
})

/** A machine with two cores, on which other programs need `others` and each cluster a tenth of a core. */
function machineWith(others: number) {
  let [nowMs, busyMs] = [0, 0]
  const load = new Load({ cores: 2, nowMs: () => nowMs, busyMs: () => busyMs, freeBytes: () => 8e9 })
  const pass = (seconds: number, onSecond = (): unknown => load.limit()): void => {
    for (let left = seconds; left > 0; left--) {
      onSecond()
      nowMs += 1000
      busyMs += 1000 * Math.min(2, others + 0.1 * load.running)
    }
  }
  return { load, pass }
}

test('quiet clusters fill an idle machine within 25 s', () => {
  const { load, pass } = machineWith(0)
  pass(25, () => {
    while (load.running < load.limit()) load.count(30_000)
  })
  expect(load.running).toBe(12)
})

test('on a full machine, a second cluster runs only while the first one is overdue', () => {
  const { load, pass } = machineWith(2)
  load.count(20_000)
  pass(50)
  expect(load.limit()).toBe(1)
  pass(10)
  expect(load.limit()).toBe(2)
})
