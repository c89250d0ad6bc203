/** Repeats the reproducers of earlier campaigns with the options of this one, to learn which bugs are fixed. */
import { basename } from 'node:path'
import { UsageError } from '../../../cluster/base/usage.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { findingNamed } from '../../../results/findings/causes.ts'
import { type CampaignRun, type Example, type Finding, isPlanned } from '../../../results/findings/finding.ts'
import { isSeen, statusOf } from '../../../results/findings/findings.ts'
import { apply, type FindingEvent, type Observer } from '../../../results/findings/life-cycle.ts'
import { isSame } from '../../../results/findings/relation.ts'
import { failsOften, hasRecurred } from '../../../results/findings/reproducers.ts'
import { visible } from '../../../results/format/html.ts'
import { DamagedRunError } from '../../../results/store/load.ts'
import { isFailure, outcomes } from '../../../results/store/outcome.ts'
import { hurryFor } from '../../investigate/stalls.ts'
import { keepingOnlyMisses, lastSeedOf, nowOf, showing, type Tried, tryPlans } from '../../investigate/try-plans.ts'
import { stateOf } from '../../investigate/verify/next.ts'
import {
  type Assignments,
  campaignOptions,
  changesOf,
  currentSystem,
  runnablePlan,
} from '../../investigate/verify/options.ts'
import { type Reproducer, reproducerOfFinding } from '../../investigate/verify/reproducer.ts'
import { failureWithout } from '../../investigate/verify/set-aside.ts'
import { passesText } from '../../investigate/verify/text.ts'
import { provedIn, type Verification, type VerifyOptions, verify } from '../../investigate/verify/verify.ts'
import { withLabel } from '../../planning/inputs/labels.ts'
import { codeFingerprintOf } from '../../run/code-fingerprint.ts'
import type { FinishedRun } from '../../run/parallel/finished-run.ts'
import { asWord } from '../../run/parallel/planned-run.ts'
import type { Results, Task, Turn } from './task.ts'

/** The tries that show an unfixed bug in most campaigns. A simulated run repeats exactly. */
const firstTries = { sim: 1, real: 2 }

/**
 * Retests a finding that the campaign has not seen. Unchanged code cannot have a fix. Its tries measure the rate instead, and
 * a search looks for a plan that fails more often if a proof would be long. A finding that is set aside is only tried without
 * its excluded faults, which proves no fix.
 */
export const retest: Task = {
  name: 'retest',
  doing: 'retesting',
  isDue(finding, { mode }) {
    const { example, outcome } = finding
    // A failure of the setup or the checker is retested only if it is known to recur.
    const mayRecur = outcomes[outcome].exitCode === 1 || hasRecurred(example)
    return statusOf(finding) === 'not seen' && example.mode === mode && example.plan !== undefined && mayRecur
  },
  run: (finding, turn) =>
    withReproducer(finding, turn, async (current) => {
      const { results } = turn
      const { signature } = finding
      const aside = results.setAside(finding)
      if (aside) {
        const failed = await failureWithout(aside, current.reproducer, { ...turn, set: current.set })
        if (failed) addTry(failed, turn)
        return []
      }
      // A failure of the setup can end without an edit.
      const unchanged = outcomes[finding.outcome].exitCode === 1 ? unchangedCode(current, finding) : undefined
      const found: FindingEvent[] = []
      const onExample = (_failed: unknown, example: Example) => found.push({ type: 'reproduced', signature, example })
      const verification = await verified(current, turn, unchanged?.hasSameCode ? { onExample } : undefined)
      const { answer, failure, others, passes, needed, rate } = verification
      if (failure !== undefined) return found
      const by = { campaign: results.name, runs: results.finished, retest: { passes, needed } }
      if (answer === 'fixed' && !unchanged) {
        const proved = provedIn(verification)
        if (others.length > 0) return [fixedBeside(signature, results, proved)]
        return [{ type: 'fixed', signature, by: { ...by, ...proved } }]
      }
      const lacksRate = rate.hits === 0
      return [
        {
          type: 'missed',
          signature,
          by: { ...by, ...unchanged, ...(lacksRate && { lacksRate }) },
        },
      ]
    }),
}

/** Retests a finding that the campaign has seen. If its earlier reproducer passes, the failures come from a second bug. */
export const recheck: Task = {
  name: 'recheck',
  doing: 'retesting',
  isDue(finding, { mode, results }) {
    const earlier = earlierOf(finding, results)
    if (earlier?.example.mode !== mode || !isSeen(finding) || !hasRecurred(earlier.example)) return false
    if (results.setAside(earlier)) return false
    // A failed retest has answered the question already.
    if (results.runs().some((run) => !isPlanned(run) && !run.isFromShrinking && hasOwnCause(run, finding))) return false
    // Real tries are expensive, so a reproducer that rarely fails needs a reason for doubt.
    return mode === 'sim' || failsOften(earlier.example) || !results.runs().some((run) => hasOwnCause(run, finding))
  },
  async run(finding, turn) {
    const { results } = turn
    const earlier = earlierOf(finding, results)
    if (earlier === undefined) return []
    const { signature } = earlier
    const wasGone = statusOf(earlier) === 'gone'
    return withReproducer(earlier, turn, async (current) => {
      // A finding that is back has no reproducer yet, so the search for one keeps half of the time.
      if (!(await isFixed(current, { ...turn, forMs: turn.forMs / (wasGone ? 2 : 1) }))) return []
      turn.print(visible(`the reproducer of ${signature} no longer fails, so this campaign has found another bug`))
      if (wasGone) return [{ type: 'superseded', fixed: earlier }]
      const event = fixedBeside(signature, results)
      const [fixed] = apply([earlier], event)
      const needsName = results.runs().some((run) => hasOwnCause(run, finding))
      return fixed && needsName ? [event, { type: 'superseded', fixed }] : [event]
    })
  },
}

/** Present if the code and the options are those of the reproducer's run or of a later failure, or may be. */
function unchangedCode(
  { reproducer, set }: Current,
  { sightings }: Finding,
): Pick<Observer, 'hasSameCode' | 'hasUnknownCode'> | undefined {
  const { codeFingerprint, mode, plan } = reproducer
  if (Object.keys(changesOf(plan, mode, set)).length > 0) return undefined
  const now = codeFingerprintOf(currentSystem(plan, mode, {}), mode)
  const failed = [codeFingerprint, sightings.findLast(({ hits }) => hits > 0)?.failedCode].flatMap((code) => code ?? [])
  if (now === undefined) return undefined
  if (failed.length === 0) return { hasUnknownCode: true }
  return failed.includes(now) ? { hasSameCode: true } : undefined
}

/** The failures of this campaign no longer count for the fixed finding. */
function fixedBeside(signature: string, { name }: Results, proved: Partial<Observer> = {}): FindingEvent {
  return {
    type: 'fixed',
    signature,
    by: { campaign: `retest in ${name}`, isFromCommand: true, runs: 0, ...proved },
    disowns: name,
  }
}

/** A finding as it was before this campaign, which may have replaced its reproducer since. */
function earlierOf(finding: Finding, results: Results): Finding | undefined {
  const earlier = statusOf(finding) === 'new' ? undefined : findingNamed(results.earlier, finding.signature)
  // A resumed campaign finds its own results among the earlier ones.
  return earlier?.sightings.some(({ campaign }) => campaign === results.name) ? undefined : earlier
}

function hasOwnCause(run: CampaignRun, finding: Finding): boolean {
  return run.failures.some((failure) => isSame(failure, finding))
}

/** The other failures become findings of this campaign. Only a new crash prevents the answer: it may be an assertion that catches this bug. */
async function isFixed(current: Current, turn: Turn): Promise<boolean> {
  const endMs = nowOf(turn.trials) + turn.forMs
  if (await failsAtOnce(current, turn)) return false
  const { isGone, newer, others } = await verified(current, { ...turn, forMs: endMs - nowOf(turn.trials) })
  const isHarmless = (signature: string): boolean =>
    others.some(({ failure }) => failure.signature === signature && ![undefined, 'crash'].includes(failure.layer))
  return isGone && newer.every(isHarmless)
}

/** A reproducer with the definition and the options of this campaign. */
interface Current {
  readonly reproducer: Reproducer
  readonly set: Assignments
}

async function withReproducer(
  finding: Finding,
  { trials, settings, results, print }: Turn,
  test: (current: Current) => Promise<FindingEvent[]>,
): Promise<FindingEvent[]> {
  try {
    const stored = reproducerOfFinding(trials.root, finding)
    if (stored === undefined) return []
    // The definition may have been moved.
    const plan = withLabel({ ...stored.plan, system: { ...stored.plan.system, name: settings.system } }, results.label)
    return await test({ reproducer: { ...stored, plan }, set: campaignOptions(plan, stored.mode, settings) })
  } catch (error) {
    // The file of its workload may have been moved or changed since. That must not end each later campaign.
    if (!(error instanceof UsageError || error instanceof DamagedRunError)) throw error
    print(
      visible(
        `${finding.signature} cannot be retested: ${error instanceof UsageError ? error.usage.given : error.message}`,
      ),
    )
    return []
  }
}

/** The first try with each failure of the system becomes a run of the campaign. */
async function verified(
  { reproducer, set }: Current,
  turn: Turn,
  search?: VerifyOptions['search'],
): Promise<Verification> {
  const { trials, forMs, print, showProgress } = turn
  const verification = await verify(reproducer, {
    trials,
    forMs,
    set,
    search,
    keptCode: { onOldCode: (source) => print(visible(`running the old code ${source}`)) },
    onTry: (_made, evidence) => showProgress(passesText(stateOf(evidence))),
  })
  const { failure, others } = verification
  const remaining = others.flatMap((other) =>
    outcomes[other.failure.outcome].exitCode === 1 ? other.made.finished : [],
  )
  const failed = [...(failure && isFailure(failure.run.outcome) ? [failure] : []), ...remaining]
  for (const each of failed) if (failed.find((first) => isSameTry(first, each)) === each) addTry(each, turn)
  return verification
}

function addTry({ run, ...finished }: FinishedRun, { addRun }: Turn): void {
  const id = `retest ${run.dir === undefined ? lastSeedOf(finished.plan) : basename(run.dir)}`
  addRun({ ...finished, run: { ...run, id, group: asWord(finished.plan.workload.name) } })
}

function isSameTry(a: FinishedRun, b: FinishedRun): boolean {
  return a.outcome === b.outcome
}

/** Unlike `verify`, this stores no try. A failure each night would raise the number of passes that a fix needs. */
async function failsAtOnce({ reproducer, set }: Current, { trials, forMs }: Turn): Promise<boolean> {
  const { finding, mode } = reproducer
  const plans = Array<Plan>(firstTries[mode]).fill(runnablePlan(reproducer.plan, mode, set))
  const isHit = showing(finding)
  const hasFailed = ({ hits }: Tried): boolean => hits.length > 0
  // The campaign has seen this failure, so it need not be proven again.
  const options = { forMs, isHit, isOver: hasFailed, hurry: hurryFor(finding, reproducer) }
  return hasFailed(await tryPlans(plans, keepingOnlyMisses(trials, isHit), options))
}
