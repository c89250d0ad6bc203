/** Turns options and a seed into a plan. Equal options give equal plans on machines that support the same faults. */

import { seededRandom, stratifiedPicker } from '../../../cluster/base/random.ts'
import type { Variations } from '../../../cluster/base/settings.ts'
import { phraseParts, setting, UsageError } from '../../../cluster/base/usage.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { nameIn } from '../../../nemesis/registry.ts'
import { longChecks, withoutLongChecks } from '../inputs/fewer-faults.ts'
import type { PlanOptions } from '../inputs/options.ts'
import { repeatCommand } from '../inputs/repeat.ts'
import type { Seed } from '../inputs/seed.ts'
import { parseSeed, seedText, withVariation } from '../inputs/seed.ts'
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
import type { Ranges } from './ranges/ranges.ts'
import { planOfV1 } from './v1/planner.ts'
import { knownToSeed, profilesOf, rangesFor, versions } from './versions.ts'
import { profiled, profileOf } from './with-profile.ts'

/** Throws a `UsageError` for invalid options. */
export function planOf(given: PlanOptions): Plan {
  return completePlan(given, new Set())
}

/** The plan, and the command that draws it again. The command leaves out the faults that this machine lacks. */
export function repeatablePlan(given: PlanOptions): { readonly plan: Plan; readonly repeat: string } {
  const lacking = new Set(given.without)
  const plan = completePlan(given, lacking)
  return { plan, repeat: repeatCommand({ ...given, without: [...lacking].sort() }) }
}

/** Whether the profile of the seed gives the whole run to a few scenarios. */
export function hasOwnScenarios(given: PlanOptions): boolean {
  const seed = parseSeed(withVariation(given.seed, given.isVaried))
  const profiles = profilesOf(seed)
  if (seed === undefined || profiles === undefined) return false
  const subject = restricted(knownToSeed(subjectOf(withOneBug(given)), given), given.without ?? [], new Set())
  return profileOf(rangesFor(subject, given, seed), seed, profiles).row.scenarios !== undefined
}

/** The whole way from a seed to its plan. */
function drawPlan(subject: Subject, options: PlanOptions): Plan {
  const seed = parseSeed(options.seed)
  if (seed === undefined) return planOfV1(subject, options)

  // 1. The options give ranges of values, and the profile of the seed narrows them.
  const open = rangesFor(subject, options, seed)
  const profiles = profilesOf(seed)
  const { ranges, pick } = profiles
    ? profiled(open, seed, profiles)
    : { ranges: open, pick: stratifiedPicker(seed.number) }

  // 2. The seed draws the settings from the ranges, and then the faults or scenarios.
  const text = seedText(seed)
  const random = seededRandom(text)
  const draw: Draw = { seed: text, version: seed.version, random, pick, hasChanges: pick('changes', ranges.changes) }
  const settings = drawSettings(smallAtFirst(ranges, seed), draw)
  const world = ranges.drawWorld?.(random, settings.system.nodes)
  let plan: Plan = {
    ...settings,
    ...drawNemesis(ranges, draw, settings),
    ...(world && { world }),
    ...(profiles && drawClients(ranges, settings, pick)),
  }

  // 3. Later versions add to the plan. These additions may use faults that the profile lacks.
  const { hasEndings, hasFewerChecks, hasLivenessChecks, hasSlowSyncs, needsFollowers } = versions[seed.version]
  if (hasSlowSyncs && !ranges.isDrill) plan = withSlowSyncs(plan, open, seed)
  if (hasLivenessChecks) plan = withLivenessChecks(plan, open, seed)
  if (needsFollowers) plan = withNeededFollowers(plan, open)
  if (ranges.isDrill && subject.mode === 'sim') return withoutLongChecks(plan)
  if (hasFewerChecks) plan = withFewerChecks(plan, open, seed)
  return hasEndings ? withEndings(plan, { ...open, opener: ranges.opener }) : plan
}

/** The user waits for the first runs, and three simulated programs take about half the time of five. */
function smallAtFirst(ranges: Ranges, { number, version }: Seed): Ranges {
  const isEarly = number <= (versions[version].smallRuns ?? -1) && simulatesPrograms(ranges.subject)
  return isEarly && ranges.nodes.includes(3) ? { ...ranges, nodes: [3], rareNodes: [] } : ranges
}

/** Resolves the system for `drawPlan`, and applies the options that no draw depends on. */
function completePlan(given: PlanOptions, lacking: Set<string>): Plan {
  const options = withOneBug({ ...given, seed: withVariation(given.seed, given.isVaried) })
  const subject = restricted(knownToSeed(subjectOf(options), options), options.without ?? [], lacking)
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
function withAudit(plan: Plan, { kind, name }: Subject, isAudited: boolean | undefined): Plan {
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
