/**
 * Candidates that keep the start of a failed run. Suppose that a store takes its first snapshot after 20 s, and loses
 * data in one of three kills from then on. A loop of kills that lasts 10 s never fails, and the original plan has only one
 * kill after the snapshot. These candidates first let the 20 s pass, and then repeat the kill.
 *
 * A test of the suite plays only once, so it gets the writes or the tests that came before it.
 */
import type { Mode } from '../../../cluster/interfaces/runtime.ts'
import { parseFaultId } from '../../../nemesis/plan/fault-id.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import type { Sought } from '../../../results/findings/wanted.ts'
import { type Candidate, candidatesOf, firstPlanMs } from './focus.ts'
import { changed, type Loop, roundedMs, shifted, throughTest, unrolled, withScenarios } from './loop.ts'
import { type FailedRun, type Play, playsOf } from './plays.ts'

/** Relative to the weight of the best short loop. Both get their turn after one or two short loops have passed. */
const share = 0.62
/** The earlier tests make a long plan, so they come after the tests near the failure. */
const earlierTestsShare = 0.3
/** The suspected scenarios play so often before the list starts over. */
const repeats = 5

/**
 * Adds two forms of the best short loop. One lasts for longer than the failed run did, and one follows that run's faults. A
 * simulation has the tries to find such an event without them.
 */
export function candidatesWithLeadUp(run: FailedRun, sought: Sought, mode: Mode): Candidate[] {
  const all = candidatesOf(run, sought)
  const suspect = all.find(({ isBroad }) => !isBroad)
  if (suspect && run.plan.scenarios?.endsMain)
    return [...all.filter(({ key }) => key !== 'start'), ...afterEarlierTests(run, suspect)]
  if (mode === 'sim') return all
  const failedMs = Math.min(firstPlanMs(run, sought), run.plan.durationMs)
  // A loop that is twice as long as the lead-up has room for it already.
  if (suspect === undefined || 2 * failedMs <= suspect.loop.plan.durationMs) return all
  const { key, loop, weight } = suspect
  const longer = changed(loop, { durationMs: roundedMs(failedMs + loop.plan.durationMs) })
  const earlier = playsOf(run, run.plan).filter(({ fromMs }) => fromMs <= failedMs)
  const start = after(earlier, { failedMs, original: run.plan, loop })
  return [
    ...all.filter((each) => each.key !== 'start'),
    { key: `${key}, longer`, loop: longer, weight: weight * share },
    { key: 'start', loop: start, weight: weight * share, isBroad: true },
  ]
}

/** The suspected test after as many writes as the cluster had taken before it, and after all earlier tests. */
function afterEarlierTests(run: FailedRun, { key, loop, weight }: Candidate): Candidate[] {
  const [test] = loop.plan.scenarios?.list ?? []
  const plays = playsOf(run, run.plan)
  const at = plays.findIndex(({ id }) => id === test?.id)
  const fromMs = plays[at]?.fromMs
  if (test === undefined || fromMs === undefined) return []
  const count = Math.ceil((run.outcome?.counts.ok ?? 0) * Math.min(1, fromMs / run.plan.durationMs))
  const loaded = { ...test, steps: [{ step: 'fill', count: Math.max(1, count), outside: [] } as const, ...test.steps] }
  return [
    { key: `${key}, after writes`, loop: withScenarios(loop, [loaded]), weight: weight * share },
    { key: 'start', loop: { plan: throughTest(run.plan, test.id) }, weight: weight * earlierTestsShare },
  ]
}

/** The loop, preceded by these plays of the original plan. */
function after(
  plays: readonly Play[],
  { failedMs, loop, original }: { failedMs: number; loop: Loop; original: Plan },
): Loop {
  const endMs = roundedMs(Math.max(failedMs, ...plays.map(({ toMs }) => toMs)))
  const tail = unrolled(loop)
  const timed = plays.flatMap((play) => play.faults)
  const faults = [...timed, ...tail.faults.map((fault) => shifted(copyOf(fault, original, 1), endMs))]
  const played = [
    ...plays.flatMap(({ scenario }) => scenario ?? []),
    ...Array.from({ length: repeats }, () => tail.scenarios?.list ?? []).flat(),
  ]
  const list = played.map((each, at) =>
    copyOf(each, original, played.slice(0, at).filter(({ id }) => id === each.id).length),
  )
  const { sweep: _sweep, ...unswept } = original
  return withScenarios(
    changed({ plan: tail.sweep ? original : unswept }, { durationMs: endMs + tail.durationMs, faults }),
    list,
  )
}

/** Gives a fault or scenario an id that the plan does not have. Copy 0 is the part itself. */
function copyOf<Part extends { readonly id: string }>(part: Part, { faults, scenarios }: Plan, copy: number): Part {
  if (copy === 0) return part
  const taken = new Set([...faults, ...(scenarios?.list ?? [])].map(({ id }) => parseFaultId(id).source))
  const { source } = parseFaultId(part.id)
  let name = `${source}r${copy}`
  while (taken.has(name)) name += 'r'
  return { ...part, id: name + part.id.slice(source.length) }
}
