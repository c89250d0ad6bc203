/** Resolves the names in a plan to the system, workload and faults of a run. The later stages look nothing up by name. */
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { runningCluster } from '../../cluster/already-running/cluster.ts'
import { isCluster } from '../../cluster/already-running/definition.ts'
import { DefinitionError } from '../../cluster/definition-error.ts'
import type { Fault } from '../../cluster/fault.ts'
import { maelstromSystem } from '../../cluster/maelstrom/system.ts'
import type { SystemKind } from '../../cluster/system-kind.ts'
import { systems } from '../../cluster/systems/index.ts'
import { isDefinitionFile, loadDefinition, withSecrets } from '../../cluster/systems/load.ts'
import { externalSystem } from '../../cluster/third-party/external-system.ts'
import { lookUp, UsageError } from '../../cluster/usage.ts'
import type { Plan } from '../../nemesis/plan.ts'
import { faultsWith } from '../../nemesis/registry.ts'
import type { Workload } from '../../workloads/definition/workload.ts'
import { workloadNamed } from '../../workloads/index.ts'
import { withUserModules } from './user-modules.ts'

export interface Parts {
  readonly system: SystemKind
  readonly workload: Workload
  /** All faults that the plan may name. */
  readonly faults: Readonly<Record<string, Fault>>
}

/** The parts that a program has passed to `run` as objects. They come before others of the same name. */
export type Inline = Partial<Parts>

/** The name of a system that is an object. */
export const inlineSystem = 'inline'

/** Throws a `UsageError` for an unknown name, a file with a mistake, or an object that is missing. */
export function partsOf(plan: Plan, inline: Inline = {}): Parts {
  requireObjects(plan, inline)
  const system = systemNamed(plan.system.name, inline)
  return { system, workload: workloadFor(system, plan.workload.name, inline), faults: faultsFor(system, inline) }
}

/** Throws a `UsageError` if the plan was made from objects that are not given. */
export function requireObjects({ inline: needed = [] }: Plan, inline: Inline = {}, file = 'RUN/plan.json'): void {
  const missing = needed.filter((part) => inline[part] === undefined)
  if (missing.length === 0) return
  throw new UsageError({
    given: `a plan that a program made from objects, without its ${missing.join(' and ')}`,
    expected: 'the same objects in a call of `run`. Commands can repeat a run only if it was given names and files',
    type: `await run({ plan: ${JSON.stringify(file)}, ${needed.join(', ')} })`,
  })
}

const loaded = new Map<string, SystemKind>()

/** Throws a `UsageError` for an unknown name or a file with a mistake. */
export function systemNamed(name: string, inline: Inline = {}): SystemKind {
  if (inline.system !== undefined) return inline.system
  if (!isDefinitionFile(name)) return withSecrets(lookUp<SystemKind>('system', systems, name))
  const path = resolve(name)
  const system =
    loaded.get(path) ?? asUsage(name, () => systemOfDefinition(withUserModules(() => loadDefinition(name))))
  loaded.set(path, system)
  return system
}

export function systemOfDefinition(definition: ReturnType<typeof loadDefinition>): SystemKind {
  if ('protocol' in definition) return withSecrets(maelstromSystem(definition))
  return withSecrets(isCluster(definition) ? runningCluster(definition) : externalSystem(definition))
}

/** Finds a workload for a system: an object, a file, one that its definition lists, or a built-in one. */
export function workloadFor(system: SystemKind, name: string, inline: Inline = {}): Workload {
  return workloadNamed(name)
}

export function faultsFor(system: SystemKind, inline: Inline = {}): Parts['faults'] {
  return faultsWith(system, Object.values(inline.faults ?? {}))
}

/**
 * Returns the links that faults may cut in a simulation of the system. Throws a `UsageError` if it runs only as real
 * processes.
 */
export function requireSimulated(name: string): 'peers' | 'clients' {
  const { blackBoxOf, simulatedLinks } = systemNamed(name)
  if (blackBoxOf !== undefined) return requireSimulated(blackBoxOf)
  if (simulatedLinks !== undefined) return simulatedLinks
  throw new UsageError({
    given: `a simulation of ${name}`,
    expected: 'a system whose nodes are programs of faultline; all others run only as real processes',
    type: `npx faultline run --system ${name}`,
  })
}

/** Throws a `UsageError` on machines without the files by which the tester finds processes and connections. */
export function requireLinux(processes = '/proc/self/stat'): void {
  if (existsSync(processes)) return
  throw new UsageError({
    given: `a run on real processes on ${process.platform}`,
    expected: 'Linux; `simulate` and `check` work here',
    type: 'npx faultline simulate',
  })
}

/** Turns a mistake in a definition into a `UsageError` that names its file. */
export function asUsage<Result>(name: string, run: () => Result): Result {
  try {
    return run()
  } catch (cause) {
    if (!(cause instanceof DefinitionError)) throw cause
    const given = `the system ${name}: ${cause.message}`
    const usage =
      isDefinitionFile(name) || name === inlineSystem
        ? { given, expected: 'a definition as docs/your-system.md describes it' }
        : { given, expected: 'a system that can be started on this machine', type: 'npx faultline list' }
    throw new UsageError(usage, { cause })
  }
}
