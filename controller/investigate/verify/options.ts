/** The options of the system with which a stored plan is tried: its own, those of `--set`, or those of a campaign. */
import type { Options } from '../../../cluster/base/settings.ts'
import { withUpgradeSpecs } from '../../../cluster/base/upgrade.ts'
import type { Mode } from '../../../cluster/interfaces/runtime.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { requireObjects, systemNamed } from '../../planning/inputs/parts.ts'
import { withChanges } from '../../planning/inputs/read-plan.ts'
import { subjectOf } from '../../planning/inputs/subject.ts'
import { usualOptions } from '../../planning/inputs/usual-options.ts'
import { checkedSystem, validPlan } from '../../planning/inputs/validate.ts'

/** Values as typed. `bug` also names the known bug of a built-in system, and an empty one removes it. */
export type Assignments = Readonly<Record<string, unknown>>

/** Returns those assignments that change the plan, as it would store them. Throws a `UsageError` for a wrong one. */
export function changesOf(plan: Plan, mode: Mode, set: Assignments): Options {
  if (Object.keys(set).length === 0) return {}
  const specs = Object.entries(systemNamed(plan.system.name).options)
  const before = { ...Object.fromEntries(specs.map(([name, spec]) => [name, spec.default])), ...valuesOf(plan.system) }
  const after = valuesOf(currentSystem(plan, mode, set))
  return Object.fromEntries(Object.entries(after).filter(([name, value]) => name in set && value !== before[name]))
}

/** The plan for today's definition, which may have gained or lost options. Throws a `UsageError` if it cannot run. */
export function runnablePlan(plan: Plan, mode: Mode, changes: Assignments, file?: string): Plan {
  requireObjects(plan)
  return validPlan({ ...plan, system: currentSystem(plan, mode, changes) }, { mode, file })
}

/** The same for its system alone. */
export function currentSystem(plan: Plan, mode: Mode, set: Assignments): Plan['system'] {
  const specs = withUpgradeSpecs(systemNamed(plan.system.name).options, plan.system.options)
  const options = Object.fromEntries(Object.entries(plan.system.options).filter(([name]) => name in specs))
  const {
    name,
    bug,
    nodes,
    options: systemOptions,
  } = withChanges({ ...plan, system: { ...plan.system, options } }, set).system
  const subject = subjectOf({ system: name, ...(bug !== undefined && { bug }), isSimulated: mode === 'sim' })
  return checkedSystem(subject, { nodes, systemOptions }).stored
}

function valuesOf({ name, options, bug = '' }: Plan['system']): Options {
  return systemNamed(name).bugs === undefined ? options : { ...options, bug }
}

/** The settings of a campaign that its retests follow. */
export interface CampaignSettings {
  readonly system: string
  /** The known bugs of the nodes. */
  readonly bug: string | undefined
  readonly systemOptions?: Assignments | undefined
}

/**
 * The options that a campaign has for a reproducer of an earlier one. A given option comes first. A value that campaigns
 * draw stays, as it is a part of the reproducer. All others return to their defaults.
 */
export function campaignOptions(plan: Plan, mode: Mode, campaign: CampaignSettings): Assignments {
  const { bug } = plan.system
  const usual = usualOptions({ ...plan.system, name: campaign.system }, mode)
  const lacksBug = bug !== undefined && campaign.bug?.split(',').includes(bug) !== true
  return { ...usual, ...campaign.systemOptions, ...(lacksBug && { bug: '' }) }
}
