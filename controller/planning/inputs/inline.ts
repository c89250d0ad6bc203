/** Gives names to the system, workload and faults that a program passes to `run` as objects, because plans are data. */

import { UsageError } from '../../../cluster/base/usage.ts'
import type { Fault } from '../../../cluster/interfaces/fault.ts'
import { systems } from '../../../cluster/systems/index.ts'
import { readDefinition } from '../../../cluster/systems/load.ts'
import { basicFaults } from '../../../nemesis/registry.ts'
import type { Workload } from '../../../workloads/definition/workload.ts'
import { maskSecretsInFields } from './definition-secrets.ts'
import { checkedWorkload, type Inline, inlineSystem, loadSystem, systemOfDefinition } from './parts.ts'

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
  maskSecretsInFields(system)
  const kind = loadSystem(inlineSystem, () => systemOfDefinition(readDefinition(system, process.cwd()), process.cwd()))
  return { system: inlineSystem, inline: { system: kind } }
}

function namedWorkload(workload: Objects['workload']): Partial<Named> {
  if (workload === undefined) return {}
  if (typeof workload === 'string') return { workload }
  const checked = checkedWorkload(workload, 'of the options')
  return { workload: checked.name, inline: checked === workload ? {} : { workload: checked } }
}

function namedFaults(faults: Objects['faults']): Partial<Named> {
  if (faults === undefined) return {}
  const objects = new Map<string, Fault>()
  for (const [at, fault] of faults.entries()) {
    if (typeof fault === 'string') continue
    const given = `faults[${at}]`
    if (typeof fault.resolve !== 'function')
      throw new UsageError({ given, expected: 'the name of a fault, or the result of defineFault({ … })' })
    if ((objects.get(fault.name) ?? fault) !== fault || Object.hasOwn(basicFaults, fault.name))
      throw new UsageError({ given: `${given}, named '${fault.name}'`, expected: 'a name that no other fault has' })
    objects.set(fault.name, fault)
  }
  const names = faults.map((fault) => (typeof fault === 'string' ? fault : fault.name))
  return { faults: [...new Set(names)], inline: objects.size === 0 ? {} : { faults: Object.fromEntries(objects) } }
}
