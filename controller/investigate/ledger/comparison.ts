/**
 * Compares the tries before and after an edit, failure by failure.
 *
 * A failure counts as fixed after enough passes in a row. An unfixed one is called fixed in at most 1 of 20 cases:
 *
 * 1. The rate is an estimate, so it is not taken as the truth. The reproducer failed in `hits` of `tries`. If nothing has
 *    changed, earlier and later tries are alike, and the failures may fall on any of them. All of them fall before m later
 *    passes with the chance C(tries, hits) / C(tries + m, hits). This is Fisher's exact test, which needs no true rate.
 * 2. Passes add up over calls, while the fingerprint of the code stays the same. Without one, they count only within their
 *    call. A try that is left out only makes the count longer, and a seed that has failed before is at least as likely to
 *    fail as a new one.
 * 3. Each count is another chance of a lucky streak. The nth one gets the risk 5 % / (n (n + 1)), and these sum to 5 %.
 * 4. A call, search or campaign that saw the failure ran unfixed code. It ends the count, and its tries belong to the rate.
 * 5. The rate includes the other forms of the bug, until one of them occurs again. From then on it has only the named
 *    failure. That is a second test of the same passes, so it gets the risk of the next count. If that leaves no hit,
 *    no number of passes is a proof: a plan that was shrunk to a broken rule may be too short for the named stale read.
 *    If all rates have only other forms, the call also ends the count, so that they can prove a later fix of those forms.
 * 6. A failure that is new since the edit may be the same bug in another form, such as a failed assertion. Leaving out
 *    its tries would leave only the passes, so it prevents the answer, and its call ends the count. `beside.ts` has the
 *    exceptions, in which a failure of another bug accounts for it.
 * 7. The run that found the bug is no part of the rate: it was chosen because it failed. See `assumedRate`.
 * 8. A failing try may take longer than a pass, so a time limit could leave only the passes. An unfinished try that may
 *    have been about to fail therefore ends the count, although it is no failure.
 * 9. The tries of a stall may have been hurried. `../stalls.ts` says which of them count.
 * 10. An edit sets the passes to zero, but is no new count in the sense of 3. Any failure ends a count, so a wrong answer
 *     still needs the first m tries of unfixed code in that count to pass, however many edits lie between them.
 * 11. When a count ends in a failure, its passes of other code belong to the rate too. That code may have had the bug, and
 *     leaving out only passes would overstate the rate.
 * 12. A count begins with its first random draw. A call whose stored run fails before that had no chance of a lucky streak,
 *     so it is no count in the sense of 3. The draws of the next call are independent of that run. The call must have
 *     measured its own rate, though. Otherwise the longer count is the margin for a partial fix that it has missed.
 *
 * An example on real processes, with a reproducer that has failed in 3 of 5 tries:
 *
 *     call   code   tries        passes     why
 *     1      A      9 passes     9 of 10    the first count has the risk 2.5 %, and C(5, 3) / C(15, 3) is 2.2 %
 *     2      B      1 pass       1 of 10    B may have the bug again, and would pass one try in 40 % of cases
 *     3      B      1 failure    0 of 34    the rate is now 4 of 16, and the second count has the risk 0.83 %
 *
 * "Fixed" means that the earlier rate is excluded. A change that only makes a bug much rarer can pass too. If a call has
 * measured such a partial fix, its rate replaces the earlier one. If that call ended after a few tries, they join the earlier
 * rate as in 4, and `mostAfterFewTries` limits the passes that they add. The bound then holds for that joint rate.
 */
import type { Mode } from '../../../cluster/interfaces/runtime.ts'
import type { Rate } from '../../../results/findings/finding.ts'
import type { Layer } from '../../../results/findings/relation.ts'
import { failsAsBefore, newerIn } from './beside.ts'
import { passesNeeded, savedPassesNeeded, simulatedPassesNeeded } from './chance.ts'
import { drawnFrom, hadBug, isDrawn, isFailed, isOfTest, isRarer, isUnfinished, rateOf, triesIn } from './counting.ts'
import type { LedgerEvent } from './events.ts'
import type { Try } from './try.ts'

export interface Question {
  /** The signature of the failure that may be fixed. */
  readonly named: string
  readonly layer?: Layer | undefined
  readonly mode: Mode
  /** The reproducer is a regression test. */
  readonly isFromFile?: boolean | undefined
  /** Campaigns have seen the failure once in so many runs. */
  readonly runsPerFailure: number
  readonly events: readonly LedgerEvent[]
  /** The name of this call among the events. */
  readonly call: string
  /** The fingerprint of the current code. Absent if that code is unknown. */
  readonly codeFingerprint?: string | undefined
}

export interface Comparison extends Question {
  /** The tries among all events. */
  readonly tries: readonly Try[]
  /** The events of the old code, and of each earlier call up to the last one that saw the failure. */
  readonly before: readonly LedgerEvent[]
  /** The events of this call with the current code. Those before an edit are left out, unless the call has had a failure. */
  readonly now: readonly LedgerEvent[]
  /** The open count: the events since the last edit, also those of earlier calls. */
  readonly count: readonly LedgerEvent[]
  /** The events of that count before the edit. Their passes say nothing about the current code. */
  readonly outdated: readonly LedgerEvent[]
  /** The number of that count, from 1. */
  readonly attempt: number
  /** The failures of this call that the unfixed code is not known to have had. */
  readonly newer: readonly string[]
}

/** How far the proof with one reproducer is. */
export interface Standing {
  /** How often it failed before. Without a hit, `needed` rests on `assumedRate`. */
  readonly rate: Rate
  /** The tries of that rate, and its hits. */
  readonly rated: readonly Try[]
  readonly hits: readonly Try[]
  /** The tries in a row that have passed, also in earlier calls, and how many must. */
  readonly passes: number
  readonly needed: number
  /** The current code has another form of the bug, and the named failure has no rate. Passes then prove nothing, see 5. */
  readonly hasOnlyOtherForms: boolean
  /** The tries of a partial fix, if they have raised `needed`. The old code says nothing about their rate. */
  readonly partialFix: Rate | undefined
}

/** A partial fix is measured once it has so many failures, or so many tries. */
export const measured: Rate = { hits: 4, tries: 10 }
/**
 * A failure in fewer tries suggests a rate above 10 %, which so many passes exclude with 95 % confidence. Fisher's test
 * would ask for 238 after 1 of 2, because two tries cannot rule out a rate near zero.
 */
const mostAfterFewTries = 30

export function compare(question: Question): Comparison {
  const { events, call } = question
  const before = events.filter(({ code }) => code === 'old')
  const current = events.filter(({ code }) => code === 'current')
  // Calls may overlap, so they are ordered by their last event.
  const calls = [...Map.groupBy(current.toReversed(), (each) => each.call).values()].reverse()
  let [count, attempt]: [LedgerEvent[], number] = [[], 1]
  for (const own of calls.filter(([first]) => first?.call !== call).map((each) => each.reverse())) {
    const isCounted = count.length > 0 || beginsCount(own)
    const end = endOfCount(own, before, question)
    count.push(...own)
    if (end === undefined) continue
    if (end !== 'proved' && isCounted) attempt += 1 + Number(hasRelated(count))
    if (end === 'failed') before.push(...count)
    count = []
  }
  const own = current.filter((each) => each.call === call)
  const newer = newerIn(own, before, question)
  const all = [...count, ...own]
  const start = all.findLastIndex((each) => !hasSameCode(each, question)) + 1
  const now = own.some(voidsPasses) || newer.length > 0 ? own : all.slice(Math.max(start, count.length))
  const tries = triesIn(events)
  return { ...question, tries, before, now, count: all.slice(start), outdated: all.slice(0, start), attempt, newer }
}

/** How the events of an earlier call end the open count, see 4, 5, 6 and 8. Returns `undefined` if the count goes on. */
function endOfCount(
  own: readonly LedgerEvent[],
  before: readonly LedgerEvent[],
  question: Question,
): 'failed' | 'undecided' | 'proved' | undefined {
  if (own.some(hadBug)) return 'failed'
  if (own.some(isUnfinished) || failsAsBefore(own, before) || newerIn(own, before, question).length > 0)
    return 'undecided'
  return own.some(({ type }) => type === 'proof') ? 'proved' : undefined
}

/** A call that tests a fix begins a count, unless it has failed before its first draw and then measured its rate, see 12. */
function beginsCount(own: readonly LedgerEvent[]): boolean {
  const first = own.find((each) => voidsPasses(each) || isDrawn(each))
  const rate = rateOf(triesIn(own), isFailed, ({ isExact, result }) => !isExact && result !== 'neither')
  const onlyMeasures = first !== undefined && isFailed(first) && !isDrawn(first) && isMeasured(rate)
  return own[0] !== undefined && isOfTest(own[0]) && !onlyMeasures
}

function voidsPasses(event: LedgerEvent): boolean {
  return isFailed(event) || isUnfinished(event)
}

function hasRelated(events: readonly LedgerEvent[]): boolean {
  return triesIn(events).some(({ isRelated }) => isRelated)
}

function isMeasured({ hits, tries }: Rate): boolean {
  return hits >= measured.hits || tries >= measured.tries
}

function hasSameCode(event: LedgerEvent, { call, codeFingerprint }: Question): boolean {
  if (event.type === 'sighting') return false
  return event.codeFingerprint === codeFingerprint && (codeFingerprint !== undefined || event.call === call)
}

/** Whether another form of the bug has occurred in the open count. An edit does not undo that, see 5. */
export function hasOtherForm({ count, outdated }: Comparison): boolean {
  return hasRelated([...outdated, ...count])
}

export function standingOf(comparison: Comparison, reproducer: string): Standing {
  const { attempt, before, count, isFromFile, mode, now } = comparison
  const isNarrowed = hasOtherForm(comparison)
  const servedMs = longestServedMs(comparison.tries)
  const drawn = ratedTries(before, reproducer, mode).filter((each) => !isTooShort(each, servedMs))
  const isHit = (each: Try): boolean => isFailed(each) || (!isNarrowed && each.isRelated === true)
  // A partial fix makes a failure rarer. If the last call that saw it has shown that, the other tries say nothing.
  const last = drawn.findLast((each) => each.code === 'current' && isFailed(each))?.call
  const isLatest = ({ call, code }: Try): boolean => call === last && code === 'current'
  const latest = rateOf(drawn, isHit, isLatest)
  const isLowered = isRarer(
    latest,
    rateOf(drawn, isHit, (each) => !isLatest(each)),
  )
  const rated = isLowered && isMeasured(latest) ? drawn.filter(isLatest) : drawn
  const rate = rateOf(rated, isHit)
  const isSecondTest = isNarrowed && hasRelated(drawn)
  const earlier = rate.hits > 0 ? rate : assumedRate(comparison.runsPerFailure, rate.tries)
  const passesFor = (known: Rate): number =>
    Math.max(
      passesNeeded(known, attempt + Number(isSecondTest)),
      mode === 'sim' ? simulatedPassesNeeded(known, attempt) : 0,
    )
  const inCount = Math.max(passesFor(earlier), isLowered ? Math.min(passesFor(latest), mostAfterFewTries) : 0)
  return {
    rate,
    rated,
    hits: rated.filter(isHit),
    partialFix: isLowered ? latest : undefined,
    passes: now.some(voidsPasses) ? 0 : drawnFrom(count, reproducer).filter(({ result }) => result === 'passed').length,
    needed: isFromFile ? savedPassesNeeded(earlier, mode) : inCount,
    hasOnlyOtherForms: rate.hits === 0 && hasRelated(count),
  }
}

/**
 * The tries that make up the earlier rate. One that was cut short counts as a miss, because leaving it out would overstate
 * the rate. So would a simulated seed that fails a second time.
 */
export function ratedTries(before: readonly LedgerEvent[], reproducer: string, mode: Mode): Try[] {
  const seeds = new Set<string>()
  return drawnFrom(before, reproducer).filter(({ failures, isCutShort, result, seed }) => {
    const isRepeated = mode === 'sim' && seed !== '' && seeds.has(seed) && failures.length > 0
    seeds.add(seed)
    return !isRepeated && (isCutShort || result !== 'neither')
  })
}

/** The longest wait of the tries that did not stall. */
export function longestServedMs(tries: readonly Try[]): number {
  return tries.reduce((most, { result, waitMs = 0 }) => (result === 'passed' ? Math.max(most, waitMs) : most), 0)
}

/** Whether a try has failed only by a wait that another one has passed. */
export function isTooShort({ result, waitMs = Infinity }: Try, servedMs: number): boolean {
  return result === 'failed' && waitMs <= servedMs
}

/** Few runs say little about a bug, as nothing records how many others passed before them. */
const fewestRunsPerFailure = 10

/**
 * Stands in for the rate of a reproducer that has not failed again in `tries`. A campaign saw the bug once in so many runs.
 *
 * A plan with the rate p fails once and then passes m tries with the chance p (1 - p)^m, which is below 1 / (e m). If one
 * of n runs fails, a failed one therefore passes m tries with a chance below n / (e m). A rate of 1 in n needs m = 39 n,
 * which leaves 1 %. For a single run, that holds as 5 % if about one of 50 such runs fails.
 */
export function assumedRate(runsPerFailure: number, tries: number): Rate {
  return { hits: 1, tries: Math.max(fewestRunsPerFailure, Math.ceil(runsPerFailure)) + tries }
}
