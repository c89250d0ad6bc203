/** Compares the reproducers of a finding. */
import { parseFaultId } from '../../nemesis/plan/fault-id.ts'
import { faultsOf, type Plan } from '../../nemesis/plan/plan.ts'
import type { LoadedRun } from '../store/run.ts'
import type { Example, Finding, Rate } from './finding.ts'

/** A reproducer that fails less often needs dozens of passes to confirm a fix. */
const least = { hits: 2, share: 0.2 }
/** A search that ran out of time may leave fewer hits. Even 2 of 2 fit a rate of 35 %, so later campaigns measure again. */
const firmHits = 3
/** A reproducer may be this much slower if it has fewer faults, and again if its experiments explain the cause. */
const slack = 1.5

/** Whether a campaign that sees the finding should search for another reproducer. */
export function isPoor(example: Example): boolean {
  return example.isShrunk === false || !hasFirmRate(example)
}

/** Whether the reproducer fails often with new seeds, and enough tries have shown that. */
function hasFirmRate({ rate }: Measured): boolean {
  return rate !== undefined && !isRare(rate) && rate.hits >= firmHits
}

/** Whether the reproducer has failed in the tries that measured it. */
export function hasRecurred({ rate }: Measured): boolean {
  return rate !== undefined && rate.hits > 0
}

export function failsOften({ rate }: Measured): boolean {
  return rate !== undefined && !isRare(rate)
}

export function isRare({ hits, tries }: Rate): boolean {
  return hits < least.hits || hits < tries * least.share
}

type Measured = Pick<Example, 'rate'>

/** The first merit that only one of two reproducers has decides between them. */
const merits: readonly ((example: Example) => boolean)[] = [
  ({ plan }) => plan !== undefined,
  // Simulated tries are cheap, and the stored run repeats exactly.
  (example) => example.mode === 'sim' && hasRecurred(example),
  failsOften,
  hasFirmRate,
  hasRecurred,
  ({ isShrunk }) => isShrunk === true,
]

/**
 * Whether a new reproducer should replace the stored one. A larger plan never does, nor a larger run that was not shrunk.
 * In a tie it does, as it has failed on newer code.
 */
export function isBetter(example: Example, stored: Example): boolean {
  if (example.mode === stored.mode && example.plan && stored.plan && isLarger(example.plan, stored.plan)) return false
  const fewerFaults = example.size && stored.size ? Math.sign(stored.size.faults - example.size.faults) : 0
  // The plan of a suite lists many faults, of which only a few may have begun before its failure.
  if (example.mode === stored.mode && !example.isShrunk && fewerFaults < 0) return false
  const merit = merits.find((has) => has(example) !== has(stored))
  if (merit !== undefined) return merit(example)
  const [cost, storedCost] = [costOf(example), costOf(stored)]
  if (cost === undefined || storedCost === undefined) return !example.isShrunk || fewerFaults >= 0
  return cost <= slack ** fewerFaults * storedCost
}

/** Compares the faults of two plans, and then their nodes. The length of a plan counts through its seconds per failure. */
function isLarger(plan: Plan, other: Plan): boolean {
  return (distinctFaults(plan) - distinctFaults(other) || plan.system.nodes - other.system.nodes) > 0
}

/** A loop lists its timed faults again for each round, although it usually fails in the first. */
function distinctFaults(plan: Plan): number {
  const again = plan.faults.map(({ id }) => parseFaultId(id)).filter(({ play, source }) => play !== source)
  return faultsOf(plan).length - again.length
}

/** The seconds per failure, with a margin for few failures. One quick failure may be luck, and `verify` needs a rate. */
function costOf({ experiments, rate, secondsPerFailure }: Example): number | undefined {
  if (secondsPerFailure === undefined || !rate?.hits) return undefined
  // One failure counts as four times its cost, two as 1.6 times, and many hardly more than their cost.
  const margin = rate.hits / (rate.hits - 0.75)
  // Experiments explain what the failure needs, which is worth a slower reproducer.
  const penalty = experiments?.length ? 1 : slack
  return secondsPerFailure * margin * penalty
}

/** The time per failure at another rate, if a try takes as long as before. */
export function secondsAt(
  now: Rate | undefined,
  { rate, secondsPerFailure }: { readonly rate: Rate | undefined; readonly secondsPerFailure: number | undefined },
): Pick<Example, 'secondsPerFailure'> {
  if (secondsPerFailure === undefined || !rate?.hits || !now?.hits) return {}
  const secondsPerTry = (secondsPerFailure * rate.hits) / rate.tries
  return { secondsPerFailure: Math.round((10 * secondsPerTry * now.tries) / now.hits) / 10 }
}

/** A run has the rates from the time when it was stored. This replaces them by those that its finding has now. */
export function withRates(
  run: LoadedRun,
  { branch, keepsSeed, rate }: Pick<Example, 'branch' | 'keepsSeed' | 'rate'>,
): LoadedRun {
  const { outcome } = run
  if (outcome === undefined || (rate ?? outcome.reproducer) === undefined) return run
  const rates = { hits: 0, tries: 0, ...rate, ...(branch && { branch }), ...(keepsSeed && { keepsSeed }) }
  return { ...run, outcome: { ...outcome, reproducer: { experiments: [], ...outcome.reproducer, ...rates } } }
}

/** The names of the stored runs that findings need: reproducers, recent failures, confirmations, and other failures. */
export function runsOf(findings: readonly Finding[]): string[] {
  return findings.flatMap(({ example, recent = [], confirmation, otherRuns = {} }) => [
    ...[example, ...recent, { ...confirmation }].flatMap(({ run }) => run ?? []),
    ...Object.values(otherRuns),
  ])
}
