/** Simulates a failed plan again with numbers, and then with each kind of payload alone, for the headline of its failure. */
import type { PayloadKind } from '../../../cluster/interfaces/payloads.ts'
import { SimulationRefused } from '../../../cluster/interfaces/runtime.ts'
import { type Plan, withPayloads } from '../../../nemesis/plan/plan.ts'
import { type Outcome, outcomes } from '../../../results/store/outcome.ts'
import { Interrupted, simulateIsolated } from './isolated.ts'
import type { SimulateOptions } from './simulate-here.ts'

interface Failed {
  readonly plan: Plan
  readonly flags: readonly string[]
  readonly codeFingerprint: string | undefined
}

/** The kinds with which a plan fails, if it passes with numbers. */
type Result = readonly PayloadKind[] | 'fails with numbers' | undefined

/** By code and plan, because a failed run is simulated again when it is stored. */
const results = new Map<string, Result>()

/** Tests only the runs that are repeated too. Tries, and further failures of a known kind, are only counted. */
export async function withPayloadTests(outcome: Outcome, failed: Failed, options: SimulateOptions): Promise<Outcome> {
  const { payloadNeed, ...others } = outcome
  if (payloadNeed === undefined) return outcome
  const { inspect, locates, repeats = 'always' } = options
  const isWanted = (typeof repeats === 'string' ? repeats === 'always' : repeats(outcome)) && !inspect && !locates
  const key = JSON.stringify([failed.codeFingerprint, failed.plan])
  try {
    if (isWanted && !results.has(key)) results.set(key, await test(outcome, failed, options))
  } catch (error) {
    // A test that cannot run must not cost the finding.
    if (!(error instanceof Interrupted || error instanceof SimulationRefused)) throw error
  }
  const result = results.get(key)
  if (result === 'fails with numbers') return others
  return result ? { ...outcome, payloadNeed: { ...payloadNeed, failsWith: result } } : outcome
}

async function test(
  { payloadNeed, problems }: Outcome,
  { flags, plan }: Failed,
  { ending, signal }: SimulateOptions,
): Promise<Result> {
  const outcomeWith = async (payloads: string): Promise<Outcome> => {
    const options = { ending, signal, repeats: 'never', isDiscarded: true } as const
    return (await simulateIsolated({ plan: withPayloads(plan, payloads), flags }, options)).outcome
  }
  const withNumbers = await outcomeWith('none')
  if (withNumbers.problems.some(({ name }) => name === problems[0]?.name)) return 'fails with numbers'
  if (withNumbers.outcome !== 'valid') return undefined
  const failing: PayloadKind[] = []
  for (const kind of payloadNeed?.written.kinds ?? []) {
    if (outcomes[(await outcomeWith(kind)).outcome].exitCode === 1) failing.push(kind)
    // Each other kind includes the letters.
    if (failing.includes('letters')) break
  }
  return failing
}
