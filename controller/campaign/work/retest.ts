/** Repeats the reproducers of earlier campaigns with the options of this one, to learn which bugs are fixed. */
import { basename } from 'node:path'
import { UsageError } from '../../../cluster/base/usage.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { findingNamed } from '../../../results/findings/causes.ts'
import { type CampaignRun, type Finding, isPlanned } from '../../../results/findings/finding.ts'
import { isSeen, statusOf } from '../../../results/findings/findings.ts'
import { failuresIn, isOwn } from '../../../results/findings/grouping.ts'
import { apply, type FindingEvent } from '../../../results/findings/life-cycle.ts'
import { failsOften, hasRecurred } from '../../../results/findings/reproducers.ts'
import { visible } from '../../../results/report/wording/html.ts'
import { DamagedRunError } from '../../../results/store/load.ts'
import { outcomes } from '../../../results/store/outcome.ts'
import { asWord } from '../../batch/planned-runs.ts'
import { keepingOnlyMisses, nowOf, showing, type Tried, tryPlans } from '../../batch/try-plans.ts'
import { type Assignments, campaignOptions, runnablePlan } from '../../verify/options.ts'
import { type Reproducer, reproducerOfFinding } from '../../verify/reproducer.ts'
import { passesText } from '../../verify/text.ts'
import { type Verification, verify } from '../../verify/verify.ts'
import type { Results, Task, Turn } from './task.ts'

/** The tries that show an unfixed bug in most campaigns. A simulated run repeats exactly. */
const firstTries = { sim: 1, real: 2 }

/** Retests a finding that the campaign has not seen. */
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
      const { answer, failure, passes, needed } = await verified(current, turn)
      if (failure !== undefined) return []
      const by = { campaign: turn.results.name, runs: turn.results.finished, retest: { passes, needed } }
      return [{ type: answer === 'fixed' ? 'fixed' : 'missed', signature: finding.signature, by }]
    }),
}

/** Retests a finding that the campaign has seen. If its earlier reproducer passes, the failures come from a second bug. */
export const recheck: Task = {
  name: 'recheck',
  doing: 'retesting',
  isDue(finding, { mode, results }) {
    const earlier = earlierOf(finding, results)
    if (earlier?.example.mode !== mode || !isSeen(finding) || !hasRecurred(earlier.example)) return false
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
      const by = { campaign: `retest in ${results.name}`, isFromCommand: true, runs: 0 }
      const event: FindingEvent = { type: 'fixed', signature, by, disowns: results.name }
      const [fixed] = apply([earlier], event)
      const needsName = results.runs().some((run) => hasOwnCause(run, finding))
      return fixed && needsName ? [event, { type: 'superseded', fixed }] : [event]
    })
  },
}

/** A finding as it was before this campaign, which may have replaced its reproducer since. */
function earlierOf(finding: Finding, results: Results): Finding | undefined {
  const earlier = statusOf(finding) === 'new' ? undefined : findingNamed(results.earlier, finding.signature)
  // A resumed campaign finds its own results among the earlier ones.
  return earlier?.sightings.some(({ campaign }) => campaign === results.name) ? undefined : earlier
}

function hasOwnCause(run: CampaignRun, finding: Finding): boolean {
  return failuresIn(run).some((failure) => isOwn(failure, finding))
}

/**
 * The other findings of this campaign do not block the proof, and that includes one that the first tries discover. A new
 * crash does, because it may be an assertion that catches this bug.
 */
async function isFixed(current: Current, turn: Turn): Promise<boolean> {
  const { reproducer } = current
  const endMs = nowOf(turn.trials) + turn.forMs
  if (await failsAtOnce(current, turn)) return false
  const proof = (): Promise<Verification> => {
    const beside = turn.results.findings().filter((other) => isSeen(other) && other.outcome !== 'node-crash')
    const older = [...(reproducer.older ?? []), ...beside]
    const forMs = endMs - nowOf(turn.trials)
    return verified({ ...current, reproducer: { ...reproducer, older } }, { ...turn, forMs })
  }
  const first = await proof()
  const hasFoundOther = first.newFailure !== undefined && first.newFailure.run.outcome !== 'node-crash'
  return (hasFoundOther ? await proof() : first).answer === 'fixed'
}

/** A reproducer with the definition and the options of this campaign. */
interface Current {
  readonly reproducer: Reproducer
  readonly set: Assignments
}

async function withReproducer(
  finding: Finding,
  { trials, settings, print }: Turn,
  test: (current: Current) => Promise<FindingEvent[]>,
): Promise<FindingEvent[]> {
  try {
    const stored = reproducerOfFinding(trials.root, finding)
    if (stored === undefined) return []
    // The definition may have been moved.
    const plan = { ...stored.plan, system: { ...stored.plan.system, name: settings.system } }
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

/** A try that shows the finding becomes a run of the campaign. */
async function verified(
  { reproducer, set }: Current,
  { trials, forMs, showProgress, addRun }: Turn,
): Promise<Verification> {
  const verification = await verify(reproducer, {
    trials,
    forMs,
    set,
    onTry: (_tried, standing) => showProgress(passesText(standing)),
  })
  const { failure } = verification
  if (failure !== undefined) {
    const id = `retest ${basename(failure.run.dir ?? '')}`
    addRun({ ...failure, run: { ...failure.run, id, group: asWord(failure.plan.workload.name) } })
  }
  return verification
}

/** Unlike `verify`, this stores no try. A failure each night would raise the number of passes that a fix needs. */
async function failsAtOnce({ reproducer, set }: Current, { trials, forMs }: Turn): Promise<boolean> {
  const { finding, mode } = reproducer
  const plans = Array<Plan>(firstTries[mode]).fill(runnablePlan(reproducer.plan, mode, set))
  const isHit = showing(finding)
  const hasFailed = ({ hits }: Tried): boolean => hits.length > 0
  return hasFailed(await tryPlans(plans, keepingOnlyMisses(trials, isHit), { forMs, isHit, isOver: hasFailed }))
}
