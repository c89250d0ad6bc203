/** The options of a workload, and how they change for a system that lacks some of its operations. */

import { seededRandom } from '../../cluster/base/random.ts'
import { readOptions } from '../../cluster/base/settings.ts'
import { setting, UsageError } from '../../cluster/base/usage.ts'
import type { WorkloadOptions } from '../../cluster/interfaces/workload-spec.ts'
import { askedKinds } from '../payloads/payload.ts'
import { guaranteeOf } from './guarantee.ts'
import type { Workload } from './workload.ts'

type Given = Readonly<Record<string, unknown>>

/** Whether a system has all required operations of the workload, and at least one that changes something. */
export function suits(workload: Workload, operations: readonly string[]): boolean {
  const missing = missingFrom(workload, operations)
  if (missing.some(({ weight }) => weight === undefined)) return false
  return (
    missing.length === 0 ||
    Object.entries(workload.operations).some(([f, { readOnly }]) => !readOnly && operations.includes(f))
  )
}

/**
 * Returns the options for a system with these operations: those that it lacks get the weight 0. Throws a `UsageError` if
 * the workload cannot do without one, or if the user has asked for it. `others` are workloads that suit the system.
 */
export function optionsFor(
  workload: Workload,
  { operations, others }: { readonly operations: readonly string[]; readonly others: readonly string[] },
  given: Given,
): Given {
  const missing = missingFrom(workload, operations)
  const asked = missing.find(({ weight }) => weight !== undefined && Number(given[weight] ?? 0) !== 0)?.weight
  if (asked || !suits(workload, operations)) {
    const names = missing.map(({ f }) => f).join(', ')
    const fix =
      workload.source === undefined
        ? setting('workload', others[0] ?? './your-workload.ts')
        : `${names} under \`operations\` in the system definition`
    throw new UsageError({
      given: `the workload '${workload.name}'${asked ? ` with ${asked}=${given[asked]}` : ''}, for a system without ${names}`,
      expected: `operations that the system has: ${operations.join(', ')}`,
      type: asked ? setting('with', { name: asked, value: 0 }) : fix,
    })
  }
  return { ...given, ...Object.fromEntries(missing.map(({ weight }) => [weight, 0])) }
}

/**
 * Returns all options of a workload, with defaults for those that are not given. Throws a `UsageError` for an unknown
 * name, a wrong type, or options that allow no op at all.
 */
export function workloadOptions(workload: Workload, given: Given = {}): WorkloadOptions {
  const { name, source } = workload
  const options = readOptions(workload.options, given, { owner: `workload '${name}'`, flag: 'with' })
  guaranteeOf(workload, options) // Throws now what it would throw after the run.
  if (source !== undefined) return options // An error of a user's client ends the run as `harness`.
  try {
    // Draws one op as a trial, so that options that allow no op are refused here and not in the middle of a run.
    workload.generator(options, seededRandom('options')).next({ timeUs: Number.MAX_SAFE_INTEGER, client: 0, count: 0 })
  } catch (cause) {
    if (!(cause instanceof RangeError)) throw cause
    throw new UsageError(
      {
        given: JSON.stringify(given),
        expected: 'options that allow at least one operation',
        type: setting('workload', name),
      },
      { cause },
    )
  }
  askedKinds({ options }) // Throws for an unknown kind.
  // A plan has this option only if its run writes payloads, or must write none.
  const { payloads, ...others } = options
  return payloads === 'auto' ? others : options
}

function missingFrom({ operations }: Workload, known: readonly string[]): { f: string; weight: string | undefined }[] {
  return Object.entries(operations).flatMap(([f, { weight }]) => (known.includes(f) ? [] : { f, weight }))
}
