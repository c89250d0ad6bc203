/** The options of systems, workloads and runs. */
import * as v from 'valibot'
import { fillEnvironment } from './placeholders.ts'
import { described, type Fields, names, object, record, type Schema, scalar, wholeAbove0 } from './schema.ts'
import { storedOptions } from './secrets.ts'
import { withUpgradeSpecs } from './upgrade.ts'
import { setting, UsageError } from './usage.ts'

const optionFields = {
  summary: described('One line for faultline list.', v.optional(v.string())),
  default: described('The default, which also sets the type.', scalar),
  /** The smallest and the largest allowed number. Default: 0 and a billion. */
  min: described('The lowest value. Default: 0.', v.optional(v.number())),
  max: described('The highest value. Default: one billion.', v.optional(v.number())),
  /** Whether a number must be whole. Default: true. */
  whole: described('false allows fractions.', v.optional(v.boolean())),
}

/** An option of a system or workload. Plans and the command line can set it. */
export interface OptionSpec extends Fields<typeof optionFields> {}
export const optionSchema: Schema<OptionSpec> = object(optionFields)

const runSettingsFields = {
  workload: described('The default of --workload.', v.optional(v.string())),
  faults: v.optional(names),
  nodes: described('The default of --nodes.', v.optional(v.number())),
  /** Options of the system. */
  options: described('The defaults of --set.', v.optional(record(v.unknown()))),
  workloadOptions: v.optional(record(v.unknown())),
  timeLimitS: v.optional(v.number()),
  /** Duration of every fault. Default: 1 to 4 s. */
  faultLengthMs: v.optional(v.number()),
  /** Time without faults after each one, if the system needs longer to recover. */
  calmMs: v.optional(v.number()),
  /** An op without an answer after this time is indeterminate. */
  opTimeoutMs: v.optional(v.number()),
  /** Time that the system may take to recover after the last fault. */
  recoveryMs: v.optional(v.number()),
  /** Whether clients send most requests to the leader instead of a node that has refused their last one. */
  prefersLeader: v.optional(v.boolean()),
}

/** The settings of a run, as far as a system or a known bug wants others than the defaults. */
export interface RunSettings extends Fields<typeof runSettingsFields> {}
export const runSettingsSchema: Schema<RunSettings> = object(runSettingsFields)

export type Scalar = string | number | boolean

/** The values of a system's or a workload's options, by name. */
export type Options = Readonly<Record<string, Scalar>>

function choices<Item>(item: Schema<Item>): Schema<readonly Item[]> {
  return v.pipe(v.array(item, 'a list of values'), v.minLength(1, 'at least one value'))
}

const seconds = v.pipe(v.number('seconds above 0'), v.gtValue(0, 'seconds above 0'), v.finite('seconds above 0'))

/** The planner checks the names and ranges of the values. */
const variationsFields = {
  nodes: described('Numbers of nodes.', v.optional(choices(wholeAbove0))),
  workloads: described('Names of workloads.', v.optional(choices(v.string()))),
  timeLimitS: described('Durations of a run, in seconds.', v.optional(choices(seconds))),
  /** Options of the system. */
  options: described('Values for each option of the system.', v.optional(record(choices(scalar)))),
  workloadOptions: described('Values for each option of the workload.', v.optional(record(choices(scalar)))),
  /** Each run uses some of these faults, given as `NAME` or `NAME:TARGET`. */
  faults: described('Each run uses some of these faults, given as NAME or NAME:TARGET.', v.optional(names)),
  /** Workloads and faults that no run has, and scenarios that the suite leaves out. Summaries quote the reason of each. */
  exclude: described(
    'Workloads and faults that no run has, and scenarios that the suite leaves out, each with the reason.',
    v.optional(record(v.string('a reason'))),
  ),
}

/** The values from which each run of a campaign draws one. They replace the defaults; the command line replaces them. */
export interface Variations extends Fields<typeof variationsFields> {}
export const variationsSchema: Schema<Variations> = object(variationsFields)

/** The sizes that campaigns try if a definition names none. */
export const usualSizes: readonly number[] = [3, 5]

/** A bug that can be switched on in the nodes of a system, to show that the tester finds it. */
export interface KnownBug {
  /** What is wrong, in one line. */
  readonly summary: string
  /** Makes the bug visible: the defaults of every run with it. Options that would hide it are switched off. */
  readonly reproduction: RunSettings
  /** The scenarios that show it. They replace faults at fixed times, unless the faults are given. */
  readonly scenarios?: readonly string[]
  /** The bug needs clients that retry, in sessions that expire after this many log entries. */
  readonly sessionTtl?: number
}

/** Eleven days in ms. Larger values are almost certainly typing mistakes. */
const largest = 1_000_000_000

/**
 * Adds the defaults, fills in `{env.NAME}`, and converts texts from the command line to the type of their option. Throws a
 * `UsageError` for unknown options and wrong values. `flag` sets options of `owner`.
 */
export function readOptions<Specs extends Readonly<Record<string, OptionSpec>>>(
  specs: Specs,
  given: Readonly<Record<string, unknown>>,
  { owner, flag } = { owner: 'the system', flag: 'set' },
): Record<keyof Specs & string, number | boolean | string> {
  const known = Object.keys(specs)
  const refuse = (given: string, expected: string, name = known[0]): UsageError => {
    const type =
      name === undefined
        ? ['the command without ', setting(flag)]
        : setting(flag, { name, value: specs[name]?.default })
    return new UsageError({ given, expected, type })
  }
  const unknown = Object.keys(given).find((name) => !Object.hasOwn(specs, name))
  if (unknown !== undefined) {
    throw refuse(`option '${unknown}' of ${owner}`, known.length > 0 ? `one of ${known.join(', ')}` : 'no options')
  }
  const values = Object.entries(specs).map(([name, spec]) => {
    const written = given[name] ?? spec.default
    const value = optionValue(written, spec)
    if (!isAllowed(value, spec)) throw refuse(`${name}=${String(written)} for ${owner}`, allowed(spec), name)
    return [name, value]
  })
  return Object.fromEntries(values)
}

/** The options for a plan. Of `values`, which `readOptions` made from `given`, secrets are stored by name. */
export function optionsToStore(
  specs: Readonly<Record<string, OptionSpec>>,
  given: Readonly<Record<string, unknown>>,
  values: Options,
): Options {
  const named = Object.entries(values).map(([name, value]): [string, Options[string]] => {
    const written = given[name] ?? specs[name]?.default
    return [name, namesVariable(written) ? written : value]
  })
  return storedOptions(Object.fromEntries(named))
}

/** The options of a plan as its system needs them. Throws a `UsageError` if a variable is not set, or has a wrong value. */
export function optionsToUse(specs: Readonly<Record<string, OptionSpec>>, stored: Options): Options {
  const named = Object.entries(withUpgradeSpecs(specs, stored)).filter(([name]) => namesVariable(stored[name]))
  const given = Object.fromEntries(named.map(([name]) => [name, stored[name]]))
  return { ...stored, ...readOptions(Object.fromEntries(named), given) }
}

function namesVariable(value: unknown): value is string {
  return typeof value === 'string' && value.includes('{env.')
}

/** Tells what each option means that does not have its usual value. Some have none, as everybody must set them. */
export function changedOptions(
  options: Options,
  specs: Readonly<Record<string, OptionSpec>>,
): readonly { readonly name: string; readonly meaning: string }[] {
  return Object.entries(options).flatMap(([name, value]) => {
    const { summary, default: usual } = specs[name] ?? { default: value }
    return usual === value || usual === ''
      ? []
      : [{ name, meaning: `(default: ${usual})${summary ? `: ${summary}` : ''}` }]
  })
}

/** Returns a text as the number or boolean that it stands for, if the option has that type. */
function optionValue(written: unknown, spec: OptionSpec): unknown {
  if (typeof written !== 'string') return written
  const [value, type] = [fillEnvironment(written), typeof spec.default]
  if (type === 'boolean' && (value === 'true' || value === 'false')) return value === 'true'
  return type === 'number' && value.trim() !== '' && Number.isFinite(Number(value)) ? Number(value) : value
}

function isAllowed(value: unknown, { default: example, min = 0, max = largest, whole = true }: OptionSpec): boolean {
  if (typeof value !== 'number') return typeof value === typeof example
  return typeof example === 'number' && value >= min && value <= max && (!whole || Number.isInteger(value))
}

function allowed({ default: example, min = 0, max = largest, whole = true }: OptionSpec): string {
  if (typeof example === 'number') return `a ${whole ? 'whole ' : ''}number from ${min} to ${max}`
  return typeof example === 'boolean' ? 'true or false' : 'text'
}
