/** The options of `run`, and the check of a library call's options. Programs in JavaScript have no compiler that would find a misspelled one. */

import * as v from 'valibot'
import { isObject } from '../../cluster/base/schema.ts'
import { nearest, type Setting, UsageError } from '../../cluster/base/usage.ts'
import type { MaelstromDefinition, SystemDefinition } from '../../cluster/definitions/definition.ts'
import type { Fault } from '../../cluster/interfaces/fault.ts'
import type { ClusterDefinition } from '../../cluster/runtimes/already-running/definition.ts'
import { longestMs } from '../../nemesis/plan/numbers.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import { storedScenarioName } from '../../nemesis/scenarios/names.ts'
import type { Workload } from '../../workloads/definition/workload.ts'
import type { PlanOptions } from '../planning/inputs/options.ts'

type Settings = Omit<PlanOptions, 'seed' | 'system' | 'workload' | 'faults' | 'worldSeed' | 'inline'>

interface Given extends Settings {
  /** A definition, its file, or the name of a built-in system. Default: `raft-kv`. */
  readonly system: string | SystemDefinition | MaelstromDefinition | ClusterDefinition
  /** A workload, its file, or its name. Default: that of the system. */
  readonly workload: string | Workload
  /** Faults, or their names, also with a target: `kill:leader`. Default: those of the system. */
  readonly faults: readonly (string | Fault)[]
  /** Decides ops and faults. Default: random. */
  readonly seed: string | number
  /** A plan to run again, or its file. `system`, `workload` and `faults` then only supply the objects of its first run. */
  readonly plan: string | Plan
  /** Where the directory of the run is created. Default: `results/runs`. */
  readonly root: string
  /** Ends the run early. The history up to then is still checked. */
  readonly signal: AbortSignal
  /** Freeze the nodes and end the run as soon as the history is illegal. Default: false. */
  readonly failFast: boolean
  /** Consent to break a cluster that already runs. Default: false. */
  readonly yes: boolean
}

export type RunOptions = { readonly [Name in keyof Given]?: Given[Name] | undefined }

/** Options in which none is `undefined`. */
export type CheckedOptions = Partial<Given>

const text = v.pipe(v.string(), v.nonEmpty())
const textOrObject = v.union([text, v.custom(isObject)])
const flag = [v.boolean(), 'true or false'] as const
const count = [v.pipe(v.number(), v.integer(), v.minValue(1)), 'a whole number of at least 1'] as const
const duration = [
  v.pipe(v.number(), v.integer(), v.minValue(1), v.maxValue(longestMs)),
  `whole milliseconds from 1 to ${longestMs}`,
] as const
const names = [v.array(text), 'an array of names'] as const
const values = [v.custom(isObject), 'an object with a value for each option'] as const

/** For each option, its schema and what a user is told to give. */
export const schemas = {
  system: [textOrObject, 'a definition, its file, or the name of a system'],
  workload: [textOrObject, 'a workload, its file, or its name'],
  faults: [v.array(textOrObject), 'an array of faults or their names'],
  seed: [v.union([v.string(), v.pipe(v.number(), v.finite())]), 'a string or a number'],
  plan: [textOrObject, 'a plan or its file'],
  root: [text, 'the path of a directory'],
  signal: [v.looseObject({ aborted: v.boolean(), addEventListener: v.function() }), 'an AbortSignal'],
  failFast: flag,
  yes: flag,
  bug: [text, 'the name of a known bug'],
  nodes: count,
  clients: count,
  durationMs: duration,
  faultLengthMs: duration,
  calmMs: duration,
  opTimeoutMs: [v.pipe(v.number(), v.gtValue(0), v.maxValue(longestMs)), `milliseconds up to ${longestMs}`],
  recoveryMs: [v.pipe(v.number(), v.gtValue(0), v.maxValue(longestMs)), `milliseconds up to ${longestMs}`],
  sessionTtl: [v.pipe(v.number(), v.integer(), v.minValue(0), v.maxValue(2 ** 32)), 'a number of log entries, or 0'],
  availability: [
    v.union([v.literal('total'), v.pipe(v.number(), v.minValue(0), v.maxValue(1))]),
    "'total', or a number from 0 to 1",
  ],
  prefersLeader: flag,
  isAudited: flag,
  systemOptions: values,
  workloadOptions: values,
  hasScenarios: flag,
  hasAllScenarios: flag,
  without: names,
  scenarios: names,
  startsWith: names,
  hasChanges: flag,
  isSimulated: flag,
} satisfies Record<keyof Given, readonly [v.GenericSchema, string]>

/** The option of `run` for each flag of the command that has another name. */
const optionOfFlag: Readonly<Record<string, keyof Given>> = {
  time: 'durationMs',
  set: 'systemOptions',
  with: 'workloadOptions',
  sessions: 'sessionTtl',
  'prefer-leader': 'prefersLeader',
  audit: 'isAudited',
  scenarios: 'hasScenarios',
  scenario: 'scenarios',
  'start-with': 'startsWith',
  changes: 'hasChanges',
  'fail-fast': 'failFast',
}

/** Throws a `UsageError` for an unknown option or a wrong value. */
export function checkedOptions(options: RunOptions): CheckedOptions {
  if (!isObject(options))
    throw new UsageError({
      given: `run(${shown(options)})`,
      expected: 'an object with options',
      type: 'run({ system })',
    })
  const checked: CheckedOptions = checkedAgainst(schemas, options)
  const { scenarios, startsWith } = checked
  return {
    ...checked,
    ...(scenarios && { scenarios: scenarios.map(storedScenarioName) }),
    ...(startsWith && { startsWith: startsWith.map(storedScenarioName) }),
  }
}

/** Returns the options that are not `undefined`. Throws a `UsageError` for an unknown one or a wrong value. */
export function checkedAgainst(
  table: Readonly<Record<string, readonly [v.GenericSchema, string]>>,
  options: object,
): object {
  const known = new Map(Object.entries(table))
  const given = Object.entries(options).filter(([, value]) => value !== undefined)
  for (const [name, value] of given) {
    const [schema, expected] = known.get(name) ?? []
    if (schema === undefined || expected === undefined) throw unknownOption(name, [...known.keys()])
    if (!v.is(schema, value)) throw new UsageError({ given: `${name}: ${shown(value)}`, expected })
  }
  return Object.fromEntries(given)
}

/** Returns the same error with the options of `run` instead of flags. */
export function inOptions({ facts, cause }: UsageError): UsageError {
  return new UsageError(facts, { cause }, asOption)
}

function asOption({ flag, value }: Setting): string {
  const option = optionOfFlag[flag] ?? flag
  if (value === undefined) return flag === 'yes' ? 'yes: true' : option
  if (typeof value === 'object' && 'name' in value) return `${option}: { ${value.name}: '${value.value}' }`
  return `${option}: ${shown(flag === 'time' ? Number(value) * 1000 : value)}`
}

function unknownOption(name: string, names: readonly string[]): UsageError {
  const meant = names.find((each) => each === optionOfFlag[name]) ?? nearest(name, names)
  return new UsageError({ given: `the option '${name}'`, expected: `one of ${names.join(', ')}`, type: `${meant}` })
}

function shown(value: unknown): string {
  if (typeof value === 'string') return `'${value}'`
  if (Array.isArray(value)) return `[${value.map(shown).join(', ')}]`
  return isObject(value) ? '{ … }' : typeof value === 'function' ? 'a function' : String(value)
}
