/** Checks operations for linearizability with respect to a model: one of the checker, or a sequential one of a workload. */
import { inspect, isDeepStrictEqual } from 'node:util'
import {
  type Anomaly,
  check,
  describeCore,
  examine,
  firstSuspicion,
  longestPrefix,
  type Model,
  mapFocus,
  nothingPolled,
  type Operation,
  type Refusals,
  unexaminedNote,
} from 'porcupine-ts'
import { traitsOf } from 'porcupine-ts/models'
import { contactOf } from '../../cluster/definitions/clients/client-errors.ts'
import type { Json } from '../../cluster/interfaces/operation.ts'
import { asStored, isJson, type OperationSpecs, type WorkloadOptions } from '../../cluster/interfaces/workload-spec.ts'
import { contactIn, type Responses } from '../clients/responses.ts'
import { inEachBatch } from './batches.ts'
import {
  eventsOfOps,
  type NamedModel,
  type Op,
  type SequentialModel,
  seconds,
  type Transition,
  type Violation,
  type WorkloadVerdict,
} from './op.ts'

/** The checker has no more time than this for each batch of keys, so that a run ends. */
export const runLimits = { timeLimitMs: 60_000 }
/** Besides the op that fits no order, a violation shows this many of the latest ops before its end. */
const shownBefore = 6

/** What the checker should know about the failed operations of a run. */
export function refusalsOf(responses?: Responses): Refusals {
  return { setting: 'surelyFailed', wasSent: (completion) => contactIn(completion, responses) !== 'not-sent' }
}

/** Checks operations against a model of `porcupine-ts`. */
export function checkModel(model: NamedModel, operations: readonly Op[]): WorkloadVerdict {
  const { adapt = (event) => event, isolation, logRules, name } = model
  const events = eventsOfOps(operations).map(adapt)
  const { hasRules } = traitsOf(name)
  const examined = examine({ events, model: name }, { isolation, logRules, limits: runLimits, refusals: refusalsOf() })
  const [anomaly, ...others] = examined.anomalies
  if (anomaly === undefined) {
    if (!hasRules) return examined.verdict === 'valid' ? undefined : 'undecided'
    if (examined.partitionCount === 0) return `vacuous: ${nothingPolled}`
    const { reason, obstacle } = examined.undecided[0] ?? {}
    if (reason === undefined) return undefined
    return obstacle?.kind === 'vacuous' ? `vacuous: ${reason}` : `undecided: ${reason}`
  }
  const violationOf = (found: Anomaly): Violation => {
    const { arrows, confirmed, damage, description, example, input, key, shown, text, times } = found
    const kind = kindOf(model, found)
    const focus = mapFocus(found.focus, ({ id }) => ({ index: id }))
    if (!hasRules) {
      const ids = new Set(shown.map(({ id }) => id))
      return {
        kind,
        text,
        description,
        damage,
        operations: operations.filter(({ index }) => ids.has(index)),
        focus,
        arrows,
        confirmed,
        ...(times.length > 1 && { timesUs: times }),
      }
    }
    const described = describeCore(input, shown).map((each) => ({ index: each.id, text: each.text }))
    // The whole text ends with the counts of all kinds, which the damage of each kind has too.
    return { kind, text: example ?? text, description, damage, key, operations: described, focus }
  }
  const note = unexaminedNote(examined.unexamined)
  return {
    ...violationOf(anomaly),
    ...(others.length > 0 && { others: others.map(violationOf) }),
    ...(note !== undefined && { notes: [note] }),
  }
}

/** The name of an anomaly in a run, where each one has a name. */
export function kindOf(model: NamedModel, { kind }: { readonly kind: string | undefined }): string {
  return kind ?? model.kind ?? 'no order'
}

/** A sequential model with what it needs from its workload. */
export interface Specification {
  readonly model: SequentialModel
  readonly operations: OperationSpecs
  readonly options: WorkloadOptions
}

type Input = Pick<Op, 'f' | 'key' | 'value'>
type Checked = Operation<Input, { readonly result: Json | undefined }> & { readonly op: Op }

/** Checks the operations of each key against a sequential model. */
export function checkSequential(specification: Specification, operations: readonly Op[]): WorkloadVerdict {
  const model = searchModel(specification)
  // A failed op had no effect, and a read-only op without a result says nothing.
  const matters = ({ f, type }: Op): boolean =>
    type === 'ok' || (type === 'info' && !specification.operations[f]?.readOnly)
  return inEachBatch(operations.filter(matters), (batch) => {
    const checked = batch.map((op) => checkedOf(op, specification))
    const { partitions, verdict } = check(model, checked, runLimits)
    if (verdict === 'unknown') return 'undecided'
    const illegal = partitions.find((each) => each.verdict === 'illegal')
    if (illegal === undefined) return undefined
    const refused = operations.filter((op) => op.key === illegal.key && isRefusedChange(op, specification))
    const failed = refused.map((op) => checkedOf(op, specification))
    const { suspect } = firstSuspicion(model, { operations: illegal.operations, failed }) ?? {}
    const { op } = [...failed, ...illegal.operations].find((each) => each === suspect) ?? {}
    const violation = wrongResult(specification, illegal.operations)
    return op === undefined ? violation : withSuspect(violation, op)
  })
}

function isRefusedChange({ error, f, type }: Op, { operations }: Specification): boolean {
  return type === 'fail' && !operations[f]?.readOnly && contactOf(error) !== 'not-sent'
}

/** Begins a violation with the failed or indeterminate operation that would explain it. */
function withSuspect({ focus, operations, text, ...violation }: Violation, suspect: Op): Violation {
  const { client, endUs, error, node, startUs, type } = suspect
  const lead =
    type === 'fail'
      ? `failed on ${node} at ${seconds(endUs)} (${error}). If it took effect anyway, that explains the wrong result. Then either the store or surelyFailed is wrong`
      : `was sent to ${node} at ${seconds(startUs)}, and its outcome is unknown (${error}). If it took effect twice, that explains the wrong result`
  return {
    ...violation,
    text: `c${client}'s ${requestText(suspect)} ${lead}. If it did not: ${text}`,
    operations: [...new Set([...operations, suspect])].sort((a, b) => a.index - b.index),
    focus: focus && { ...focus, source: suspect },
  }
}

function requestText({ f, key, value }: Op): string {
  return `${f}${value === undefined ? '' : ` ${shown(value)}`} on ${key}`
}

/** The places in the history serve as times, because they also order events of the same microsecond. */
function checkedOf(op: Op, { operations }: Specification): Checked {
  const { endIndex, f, index, key, process, result, type, value } = op
  // Our own store also reports results that the workload does not declare.
  const output = type === 'ok' ? { result: operations[f]?.returns && result } : undefined
  return { id: index, process, input: { f, key, value }, output, call: index, return: endIndex, op }
}

/** The tester compares the results, so a model cannot reject an indeterminate op by mistake. */
function searchModel(specification: Specification): Model<unknown, Input, NonNullable<Checked['output']>> {
  const { model, operations, options } = specification
  return {
    init: () => plainState(model.init(options)),
    key: ({ key }) => key,
    step: (state, input, output) =>
      transitionsOf(specification, state, input)
        .filter(({ result }) => output?.result === undefined || isDeepStrictEqual(result, output.result))
        .map((next) => next.state),
    readOnly: ({ f }) => operations[f]?.readOnly === true,
  }
}

/** States are copied and compared by their fields, which a Map, a Set or an instance of a class does not survive. */
function plainState(state: unknown): unknown {
  if (typeof state !== 'object' || state === null) return state
  const prototype: unknown = Object.getPrototypeOf(state)
  if (!Array.isArray(state) && prototype !== null && Object.getPrototypeOf(prototype) !== null)
    throw new TypeError(`init returned a state with a ${state.constructor.name}; use plain objects and arrays`)
  for (const part of Object.values(state)) plainState(part)
  return state
}

/** Each result has the form in which a history would store it. */
function transitionsOf(
  { model, operations, options }: Specification,
  state: unknown,
  input: Input,
): Transition<unknown>[] {
  const copy = <Value>(value: Value): Value => (typeof value === 'object' ? structuredClone(value) : value)
  const returned: unknown = model.step(copy(state), { ...input, value: copy(input.value) }, options)
  const hasResult = operations[input.f]?.returns !== undefined
  return [returned].flat().map((each: unknown) => {
    if (typeof each !== 'object' || each === null || !('state' in each) || (hasResult && !('result' in each))) {
      const expected = hasResult ? '{ state, result }' : '{ state }'
      throw new TypeError(`step returned ${inspect(each)} for ${input.f}; expected ${expected}`)
    }
    const result = hasResult && 'result' in each ? (each.result ?? null) : null
    // No response could equal such a result, so the system would be blamed for it.
    if (!isJson(result))
      throw new TypeError(`step returned the result ${inspect(result)} for ${input.f}; expected JSON`)
    return { state: each.state, result: asStored(result) }
  })
}

/** Names the first result that no order of the operations up to its end explains. */
function wrongResult(specification: Specification, operations: readonly Checked[]): Violation {
  const model = searchModel(specification)
  const { blocked, linearization, stuck } = longestPrefix(model, operations, { timeLimitMs: 2000 })
  if (stuck === undefined) {
    const last = operations.slice(-shownBefore).map(({ op }) => op)
    return { kind: 'no order', text: `no order of the operations on ${last[0]?.key} fits the model.`, operations: last }
  }
  const { client, endUs, f, node } = stuck.op
  const result = stuck.output?.result
  const after = (start: unknown[], steps: readonly Checked[]): unknown[] =>
    steps.reduce(
      (states, { input, output }) => states.flatMap((state) => model.step(state, input, output)).slice(0, 100),
      start,
    )
  const hidden = linearization.slice(0, -shownBefore)
  const latest = linearization.slice(-shownBefore)
  const starts = after([model.init()], hidden)
  const results = after(starts, latest)
    .flatMap((state) => transitionsOf(specification, state, stuck.input))
    .map((next) => shown(next.result))
  const request = requestText(stuck.op)
  const did =
    result === undefined
      ? `acknowledged ${request} to c${client}`
      : `returned ${shown(result)} to c${client} for ${request}`
  const allowed =
    results.length === 0 ? 'does not allow it' : `returns ${[...new Set(results)].slice(0, 3).join(' or ')}`
  const before = linearization.length === 0 ? 'In its initial state' : 'After one legal order of the others'
  // Without this state, a reader cannot work out the result from the few operations that are shown.
  const start =
    hidden.length > 0 && starts.length === 1 ? ` The operations shown start from ${shownState(starts[0])}.` : ''
  const text = `${node} ${did} at ${seconds(endUs)}. No order of the operations explains that. ${before}, the model ${allowed}.${start}`
  const near = [...latest, ...blocked.filter(({ op }) => op.type === 'ok').slice(0, shownBefore), stuck]
  const ops = [...new Set(near.map(({ op }) => op))].sort((a, b) => a.index - b.index)
  return { kind: `wrong result of ${f}`, text, operations: ops, focus: { wrong: stuck.op } }
}

function shown(value: unknown): string {
  return shortened(JSON.stringify(value))
}

/** A state need not be JSON. */
function shownState(state: unknown): string {
  return `the state ${shortened(inspect(state, { breakLength: Number.POSITIVE_INFINITY, compact: true }))}`
}

function shortened(text: string): string {
  return text.length <= 80 ? text : `${text.slice(0, 40)}…${text.slice(-39)}`
}
