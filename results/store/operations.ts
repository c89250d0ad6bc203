/**
 * The operations of a run: each invocation with its completion. They are paired once, and statistics, text and page all
 * read this list. The checker drops failed ops, as they cannot affect its verdict. This list keeps them, because they
 * show when the system was unavailable.
 */
import { HistoryError, type HistoryEvent, type Json, type Matched, matched } from 'porcupine-ts/base'

/** An operation as shown in a report; times in µs since the start of the run. */
export interface ShownOperation {
  readonly process: number
  readonly client?: number
  /** The node that responded or, without a response, the one that was asked. */
  readonly node?: string
  readonly f: string
  readonly key?: string
  /** Request and answer as text, such as `cas 3 → 4: found 7 (version 12)`. */
  readonly text: string
  /** The last raw responses, with secrets masked. Only the example of an anomaly has them. */
  readonly responses?: readonly string[]
  /** Present for a transaction. Sentences refer to it by its name, such as `T12`. */
  readonly transaction?: { readonly name: string; readonly isReadOnly: boolean }
  readonly callUs: number
  /** Absent if it never returned. It may then have taken effect at any later time. */
  readonly returnUs?: number
}

/** The ops of a history in order of invocation. None if its events contradict each other, which the checker reports. */
export function matchedOperations(history: readonly HistoryEvent[]): readonly Matched[] {
  try {
    return matched(history)
  } catch (error) {
    if (error instanceof HistoryError) return []
    throw error
  }
}

/** Also `info` if the run ended before the op did. */
export function outcomeOf({ completion }: Matched): 'ok' | 'fail' | 'info' {
  return completion === undefined || completion.type === 'invoke' ? 'info' : completion.type
}

/** One op as an anomaly shows it. A failed op has returned; an indeterminate op has no return time. */
export function shownOperation(operation: Matched): ShownOperation {
  const { invocation, completion } = operation
  const { process, client, f, key, timeUs: callUs } = invocation
  const node = completion?.node ?? invocation.node
  return {
    process,
    ...(client === undefined ? {} : { client }),
    ...(node === undefined ? {} : { node }),
    f,
    ...(key === undefined ? {} : { key }),
    text: describeOp(operation),
    ...(isTransaction(invocation) && { transaction: transactionOf(invocation) }),
    callUs,
    ...(completion === undefined || outcomeOf(operation) === 'info' ? {} : { returnUs: completion.timeUs }),
  }
}

function transactionOf({ index, value }: HistoryEvent): NonNullable<ShownOperation['transaction']> {
  return { name: `T${index}`, isReadOnly: isList(value) && value.every((part) => isList(part) && part[0] === 'r') }
}

/** Short name of the client that made a call: `c3`, or `p13` for its process if the client is not known. */
export function actorOf(op: { readonly process: number; readonly client?: number }): string {
  return op.client === undefined ? `p${op.process}` : `c${op.client}`
}

/** Request and answer in words: `cas 3 → 4: found 7 (version 12)`. */
export function describeOp({ invocation, completion: end }: Matched): string {
  const request = describeRequest(invocation)
  if (end === undefined) return `${request}: no response`
  switch (end.type) {
    case 'ok':
      return isTransaction(invocation)
        ? describeTransaction(invocation, end.output)
        : `${request}: ${describeAnswer(end.output)}`
    case 'fail':
      return `${request}: failed${end.error === undefined ? '' : `, ${end.error}`}`
    case 'info':
      return end.error === undefined ? `${request}: no response` : `${request}: indeterminate (${end.error})`
    case 'invoke':
      throw new Error('an op cannot end with an invoke event')
    default:
      return end.type satisfies never
  }
}

/** Whether the value of a request is a list of reads, writes and appends, such as `[['r', 'x', null], ['w', 'y', 1]]`. */
export function isTransaction({ f, value }: Pick<HistoryEvent, 'f' | 'value'>): boolean {
  const isPart = (part: Json): boolean =>
    isList(part) && part.length === 3 && ['r', 'w', 'append'].some((name) => name === part[0])
  return f === 'txn' || (isList(value) && value.length > 0 && value.every(isPart))
}

/** The name, by which sentences refer to it, and the parts. `answer` has the lists that were read. */
function describeTransaction({ index, value }: HistoryEvent, answer?: Json): string {
  const parts = isObject(answer) ? answer.value : value
  const texts = (isList(parts) ? parts : []).map((part) => {
    const [f, key, item] = isList(part) ? part : []
    if (f !== 'r') return `${f === 'w' ? 'write' : 'append'} ${key} ${item}`
    return item === null ? `read ${key}` : `read ${key} → ${describeValue(item, 24)}`
  })
  return `T${index}: ${texts.join(', ')}`
}

export function describeRequest(invocation: HistoryEvent): string {
  const { f, value } = invocation
  if (isTransaction(invocation)) return describeTransaction(invocation)
  if (value === undefined) return f
  if (f === 'cas' && isList(value) && value.length === 2)
    return `cas ${describeValue(value[0])} → ${describeValue(value[1])}`
  return `${f} ${describeValue(value)}`
}

function describeAnswer(output: Json | undefined): string {
  if (output === undefined) return 'ok'
  if (!isObject(output)) return describeValue(output)
  const version = output.version === undefined ? '' : ` (version ${describeValue(output.version)})`
  if (output.swapped === true) return `swapped${version}`
  if (output.swapped === false) {
    return output.found === undefined ? `refused${version}` : `found ${describeValue(output.found)}${version}`
  }
  if ('value' in output) return `${describeValue(output.value)}${version}`
  return `ok${version}`
}

/** A long value is cut in the middle: appended texts start alike and differ at the end. */
export function describeValue(value: Json | undefined, atMost = 48): string {
  if (value === undefined || value === null) return 'absent'
  const text = JSON.stringify(value)
  return text.length <= atMost ? text : `${text.slice(0, atMost / 2 - 4)}…${text.slice(-atMost / 2 - 1)}`
}

function isList(value: Json | undefined): value is readonly Json[] {
  return Array.isArray(value)
}

function isObject(value: Json | undefined): value is { readonly [key: string]: Json } {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
