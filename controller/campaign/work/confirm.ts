/** Tries the findings of a simulation on real processes. A miss proves nothing, so it changes no status or exit code. */

import { existsSync } from 'node:fs'
import { basename } from 'node:path'
import { UsageError } from '../../../cluster/base/usage.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import type { CampaignRun, Confirmation, Finding } from '../../../results/findings/finding.ts'
import { isSeen } from '../../../results/findings/findings.ts'
import { findingOf } from '../../../results/findings/grouping.ts'
import type { FindingEvent } from '../../../results/findings/life-cycle.ts'
import { resolveRunOrFinding } from '../../../results/findings/resolve.ts'
import { labelOf } from '../../../results/findings/signatures.ts'
import type { Wanted } from '../../../results/findings/wanted.ts'
import { DamagedRunError, readWithoutHistory } from '../../../results/store/load.ts'
import { outcomes } from '../../../results/store/outcome.ts'
import { focusedTries } from '../../investigate/shrink/focus.ts'
import { soughtIn } from '../../investigate/shrink/sought.ts'
import { endingAtViolation, showing, tryPlans } from '../../investigate/try-plans.ts'
import { runnablePlan } from '../../investigate/verify/options.ts'
import { withLabel } from '../../planning/inputs/labels.ts'
import { withSeed } from '../../planning/inputs/seed.ts'
import type { FinishedRun } from '../../run/parallel/finished-run.ts'
import type { Part, Task, Turn } from './task.ts'

/** The most tries of one finding in one campaign. */
const mostTries = 12
/** A simulated reproducer is often too short for real timing. The focused plans repeat its faults for up to this time. */
const focusedMs = 15_000

export const confirm: Task = {
  name: 'confirm',
  isDue: (finding, part) => isUnconfirmed(finding, part) && realRunOf(finding, part) === undefined,
  run: async (finding, turn) => confirmed(finding, turn, await tried(finding, turn)),
}

/** A real run of the campaign confirms a finding without any try, also after the tries have missed. */
export const confirmByRun: Task = {
  name: 'confirm by run',
  isDue: (finding, part) => isUnconfirmed(finding, part) && realRunOf(finding, part) !== undefined,
  isInstant: () => true,
  run: async (finding, turn) => confirmed(finding, turn, { tries: 0, ...confirmedBy(realRunOf(finding, turn)) }),
}

/** Whether this campaign has seen a failure of the system that only simulations have shown so far. */
function isUnconfirmed(finding: Finding, { mode, modes }: Part): boolean {
  const { confirmation, example, outcome } = finding
  if (mode !== 'real' || !modes.includes('sim') || !isSeen(finding) || outcomes[outcome].exitCode !== 1) return false
  // Real processes have no budget of work.
  if (outcome === 'runaway') return false
  return confirmation ? !confirmation.isConfirmed : example.mode === 'sim'
}

function realRunOf({ signature }: Finding, { results }: Part): CampaignRun | undefined {
  const findings = results.findings()
  const runs = results
    .runs()
    .filter(({ mode }) => mode === 'real')
    .filter((run) => run.failures.some((failure) => findingOf(failure, findings)?.signature === signature))
  // The limit of the disk may have removed the first ones.
  return runs.find(({ dir }) => dir !== undefined && existsSync(dir)) ?? runs[0]
}

/** The result of this campaign alone. */
type Result = Omit<Confirmation, 'campaign'>

function confirmed({ signature, confirmation }: Finding, { results }: Part, result: Result): FindingEvent[] {
  const tries = (confirmation?.tries ?? 0) + result.tries
  return [{ type: 'confirmed', signature, confirmation: { campaign: results.name, ...result, tries } }]
}

async function tried(finding: Finding, turn: Turn): Promise<Result> {
  let tries = 0
  try {
    const { plans, wanted } = realTriesOf(finding, turn)
    const { hits } = await tryPlans(plans, turn.trials, {
      forMs: turn.forMs,
      isHit: showing(wanted),
      isOver: ({ hits }) => hits.length > 0,
      keepsHit: () => true,
      onTry(finished) {
        tries += Number(isMeaningful(finished))
        turn.emit({ type: 'confirm progressed', tries })
      },
    })
    return { tries, ...confirmedBy(hits[0]?.run) }
  } catch (error) {
    if (error instanceof UsageError) return { tries, isConfirmed: false, problem: error.usage.given }
    if (error instanceof DamagedRunError) return { tries, isConfirmed: false, problem: error.message }
    throw error
  }
}

function confirmedBy(run: CampaignRun | undefined): Omit<Result, 'tries'> {
  return { isConfirmed: run !== undefined, ...(run?.dir !== undefined && { run: basename(run.dir) }) }
}

/** A try that tested nothing is no evidence against the finding. */
function isMeaningful({ run: { outcome } }: FinishedRun): boolean {
  return outcome === 'valid' || outcomes[outcome].exitCode === 1
}

/** Throws a `UsageError` if real processes lack a fault of the reproducer. */
function realTriesOf(
  finding: Finding,
  { trials: { root }, settings: { system } }: Turn,
): { plans: Plan[]; wanted: Wanted } {
  const run = readWithoutHistory(resolveRunOrFinding(root, finding.signature).dir)
  const { world: _world, ...simulated } = run.plan
  // The definition may have been moved.
  const plan = runnablePlan(
    withLabel({ ...simulated, system: { ...simulated.system, name: system } }, labelOf(run.plan)),
    'real',
    {},
  )
  const sought = run.outcome && soughtIn(plan, run.outcome, root, finding)
  const focused = sought ? focusedTries({ ...run, plan }, sought, focusedMs) : []
  const turn = [endingAtViolation(plan), ...focused]
  const before = finding.confirmation?.tries ?? 0
  const plans = Array.from({ length: mostTries }, (_none, at) =>
    withSeed(turn[at % turn.length] ?? plan, `try-${before + at + 1}`),
  )
  return { plans, wanted: sought?.finding ?? finding }
}
