import { expect, test } from 'vitest'
import { faultsOf } from '../../../nemesis/plan/plan.ts'
import { crashNamed, failedWith, validRun } from '../../../results/store/examples.fixture.ts'
import type { Failure } from '../../../results/store/outcome.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { withDiskTest } from './need-tests.ts'

const plan = planOf({ seed: 'v6-plain-1', faults: ['disk:error'], durationMs: 5_000, isSimulated: true })
const strikes = [{ type: 'disk-hit', node: 'n1', timeUs: 1e6 }]
const struck = { ...crashNamed('bad record', 2e6), origin: { clues: { strikes } } } as unknown as Failure

/** Each row has the crash of each simulation without the fault. An empty name is a pass. */
test.each([
  [['', '', ''], true],
  [['bad record'], false],
  [['', '', 'bad record'], false],
  [['', 'other crash', ''], true],
  [['other crash'], undefined],
])('after the runs %j, a plan passes without its disk fault: %s', async (crashes, passesWithout) => {
  const seeds: string[] = []
  const { diskNeed, origin } = await withDiskTest(struck, plan, async (other) => {
    expect(faultsOf(other)).toEqual([])
    const name = crashes[seeds.push(other.seed) - 1]
    return failedWith(validRun({ ops: 8 }).outcome, ...(name ? [crashNamed(name, 2e6)] : []))
  })
  expect([diskNeed?.passesWithout, new Set(seeds).size]).toEqual([passesWithout, crashes.length])
  expect(origin?.clues?.strikes).toEqual(passesWithout === false ? undefined : strikes)
})
