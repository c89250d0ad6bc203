/**
 * Reads the histories of Maelstrom's workloads that have no sequential model: echoes, unique ids, and sets and counters
 * that only converge. This package cannot check them. `faultline check` passes them to the workload of the same name.
 */
import { isFields, type Json } from '../../base/data/json.ts'
import type { History, ReadOptions } from '../../base/history/history.ts'
import { plural } from '../../base/text/plural.ts'
import { plainName, withPlainNames } from '../events/functions.ts'
import { type Draft, ofLog } from '../events/order.ts'
import type { Unchecked } from '../events/unchecked.ts'
import { Unreadable } from '../text/value-reader.ts'
import type { Op } from './answers.ts'
import type { Records } from './records.ts'

/** The functions that each workload records. */
const functionsOf: Readonly<Record<string, readonly string[]>> = {
  echo: ['echo'],
  'unique-ids': ['generate'],
  broadcast: ['broadcast', 'read'],
  'g-set': ['add', 'read'],
  'g-counter': ['add', 'read'],
  'pn-counter': ['add', 'read'],
}

/** The models that check the same histories for linearizability. */
export const linearizableModels: Readonly<Record<string, string>> = {
  'g-set': 'set',
  'g-counter': 'counter',
  'pn-counter': 'counter',
}

export function isWorkloadName(name: string): boolean {
  return Object.hasOwn(functionsOf, name)
}

export interface WorkloadRecords extends Records {
  /** The offsets of the records that are marked `:final? true`. */
  readonly finals: ReadonlySet<number>
}

/** Whether the reader needs this field, which the models skip. */
export function isFinalMark(name: string, { workload, ignoredFields = [] }: ReadOptions): boolean {
  return name === 'final' && workload !== undefined && !ignoredFields.some((each) => plainName(each) === name)
}

/** Takes the marks of final reads out of the records. Ids are only compared, so their 64-bit numbers become strings. */
export function workloadRecords(all: Records, options: ReadOptions): WorkloadRecords {
  const isNamed = [options.keyField, ...Object.values(options.fields ?? {})].some(
    (each) => plainName(each ?? '') === 'final',
  )
  const hasMarks = all.names.has('final') && !isNamed
  const hasIds = options.workload !== undefined && /^:?generate$/.test(String(all.records[0]?.fields.f))
  if (!hasMarks && !hasIds) return { ...all, finals: new Set() }
  const finals = new Set(all.records.filter(({ fields }) => fields.final === true).map(({ at }) => at))
  const records = all.records.map(({ fields: { final: _, ...fields }, ...record }) => {
    const id = hasIds && fields.value instanceof Unreadable ? fields.value.withDigits : undefined
    return { ...record, fields: id === undefined ? fields : { ...fields, value: id } }
  })
  return { ...all, records, names: new Map([...all.names].filter(([name]) => name !== 'final')), finals }
}

interface Context extends Pick<WorkloadRecords, 'finals' | 'fail'> {
  readonly isLog: boolean
  readonly unchecked: Unchecked
  readonly notes: string[]
}

/** Returns `undefined` if the ops are not those of such a workload. Its name becomes the model of the history. */
export function workloadHistory(ops: readonly Op[], { workload }: ReadOptions, context: Context): History | undefined {
  const { fail, finals, isLog, notes } = context
  const model = workload === 'detect' ? impliedWorkload(ops, finals) : workload
  if (model === undefined) return undefined
  const functions = functionsOf[model] ?? []
  const odd = isLog ? ops.find((op) => !fits(op, functions)) : ops[0]
  if (odd !== undefined) {
    if (workload === 'detect') return undefined
    const expected = `events with a type, the function ${functions.join(' or ')}, a plain argument and no key`
    fail(`a history of ${model} should consist of ${expected}, as Maelstrom records them`, odd.at)
  }
  const kept = functions.includes('read') ? withoutEarlyReads(ops, context) : ops
  const linearizable = linearizableModels[model]
  if (workload === 'detect' && linearizable !== undefined)
    notes.push(
      `reads are marked as final, so only convergence is checked; --model ${linearizable} checks linearizability`,
    )
  const added = new Map<number, Json>()
  for (const { type, f, process, value } of kept) {
    if (type === 'invoke') added.set(process, value)
    else if (type === 'ok' && (f === 'add' || f === 'broadcast'))
      context.unchecked.addResponse(value, f, added.get(process))
  }
  const times = kept.map(({ time }) => time)
  return { model, initial: null, events: ofLog(kept.map(eventOf), times, notes), notes }
}

/** A linearizable set or counter has the same functions as a convergent one, so only the marks tell them apart. */
function impliedWorkload(ops: readonly Op[], finals: ReadonlySet<number>): string | undefined {
  const has = (f: string) => ops.some((op) => op.f === f)
  if (has('echo')) return 'echo'
  if (has('generate')) return 'unique-ids'
  if (has('broadcast')) return 'broadcast'
  if (finals.size === 0 || !has('add')) return undefined
  if (ops.some(({ f, value }) => f === 'read' && Array.isArray(value))) return 'g-set'
  return ops.some(({ f, value }) => f === 'add' && Number(value) < 0) ? 'pn-counter' : 'g-counter'
}

function fits({ answer, f, key, type, value }: Op, functions: readonly string[]): boolean {
  const takesValue = f !== 'read' && f !== 'generate'
  const isArgument = takesValue ? typeof value !== 'object' : value === null
  // Any other field of a response could change its meaning.
  const isPlain = Object.entries(answer).every(([role, each]) => each === null || (role === 'error' && type !== 'ok'))
  return functions.includes(f) && key === null && isPlain && (type !== 'invoke' || isArgument)
}

/**
 * Only the final reads must be complete. Maelstrom's `history.txt` has no marks. There, the last read of each process is
 * final if it follows all adds, because each client reads once more after the recovery.
 */
function withoutEarlyReads(ops: readonly Op[], { finals, notes }: Context): readonly Op[] {
  const isReading = ({ f, type }: Op) => f === 'read' && type === 'invoke'
  const afterAdds = ops.slice(ops.findLastIndex(({ f }) => f !== 'read') + 1).filter(isReading)
  const lastOfProcess = new Set(new Map(afterAdds.map((op) => [op.process, op])).values())
  const isFinal = (op: Op) => (finals.size > 0 ? finals.has(op.at) : lastOfProcess.has(op))
  const isInEarlyRead = new Map<number, boolean>()
  const kept = ops.filter((op) => {
    if (op.type === 'invoke') isInEarlyRead.set(op.process, isReading(op) && !isFinal(op))
    return op.f !== 'read' || isInEarlyRead.get(op.process) !== true
  })
  const early = ops.filter((op) => isReading(op) && !isFinal(op)).length
  if (finals.size === 0 && lastOfProcess.size > 0)
    notes.push('no read is marked as final, so the last read of each process counts as final if it follows all adds')
  if (early > 0) notes.push(`${plural(early, 'read')} before the final ones left out, as such reads may be stale`)
  return kept
}

function eventOf({ error, f, index, process, type, value }: Op): Draft {
  const event: Draft = { index, timeUs: Number.NaN, process, type, f: f === 'broadcast' ? 'add' : f }
  if (error !== undefined) event.error = error
  if (type === 'invoke' && value !== null) event.value = value
  if (type === 'ok') event.output = event.f === 'add' ? {} : { value: f === 'echo' ? echoIn(value) : value }
  return event
}

/** Maelstrom records the whole body of the reply. */
function echoIn(value: Json): Json {
  return isFields(value) ? (withPlainNames(value).echo ?? null) : value
}
