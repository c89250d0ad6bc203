/**
 * The workloads and faults that campaigns draw if no flag names them: all that the system supports, except for those that
 * its `vary` leaves out. The defaults of a single run are no limit.
 */

import type { RunSettings, Variations } from '../../../../cluster/base/settings.ts'
import { UsageError } from '../../../../cluster/base/usage.ts'
import { controlsOf } from '../../../../cluster/interfaces/fault.ts'
import { isDefinitionFile } from '../../../../cluster/systems/load.ts'
import { builtInFaults, nameIn } from '../../../../nemesis/registry.ts'
import { allows } from '../../../../nemesis/scenarios/script.ts'
import type { Workload } from '../../../../workloads/definition/workload.ts'
import { additionalWorkloadsFor, workloadsFor } from '../../../../workloads/index.ts'
import { defaults, type PlanOptions } from '../../inputs/options.ts'
import { type SystemPart, usualWorkloads, workloadFor, workloadsWithOptions } from '../../inputs/parts.ts'
import type { Subject } from '../../inputs/subject.ts'

/** What the bug or the definition says about the settings of varied runs. */
export interface Limits {
  readonly preset: RunSettings
  readonly vary: Variations
}

/** A name that is listed twice is twice as likely. */
export interface Candidates {
  readonly usual: readonly string[]
  /** Drawn in fewer runs. */
  readonly rare: readonly string[]
}

/** The faults of a campaign for a third-party system. A correct store has to survive each of them. */
const campaignFaults = [...defaults.faults, 'power', 'weather:slow', 'weather:crawling', 'disk:slow', 'crash-point']

/** A run with this fault loads a library into the program, so most runs do without it. */
const rareFaults = ['clock']

/** An operation such as `add` may mean a set or a counter. Workloads that use one run only as the default, or if listed. */
const basicWorkloads = ['register', 'append', 'transactions', 'queue']
const unambiguousWorkloads = [...basicWorkloads, 'bank', 'lock', 'unique-ids', 'log', 'watch', 'txn-rw-register']

/**
 * Whether the defaults are all that a campaign draws. A bug names what exposes it. A cluster that already runs belongs to
 * its operator, so it gets only the faults and workloads that its definition asks for.
 */
export function keepsToDefaults({ bug, kind }: Subject): boolean {
  return bug !== undefined || kind.runtimes.real?.startsNodes === false
}

export function isExcluded({ exclude = {} }: Variations, choice: string): boolean {
  return Object.hasOwn(exclude, nameIn(choice))
}

/** The faults that one more field of the user's definition would enable, each with that field. */
export function fieldsToAdd({ kind, known, name }: Subject, nodes: number): Readonly<Record<string, string>> {
  const isOpen = (fault: string): boolean =>
    known[fault] === builtInFaults[fault] &&
    nodes >= (known[fault]?.minNodes ?? 1) &&
    !isExcluded(kind.vary ?? {}, fault)
  const lacking = isDefinitionFile(name) ? (kind.lackingFields ?? {}) : {}
  const fields = Object.values(builtInFaults).flatMap((fault) =>
    controlsOf(fault).flatMap((control) =>
      lacking[control] && isOpen(fault.name) ? [[fault.name, lacking[control]]] : [],
    ),
  )
  return Object.fromEntries(fields)
}

/** The built-in workloads that the operations of a system certainly serve. */
export function servedWorkloads({ listed = [], operations, workloads }: SystemPart): readonly string[] {
  // The operations of own workloads have their own meaning, and a program for Maelstrom is written for one workload.
  if (listed.length > 0 || workloads !== undefined) return []
  return workloadsFor(operations).filter((name) => unambiguousWorkloads.includes(name))
}

/** Throws a `UsageError` if `vary` excludes all workloads. */
export function workloadCandidates(subject: Subject, given: PlanOptions, { preset, vary }: Limits): Candidates {
  const { kind } = subject
  const isKept = (name: string): boolean => !isExcluded(vary, name)
  const first = vary.workloads ?? (preset.workload === undefined ? weighted(kind, given) : [preset.workload])
  const own = (kind.listed ?? []).map(({ name }) => name)
  const others = vary.workloads || keepsToDefaults(subject) ? [] : [...own, ...servedWorkloads(kind)]
  const rare = others.filter((name) => !first.includes(name) && isKept(name) && hasOptions(kind, name, given))
  const usual = first.filter(isKept)
  // An option that no usual workload has must be refused with every seed.
  if (usual.length > 0) return { usual, rare: usual.some((name) => hasOptions(kind, name, given)) ? rare : [] }
  if (rare.length > 0 || given.workload !== undefined) return { usual: rare, rare: [] }
  throw new UsageError({ given: 'no workload', expected: 'at least one workload that is not excluded' })
}

export function faultCandidates(subject: Subject, workload: Workload, { preset, vary }: Limits): Candidates {
  const { kind } = subject
  const isKept = (choice: string): boolean => !isExcluded(vary, choice)
  if (vary.faults) return { usual: vary.faults.filter(isKept), rare: [] }
  const general = workload.faults ?? kind.usualFaults ?? campaignFaults
  const named = preset.faults ?? []
  // A system that fails without any fault names an empty list.
  const isLimited = keepsToDefaults(subject) && named.length > 0
  const open = isLimited ? named : [...general, ...named.filter((choice) => !allows(general, choice))]
  const isNew = (name: string): boolean => !open.map(nameIn).includes(name)
  const own = (kind.faults ?? []).map(({ name }) => name).filter(isNew)
  const rare = general === campaignFaults && !keepsToDefaults(subject) ? rareFaults.filter(isNew) : []
  return { usual: [...open, ...own].filter(isKept), rare: rare.filter(isKept) }
}

/** The usual workloads of a system that names none. */
function weighted(kind: SystemPart, given: PlanOptions): readonly string[] {
  const [first = defaults.workload, ...others] = usualWorkloads(kind)
  const hasListed = kind.listed !== undefined && kind.listed.length > 0
  const names = [first, ...others.filter((name) => hasListed || basicWorkloads.includes(name))]
  // Later writes to a register hide a lost one, so appends are drawn twice as often.
  const usual = workloadsWithOptions(kind, names, given.workloadOptions).flatMap((name) =>
    name === 'append' ? [name, name] : name,
  )
  const additional = additionalWorkloadsFor(hasListed ? [] : kind.operations).filter(
    (name) => kind.workloads?.includes(name) !== false && hasOptions(kind, name, given),
  )
  // Each additional workload gets half as many runs as the usual ones together.
  return additional.length === 0 ? usual : [...usual, ...usual, ...usual.flatMap(() => additional)]
}

/** Whether the workload has all options that the user has given. */
export function hasOptions(kind: SystemPart, name: string, { workloadOptions = {} }: PlanOptions): boolean {
  return Object.keys(workloadOptions).every((option) => option in workloadFor(kind, name).options)
}
