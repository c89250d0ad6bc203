/** Derives two things from the tries of a reproducer: how often the unfixed code failed, and the passes of the current code. */
import type { Mode } from '../../../cluster/interfaces/runtime.ts'
import type { Kind } from '../../../results/findings/failures.ts'
import type { Rate } from '../../../results/findings/finding.ts'
import { failureNamed } from '../../../results/findings/signatures.ts'
import { outcomes } from '../../../results/store/outcome.ts'
import { passesNeeded, passesWithoutRate, savedPassesNeeded, simulatedPassesNeeded } from './chance.ts'
import type { RatedPlan } from './rated-plan.ts'
import { isFailed, isHit, type Try } from './try.ts'

/** The code and the options of a try. Unknown code is the same only within one command. */
export type Version = Pick<Try, 'call' | 'code' | 'codeFingerprint' | 'set'>

/** Whether a failure with this signature may occur in a pass, as that of a known issue may. */
export type IsTolerated = (signature: string) => boolean

export interface TryCounts {
  /** How often the unfixed code failed. */
  readonly rate: Rate
  /** The tries of the current version since its last failure of any kind, also those of earlier commands. */
  readonly count: readonly Try[]
  /** The passes of the reproducer among them, and how many it needs. */
  readonly passes: number
  readonly needed: number
  /** From 1. Each earlier command whose count has ended in a failure adds one. */
  readonly attempt: number
}

export function countsOf(
  reproducer: RatedPlan,
  tries: readonly Try[],
  { current, isTolerated }: { readonly current: Version; readonly isTolerated: IsTolerated },
): TryCounts {
  const { finding, isFromFile, mode } = reproducer
  // A failing try may take longer than a pass, so a time limit could otherwise leave only the passes.
  const isBroken = (tried: Try): boolean =>
    isFailed(tried) || tried.isUnfinished === true || otherFailuresIn(tried, isTolerated).length > 0
  const own = tries.filter((each) => isOfVersion(each, current) && each.lastSeenIn === lastCampaignOf(reproducer))
  // The tries that ran beside a failed one may have ended after it.
  const last = own.findLast((each) => isBroken(each) || each.isProof)
  const count = own.slice(own.findLastIndex(({ call }) => call === last?.call) + 1)
  const passed = count.filter(({ isExact, purpose, result }) => purpose === 'test' && !isExact && result === 'passed')

  // A known issue may have caused the other forms in the rate, so only the named failure counts beside it.
  const isBesideIssue = count.some(({ failures, result }) => result === 'passed' && failures.length > 0)
  const isNamed = ({ failures }: Try): boolean =>
    failures.some(({ isSymptom, signature }) => signature === finding.signature && !isSymptom)
  const rate = rateOf(ratedTries(tries, mode), isBesideIssue ? isNamed : isHit)

  // Passes of the code in the reproducer's own run can never give `fixed`, so they are no attempt.
  const isEdited = ({ codeFingerprint, set }: Try): boolean =>
    set !== undefined || codeFingerprint === undefined || codeFingerprint !== reproducer.codeFingerprint
  const tests = tries.filter((each) => each.purpose === 'test' && isEdited(each))
  const calls = [...Map.groupBy(tests, ({ call }) => call).values()]
  const attempt = 1 + calls.filter((all) => all.some(isBroken) && all.some(({ isExact }) => !isExact)).length

  const byRate = rate.hits === 0 ? Infinity : (mode === 'sim' ? simulatedPassesNeeded : passesNeeded)(rate, attempt)
  const bySearch = passesWithoutRate(runsPerFailure(reproducer) + rate.tries, attempt)
  const needed = isFromFile && rate.hits > 0 ? savedPassesNeeded(rate, mode) : Math.min(byRate, bySearch)
  return { rate, count, passes: passed.length, needed, attempt }
}

/** The failures of the store that prevent a pass. A try that has failed has the named one among them. */
export function otherFailuresIn({ failures }: Pick<Try, 'failures'>, isTolerated: IsTolerated): Kind[] {
  const isOfStore = (kind: Kind): boolean => outcomes[failureNamed(kind).outcome].exitCode === 1
  return failures.filter((kind) => !kind.isSymptom && isOfStore(kind) && !isTolerated(kind.signature))
}

/**
 * The random draws with code that had the bug. A try of a fix joins them if its version fails later.
 *
 * A replay joins them if its version has failed, or if any version fails later. Suppose that a user replays once after
 * each of ten idle edits, and only the last replay fails. Without the nine misses, the rate would be 1 of 1.
 */
export function unfixedTries(tries: readonly Try[]): Try[] {
  const lastFailures = new Map(tries.flatMap((each, at) => (isFailed(each) ? [[keyOf(each), at] as const] : [])))
  const lastFailure = tries.findLastIndex(isFailed)
  return tries.filter((each, at) => {
    const failedAt = lastFailures.get(keyOf(each)) ?? -1
    const failsLater = at <= failedAt || tries[failedAt]?.call === each.call
    const hadBug = each.purpose === 'measure' ? failedAt >= 0 || at < lastFailure : failsLater
    return !each.isExact && (each.code === 'old' || each.purpose === 'rate' || hadBug)
  })
}

/**
 * The tries that make the rate. Some rules keep it from being too high:
 *
 * - A try that was cut short is a miss, and a simulated seed that fails twice is one hit.
 * - A hurried stall is left out once another try was served after a longer wait. See `../stalls.ts`.
 * - A partial fix makes a failure rarer. So the last version that has failed counts alone, if its rate is lower.
 */
export function ratedTries(tries: readonly Try[], mode: Mode): Try[] {
  const servedMs = longestServedMs(tries)
  const seeds = new Set<string>()
  const all = unfixedTries(tries).filter((each) => {
    const { isCutShort, result, seed, waitMs = Infinity } = each
    const isRepeated = mode === 'sim' && seed !== '' && seeds.has(seed) && isHit(each)
    seeds.add(seed)
    return !isRepeated && !(isFailed(each) && waitMs <= servedMs) && (isCutShort || result !== 'neither')
  })
  const last = all.findLast((each) => each.code === 'current' && isFailed(each))
  const latest = last ? all.filter((each) => isOfVersion(each, last)) : all
  const shareOf = (some: readonly Try[]): number => rateOf(some).hits / some.length
  return shareOf(latest) < shareOf(all) ? latest : all
}

export function rateOf(tries: readonly Try[], counts: (tried: Try) => boolean = isHit): Rate {
  return { hits: tries.filter(counts).length, tries: tries.length }
}

export function isOfVersion(tried: Try, version: Version): boolean {
  return keyOf(tried) === keyOf(version)
}

/** The longest wait of the tries that did not stall. */
export function longestServedMs(tries: readonly Try[]): number {
  return tries.reduce((most, { result, waitMs = 0 }) => (result === 'passed' ? Math.max(most, waitMs) : most), 0)
}

/** A campaign that sees the finding has run unfixed code, so the passes from before it do not count. */
export function lastCampaignOf({ finding }: RatedPlan): string | undefined {
  return finding.sightings.findLast(({ hits }) => hits > 0)?.campaign
}

function keyOf({ call, code, codeFingerprint = call, set = {} }: Version): string {
  return JSON.stringify([code, codeFingerprint, Object.entries(set).sort()])
}

/** Searches have seen the failure once in so many runs. A plan that is repeated because it failed says nothing about that. */
function runsPerFailure({ finding }: RatedPlan): number {
  const seen = finding.sightings.filter(({ hits, isFromReruns }) => hits > 0 && !isFromReruns)
  const sum = (field: 'hits' | 'runs'): number => seen.reduce((total, each) => total + each[field], 0)
  return Math.max(1, sum('runs') / Math.max(1, sum('hits')))
}
