/** Decides whether a system supports the faults `restart` and `upgrade`. */
import type { Fault } from '../../cluster/fault.ts'
import type { SystemKind } from '../../cluster/system-kind.ts'
import { upgradeOptions } from '../../cluster/upgrade.ts'
import { type Usage, UsageError } from '../../cluster/usage.ts'
import type { Plan } from '../../nemesis/plan.ts'
import { nameIn, restartFaults } from '../../nemesis/registry.ts'

export interface RestartSetting {
  readonly kind: SystemKind
  readonly system: Pick<Plan['system'], 'nodes' | 'options'>
  /** All faults by name. An own fault may have taken one of the two names. */
  readonly known: Readonly<Record<string, Fault>>
  readonly isSimulated?: boolean | undefined
}

/** Those of the two faults that the system supports. */
export function supportedRestarts(setting: RestartSetting): string[] {
  return builtIn(setting).filter((name) => refusalOf(name, setting) === undefined)
}

/** Throws a `UsageError` if one of the two faults is chosen and not supported. */
export function refuseRestarts(chosen: readonly string[], setting: RestartSetting): void {
  for (const name of builtIn(setting)) {
    const refusal = chosen.map(nameIn).includes(name) && refusalOf(name, setting)
    if (refusal) throw new UsageError(refusal)
  }
}

function builtIn({ known }: RestartSetting): string[] {
  return Object.entries(restartFaults).flatMap(([name, fault]) => (known[name] === fault ? name : []))
}

function refusalOf(name: string, { isSimulated, kind, system: { nodes, options } }: RestartSetting): Usage | undefined {
  if (isSimulated) {
    return {
      given: `the fault ${name} in a simulation`,
      expected: 'real processes, because simulated nodes get no signals',
      type: `npx faultline run --faults ${name}`,
    }
  }
  const why = kind.warning ? 'faultline did not start the nodes' : kind.withoutFaults?.(options, nodes).kill
  if (why !== undefined) {
    const given = `the fault ${name}, which this system does not support: ${why}`
    return { given, expected: 'faults that the system supports' }
  }
  if (name !== 'upgrade' || kind.definesUpgrade || Object.keys(upgradeOptions(options)).length > 0) return undefined
  const names = Object.keys(kind.options)
  const byOptions = names.length === 0 ? '' : `, or new values for some of its options (${names.join(', ')})`
  return {
    given: 'the fault upgrade, but the system has no second version',
    expected: `\`upgrade: { start }\` in its definition${byOptions}`,
    type:
      names.length === 0 ? '--faults restart' : `--set upgrade.${names.includes('program') ? 'program' : 'NAME'}=VALUE`,
  }
}
