/** The registry of workloads, and which of them suit a system. */
import type { Request } from '../cluster/operation.ts'
import { seededRandom } from '../cluster/random.ts'
import { readOptions } from '../cluster/settings.ts'
import { lookUp, UsageError } from '../cluster/usage.ts'
import type { WorkloadOptions } from './generator.ts'
import { append, counter, register } from './kv.ts'
import { broadcast, echo, gSet, pnCounter } from './objects.ts'
import { queue } from './queue.ts'
import { transactions } from './transactions.ts'
import type { Guarantee, Workload } from './workload.ts'

/** The workloads for key-value stores, which are checked for linearizability. */
export const kvWorkloads = { register, append } satisfies Record<string, Workload>

/** The registry: the key is the only name. */
export const workloads = {
  ...kvWorkloads,
  'g-set': gSet,
  counter,
  queue,
  broadcast,
  'pn-counter': pnCounter,
  transactions,
  echo,
} satisfies Record<string, Workload>

/** Returns the workload of this name. Throws a `UsageError` if there is no such workload. */
export function workloadNamed(name: string): Workload {
  return lookUp<Workload>('workload', workloads, name)
}

/** What the history of a workload is checked for; `undefined` for linearizability. */
export function guaranteeOf(name: string, options: WorkloadOptions): Guarantee | undefined {
  const { guarantee } = workloadNamed(name)
  return typeof guarantee === 'function' ? guarantee(options) : guarantee
}

/**
 * Returns the names of the workloads that suit a system. It must support all operations of the workload, or at least
 * `read` and one operation that changes values.
 */
export function workloadsFor(operations: readonly Request['f'][]): string[] {
  return Object.keys(workloads).filter((name) => {
    const missing = missingFrom(name, operations)
    if (missing.some(([f, option]) => f === 'read' || option === null)) return false
    return missing.length === 0 || missing.length < Object.keys(workloadNamed(name).weights).length - 1
  })
}

/** The operations of a workload that are not among these, each with the option that is its weight. */
function missingFrom(name: string, operations: readonly Request['f'][]): [string, string | null][] {
  return Object.entries(workloadNamed(name).weights).filter(([f]) => !operations.some((known) => known === f))
}

/**
 * Returns the options of a workload for a system that can do only some operations: those that it cannot do get the
 * weight 0. Throws a `UsageError` if the workload cannot do without one, or if the user has asked for it.
 */
export function optionsFor(
  name: string,
  operations: readonly Request['f'][],
  given: Readonly<Record<string, unknown>>,
): Readonly<Record<string, unknown>> {
  const missing = missingFrom(name, operations)
  const asked = missing.find(([, option]) => option !== null && Number(given[option] ?? 0) !== 0)?.[1]
  if (asked || !workloadsFor(operations).includes(name)) {
    throw new UsageError({
      given: `the workload '${name}'${asked ? ` with ${asked}=${given[asked]}` : ''}, for a system without ${missing.map(([f]) => f).join(', ')}`,
      expected: `operations that the system has: ${operations.join(', ')}`,
      type: asked ? `--with ${asked}=0` : `--workload ${workloadsFor(operations)[0]}`,
    })
  }
  return { ...given, ...Object.fromEntries(missing.map(([, option]) => [option, 0])) }
}

/**
 * Returns all options of a workload, with defaults for those that are not given. Throws a `UsageError` for an unknown
 * name, a wrong type, or options that allow no op at all.
 */
export function workloadOptions(name: string, given: Readonly<Record<string, unknown>> = {}): WorkloadOptions {
  const workload = workloadNamed(name)
  const options = readOptions(workload.options, given, { owner: `workload '${name}'`, flag: '--with' })
  try {
    // Draws one op as a trial, so that options that allow no op are refused here and not in the middle of a run.
    workload.generator(options, seededRandom('options')).next({ timeUs: Number.MAX_SAFE_INTEGER, client: 0, count: 0 })
  } catch (cause) {
    if (!(cause instanceof RangeError)) throw cause
    throw new UsageError(
      { given: JSON.stringify(given), expected: 'options that allow at least one op', type: `--workload ${name}` },
      { cause },
    )
  }
  return options
}
