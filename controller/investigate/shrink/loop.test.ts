import { expect, test } from 'vitest'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { failuresOf } from '../../../results/findings/failures.ts'
import { crashNamed, failedWith, validRun } from '../../../results/store/examples.fixture.ts'
import { withoutKind } from '../../planning/inputs/fewer-faults.ts'
import { planFor } from '../../planning/suite/plan.ts'
import { suiteOf } from '../../planning/suite/suite.ts'
import { throughFailedTest } from './loop.ts'

const suite = suiteOf({ seed: 'v6-1', isSimulated: true })

function planOfTests(...names: readonly string[]): Plan {
  const tests = names.flatMap((name) => suite.tests.filter((each) => each.name === name))
  return planFor(suite, tests, { seed: 'v6-1', nodes: 3, at: 0 })
}

const namesOf = ({ scenarios }: Plan) => scenarios?.list.map(({ name }) => name)

/** The tests that are left of a plan in which a node has crashed during this scenario. */
function leftAfterCrash(plan: Plan, scenarioId: string): string[] | undefined {
  const test = { kind: 'scenario', name: '', scenarioId } as const
  const outcome = failedWith(validRun().outcome, { ...crashNamed('SIGSEGV', 1e6), test })
  return namesOf(throughFailedTest({ outcome, plan }, failuresOf(plan.system.name, outcome)[0]!))
}

test('a failed run of the suite loses the tests after its failure', () => {
  expect(leftAfterCrash(planOfTests('handover', 'reboot', 'sleeper'), 's2')).toEqual(['handover', 'reboot'])
})

test('the long run keeps its writes, although it begins no fault', () => {
  const plan = planOfTests('long-run')
  expect([leftAfterCrash(plan, 's1'), namesOf(withoutKind(plan, 'kill'))]).toEqual([['long-run'], ['long-run']])
})
