/** Turns options and a seed into a plan. Equal options give equal plans on machines that support the same faults. */

import { seededRandom, stratifiedPicker } from '../../../cluster/base/random.ts'
import type { Variations } from '../../../cluster/base/settings.ts'
import { phraseParts, setting, UsageError } from '../../../cluster/base/usage.ts'
import { type OpenSetting, openSettings, type Plan, withPlanning } from '../../../nemesis/plan/plan.ts'
import { nameIn } from '../../../nemesis/registry.ts'
import { longChecks, withoutLongChecks } from '../inputs/fewer-faults.ts'
import type { PlanOptions } from '../inputs/options.ts'
import { repeatCommand } from '../inputs/repeat.ts'
import type { Seed } from '../inputs/seed.ts'
import { parseSeed, seedText } from '../inputs/seed.ts'
import {
  checkWithout,
  isLackOfMachine,
  leftOutOnRequest,
  type Subject,
  simulatesPrograms,
  subjectOf,
} from '../inputs/subject.ts'
import { drawNemesis } from './draw/faults.ts'
import { withFewerChecks, withLivenessChecks, withNeededFollowers } from './draw/liveness-checks.ts'
import { type Draw, drawClients, drawSettings } from './draw/settings.ts'
import { withEndings, withSlowSyncs } from './draw/syncs-and-endings.ts'
import { rangesFor } from './ranges/asked-scenarios.ts'
import type { Ranges } from './ranges/ranges.ts'
import { profiled } from './with-profile.ts'

/** The seeds up to this number prefer three nodes. */
const smallRuns = 10

/** Throws a `UsageError` for invalid options. */
export function planOf(given: PlanOptions): Plan {
  return completePlan(given, new Set())
}

/** The plan, and the command that draws it again. The command leaves out the faults that this machine lacks. */
export function repeatablePlan(given: PlanOptions): { readonly plan: Plan; readonly repeat: string } {
  const lacking = new Set(given.without)
  const plan = completePlan(given, lacking)
  return { plan, repeat: repeatCommand({ ...given, seed: plan.seed, without: [...lacking].sort() }) }
}

/** The whole way from a seed to its plan. */
function drawPlan(subject: Subject, options: PlanOptions): Plan {
  const seed = parseSeed(options.seed)

  // 1. The options give ranges of values, and the profile of the seed narrows them.
  const open = rangesFor(subject, options, seed)
  const { ranges, pick } = seed.isVaried ? profiled(open, seed) : { ranges: open, pick: stratifiedPicker(seed.number) }

  // 2. The seed draws the settings from the ranges, and then the faults or scenarios.
  const text = seedText(seed)
  const random = seededRandom(text)
  const draw: Draw = { seed: text, random, pick, hasChanges: pick('changes', ranges.changes) }
  const settings = drawSettings(smallAtFirst(ranges, seed), draw)
  const world = ranges.drawWorld?.(random, settings.system.nodes)
  let plan = drawNemesis(ranges, draw, { ...settings, ...(world && { world }) })
  if (plan.planning?.hasDrawnFaults) plan = withPlanning(plan, { openSettings: openSettingsOf(options) })
  if (seed.isVaried) plan = drawClients(ranges, plan, pick)

  // 3. Slow syncs, liveness checks and endings may use faults that the profile lacks.
  if (!ranges.isDrill) plan = withSlowSyncs(plan, open, seed)
  plan = withNeededFollowers(withLivenessChecks(plan, open, seed), open)
  if (ranges.isDrill && subject.mode === 'sim') return withoutLongChecks(plan)
  return withEndings(withFewerChecks(plan, open, seed), { ...open, opener: ranges.opener })
}

/** An option of the workload only makes sense with that workload, so it counts as choosing it. */
function openSettingsOf({ clients, nodes, workload, workloadOptions = {} }: PlanOptions): OpenSetting[] {
  const given = { clients, nodes, workload: workload ?? Object.keys(workloadOptions)[0] }
  return openSettings.filter((name) => given[name] === undefined)
}

/** The user waits for the first runs, and three simulated programs take about half the time of five. */
function smallAtFirst(ranges: Ranges, { number }: Seed): Ranges {
  const isEarly = number <= smallRuns && simulatesPrograms(ranges.subject)
  return isEarly && ranges.nodes.includes(3) ? { ...ranges, nodes: [3], rareNodes: [] } : ranges
}

/** Resolves the system for `drawPlan`, and applies the options that no draw depends on. */
function completePlan(given: PlanOptions, lacking: Set<string>): Plan {
  const options = withOneBug({ ...given, seed: seedText(parseSeed(given.seed)) })
  const subject = restricted(subjectOf(options), options.without ?? [], lacking)
  const drawn = namingVary(subject, (each) => drawPlan(each, options))
  const plan = withAudit(
    options.without?.includes(longChecks) ? withoutLongChecks(drawn) : drawn,
    subject,
    options.isAudited,
  )
  return options.worldSeed === undefined ? plan : { ...plan, world: { ...plan.world, seed: options.worldSeed } }
}

/** The subject without these kinds of faults and targets of `hold`. Adds to `lacking` each kind that the planner wants and this machine lacks. */
function restricted(subject: Subject, without: readonly string[], lacking: Set<string>): Subject {
  checkWithout(subject, without)
  const whyNotInjected: Subject['whyNotInjected'] = (fault, cluster) => {
    if (without.includes(nameIn(fault)) || without.includes(fault)) return leftOutOnRequest
    const why = subject.whyNotInjected(fault, cluster)
    if (why !== undefined && isLackOfMachine(fault, (each) => subject.whyNotInjected(each, cluster)))
      lacking.add(nameIn(fault))
    return why
  }
  return { ...subject, whyNotInjected }
}

/** The audit changes nothing else in the plan. */
export function withAudit(plan: Plan, { kind, name }: Subject, isAudited: boolean | undefined): Plan {
  if (isAudited && kind.protocol === undefined) {
    throw new UsageError({
      given: [setting('audit'), ' with ', setting('system', name)],
      expected: 'a system whose definition says protocol: raft',
      type: ['the command without ', setting('audit')],
    })
  }
  return isAudited === undefined ? plan : { ...plan, isAudited }
}

function withOneBug(options: PlanOptions): PlanOptions {
  if (options.bug === undefined || !options.isSimulated) return options
  const bugs = options.bug.split(',')
  for (const bug of bugs) subjectOf({ ...options, bug }) // Reports an unknown one with every seed.
  return { ...options, bug: seededRandom(options.seed).fork('bug').pick(bugs) }
}

/**
 * Returns `draw(subject)`. Values from `vary` pass the same checks as those from the command line, whose errors name a
 * flag. This finds the field of `vary` that caused such an error, by drawing the plan again without each field.
 */
function namingVary<Result>(subject: Subject, draw: (subject: Subject) => Result): Result {
  try {
    return draw(subject)
  } catch (cause) {
    const errorWith = (vary: Variations): string | undefined =>
      errorOf(() => draw({ ...subject, kind: { ...subject.kind, vary } }))
    if (!(cause instanceof UsageError) || errorWith({}) !== undefined) throw cause
    const entries = Object.entries(subject.kind.vary ?? {})
    const without = (field: string): Variations => Object.fromEntries(entries.filter(([name]) => name !== field))
    const [field] = entries.find(([name]) => errorWith(without(name)) !== cause.message) ?? []
    if (field === undefined) throw cause
    const { given, expected } = cause.facts
    const values = phraseParts(given).map((part) => (typeof part === 'string' ? part : String(part.value)))
    throw new UsageError(
      { given: [`the system ${subject.name}: vary.${field} gives `, ...values], expected },
      { cause },
    )
  }
}

function errorOf(draw: () => unknown): string | undefined {
  try {
    draw()
    return undefined
  } catch (error) {
    if (error instanceof UsageError) return error.message
    throw error
  }
}
