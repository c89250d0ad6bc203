/** Looks for a reproducer that needs fewer passes: first that of the finding, and then by a search with today's code. */
import { join } from 'node:path'
import type { Plan } from '../../nemesis/plan/plan.ts'
import { findingNamed } from '../../results/findings/causes.ts'
import type { RunFailure } from '../../results/findings/failures.ts'
import type { Example } from '../../results/findings/finding.ts'
import { failsOften, hasRecurred } from '../../results/findings/reproducers.ts'
import { readFindings } from '../../results/findings/store.ts'
import type { Sought } from '../../results/findings/wanted.ts'
import type { RunWithoutHistory } from '../../results/store/run.ts'
import { readWithoutHistory } from '../../results/store/store.ts'
import type { FinishedRun } from '../batch/finished-run.ts'
import { nowOf, showing, tryPlans, withSeed } from '../batch/try-plans.ts'
import { systemNamed } from '../plan/parts.ts'
import { realExample, simulatedExample, soughtIn } from '../shrink/example.ts'
import { focusedPlans } from '../shrink/focus.ts'
import type { Search } from '../shrink/shrink.ts'
import type { OldCodeOptions } from '../simulate/old-code.ts'
import { runnablePlan } from './options.ts'
import { type Reproducer, reproducerOfFinding, reproducerOfRun, runOf } from './reproducer.ts'

export interface Better {
  /** Absent if no reproducer with a measured rate was found. */
  readonly reproducer?: Reproducer
  /** A try that showed the bug with today's code, and the reproducer's own options. */
  readonly hit?: FinishedRun
}

export interface BetterSearch extends Search, OldCodeOptions {
  /** A try that is known to fail with the reproducer's own options. */
  readonly hit: FinishedRun | undefined
  /** Receives the result of a search, so that the finding can keep it. */
  readonly onExample: (failed: { finished: FinishedRun; failure: RunFailure }, example: Example) => void
}

/** Fixed code passes all plans, so only the most promising ones are tried. */
const mostPlans = 20

export async function betterThan(reproducer: Reproducer, search: BetterSearch): Promise<Better> {
  const { finding, mode } = reproducer
  const { trials } = search
  const endMs = nowOf(trials) + search.forMs
  const run = runOf(reproducer)
  const sought = run?.outcome && soughtIn(run.plan, run.outcome, trials.root, finding)
  if (run === undefined || sought === undefined) return {}
  const stored = ofFinding(reproducer, run, trials.root)
  if (stored) return { reproducer: stored }

  const hit = search.hit ?? (await failingTry({ ...run, plan: runnablePlan(run.plan, mode, {}) }, sought, search))
  if (hit === undefined) return {}
  const left = { ...search, forMs: endMs - nowOf(trials) }
  const example = await (hit.run.dir === undefined
    ? simulatedExample({ plan: hit.plan, repeat: undefined }, sought, left)
    : realExample(readWithoutHistory(hit.run.dir), sought, left))
  if (example?.run === undefined || !hasRecurred(example)) return { hit }
  search.onExample({ finished: hit, failure: sought.failure }, example)
  const found = reproducerOfRun(trials.root, readWithoutHistory(join(trials.root, example.run)), finding)
  return { hit, reproducer: { ...found, finding } }
}

/** The reproducer that the finding got after this run. An earlier one may show a bug that was fixed before the run. */
function ofFinding({ finding, plan }: Reproducer, run: RunWithoutHistory, root: string): Reproducer | undefined {
  const stored = findingNamed(readFindings(root), finding.signature)
  const other = stored && (stored.example.run ?? '') > run.name ? reproducerOfFinding(root, stored) : undefined
  return other && failsOften(other) && isSameProgram(plan, other.plan) ? other : undefined
}

/** Options that campaigns do not draw may choose the program under test. */
function isSameProgram({ system }: Plan, { system: other }: Plan): boolean {
  const { isBlackBox, vary } = systemNamed(system.name)
  const chosen = Object.keys(system.options).filter((name) => isBlackBox && vary?.options?.[name] === undefined)
  const isSame = (name: string): boolean => system.options[name] === other.options[name]
  return system.name === other.name && system.bug === other.bug && chosen.every(isSame)
}

async function failingTry(run: RunWithoutHistory, sought: Sought, search: Search): Promise<FinishedRun | undefined> {
  const focused = focusedPlans(run, sought).map((plan, at) => withSeed(plan, `focused-${at + 1}`))
  const { hits } = await tryPlans([run.plan, ...focused.slice(0, mostPlans)], search.trials, {
    forMs: search.forMs / 2,
    isHit: showing(sought.finding),
    isOver: (tried) => tried.hits.length > 0,
    keepsHit: () => true,
  })
  return hits[0]
}
