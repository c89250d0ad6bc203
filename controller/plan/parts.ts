/** Resolves the names in a plan to the system, workload and faults of a run. The later stages look nothing up by name. */
import { existsSync } from 'node:fs'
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
import { faults } from '../../nemesis/registry.ts'
import { workloadNamed } from '../../workloads/index.ts'
import type { Workload } from '../../workloads/workload.ts'

export interface Parts {
  readonly system: SystemKind
  readonly workload: Workload
  /** All faults that the plan may name. */
  readonly faults: Readonly<Record<string, Fault>>
}

/** Throws a `UsageError` for an unknown name or a file with a mistake. */
export function partsOf(plan: Pick<Plan, 'system' | 'workload'>): Parts {
  return { system: systemNamed(plan.system.name), workload: workloadNamed(plan.workload.name), faults }
}

const loaded = new Map<string, SystemKind>()

/** Throws a `UsageError` for an unknown name or a file with a mistake. */
export function systemNamed(name: string): SystemKind {
  if (!isDefinitionFile(name)) return withSecrets(lookUp<SystemKind>('system', systems, name))
  const known = loaded.get(name)
  if (known !== undefined) return known
  const kind = asUsage(name, () => {
    const definition = loadDefinition(name)
    if ('protocol' in definition) return maelstromSystem(definition)
    return isCluster(definition) ? runningCluster(definition) : externalSystem(definition)
  })
  const system = withSecrets(kind)
  loaded.set(name, system)
  return system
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
    const usage = isDefinitionFile(name)
      ? { given, expected: 'a definition as docs/your-system.md describes it' }
      : { given, expected: 'a system that can be started on this machine', type: 'npx faultline list' }
    throw new UsageError(usage, { cause })
  }
}
