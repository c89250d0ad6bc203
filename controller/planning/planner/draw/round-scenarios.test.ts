import { expect, test } from 'vitest'
import { seededRandom } from '../../../../cluster/base/random.ts'
import { labelsOf, type Step } from '../../../../nemesis/plan/scenario.ts'
import { builtInFaults } from '../../../../nemesis/registry.ts'
import { drawScenarios } from './scenario-list.ts'

const all = ['partition', 'hold', 'kill', 'power', 'pause', 'disk:slow', 'disk-step:kill']
const seeds = Array.from({ length: 40 }, (_none, seed) => seed)

/** The steps of each scenario of one run. */
function drawn(seed: number, faults: string[]): (readonly Step[])[] {
  const options = { known: builtInFaults, faults, without: [], durationMs: 30_000, slowShare: 0 }
  const only = ['rounds', 'long-reign']
  const { list } = drawScenarios({ ...options, only, nodes: 3 + (seed % 3), random: seededRandom(seed) })
  return list.map(({ steps }) => steps)
}

const begins = (run: (readonly Step[])[]) => run.flat().filter((step) => step.step === 'begin')

test.each([[all], [['partition']], [['partition', 'kill']]])('rounds use exactly the faults %j', (faults) => {
  const used = new Set(seeds.flatMap((seed) => begins(drawn(seed, faults)).map(({ fault }) => fault)))
  expect(used).toEqual(new Set(faults.map((fault) => fault.split(':')[0])))
})

test('each step refers only to nodes that were chosen, and to faults that are active', () => {
  for (const steps of seeds.flatMap((seed) => drawn(seed, all))) {
    const known = new Set<string>()
    const unknown = steps.filter((step) => {
      const names = [...labelsOf(step), ...(step.step === 'end' || step.step === 'held' ? [step.fault] : [])]
      const isKnown = names.every((name) => known.has(name))
      if ('as' in step) known.add(step.as)
      if (step.step === 'end') known.delete(step.fault)
      return !isKnown
    })
    expect(unknown).toEqual([])
  }
})

test('many runs have an ingredient, and many lack it altogether', () => {
  const runs = seeds.map((seed) => begins(drawn(seed, all)))
  const counts = [
    runs.filter((steps) => steps.some(({ target }) => target.isLossy)).length,
    runs.filter((steps) => steps.some(({ fault }) => fault === 'pause')).length,
    runs.filter((steps) => steps.some(({ fault }) => fault === 'disk-step')).length,
  ]
  expect(counts.filter((count) => count < 8 || count > 32)).toEqual([])
})
