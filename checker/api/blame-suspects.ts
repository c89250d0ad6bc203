/**
 * Puts the refused or indeterminate operation that would explain an anomaly at the start of its text.
 *
 * One such operation can fit by chance: a follower may refuse a delete just while the leader loses the key. So an anomaly
 * keeps its name, unless refused operations explain all wrong responses of the history. Then they are one anomaly.
 */

import type { HistoryEvent } from '../base/history/history.ts'
import { byCall, isPending } from '../base/operation.ts'
import { namedText } from '../base/text/named.ts'
import type { Deadline } from '../explain/deadline.ts'
import { Hypotheses, isRead } from '../explain/hypotheses.ts'
import { type Suspicion, type Suspicions, suspicionsOf } from '../explain/suspects.ts'
import { type Anomaly, type AnyInput, type AnyOperation, timeOf } from './anomaly.ts'
import { eventsOf, phrasesOf } from './blame-phrases.ts'

/** What the caller knows about the operations that failed. */
export interface Refusals {
  /** The setting that declares a failure as certain, such as `surelyFailed`. */
  readonly setting: string
  /** False if the request never reached the store, so that it cannot be a suspect. */
  wasSent(completion: HistoryEvent): boolean
}

/** The recorded operations of an illegal partition. */
export interface IllegalKey {
  readonly input: AnyInput
  readonly operations: readonly AnyOperation[]
}

export interface Suspecting {
  readonly deadline: Deadline
  readonly refusals?: Refusals | undefined
}

const failedWrite = 'value of a failed write'
/** If refused operations explain so many keys, the others are not examined. */
const maxKeys = 8

export function withSuspects(
  anomalies: readonly Anomaly[],
  keys: readonly IllegalKey[],
  suspecting: Suspecting,
): readonly Anomaly[] {
  const merged = asFailedWrite(anomalies, keys, suspecting)
  if (merged !== undefined && merged.kind !== anomalies[0]?.kind) return [merged]
  const worded = (anomaly: Anomaly): Anomaly => ({
    ...withSuspect(anomaly, suspecting),
    ...(anomaly.occurrences && {
      occurrences: anomaly.occurrences.map((each) => ({ ...each, diagnose: () => worded(each.diagnose()) })),
    }),
  })
  return (merged ? [merged] : anomalies).map(worded)
}

/** All anomalies as one, if refused operations explain them. A model without names for its anomalies gets none here. */
function asFailedWrite(
  anomalies: readonly Anomaly[],
  keys: readonly IllegalKey[],
  suspecting: Suspecting,
): Anomaly | undefined {
  const [first] = anomalies
  if (first?.kind === undefined || anomalies.every(({ kind }) => kind === failedWrite)) return undefined
  const hypotheses = new Hypotheses(first.input.model, suspecting.deadline)
  const isFirst = ({ input, operations }: IllegalKey) => input.model.key?.(operations[0]?.input) === first.partition.key
  const [own = { input: first.input, operations: first.partition.operations }] = keys.filter(isFirst)
  const ofOwn = suspicionsIn(own, hypotheses, suspecting, lastOf(first))
  const areRefusals = ({ found, isComplete }: Suspicions) =>
    isComplete && !found.some(({ suspect }) => isPending(suspect))
  const suspicion = ofOwn.found.find((each) => isAbout(first, each)) ?? ofOwn.found[0]
  if (suspicion === undefined || !areRefusals(ofOwn)) return undefined
  // Any refused write would explain one such response.
  if (anomalies.length === 1 && first.times.length === 1 && own.input.wording?.showsNoValue(suspicion.wrong))
    return undefined
  const others = keys.filter((each) => !isFirst(each)).slice(0, maxKeys - 1)
  if (!others.every((each) => areRefusals(suspicionsIn(each, hypotheses, suspecting)) || hypotheses.isBudgetUsedUp))
    return undefined
  const times = anomalies.flatMap((each) => each.times).sort((a, b) => a - b)
  if (first.kind === failedWrite) return { ...first, times }
  const renamedAgain = (other: Anomaly): Anomaly => {
    const own = suspicionAbout(other, suspecting)
    return own === undefined || isPending(own.suspect) ? other : { ...renamed(other, own, suspecting), times }
  }
  const occurrences = anomalies
    .flatMap((each) => each.occurrences ?? [])
    .sort((a, b) => a.time - b.time)
    .map((each) => ({ ...each, kind: failedWrite, diagnose: () => renamedAgain(each.diagnose()) }))
  return { ...renamed(first, suspicion, suspecting), times, ...(first.occurrences && { occurrences }) }
}

/** The other operations of the core only prove that nothing else explains the response, so they are not shown. */
function renamed(anomaly: Anomaly, suspicion: Suspicion, suspecting: Suspecting): Anomaly {
  const { input, mentioned } = anomaly
  const { suspect, wrong } = suspicion
  const shown = isAbout(anomaly, suspicion) ? mentioned : []
  return {
    ...showing({ ...anomaly, shown, mentioned: [] }, [suspect, wrong]),
    ...namedText(failedWrite, `${leadOf(input, suspicion)} Either ${choiceOf(input, suspect, suspecting)}.`),
    focus: input.wording?.showing(wrong, suspect) ?? { wrong, source: suspect },
    damage: undefined,
    time: timeOf([suspect, wrong]),
  }
}

function withSuspect(anomaly: Anomaly, suspecting: Suspecting): Anomaly {
  const { input, kind, text, description, focus } = anomaly
  const reworded = (change: (sentences: string) => string) =>
    kind !== undefined && description !== undefined ? namedText(kind, change(description)) : { text: change(text) }
  if (kind === failedWrite) {
    // The value itself proves which operation took effect, and the text names it already.
    const writer = input.failed?.().find(({ id }) => anomaly.failedIds?.includes(id))
    if (writer === undefined) return anomaly
    return {
      ...showing(anomaly, [writer]),
      ...reworded((sentences) => `${sentences} Either ${choiceOf(input, writer, suspecting)}.`),
      focus: focus && { ...focus, source: writer },
    }
  }
  const suspicion = suspicionAbout(anomaly, suspecting)
  if (suspicion === undefined || suspicion.suspect.id === focus?.source?.id) return anomaly
  const { suspect, wrong } = suspicion
  const choice = isPending(suspect) ? '' : ` Then either ${choiceOf(input, suspect, suspecting)}.`
  return {
    ...showing(anomaly, [suspect, wrong]),
    ...reworded((sentences) => `${leadOf(input, suspicion)}${choice} If it did not: ${sentences}`),
    ...((kind === undefined || focus === undefined) && { focus: { wrong, source: suspect } }),
  }
}

function suspicionAbout(anomaly: Anomaly, suspecting: Suspecting): Suspicion | undefined {
  const { input, partition } = anomaly
  const hypotheses = new Hypotheses(input.model, suspecting.deadline)
  const { found } = suspicionsIn({ input, operations: partition.operations }, hypotheses, suspecting, lastOf(anomaly))
  return found.find((each) => isAbout(anomaly, each))
}

function suspicionsIn(
  { input, operations }: IllegalKey,
  hypotheses: Hypotheses,
  { refusals }: Suspecting,
  end?: AnyOperation,
): Suspicions {
  const { model } = input
  const changes = (input.failed?.(refusals?.wasSent) ?? []).filter((each) => !isRead(model, each))
  const key = model.key?.(operations[0]?.input)
  const group = model.partition?.([...operations, ...changes]).find((places) => places.includes(0))
  const failed = group
    ? group.flatMap((place) => changes[place - operations.length] ?? [])
    : changes.filter((each) => model.key?.(each.input) === key)
  return suspicionsOf(hypotheses, { operations, failed, end })
}

/** The last response that an anomaly relies on. */
function lastOf({ shown }: Anomaly): AnyOperation | undefined {
  return shown.filter((each) => !isPending(each)).sort((a, b) => b.return - a.return)[0]
}

function isAbout({ mentioned }: Anomaly, { suspect, wrong }: Suspicion): boolean {
  return mentioned.some(({ id }) => id === wrong.id || id === suspect.id)
}

/** Adds operations to those that the anomaly shows and mentions. */
function showing(anomaly: Anomaly, added: readonly AnyOperation[]): Anomaly {
  const union = (...lists: (readonly AnyOperation[])[]) =>
    [...new Map(lists.flat().map((each) => [each.id, each])).values()].sort(byCall)
  const failed = added.filter((each) => !isPending(each) && !anomaly.input.operations.some(({ id }) => id === each.id))
  return {
    ...anomaly,
    shown: union(anomaly.shown, added),
    mentioned: union(anomaly.mentioned, added),
    ...(failed.length > 0 && { failedIds: failed.map(({ id }) => id) }),
  }
}

function leadOf(input: AnyInput, { suspect, wrong }: Suspicion): string {
  const { at, did, request } = phrasesOf(input)
  const { invocation, completion } = eventsOf(input, suspect.id)
  const node = completion?.node ?? invocation?.node
  const error = completion?.error === undefined ? '' : ` (${completion.error})`
  const explains = `that explains why ${did(wrong)}.`
  if (isPending(suspect)) {
    const sent = `was sent${node === undefined ? '' : ` to ${node}`} ${at(suspect.call)}`
    return `${request(suspect)} ${sent}, and its outcome is unknown${error}. If it took effect twice, ${explains}`
  }
  const refused = `${completion?.type === 'fail' ? 'failed' : 'was refused'}${node === undefined ? '' : ` on ${node}`}`
  return `${request(suspect)} ${refused} ${at(suspect.return)}${error}. If it took effect anyway, ${explains}`
}

/** Names the two possible mistakes if a refused operation took effect. The caller puts "either" before it. */
function choiceOf(input: AnyInput, { id }: AnyOperation, { refusals }: Suspecting): string {
  if (eventsOf(input, id).completion?.type !== 'fail') return 'the store is wrong, or that response means no refusal'
  return refusals === undefined
    ? 'the store is wrong, or the failure was not certain and the client should record it as :info'
    : `the store or ${refusals.setting} is wrong`
}
