/**
 * Simulates a failed plan again, for the headlines of its failures: with numbers, with each kind of payload alone, and without
 * its disk faults.
 */
import type { PayloadKind } from '../../../cluster/interfaces/payloads.ts'
import { faultsOf, type Plan, withPayloads } from '../../../nemesis/plan/plan.ts'
import { diskHarmOf, usesControl } from '../../../nemesis/registry.ts'
import { failureIn } from '../../../results/store/failure.ts'
import { type Failure, type Outcome, outcomes } from '../../../results/store/outcome.ts'
import { withoutKind } from '../../planning/inputs/fewer-faults.ts'
import { NotSimulated } from '../../planning/inputs/parts.ts'
import { withSeed } from '../../planning/inputs/seed.ts'
import { WaitInterrupted } from '../project-turn.ts'
import { Interrupted, isIsolated, runSimulated, type SimulateOptions } from './simulate.ts'

/** Simulates another plan, as the failed one was. */
type Simulate = (plan: Plan) => Promise<Outcome>

const seedsOfPass = 3

/** A stall gets no tests, because each of them could wait it out again. A failed recovery after a worse failure is no stall. */
export async function withNeedTests(plan: Plan, outcome: Outcome, options: SimulateOptions): Promise<Outcome> {
  const worst = failureIn(outcome)
  if (worst === undefined || isStall(worst) || !isIsolated(plan.system.name)) return outcome
  // Most failures of a run ask for the same plan.
  const outcomesByPlan = new Map<string, Promise<Outcome>>()
  const simulate: Simulate = (other) =>
    outcomesByPlan.getOrInsertComputed(JSON.stringify(other), async () => (await runSimulated(other, options)).outcome)
  try {
    const failures: Failure[] = []
    for (const each of outcome.failures)
      failures.push(
        isStall(each) ? each : await withDiskTest(await withPayloadTests(each, plan, simulate), plan, simulate),
      )
    return { ...outcome, failures }
  } catch (error) {
    // A test that cannot run must not cost the finding.
    if (error instanceof Interrupted || error instanceof WaitInterrupted || error instanceof NotSimulated)
      return outcome
    throw error
  }
}

function isStall({ name, type }: Failure): boolean {
  return type === 'recovery' || name === 'no progress'
}

async function withPayloadTests(failure: Failure, plan: Plan, simulate: Simulate): Promise<Failure> {
  const { payloadNeed, ...withoutNeed } = failure
  if (payloadNeed === undefined) return failure
  const withNumbers = await simulate(withPayloads(plan, 'none'))
  if (failsAlike(withNumbers, failure)) return withoutNeed
  if (withNumbers.outcome !== 'valid') return failure
  const failsWith: PayloadKind[] = []
  for (const kind of payloadNeed.written.kinds) {
    if (outcomes[(await simulate(withPayloads(plan, kind))).outcome].exitCode === 1) failsWith.push(kind)
    // Each other kind includes the letters.
    if (failsWith.includes('letters')) break
  }
  return { ...failure, payloadNeed: { ...payloadNeed, failsWith } }
}

/** All of them are left out, because a later one could bring out the same bug. A slow disk damages nothing, and stays. */
export async function withDiskTest(failure: Failure, plan: Plan, simulate: Simulate): Promise<Failure> {
  const { strikes = [] } = failure.origin?.clues ?? {}
  if (strikes.length === 0) return failure
  const hasDeath = strikes.some(({ type }) => type === 'death')
  const kills = (fault: string): boolean => usesControl(fault, 'diskSteps') || usesControl(fault, 'crashPoint')
  const harmful = faultsOf(plan).filter((each) => diskHarmOf(each) === 'errors' || (hasDeath && kills(each.fault)))
  const faults = [...new Set(harmful.map(({ fault, target }) => `${fault}:${target.pick}`))]
  const without = faults.reduce(withoutKind, plan)
  const first = await simulate(without)
  let failsWithout = failsAlike(first, failure)
  if (first.outcome !== 'valid' && !failsWithout) return failure
  // Leaving out a fault shifts the schedule, so one pass may be luck.
  for (let turn = 1; turn < seedsOfPass && !failsWithout; turn++)
    failsWithout = failsAlike(await simulate(withSeed(without, `${plan.seed} ${turn}`)), failure)
  const tested = { ...failure, diskNeed: { faults, passesWithout: !failsWithout } }
  return failsWithout ? withoutStrikes(tested) : tested
}

/** The struck calls of a failure that does not need them are innocent code. */
function withoutStrikes(failure: Failure): Failure {
  if (failure.origin?.clues === undefined) return failure
  const { strikes: _strikes, ...clues } = failure.origin.clues
  return { ...failure, origin: { ...failure.origin, clues } }
}

function failsAlike(other: Outcome, failure: Failure): boolean {
  return other.failures.some(({ name }) => name === failure.name)
}
