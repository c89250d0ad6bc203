/** Tells the options of a system that a user has set from those that a plan has anyway. */
import { seededRandom } from '../../../cluster/base/random.ts'
import { storedOption } from '../../../cluster/base/secrets.ts'
import type { Options } from '../../../cluster/base/settings.ts'
import type { Mode } from '../../../cluster/interfaces/runtime.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { systemNamed } from './parts.ts'

/** The defaults of the options. An option is left out if campaigns draw its value, or if the known bug needs it. */
export function usualOptions(
  { bug, name: system, options }: Plan['system'],
  mode: Mode,
): Readonly<Record<string, unknown>> {
  const kind = systemNamed(system)
  const searched = (mode === 'sim' && kind.runtimes.sim?.search?.drawOptions(seededRandom(''))) || {}
  const ofBug = (bug !== undefined && kind.bugs?.[bug]?.reproduction.options) || {}
  const isDrawn = (name: string): boolean =>
    name in searched || name in ofBug || (kind.vary?.options?.[name] ?? []).some((each) => each === options[name])
  return Object.fromEntries(
    Object.entries(kind.options).flatMap(([name, spec]) =>
      isDrawn(name) ? [] : [[name, kind.defaults?.options?.[name] ?? spec.default]],
    ),
  )
}

/** The options that a campaign needs with `--set` to rerun a plan unchanged. */
export function setOptionsOf(system: Plan['system'], mode: Mode): Options {
  const usual = usualOptions(system, mode)
  const { options: specs } = systemNamed(system.name)
  const isSet = ([name, value]: [string, unknown]): boolean => {
    // Only a user can give an option that the system does not declare, such as `upgrade.NAME`.
    if (!(name in usual)) return !(name in specs)
    return value !== usual[name] && value !== storedOption(name, usual[name], 'DEFAULT')
  }
  return Object.fromEntries(Object.entries(system.options).filter(isSet))
}
