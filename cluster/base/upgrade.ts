/**
 * The options of a system's second version, to which the fault `upgrade` moves its nodes. They are stored among the other
 * options as `upgrade.NAME`, so plans, repeat commands and secrets treat both alike.
 */
import { masked } from './secrets.ts'

type Options = Readonly<Record<string, string | number | boolean>>

/** The names of both versions, for reports. */
export interface Versions {
  readonly from: string
  readonly to: string
}

const prefix = 'upgrade.'

/** Adds `upgrade.NAME` for each option `NAME` of which the second version is given a value. */
export function withUpgradeSpecs<Spec>(
  specs: Readonly<Record<string, Spec>>,
  given: object,
): Readonly<Record<string, Spec>> {
  const added = Object.entries(specs).filter(([name]) => Object.hasOwn(given, prefix + name))
  return { ...specs, ...Object.fromEntries(added.map(([name, spec]) => [prefix + name, spec])) }
}

/** The options that the second version is given, by their plain names. */
export function upgradeOptions(options: Options): Options {
  const given = Object.entries(options).filter(([name]) => name.startsWith(prefix))
  return Object.fromEntries(given.map(([name, value]) => [name.slice(prefix.length), value]))
}

/** The options of the first version. */
export function firstOptions(options: Options): Options {
  return Object.fromEntries(Object.entries(options).filter(([name]) => !name.startsWith(prefix)))
}

/** Names the versions by what their programs print or, if that is the same, by the options in which they differ. */
export function versionsOf(first: Options, second: Options, printed: Partial<Versions> = {}): Versions {
  const { from, to } = printed
  if (from && to && from !== to) return { from, to }
  const changed = Object.keys(second).filter((name) => first[name] !== second[name])
  if (changed.length === 0) return { from: 'the first version', to: 'the second version' }
  const listed = (options: Options): string => masked(changed.map((name) => `${name}=${options[name]}`).join(' '))
  return { from: listed(first), to: listed(second) }
}
