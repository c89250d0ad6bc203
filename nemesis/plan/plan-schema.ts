/** Checks plans that were stored or written by hand. The names of systems, workloads and faults are looked up later. */

import * as v from 'valibot'
import {
  isObject,
  object,
  oneOf,
  problemOf,
  record,
  type UnknownField,
  unknownFields,
  wholeAbove0,
} from '../../cluster/base/schema.ts'
import { payloadLimit } from '../../cluster/definitions/schema.ts'
import { aimedCalls } from '../../cluster/interfaces/disk.ts'
import { failpointCalls, failpointRoles, struckCalls } from '../../cluster/interfaces/failpoints.ts'
import { directions, places } from '../../cluster/interfaces/fault-target.ts'
import { holdExtents } from '../../cluster/interfaces/hold.ts'
import { payloadKinds } from '../../cluster/interfaces/payloads.ts'
import { faultsOf, openSettings, type Plan, planVersion, type TriggerEvent } from './plan.ts'
import { labelsOf, type PlannedScenario, type Step } from './scenario.ts'

/** Upper bound on all times in a plan. Without it, a simulated run could take forever. */
export const longestMs = 7 * 24 * 3600 * 1000

/** Whether all fields have the right type. A stored run opens even if its plan is outside of the limits for a new run. */
export function isPlan(value: unknown): value is Plan {
  return v.safeParse(plan, value).typed
}

/** Returns why a plan cannot be run, or `undefined` if it can. */
export function planProblem(value: unknown): string | undefined {
  return problemOf(plan, value, 'the plan') ?? (isPlan(value) ? contradictionsOf(value).next().value : undefined)
}

/** Returns why a step cannot follow the earlier steps of its scenario, or `undefined` if it can. */
export function stepProblem(next: Step, earlier: readonly Step[]): string | undefined {
  return problemOf(step, next, 'the step') ?? wrongNameIn(next, earlier, 'the step')
}

/** The fields that no run reads, which are probably misspelled. */
export function unknownPlanFields(value: unknown): UnknownField[] {
  return unknownFields(plan, value, 'the plan')
}

const atLeast0 = v.pipe(v.number(), v.minValue(0, 'a number of at least 0'))
const above0 = v.pipe(v.number('a number above 0'), v.gtValue(0, 'a number above 0'))
const withinWeek = v.maxValue<number, number, string>(longestMs, `at most a week (${longestMs} ms)`)
const within32Bits = v.maxValue<number, number, string>(2 ** 32, `at most ${2 ** 32}`)
const amount = v.pipe(atLeast0, within32Bits)
const payloadBytes = v.pipe(v.number(), v.minValue(0), v.maxValue(10e6))
const names = v.array(v.string(), 'a list of names')
const options = record(v.unknown())

const target = object({
  pick: v.string(),
  draw: v.number(),
  at: v.optional(oneOf(places)),
  nodes: v.optional(names),
  from: v.optional(names),
  direction: v.optional(oneOf(directions)),
  isLossy: v.optional(v.literal(true)),
  extent: v.optional(oneOf(holdExtents)),
  nth: v.optional(wholeAbove0),
  call: v.optional(oneOf(aimedCalls)),
  failpoint: v.optional(
    object({ call: oneOf(failpointCalls), file: v.string(), functions: names, role: oneOf(failpointRoles) }),
  ),
  isAfterCall: v.optional(v.literal(true)),
  sparesLog: v.optional(v.literal(true)),
  isOfSyncs: v.optional(v.literal(true)),
  fewestVoters: v.optional(v.picklist([1, 2], '1 or 2')),
})

const triggers = ['leader-elected', 'write-acknowledged', 'snapshot-taken'] satisfies TriggerEvent[]

const atTime = v.object({ atMs: v.number() }, 'an object with atMs, or with on, notBeforeMs and afterMs')
const afterEvent = v.object({
  on: oneOf(triggers),
  notBeforeMs: v.pipe(v.number(), withinWeek),
  nth: v.optional(wholeAbove0),
  afterMs: v.pipe(v.number(), withinWeek),
})

const calmTasks = ['catch-up', 'idle', 'busy']
const faultOfTask = oneOf(['partition', 'kill', 'pause', 'power'])
const calmTask = object({ task: oneOf(calmTasks), using: v.optional(faultOfTask) })
const faultTask = object({
  // An unknown task comes here, so its error must list the calm ones too.
  task: oneOf([...calmTasks, 'restart', 'followers-away', 'leader-away', 'lead', 'bare-restart']),
  fault: faultOfTask,
  draw: amount,
  most: v.optional(wholeAbove0),
  nodes: v.optional(names),
})
const livenessCheck = v.optional(
  v.array(v.lazy((task) => (isObject(task) && calmTasks.includes(String(task.task)) ? calmTask : faultTask))),
)

const fault = object({
  id: v.string(),
  composite: v.optional(v.unknown()),
  fault: v.string(),
  target,
  forMs: v.pipe(atLeast0, withinWeek),
  begin: v.lazy((begin) => (isObject(begin) && 'on' in begin && typeof begin.atMs !== 'number' ? afterEvent : atTime)),
  examination: livenessCheck,
})

const steps: Readonly<Record<Step['step'], v.ObjectEntries>> = {
  choose: {
    as: v.string(),
    role: oneOf(['leader', 'follower']),
    count: amount,
    outside: names,
    mayBeEmpty: v.optional(v.literal(true)),
    draw: amount,
  },
  begin: { as: v.string(), fault: v.string(), target, on: v.optional(v.string()), from: v.optional(v.string()) },
  end: { fault: v.string() },
  finish: { fault: v.string(), failovers: amount },
  wait: { failovers: amount, atLeastMs: v.optional(amount) },
  writes: { count: amount, outside: names, failovers: amount },
  fill: {
    count: v.pipe(wholeAbove0, within32Bits),
    outside: names,
    fault: v.optional(v.string()),
    snapshotOf: v.optional(v.string()),
    needsSnapshot: v.optional(v.literal(true)),
    burst: v.optional(v.pipe(wholeAbove0, within32Bits)),
  },
  election: { outside: names, failovers: amount, mayTimeOut: v.optional(v.literal(true)) },
  failover: { outside: names, sendsWrites: v.optional(v.literal(true)) },
  held: { fault: v.string(), failovers: amount, mayTimeOut: v.optional(v.literal(true)) },
  struck: { fault: v.string(), as: v.string() },
  ready: { on: v.string(), failovers: amount },
  silence: {},
  resume: {},
  write: {
    on: v.string(),
    count: v.pipe(wholeAbove0, within32Bits),
    timeoutMs: v.optional(v.pipe(above0, withinWeek)),
    isBulk: v.optional(v.literal(true)),
  },
  read: { on: v.string(), keys: v.optional(wholeAbove0) },
}

const step = v.lazy((given) => {
  const [, fields] = Object.entries(steps).find(([name]) => isObject(given) && given.step === name) ?? []
  return object({ step: oneOf(Object.keys(steps)), source: v.optional(v.string()), ...fields })
})

const share = 'a share from 0 to 1'
const optionalShare = v.optional(v.pipe(v.number(share), v.minValue(0, share), v.maxValue(1, share)))
const probability = 'a probability from 0 to 1'

const retries = object({
  sessionTtl: v.optional(v.pipe(wholeAbove0, within32Bits)),
  repeatShare: optionalShare,
  prefersLeader: v.optional(v.boolean()),
})

const end = object({
  atViolation: v.optional(oneOf(['heal', 'hurry', 'freeze'])),
  atBrokenRule: v.optional(oneOf(['go on', 'heal soon', 'heal'])),
  overtimeMs: v.optional(v.pipe(v.number(), v.minValue(0))),
  recovery: v.optional(oneOf(['open', 'open until crash'])),
  hasOpenPace: v.optional(v.boolean()),
  hasBriefWaits: v.optional(v.boolean()),
})

const planning = object({
  hasDrawnFaults: v.optional(v.boolean()),
  openSettings: v.optional(v.array(v.picklist(openSettings))),
  without: v.optional(v.array(v.string())),
  leftOut: v.optional(v.unknown()),
})

const plan = object({
  plan: v.literal(planVersion, `a version up to ${planVersion}`),
  seed: v.string(),
  system: object({
    name: v.string(),
    nodes: v.number(),
    names: v.optional(names),
    firstNumber: v.optional(amount),
    options,
    bug: v.optional(v.string()),
  }),
  label: v.optional(v.string()),
  workload: object({ name: v.string(), options, isOwn: v.optional(v.boolean()) }),
  acceptedPayloads: v.optional(
    object({
      kinds: v.array(oneOf(payloadKinds)),
      bytes: payloadBytes,
      refused: v.record(oneOf(payloadKinds), v.string()),
      fatal: v.optional(
        v.array(
          object({
            kind: oneOf(payloadKinds),
            bytes: payloadBytes,
            damage: v.optional(v.string()),
            crashed: v.optional(v.string()),
            isUnconfirmed: v.optional(v.boolean()),
          }),
        ),
      ),
      limit: v.optional(payloadLimit),
    }),
  ),
  backlogBytes: v.optional(amount),
  clients: wholeAbove0,
  durationMs: v.pipe(above0, withinWeek),
  opTimeoutMs: v.pipe(above0, withinWeek),
  patienceMs: v.optional(v.pipe(above0, withinWeek)),
  readBackShare: optionalShare,
  retries: v.optional(retries),
  availability: optionalShare,
  recoveryMs: v.pipe(above0, withinWeek),
  end: v.optional(end),
  examination: livenessCheck,
  faults: v.array(fault),
  scenarios: v.optional(
    object({
      failoverMs: v.pipe(above0, within32Bits),
      measuredFailoverMs: v.optional(v.pipe(above0, within32Bits)),
      calmMs: v.optional(amount),
      playsOnce: v.optional(v.literal(true)),
      endsMain: v.optional(v.literal(true)),
      healthyWrites: v.optional(wholeAbove0),
      list: v.array(
        object({
          id: v.string(),
          name: v.string(),
          aim: v.optional(v.string()),
          steps: v.array(step),
          keepsCheck: v.optional(v.literal(true)),
          isCutShort: v.optional(v.literal(true)),
          examination: livenessCheck,
        }),
      ),
    }),
  ),
  planning: v.optional(planning),
  inline: v.optional(v.array(oneOf(['system', 'workload', 'faults']))),
  sweep: v.optional(v.boolean()),
  rotation: v.optional(v.pipe(v.number(), v.integer(), v.minValue(0))),
  examinationDelayMs: v.optional(v.pipe(v.number(), v.minValue(0))),
  isAudited: v.optional(v.boolean()),
  world: v.optional(
    object({
      seed: v.optional(v.string()),
      branches: v.optional(v.array(object({ atMs: v.pipe(v.number(), v.minValue(0)), seed: v.string() }))),
      encodesMessages: v.optional(v.boolean()),
      splitsSegments: v.optional(v.boolean()),
      splitsCharacters: v.optional(v.boolean()),
      mergesSegments: v.optional(v.boolean()),
      connectionDelayUs: v.optional(v.pipe(v.number(), v.integer(), v.minValue(0), v.maxValue(60e6))),
      crashPoints: v.optional(v.pipe(v.number(probability), v.minValue(0, probability), v.maxValue(1, probability))),
    }),
  ),
})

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
