/** Repeats the reproducers of earlier campaigns with the options of this one, to learn which bugs are fixed. */
import { basename } from 'node:path'
import { UsageError } from '../../../cluster/base/usage.ts'
import type { Finding } from '../../../results/findings/finding.ts'
import { statusOf } from '../../../results/findings/findings.ts'
import { failuresIn, isOwn } from '../../../results/findings/grouping.ts'
import type { FindingEvent } from '../../../results/findings/life-cycle.ts'
import { hasRecurred } from '../../../results/findings/reproducers.ts'
import { visible } from '../../../results/report/html.ts'
import { DamagedRunError } from '../../../results/store/load.ts'
import { outcomes } from '../../../results/store/outcome.ts'
import { asWord } from '../../batch/planned-runs.ts'
import { nowOf, showing, tryPlans } from '../../batch/try-plans.ts'
import { type Assignments, campaignOptions, runnablePlan } from '../../verify/options.ts'
import { type Reproducer, reproducerOfFinding } from '../../verify/reproducer.ts'
import { passesText } from '../../verify/text.ts'
import { type Verification, verify } from '../../verify/verify.ts'
import type { Task, Turn } from './task.ts'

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

/**
 * Retests a finding that the campaign has seen. If its reproducer is fixed, the failures come from a second bug, which the
 * first one has hidden. Real tries are expensive, so they are made only if no run has the finding's own cause.
 */
export const recheck: Task = {
  name: 'recheck',
  doing: 'retesting',
  isDue(finding, { mode, results }) {
    const { example, sightings } = finding
    if (statusOf(finding) !== 'known' || example.mode !== mode || !hasRecurred(example)) return false
    const isFromEarlier = results.earlier.some((each) => each.example.run === example.run)
    const hasOwnCause = (): boolean =>
      results.runs().some((run) => failuresIn(run).some((each) => isOwn(each, finding)))
    return isFromEarlier && (mode === 'sim' || (sightings.at(-1)?.joined !== undefined && !hasOwnCause()))
  },
  run: (finding, turn) =>
    withReproducer(finding, turn, async (current) => {
      const { signature, sightings } = finding
      const endMs = nowOf(turn.trials) + turn.forMs
      if (turn.mode === 'sim' && (await repeatsExactly(current, turn))) return []
      // The sighting of this campaign is in question, so it must not start the count of passes again.
      const wanted = { ...current.reproducer.finding, sightings: sightings.slice(0, -1) }
      const before = { ...current, reproducer: { ...current.reproducer, finding: wanted } }
      const { answer } = await verified(before, { ...turn, forMs: endMs - nowOf(turn.trials) })
      if (answer !== 'fixed') return []
      turn.print(visible(`the reproducer of ${signature} no longer fails, so this campaign has found another bug`))
      const { name } = turn.results
      return [
        {
          type: 'fixed',
          signature,
          by: { campaign: `retest in ${name}`, isFromCommand: true, runs: 0 },
          disowns: name,
        },
      ]
    }),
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
async function repeatsExactly({ reproducer, set }: Current, { trials, forMs }: Turn): Promise<boolean> {
  const plan = runnablePlan(reproducer.plan, 'sim', set)
  return (await tryPlans([plan], trials, { forMs, isHit: showing(reproducer.finding) })).hits.length > 0
}
