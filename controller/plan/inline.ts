/** Gives names to the system, workload and faults that a program passes to `run` as objects, because plans are data. */
import { systems } from '../../cluster/systems/index.ts'
import { readDefinition } from '../../cluster/systems/load.ts'
import type { Fault } from '../../nemesis/fault.ts'
import type { Workload } from '../../workloads/workload.ts'
import { asUsage, type Inline, inlineSystem, systemOfDefinition } from './parts.ts'

export interface Objects {
  readonly system?: string | object | undefined
  readonly workload?: string | Workload | undefined
  readonly faults?: readonly (string | Fault)[] | undefined
}

/** The options of the planner. */
export interface Named {
  readonly system?: string
  readonly workload?: string
  readonly faults?: readonly string[]
  readonly inline: Inline
}

/** Checks the objects. A built-in one gets its usual name, so that the command line can repeat the run. */
export function named({ system, workload, faults }: Objects): Named {
  const parts = [namedSystem(system), namedWorkload(workload), namedFaults(faults)]
  return Object.assign({}, ...parts, { inline: Object.assign({}, ...parts.map(({ inline }) => inline)) })
}

function namedSystem(system: Objects['system']): Partial<Named> {
  if (system === undefined) return {}
  if (typeof system === 'string') return { system }
  const [builtIn] = Object.entries(systems).find(([, kind]) => 'definition' in kind && kind.definition === system) ?? []
  if (builtIn !== undefined) return { system: builtIn }
  const kind = asUsage(inlineSystem, () => systemOfDefinition(readDefinition(system, process.cwd())))
  return { system: inlineSystem, inline: { system: kind } }
}

function namedWorkload(workload: Objects['workload']): Partial<Named> {
  return typeof workload === 'string' ? { workload } : {}
}

function namedFaults(faults: Objects['faults']): Partial<Named> {
  return faults ? { faults: faults.map(String) } : {}
}
