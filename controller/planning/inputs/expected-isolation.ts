/** The isolation level that a run expects: the one that the system promises for its settings, unless another is given. */
import { isolationLevels } from 'porcupine-ts'
import { setting, UsageError } from '../../../cluster/base/usage.ts'
import type { SystemKind } from '../../../cluster/interfaces/system-kind.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import type { Workload } from '../../../workloads/definition/workload.ts'

/**
 * Returns the workload option `isolation` for a system with these settings; no option if the system declares no levels
 * or the workload has none. Throws a `UsageError` if the settings promise no level that can be checked.
 */
export function promisedIsolation(
  kind: SystemKind,
  { name, nodes, options }: Plan['system'],
  workload: Workload,
): { readonly isolation?: string } {
  if (kind.isolation === undefined || !('isolation' in workload.options)) return {}
  const level = kind.isolation(options, nodes)?.level
  const isolation = isolationLevels.find((known) => known === level)
  if (isolation !== undefined) return { isolation }
  if (level !== undefined) throw unknownLevel(name, level)
  const settings = Object.entries(options).map(([option, value]) => `${option}=${value}`)
  throw new UsageError({
    given: `${name}${settings.length === 0 ? '' : ` with ${settings.join(', ')}`}, which promises no known isolation level`,
    expected: `settings that promise one of ${isolationLevels.join(', ')}, or the level to expect`,
    type: setting('with', { name: 'isolation', value: 'read-committed' }),
  })
}

/** Throws a `UsageError` if a definition names an unknown level, which a run would notice only with transactions. */
export function refuseUnknownLevels(kind: SystemKind, { name, nodes, options }: Plan['system']): void {
  const named = [kind.isolation?.(options, nodes)?.level ?? [], kind.isolationLevels ?? []].flat()
  const unknown = named.find((level) => !isolationLevels.some((known) => known === level))
  if (unknown !== undefined) throw unknownLevel(name, unknown)
}

function unknownLevel(name: string, level: string): UsageError {
  return new UsageError({
    given: `${name}, which promises the unknown isolation level '${level}'`,
    expected: `one of ${isolationLevels.join(', ')} in its field isolation`,
  })
}

/** Tells the reader of a report which level was expected, and why. */
export function isolationNotes(kind: SystemKind, { system, workload }: Plan): string[] {
  const { isolation } = workload.options
  if (isolation === undefined || kind.isolation === undefined) return []
  const promised = kind.isolation(system.options, system.nodes)
  const expected = `the level ${isolation} was expected`
  if (promised?.level === isolation) return [`${expected}: ${promised.why}`]
  const overridden = `${expected} because --with isolation or the plan asked for it`
  return promised === undefined
    ? [`${overridden}; these settings promise no known level`]
    : [`${overridden}; these settings promise ${promised.level}: ${promised.why}`]
}
