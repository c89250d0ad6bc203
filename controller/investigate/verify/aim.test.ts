/**
 * The reproducer is one test of the suite, simulated with the built-in store.
 *
 * @module-tag slow
 */

import { expect, test } from 'vitest'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import type { Step } from '../../../nemesis/plan/scenario.ts'
import { wantedNamed } from '../../../results/findings/wanted.ts'
import { changedOutcome } from '../../../results/store/examples.fixture.ts'
import { withSeed } from '../../planning/inputs/seed.ts'
import { planFor } from '../../planning/suite/plan.ts'
import { suiteOf } from '../../planning/suite/suite.ts'
import { simulate } from '../../run/parallel/finished-run.ts'
import { runSimulated } from '../../run/simulate/simulate.ts'
import { isCutShort, runningToEnd } from '../try-plans.ts'
import { judged } from './judged.ts'
import { nearbyPlan } from './nearby/nearby.ts'
import { needsOf, type Reproducer } from './reproducer.ts'

const suite = suiteOf({ seed: 'v6-1', isSimulated: true })

function planOfTests(...names: readonly string[]): Plan {
  const tests = suite.tests.filter(({ name }) => names.includes(name))
  return planFor(suite, tests, { seed: 'v6-1', nodes: 3, at: 0 })
}

/** Both steps are partitions, so the kinds of faults do not tell how far a try has got. */
const isolation = (as: string): Step[] => [
  { step: 'choose', as, role: 'leader', count: 1, outside: [], draw: 0 },
  { step: 'begin', as, fault: 'partition', target: { pick: 'these', draw: 0 }, on: as },
  { step: 'failover', outside: [as] },
  { step: 'end', fault: as },
]

function playing(steps: readonly Step[], nodes = 3): Plan {
  const plan = planOfTests('handover')
  const scenarios = { ...plan.scenarios!, list: [{ id: 's1', name: 'handover', steps }] }
  return { ...plan, system: { ...plan.system, nodes }, scenarios }
}

const steps = [...isolation('a'), ...isolation('b'), ...isolation('c')]
const whole = playing(steps)
/** Two nodes have no failover, so the scenario ends after its first fault. */
const brokenOff = playing(steps, 2)

/** Takes a run of the whole plan as the failure, which has ended it after so many faults. */
async function failedAfter(faults: number): Promise<Reproducer> {
  const run = await runSimulated(whole)
  const evidence = run.evidence.filter(({ planned }) => planned.id.startsWith('s1.')).slice(0, faults)
  const needs = needsOf({ plan: whole, evidence, outcome: changedOutcome(run.outcome, { outcome: 'node-crash' }) })
  return { finding: wantedNamed('raft-kv/node-crash'), title: '', mode: 'sim', plan: whole, keepsSeed: false, ...needs }
}

function tried(plan: Plan) {
  return simulate({ id: '1', mode: 'sim', group: '', plan: runningToEnd(withSeed(plan, 'other')), isTry: true })
}

test.each([
  [3, /^The test handover missed its aim, because a failover did not happen/],
  [2, /^The test ended before the fault after which it had failed/],
  [1, /^passed/],
])('after a failure in fault %i of 3, a try passes only if it gets as far', async (faults, ofBrokenOff) => {
  const reproducer = await failedAfter(faults)
  const verdictOf = async (plan: Plan): Promise<string> => {
    const { reason, result } = judged(reproducer, await tried(plan), () => false)
    return reason ?? result
  }
  expect([await verdictOf(whole), await verdictOf(brokenOff)]).toEqual(['passed', expect.stringMatching(ofBrokenOff)])
})

test('a try of the long run needs about the operations of its failure', async () => {
  const finished = await tried(planOfTests('long-run'))
  const reproducer = { ...(await failedAfter(0)), plan: finished.plan }
  const resultWith = (operations: number) => judged({ ...reproducer, operations }, finished, () => false).result
  const { ok } = finished.outcome.counts
  expect([resultWith(ok), resultWith(3 * ok)]).toEqual(['passed', 'neither'])
})

test('a test that has played to its end is not cut short, so it can pass beside a known issue', async () => {
  expect(isCutShort(await tried(whole))).toBe(false)
})

test.each(['rule', 'recovery'] as const)('plans near a test play a few scenarios once: %s', async (layer) => {
  const original = planOfTests('comeback', 'handover', 'reboot', 'sleeper', 'latecomer', 'lockstep')
  const reproducer = { mode: 'sim', plan: planOfTests('handover'), otherPlans: [original], layer } as const
  // The fourth is longer on purpose.
  const plans = [0, 1, 2, 4, 5, 6, 7].map((turn) => nearbyPlan(reproducer, turn, `near ${turn}`))
  for (const plan of plans) {
    expect([plan.scenarios?.endsMain, plan.scenarios!.list.length <= 3]).toEqual([true, true])
    expect(['valid', 'vacuous']).toContain((await runSimulated(plan)).outcome.outcome)
  }
  expect(plans[0]?.scenarios?.list.some(({ examination }) => examination)).toBe(layer === 'recovery')
})
