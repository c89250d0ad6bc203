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
  return phases.map(({ cluster, others = 0, freeBytes = 8e9, most = 99 }) => {
    state.freeBytes = freeBytes
    for (let second = 0; second < 120; second++) {
      while (load.running < Math.min(most, load.limit())) load.count(1)
      while (load.running > load.limit()) load.count(-1)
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
  ['a large machine runs many', 16, [{ cluster: 0.5 }], [28]],
  ['idle clusters are limited too', 2, [{ cluster: 0.01 }], [6]],
  ['a machine that is already busy runs one', 2, [{ cluster: 0.2, others: 2 }], [1]],
  ['the limit follows the load of other programs', 2, [{ cluster: 0.5 }, { cluster: 0.5, others: 1.5 }], [3, 1]],
  ['no cluster is added if memory is short', 8, [{ cluster: 0.1, freeBytes: 5e8 }], [1]],
  ['a limit that was not used does not rise', 8, [{ cluster: 0.1, most: 1 }], [2]],
] as const)('%s', ([, cores, phases, limits]) => {
  expect(limitsOn(cores, [...phases])).toEqual(limits)
})
