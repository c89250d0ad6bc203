/** Guards the code of a user's workload: if it throws, hangs or returns nonsense, the error names its file. */
import { flaws } from 'porcupine-ts'
import { DefinitionError } from '../../cluster/base/definition-error.ts'
import { isObject } from '../../cluster/base/schema.ts'
import { describeThrown, describeValue, isOverTime, withinTime } from '../../cluster/interfaces/user-code.ts'
import { asStored, conform, isJson, type OperationSpec } from '../../cluster/interfaces/workload-spec.ts'
import { readable } from '../../cluster/machine/processes/program-output.ts'
import { decodeUndecided, type Op, type Violation, type WorkloadVerdict } from '../checking/op.ts'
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

/** Returns a workload for one run, in which the code that converts a result throws if it does not return in time. */
export function withGuardedResults(workload: Workload): Workload {
  if (workload.source === undefined) return workload
  let hung: Error | undefined
  const limited = <Result>(part: string, call: () => Result): Result => {
    if (hung) throw hung // Otherwise the response of each client would block the tester again.
    try {
      return withinTime(call, timeLimitsMs.client)
    } catch (error) {
      if (!isOverTime(error)) throw error
      hung = new WorkloadError(`${part} did not return within ${timeLimitsMs.client / 1000} s`)
      throw hung
    }
  }
  const guard = (f: string, { returns, stream, ...spec }: OperationSpec): OperationSpec => ({
    ...spec,
    ...(returns && {
      returns: (given, request) => limited(`\`returns\` of ${f}`, () => conform(returns, given, request)),
    }),
    ...(stream && {
      stream: {
        ...stream,
        next: (value, batch) => limited(`\`stream.next\` of ${f}`, () => stream.next(value, batch)),
      },
    }),
  })
  const operations = Object.entries(workload.operations).map(([f, spec]) => [f, guard(f, spec)])
  return { ...workload, operations: Object.fromEntries(operations) }
}

/** Guards a user's check, and refuses a result that is not a `WorkloadVerdict`, such as `true`, a promise or a list. */
export function guardedCheck(workload: Workload, check: (operations: readonly Op[]) => WorkloadVerdict): typeof check {
  if (workload.source === undefined) return check
  return (operations) =>
    guarded(workload, 'check', () => {
      const found = check(operations)
      const problem = findingProblem(found, operations)
      if (problem === undefined) return found
      throw new WorkloadError(`the check of the workload ${workload.source} returned ${problem}`)
    })
}

/** Says what a check has returned and what was expected. `undefined` if it is a `WorkloadVerdict` about this history. */
function findingProblem(found: unknown, history: readonly Op[]): string | undefined {
  const shown = (value: unknown): string => readable(describeValue(value), 100)
  if (found === undefined || (isString(found) && decodeUndecided(found))) return undefined
  if (typeof found !== 'object' || found === null || Array.isArray(found) || found instanceof Promise)
    return `${shown(found)}; expected { kind, text, operations }, 'undecided', or undefined for a valid history`
  const violation: Record<string, unknown> = { ...found }
  const { operations } = violation
  const indexes = new Set<unknown>(history.map(({ index }) => index))
  const places = new Set<unknown>(Array.isArray(operations) ? operations.keys() : [])
  const isOp = (op: unknown): boolean => isObject(op) && indexes.has(op.index) && optional(isString)(op.text)
  const isArrow = (arrow: unknown): boolean =>
    isObject(arrow) && places.has(arrow.from) && places.has(arrow.to) && isString(arrow.text)
  const isListed = (op: unknown): boolean =>
    isObject(op) && Array.isArray(operations) && operations.some((each) => isObject(each) && each.index === op.index)
  const isFocus = (focus: unknown): boolean =>
    isObject(focus) &&
    isListed(focus.wrong) &&
    (focus.source === undefined || isListed(focus.source)) &&
    (focus.flaw === undefined || (focus.value !== undefined && flaws.some((each) => each === focus.flaw))) &&
    [focus.value, focus.found].every(optional(isJson)) &&
    (focus.key === undefined || isString(focus.key))
  const isFurther = (other: unknown): boolean =>
    isObject(other) && other.others === undefined && findingProblem(other, history) === undefined
  const fields: Record<keyof Violation, readonly [Test, string]> = {
    kind: [isString, 'a string'],
    text: [isString, 'a string'],
    operations: [listOf(isOp), 'a list of operations of the history, each with an optional string as `text`'],
    focus: [
      optional(isFocus),
      `{ wrong, source?, value?, flaw? }, with two of its operations, JSON, and one of ${flaws.join(', ')}`,
    ],
    description: [optional(isString), 'a string'],
    damage: [optional(isString), 'a string'],
    key: [optional(isString), 'a string'],
    timesUs: [optional(listOf(Number.isFinite)), 'a list of numbers'],
    others: [optional(listOf(isFurther)), 'a list of violations without `others`'],
    notes: [optional(listOf(isString)), 'a list of strings'],
    arrows: [optional(listOf(isArrow)), 'a list of { from, to, text }, where from and to are places in `operations`'],
    confirmed: [optional((value) => typeof value === 'boolean'), 'true or false'],
  }
  const wrong = Object.entries(fields).find(([name, [isRight]]) => !isRight(violation[name]))
  if (wrong === undefined) return undefined
  const [name, [, expected]] = wrong
  return `a violation whose \`${name}\` is ${shown(violation[name])}; expected ${expected}`
}

type Test = (value: unknown) => boolean

function isString(value: unknown): value is string {
  return typeof value === 'string'
}

function optional(test: Test): Test {
  return (value) => value === undefined || value === null || test(value)
}

function listOf(test: Test): Test {
  return (value) => Array.isArray(value) && Array.from(value).every(test) // `every` alone skips holes.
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
