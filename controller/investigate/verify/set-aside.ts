/**
 * Sets aside the findings that need a fault which `vary` excludes. Nothing is stored, so such a finding is open again as
 * soon as the definition allows the fault, or its reproducer does without it.
 */

import { join } from 'node:path'
import type { Variations } from '../../../cluster/base/settings.ts'
import { UsageError } from '../../../cluster/base/usage.ts'
import { nodePicks } from '../../../cluster/interfaces/fault.ts'
import { isDefinitionFile } from '../../../cluster/systems/load.ts'
import { historyTimeUs } from '../../../nemesis/plan/liveness-check.ts'
import { type FaultEvidence, faultsOf, type Plan, type PlannedFault, tasksOf } from '../../../nemesis/plan/plan.ts'
import { builtInFaults, nameIn, traitsOf } from '../../../nemesis/registry.ts'
import { failureIdOf } from '../../../results/findings/failures.ts'
import type { Finding } from '../../../results/findings/finding.ts'
import { explainedAt } from '../../../results/headline/moments.ts'
import { DamagedRunError, readWithoutHistory } from '../../../results/store/load.ts'
import { withoutKind } from '../../planning/inputs/fewer-faults.ts'
import { systemNamed } from '../../planning/inputs/parts.ts'
import { relocated } from '../../planning/inputs/relocate.ts'
import { isExcluded } from '../../planning/planner/ranges/candidates.ts'

export interface SetAside {
  /** The excluded faults that took effect before the failure, as `NAME` or `NAME:TARGET`. */
  readonly faults: readonly string[]
}

/** Returns `undefined` unless the finding is set aside. `system` replaces the path of the definition in its plan. */
export function setAside(finding: Finding, root: string, system?: string): SetAside | undefined {
  const { plan: stored } = finding.example
  if (stored === undefined) return undefined
  const plan = system
    ? { ...stored, system: { ...stored.system, name: system } }
    : relocated({ plan: stored }, root).plan
  const vary = varyOf(plan)
  if (vary.faults === undefined && vary.exclude === undefined) return undefined
  const begun = faultsBeforeFailure(finding, root)
  const faults = begun ? excludedAmong(begun, plan) : excludedFaultsOf(plan)
  return faults.length === 0 ? undefined : { faults }
}

/** The plan without the faults that its definition excludes. */
export function withoutExcluded(plan: Plan): Plan {
  const kinds = excludedFaultsOf(plan).map(nameIn)
  const allowed = kinds.reduce(withoutKind, plan)
  const { sweep: _sweep, ...unswept } = allowed
  return kinds.includes('kill') ? unswept : allowed
}

/** The faults that a plan may begin although its definition excludes them. */
export function excludedFaultsOf(plan: Plan): string[] {
  const ofTasks = tasksOf(plan).flatMap((task) => {
    if (task.task === 'bare-restart') return faultOn(task.fault, 'all')
    return 'using' in task && task.using ? faultOn(task.using) : []
  })
  return excludedAmong([...faultsOf(plan), ...ofTasks, ...(plan.sweep ? [faultOn('kill')] : [])], plan)
}

type Fault = Pick<PlannedFault, 'fault' | 'target'>

function faultOn(fault: string, pick = 'these'): Fault {
  return { fault, target: { pick, draw: 0 } }
}

function excludedAmong(faults: readonly Fault[], plan: Plan): string[] {
  const vary = varyOf(plan)
  const excluded = faults.flatMap(({ fault, target: { pick } }) => {
    if (isExcluded(vary, fault)) return fault
    if (vary.faults === undefined) return isExcluded(vary, traitsOf(fault).drawnWith ?? fault) ? fault : []
    const listed = vary.faults.filter((choice) => nameIn(choice) === fault)
    if (listed.length === 0) return fault
    return listed.some((choice) => mayDraw(choice, pick, plan)) ? [] : `${fault}:${pick}`
  })
  return [...new Set(excluded)].sort()
}

/** Scenarios choose their own nodes, so among the targets that name nodes, only `all` is certainly more than a choice allows. */
function mayDraw(choice: string, pick: string, { system }: Plan): boolean {
  const [name = '', chosen] = choice.split(':')
  if (chosen === undefined || chosen === pick || pick === 'these') return true
  if (pick === 'all') return system.nodes === 1
  const isOfNodes = name === 'partition' || nodePicks.some((each) => each === pick)
  return isOfNodes || !Object.hasOwn(builtInFaults[name]?.picks ?? {}, chosen)
}

/** The planner ignores `vary` with a known bug. A definition that cannot be loaded is reported by the first try. */
function varyOf({ system: { bug, name } }: Plan): Variations {
  try {
    return (bug === undefined && isDefinitionFile(name) && systemNamed(name).vary) || {}
  } catch (error) {
    if (error instanceof UsageError) return {}
    throw error
  }
}

/** Returns `undefined` if the run of the reproducer is removed or damaged. */
function faultsBeforeFailure(finding: Finding, root: string): Fault[] | undefined {
  if (finding.example.run === undefined) return undefined
  try {
    const { evidence, outcome, plan } = readWithoutHistory(join(root, finding.example.run))
    const shownUs = explainedAt(outcome, failureIdOf(finding, { outcome, plan }))?.timeUs
    const isBefore = ({ beganUs = 0, effect }: FaultEvidence): boolean =>
      effect !== undefined && beganUs <= (shownUs ?? beganUs)
    const begun = evidence.filter(isBefore).map(({ planned, resolved }) => {
      const hitsAll = planned.target.pick === 'these' && resolved?.nodes.length === plan.system.nodes
      return hitsAll ? faultOn(planned.fault, 'all') : planned
    })
    // The kills of the sweep have no evidence.
    const mainUs = historyTimeUs((outcome?.playedMs ?? plan.durationMs) * 1000, outcome?.examinations)
    return plan.sweep && (shownUs ?? mainUs) >= mainUs ? [...begun, faultOn('kill')] : begun
  } catch (error) {
    if (error instanceof DamagedRunError) return undefined
    throw error
  }
}
