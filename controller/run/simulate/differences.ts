/**
 * Compares the behaviour of a simulated run with that of its repetition. Log lines, paths, line numbers and the wording of
 * sentences do not count, because they change when the code is moved, reformatted or given more logging.
 */
import type { HistoryEvent } from 'porcupine-ts/formats'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import type { FaultEvidence } from '../../../nemesis/plan/plan.ts'
import { moment, outcomeWord, shortened } from '../../../results/format/figures.ts'
import { describeEvent, nodeOf } from '../../../results/store/describe-event.ts'
import { describeOp, describeRequest } from '../../../results/store/operations.ts'
import type { LoadedRun } from '../../../results/store/run.ts'

/** The first difference of one kind. */
export interface Difference {
  /** `op 17`, `evidence of fault 3`, `outcome`. */
  readonly what: string
  readonly kind: 'op' | 'system event' | 'evidence of fault' | 'outcome'
  /** When the two runs part. Absent for the outcome, and for a fault that began in neither run. */
  readonly timeUs?: number
  readonly recorded: string
  readonly now: string
}

type Simulated = Pick<LoadedRun, 'history' | 'events' | 'evidence' | 'outcome'>

/** Returns the first difference of each kind, or an empty list. Of a run without an outcome, only events are compared. */
export function differences(recorded: Simulated, again: Simulated): Difference[] {
  const [was, is = 'none'] = [recorded, again].map(({ outcome }) => outcome && outcomeWord(outcome.outcome))
  return [
    firstOf(ops, recorded.history, again.history),
    firstOf(systemEvents, recorded.events, again.events),
    was && firstOf(faults, recorded.evidence, again.evidence),
    was && was !== is ? { kind: 'outcome' as const, what: 'outcome', recorded: was, now: is } : undefined,
  ].filter((difference) => difference !== undefined)
}

/** A sentence about the earliest difference. The evidence of a fault sums up events, so it comes after them. */
export function differenceText(all: readonly Difference[]): string {
  const ofEvents = all.filter(({ kind }) => kind === 'op' || kind === 'system event')
  const first = ofEvents.toSorted((a, b) => (a.timeUs ?? 0) - (b.timeUs ?? 0))[0] ?? all[0]
  if (first === undefined) return ''
  const { kind, timeUs, recorded, now } = first
  if (kind === 'outcome') return `The events are equal, but the outcome has changed from ${recorded} to ${now}.`
  const when = timeUs === undefined ? '' : timeUs < 0 ? ' before the clients begin' : ` at ${moment(timeUs)}`
  return `The runs first differ${when}, where the stored run has ${recorded}, and this one has ${now}.`
}

/** One of the lists that a run stores. */
interface List<Item> {
  readonly name: Difference['kind']
  timeOf(item: Item): number | undefined
  describe(item: Item): string
}

const ops: List<HistoryEvent> = {
  name: 'op',
  timeOf: ({ timeUs }) => timeUs,
  describe(event) {
    const { client, process, key, node, type } = event
    const op =
      type === 'invoke' ? `sends ${describeRequest(event)}` : describeOp({ invocation: event, completion: event })
    const place = [key === undefined ? [] : `key ${key}`, node ?? []].flat().join(', ')
    return `c${client ?? process} ${op}${place && ` (${place})`}`
  },
}

const systemEvents: List<SystemEvent> = {
  name: 'system event',
  timeOf: ({ timeUs }) => timeUs,
  describe: (event) => `${nodeOf(event) ?? ''} ${describeEvent(event)}`.trim(),
}

const faults: List<FaultEvidence> = {
  name: 'evidence of fault',
  timeOf: ({ beganUs }) => beganUs,
  describe: ({ planned, effect, skipped }) => `${planned.id} ${planned.fault}: ${effect ?? skipped ?? 'no effect'}`,
}

function firstOf<Item extends object>(
  { name, timeOf, describe }: List<Item>,
  recorded: readonly Item[],
  now: readonly Item[],
): Difference | undefined {
  const longer = recorded.length > now.length ? recorded : now
  const at = longer.findIndex((_item, place) => behaviourOf(recorded[place]) !== behaviourOf(now[place]))
  if (at < 0) return undefined
  const [a, b] = [recorded[at], now[at]]
  const times = [a, b].flatMap((item) => (item && timeOf(item)) ?? [])
  const hiddenField = a && b && describe(a) === describe(b) ? differingField(a, b) : undefined
  const textOf = (item: Item | undefined): string => {
    if (item === undefined) return 'nothing more'
    const detail = hiddenField ? fieldText(hiddenField, Reflect.get(item, hiddenField)) : ''
    return `"${shortened(describe(item), longestText)}"${shortened(detail, longestText)}`
  }
  const when = times.length > 0 && { timeUs: Math.min(...times) }
  return { kind: name, what: `${name} ${at}`, ...when, recorded: textOf(a), now: textOf(b) }
}

const longestText = 100

/** Two times may differ by less than a millisecond. */
function fieldText(name: string, value: unknown): string {
  const isTime = name === 'timeUs' && typeof value === 'number'
  return isTime ? ` at ${(value / 1e6).toFixed(6)} s` : ` with ${name} ${JSON.stringify(value)}`
}

function differingField(a: object, b: object): string | undefined {
  const only = (item: object, field: string): string => behaviourOf({ [field]: Reflect.get(item, field) })
  return Object.keys({ ...a, ...b }).find((field) => only(a, field) !== only(b, field))
}

/** Fields of evidence and events that hold sentences. Only their presence counts. */
const sentences = new Set(['text', 'effect', 'skipped', 'error', 'how', 'where', 'why', 'what', 'mistake'])

/** Facts that come from the log of a dead node. */
const ignored = new Set(['logEnd', 'frame', 'caller', 'errorKind'])

function behaviourOf(item: object | undefined): string {
  // The values of a history are the user's data, which may have any field.
  return JSON.stringify(item ?? null, function (this: object, field, value) {
    if (field === 'value' || field === 'output') return JSON.stringify(value)
    if (ignored.has(field) || (field === 'error' && 'wanted' in this)) return undefined
    return sentences.has(field) && typeof value === 'string' ? '' : value
  })
}
