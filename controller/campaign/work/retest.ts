/** Repeats the reproducers of earlier campaigns with the options of this one, to learn which bugs are fixed. */
import { basename } from 'node:path'
import { UsageError } from '../../../cluster/base/usage.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { findingNamed } from '../../../results/findings/causes.ts'
import { type CampaignRun, type Finding, isPlanned } from '../../../results/findings/finding.ts'
import { isSeen, statusOf } from '../../../results/findings/findings.ts'
import { apply, type FindingEvent } from '../../../results/findings/life-cycle.ts'
import { isSame } from '../../../results/findings/relation.ts'
import { failsOften, hasRecurred } from '../../../results/findings/reproducers.ts'
import { DamagedRunError } from '../../../results/store/load.ts'
import { isFailure, outcomes } from '../../../results/store/outcome.ts'
import { lastSeedOf } from '../../investigate/try-plans.ts'
import { type Assignments, campaignOptions } from '../../investigate/verify/options.ts'
import { failedCodesOf, type Reproducer, reproducerOfFinding } from '../../investigate/verify/reproducer.ts'
import { confirmedIn, passesAgain, verify } from '../../investigate/verify/verify.ts'
import { withLabel } from '../../planning/inputs/labels.ts'
import { asWord } from '../../run/parallel/planned-run.ts'
import type { Results, Task, Turn } from './task.ts'

/** Verifies a finding that the campaign has not seen. The campaign's own runs take the place of nearby plans. */
export const retest: Task = {
  name: 'retest',
  isDue(finding, { mode, results }) {
    const { example, outcome } = finding
    // A failure of the setup or the checker is retested only if it is known to recur.
    const mayRecur = outcomes[outcome].exitCode === 1 || hasRecurred(example)
    return statusOf(finding) === 'not seen' && example.mode === mode && mayRecur && !results.setAside(finding)
  },
  run: (finding, turn) =>
    withReproducer(finding, turn, async (reproducer, set) => {
      const { addRun, emit, forMs, results, trials } = turn
      const verification = await verify(reproducer, {
        trials,
        forMs,
        set,
        nearby: 0,
        onOldCode: (source) => emit({ type: 'old code began', source }),
        onTry: (_made, progress) => emit({ type: 'retest progressed', progress }),
      })
      const { answer, failure, isUnchanged, needed, others, passes, rate } = verification
      const tries = [...others.values()].flatMap(({ finished }) =>
        finished.outcome === failure?.outcome ? [] : finished,
      )
      for (const { run, ...finished } of new Set([failure ?? [], tries].flat())) {
        const id = `retest ${run.dir === undefined ? lastSeedOf(finished.plan) : basename(run.dir)}`
        if (isFailure(run.outcome))
          addRun({ ...finished, run: { ...run, id, group: asWord(finished.plan.workload.name) } })
      }
      if (failure) return []
      const { signature } = finding
      const by = { campaign: results.name, runs: results.finished, retest: { passes, needed } }
      const confirmed = confirmedIn(verification)
      // Only the user knows whether this code differs from one without a fingerprint.
      const hasUnknownCode = 'provedCode' in confirmed && failedCodesOf(reproducer)?.length === 0
      if (answer === 'fixed' && !hasUnknownCode) return [{ type: 'fixed', signature, by: { ...by, ...confirmed } }]
      const code = isUnchanged ? { hasSameCode: isUnchanged } : hasUnknownCode && { hasUnknownCode }
      return [{ type: 'missed', signature, by: { ...by, ...code, ...(rate.hits === 0 && { lacksRate: true }) } }]
    }),
}

/** Retests a finding that the campaign has seen. If its earlier reproducer passes, the failures come from a second bug. */
export const recheck: Task = {
  name: 'recheck',
  isDue(finding, { mode, results }) {
    const earlier = earlierOf(finding, results)
    if (earlier?.example.mode !== mode || !isSeen(finding) || !failsOften(earlier.example)) return false
    // A failed retest has answered the question already.
    const isRetest = (run: CampaignRun): boolean => !isPlanned(run) && !run.isFromShrinking
    return !results.setAside(earlier) && !runsWith(finding, results).some(isRetest)
  },
  async run(finding, turn) {
    const { emit, forMs, results, trials } = turn
    const earlier = earlierOf(finding, results)
    if (earlier === undefined) return []
    const { signature } = earlier
    const wasGone = statusOf(earlier) === 'gone'
    return withReproducer(earlier, turn, async (reproducer, set) => {
      // A finding that is back has no reproducer yet, so the search for one keeps half of the time.
      if (!(await passesAgain(reproducer, { trials, set, forMs: forMs / (wasGone ? 2 : 1) }))) return []
      emit({ type: 'reproducer passed', signature })
      if (wasGone) return [{ type: 'superseded', fixed: earlier }]
      const by = { campaign: `retest in ${results.name}`, isFromCommand: true, runs: 0 }
      const event: FindingEvent = { type: 'fixed', signature, by, disowns: results.name }
      const [fixed] = apply([earlier], event)
      return fixed && runsWith(finding, results).length > 0 ? [event, { type: 'superseded', fixed }] : [event]
    })
  },
}

/** A finding as it was before this campaign, which may have replaced its reproducer since. */
function earlierOf(finding: Finding, results: Results): Finding | undefined {
  const earlier = statusOf(finding) === 'new' ? undefined : findingNamed(results.earlier, finding.signature)
  // A resumed campaign finds its own results among the earlier ones.
  return earlier?.sightings.some(({ campaign }) => campaign === results.name) ? undefined : earlier
}

function runsWith(finding: Finding, results: Results): CampaignRun[] {
  return results.runs().filter((run) => run.failures.some((failure) => isSame(failure, finding)))
}

/** Gives `test` the reproducer with the definition of this campaign, and the campaign's options for it. */
async function withReproducer(
  finding: Finding,
  { trials, settings, results, emit }: Turn,
  test: (reproducer: Reproducer, set: Assignments) => Promise<FindingEvent[]>,
): Promise<FindingEvent[]> {
  try {
    const stored = reproducerOfFinding(trials.root, finding)
    if (stored === undefined) return []
    // The definition may have been moved.
    const here = (plan: Plan): Plan =>
      withLabel({ ...plan, system: { ...plan.system, name: settings.system } }, results.label)
    // A whole real run may not fit into the time of a retest.
    const otherPlans = stored.mode === 'sim' ? (stored.otherPlans ?? []).map(here) : []
    const plan = here(stored.plan)
    return await test({ ...stored, plan, otherPlans }, campaignOptions(plan, stored.mode, settings))
  } catch (error) {
    // The file of its workload may have been moved or changed since. That must not end each later campaign.
    if (!(error instanceof UsageError || error instanceof DamagedRunError)) throw error
    const why = error instanceof UsageError ? error.usage.given : error.message
    emit({ type: 'retest refused', signature: finding.signature, why })
    return []
  }
}
