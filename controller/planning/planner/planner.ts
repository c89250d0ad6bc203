/** Turns options and a seed into a plan. Equal options give equal plans on machines that support the same faults. */

import { seededRandom } from '../../../cluster/base/random.ts'
import { setting, UsageError } from '../../../cluster/base/usage.ts'
import type { Runtime } from '../../../cluster/interfaces/runtime.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { nameIn } from '../../../nemesis/registry.ts'
import type { PlanOptions } from '../inputs/options.ts'
import { repeatCommand } from '../inputs/repeat.ts'
import { parseSeed, withVariation } from '../inputs/seed.ts'
import { checkWithout, isLackOfMachine, leftOutOnRequest, type Subject, subjectOf } from '../inputs/subject.ts'
import { emphasisOf } from './emphasize.ts'
import { namingVary } from './vary-errors.ts'
import { drawByVersion, emphasesOf, knownToSeed, rangesFor } from './versions.ts'

/** Throws a `UsageError` for invalid options. */
export function planOf(given: PlanOptions): Plan {
  return drawnPlan(given, new Set())
}

/** The plan, and the command that draws it again. The command leaves out the faults that this machine lacks. */
export function repeatablePlan(given: PlanOptions): { readonly plan: Plan; readonly repeat: string } {
  const lacking = new Set(given.without)
  const plan = drawnPlan(given, lacking)
  return { plan, repeat: repeatCommand({ ...given, without: [...lacking].sort() }) }
}

/** Whether the emphasis of the seed gives the whole run to a few scenarios. */
export function hasOwnScenarios(given: PlanOptions): boolean {
  const seed = parseSeed(withVariation(given.seed, given.isVaried))
  const emphases = emphasesOf(seed)
  if (seed === undefined || emphases === undefined) return false
  const subject = restricted(knownToSeed(subjectOf(withOneBug(given)), given), given.without ?? [], new Set())
  return emphasisOf(rangesFor(subject, given, seed), seed, emphases).row.scenarios !== undefined
}

function drawnPlan(given: PlanOptions, lacking: Set<string>): Plan {
  const options = withOneBug({ ...given, seed: withVariation(given.seed, given.isVaried) })
  const subject = restricted(knownToSeed(subjectOf(options), options), options.without ?? [], lacking)
  const drawn = namingVary(subject, (each) => drawByVersion(each, options))
  const plan = withAudit(drawn, subject, options.isAudited)
  return options.worldSeed === undefined ? plan : { ...plan, world: { ...plan.world, seed: options.worldSeed } }
}

/** The subject without these kinds of faults and targets of `hold`. Adds to `lacking` each kind that the planner wants and this machine lacks. */
function restricted(subject: Subject, without: readonly string[], lacking: Set<string>): Subject {
  checkWithout(subject, without)
  const whyNot: Runtime['whyNot'] = (fault, cluster) => {
    if (without.includes(nameIn(fault)) || without.includes(fault)) return leftOutOnRequest
    const why = subject.runtime.whyNot(fault, cluster)
    if (why !== undefined && isLackOfMachine(fault, (each) => subject.runtime.whyNot(each, cluster)))
      lacking.add(nameIn(fault))
    return why
  }
  return { ...subject, runtime: { whyNot } }
}

/** The audit only watches, so it changes nothing else in the plan. */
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
