/** Guards the code of a user's workload: if it throws, hangs or returns nonsense, the error names its file. */
import { DefinitionError } from '../../cluster/definition-error.ts'
import { describeThrown, isOverTime, withinTime } from '../../cluster/user-code.ts'
import { asStored, isJson } from '../../cluster/workload-spec.ts'
import type { Finding, Op } from '../checking/op.ts'
import type { DrawnOp, Generator } from '../generators/generator.ts'
import { isScripted } from '../generators/script.ts'
import type { Workload } from './workload.ts'

/** A mistake in a user's workload. It is never a finding about the system. */
export class WorkloadError extends DefinitionError {}

/** A check may take longer than the search of a model, which gives up after a minute. */
export const timeLimitsMs = { client: 5_000, check: 120_000 }

/** Calls a function of a user's workload. `part` names it for the error. Without `isLimited`, it may take any time. */
export function guarded<Result>(
  { source }: Pick<Workload, 'source'>,
  part: keyof typeof timeLimitsMs | 'code',
  call: () => Result,
  isLimited = true,
): Result {
  if (source === undefined) return call()
  const timeout = timeLimitsMs[part === 'code' ? 'client' : part]
  try {
    return isLimited ? withinTime(call, timeout) : call()
  } catch (error) {
    if (error instanceof WorkloadError) throw error
    const what = isOverTime(error)
      ? `did not return within ${timeout / 1000} s`
      : `threw ${describeThrown(causeOf(error))}`
    throw new WorkloadError(`the ${part} of the workload ${source} ${what}`, { cause: error })
  }
}

/** Returns a workload whose generators report an error and end, instead of throwing it. */
export function withGuardedClients(workload: Workload, onError: (what: string) => void): Workload {
  const { final, generator, source } = workload
  if (source === undefined) return workload
  let hasFailed = false
  const attempt = <Result>(call: () => Result, isLimited = true): Result | undefined => {
    try {
      return hasFailed ? undefined : guarded(workload, 'client', call, isLimited)
    } catch (error) {
      hasFailed = true
      return void onError(error instanceof Error ? error.message : String(error))
    }
  }
  const guard = (inner: Generator | undefined, isLimited = true): Generator => {
    const self: Generator = {
      next(context) {
        const next = attempt(() => {
          const drawn = inner?.next(context)
          return drawn?.type === 'op' ? { ...drawn, op: checkedOp(drawn.op, workload) } : drawn
        }, isLimited)
        if (next === undefined || next.type === 'done') return { type: 'done' }
        return { ...next, next: next.next === inner ? self : guard(next.next, isLimited) }
      },
      update(event) {
        const updated = attempt(() => inner?.update(event), isLimited)
        return updated === inner ? self : guard(updated, isLimited)
      },
    }
    return self
  }
  return {
    ...workload,
    // A time limit is expensive, and only the steps of a script are the user's code.
    generator: (options, random) =>
      isScripted(generator)
        ? guard(
            generator(options, random, (step) => withinTime(step, timeLimitsMs.client)),
            false,
          )
        : guard(attempt(() => generator(options, random))),
    ...(final && { final: (...given) => guard(attempt(() => final(...given))) }),
  }
}

/** Also refuses what is no `Finding`. `true`, a promise or a list must not read as valid or as a violation. */
export function guardedCheck(workload: Workload, check: (operations: readonly Op[]) => Finding): typeof check {
  return (operations) =>
    guarded(workload, 'check', () => {
      const found: unknown = check(operations)
      if (isFinding(found)) return found
      const given = found instanceof Promise ? 'a promise' : JSON.stringify(found)?.slice(0, 100)
      const expected = "{ kind, text, operations }, 'undecided', or undefined for a valid history"
      throw new WorkloadError(`the check of the workload ${workload.source} returned ${given}; expected ${expected}`)
    })
}

function isFinding(found: unknown): found is Finding {
  if (typeof found !== 'object' || found === null)
    return found === undefined || (typeof found === 'string' && /^(undecided(: |$)|vacuous: )/.test(found))
  const { damage = '', kind, operations, text }: Record<string, unknown> = { ...found }
  const isOp = (op: unknown): boolean => typeof op === 'object' && op !== null && 'index' in op
  return (
    [damage, kind, text].every((each) => typeof each === 'string') &&
    Array.isArray(operations) &&
    operations.every(isOp)
  )
}

/** The op gets a copy of its value, so that the client cannot change the history later. */
function checkedOp({ destination, request }: DrawnOp, { operations, source }: Workload): DrawnOp {
  const refuse = (why: string): never => {
    throw new WorkloadError(`the client of the workload ${source} sent ${request.f}, but ${why}`)
  }
  if (!Object.hasOwn(operations, request.f)) refuse(`its operations are ${Object.keys(operations).join(', ')}`)
  if (typeof request.key !== 'string') refuse(`its key is ${request.key}, not a string`)
  if (request.value !== undefined && !isJson(request.value)) refuse('its value is not JSON')
  if (!['leader', 'previous', 'any'].includes(destination?.at)) refuse("without a destination such as { at: 'leader' }")
  return {
    destination,
    request: { ...request, ...(request.value !== undefined && { value: asStored(request.value) }) },
  }
}

/** The checker wraps the errors of a model. */
function causeOf(error: unknown): unknown {
  return error instanceof Error && error.name === 'ModelError' ? (error.cause ?? error) : error
}
