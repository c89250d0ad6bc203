/** Checks plans that were stored or written by hand. The names of systems, workloads and faults are looked up later. */

import * as v from 'valibot'
import { problemOf, type UnknownField, unknownFields } from '../../cluster/base/schema.ts'
import { struckCalls } from '../../cluster/interfaces/failpoints.ts'
import { faultsOf, type Plan, planSchema } from './plan.ts'
import { labelsOf, type PlannedScenario, type Step, stepSchema } from './scenario.ts'

/** Whether all fields have the right type. A stored run opens even if its plan is outside of the limits for a new run. */
export function isPlan(value: unknown): value is Plan {
  return v.safeParse(planSchema, value).typed
}

/** Returns why a plan cannot be run, or `undefined` if it can. */
export function planProblem(value: unknown): string | undefined {
  return problemOf(planSchema, value, 'the plan') ?? (isPlan(value) ? contradictionsOf(value).next().value : undefined)
}

/** Returns why a step cannot follow the earlier steps of its scenario, or `undefined` if it can. */
export function stepProblem(next: Step, earlier: readonly Step[]): string | undefined {
  return problemOf(stepSchema, next, 'the step') ?? wrongNameIn(next, earlier, 'the step')
}

/** The fields that no run reads, which are probably misspelled. */
export function unknownPlanFields(value: unknown): UnknownField[] {
  return unknownFields(planSchema, value, 'the plan')
}

/** The mistakes that involve several fields. */
function* contradictionsOf(plan: Plan): Generator<string, undefined> {
  const { durationMs, faults, scenarios } = plan
  // Two faults with the same id would end each other.
  yield* repeatedIds('faults', faults)
  for (const [at, { begin }] of faults.entries()) {
    // Such a fault would never begin, and the run would seem to have passed under it.
    if ('atMs' in begin && (begin.atMs < 0 || begin.atMs >= durationMs)) {
      yield `faults[${at}].begin.atMs is ${begin.atMs}; expected a time within the main phase of ${durationMs} ms`
    }
  }
  if (scenarios?.endsMain && !scenarios.playsOnce) yield 'scenarios.endsMain is true; expected scenarios.playsOnce too'
  const list = scenarios?.list ?? []
  yield* repeatedIds('scenarios.list', list)
  for (const scenario of list) yield* wrongNames(scenario)
  for (const { fault, target } of faultsOf(plan)) {
    const call = target.failpoint?.call
    const able = Object.entries(struckCalls).flatMap(([name, calls]) =>
      calls.some((each) => each === call) ? name : [],
    )
    if (call && !able.includes(`${fault}:${target.pick}`))
      yield `the fault ${fault}:${target.pick} waits for a failpoint at a call '${call}'; expected one of ${able.join(', ')}`
  }
}

function* repeatedIds(path: string, list: readonly { readonly id: string }[]): Generator<string> {
  const ids = new Set<string>()
  for (const [at, { id }] of list.entries()) {
    if (ids.has(id)) yield `${path}[${at}].id is '${id}'; expected an id that no other entry has`
    ids.add(id)
  }
}

function* wrongNames({ id, steps }: PlannedScenario): Generator<string> {
  for (const [at, step] of steps.entries()) {
    const problem = wrongNameIn(step, steps.slice(0, at), `scenario ${id}, step ${at + 1}`)
    if (problem !== undefined) yield problem
  }
}

/** Steps refer to the nodes and faults of earlier steps by name. With a wrong name, a fault would last too long. */
function wrongNameIn(step: Step, earlier: readonly Step[], place: string): string | undefined {
  const isGiven = (by: 'begin' | 'choose' | 'struck', name: string | undefined): boolean =>
    earlier.some((each) => each.step === by && each.as === name)
  const unknown = labelsOf(step).find((label) => !isGiven('choose', label) && !isGiven('struck', label))
  if (unknown !== undefined) return `${place} names '${unknown}'; expected nodes that an earlier step has chosen`
  if (step.step === 'begin')
    return isGiven('begin', step.as) ? `${place}: an earlier step has already begun a fault as '${step.as}'` : undefined
  const hasFailpoint = (name: string): boolean =>
    earlier.some((each) => each.step === 'begin' && each.as === name && each.target.failpoint)
  if (step.step === 'struck' && !hasFailpoint(step.fault))
    return `${place}: no earlier step has begun a fault with a failpoint as '${step.fault}'`
  if (!('fault' in step) || isGiven('begin', step.fault)) return undefined
  return `${place}: no earlier step has begun a fault as '${step.fault}'`
}
