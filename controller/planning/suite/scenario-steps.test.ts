/** @module-tag slow */
import { expect, test } from 'vitest'
import { seededRandom } from '../../../cluster/base/random.ts'
import type { PlannedScenario } from '../../../nemesis/plan/scenario.ts'
import { Script } from '../../../nemesis/scenarios/script.ts'
import { runSimulated } from '../../run/simulate/simulate.ts'
import { runsFor } from './runs.ts'
import { suiteOf } from './suite.ts'

const candidates: Readonly<Record<string, (s: Script) => string>> = {
  follower: (s) => s.choose('follower'),
  leader: (s) => s.choose('leader'),
  restarted(s) {
    const node = s.choose('leader')
    s.end(s.hit('kill', node))
    return node
  },
}

test.for([
  [3, true],
  [3, false],
  [5, true],
  [5, false],
] as const)('`elect` makes any of %d nodes the leader, with pre-vote: %s', async ([nodes, preVote]) => {
  const suite = suiteOf({
    seed: '1',
    isSimulated: true,
    nodes,
    systemOptions: { preVote },
    scenarios: ['earlier-life'],
  })
  const { plan } = runsFor(suite, suite.tests, '1')[0]!
  const list = Object.entries(candidates).map(([name, choose], at): PlannedScenario => {
    const s = new Script({ faults: [], without: [], nodes, random: seededRandom(at) })
    const node = choose(s)
    s.elect(node)
    s.wait(1)
    s.election([s.others(node)], 0)
    return { id: `s${at + 1}`, name, steps: s.steps }
  })
  const { evidence, outcome } = await runSimulated({ ...plan, scenarios: { ...plan.scenarios!, list } })
  expect(outcome.outcome).toBe('valid')
  expect(evidence.map(({ planned }) => planned.composite)).toEqual(expect.arrayContaining(Object.keys(candidates)))
  expect(evidence.filter(({ vainSteps }) => vainSteps)).toEqual([])
})
