/** The kinds of strings that clients can write in place of numbers. `workloads/payloads/` has their contents. */
import * as v from 'valibot'
import { described, type Fields, list, object, oneOf, type Schema, wholeAbove0 } from '../base/schema.ts'

/** In the order of the probe. Every run with payloads has `letters`. */
export const payloadKinds = ['letters', 'unicode', 'quotes', 'newlines', 'empty', 'large'] as const

export type PayloadKind = (typeof payloadKinds)[number]

export const payloadNouns: Readonly<Record<PayloadKind, string>> = {
  letters: 'strings as values',
  unicode: 'values outside ASCII',
  quotes: 'values with spaces, quotes and separators',
  newlines: 'values with line breaks',
  empty: 'empty values',
  large: 'large values',
}

/** The size of the probe's values, except for the kind `large`. */
export const smallSampleBytes = 60

const limitFields = {
  without: described(
    'Kinds of payloads that runs leave out.',
    v.optional(list(oneOf(payloadKinds.filter((kind) => kind !== 'letters')), 'a list of kinds')),
  ),
  maxBytes: described(
    'The size of the largest value.',
    v.optional(v.pipe(wholeAbove0, v.minValue(smallSampleBytes, `at least ${smallSampleBytes}`))),
  ),
}

interface Limits extends Fields<typeof limitFields, null> {}

/** The field `payloads` of a definition: the values that the store need not accept. No option makes a run write them. */
export type PayloadLimit = 'none' | Limits

export const payloadLimit: Schema<PayloadLimit> = v.union(
  [v.literal('none'), object(limitFields)],
  'none, or an object such as { without: [unicode], maxBytes: 1000 }',
)

/** A value that the probe tries. */
export interface PayloadSample {
  readonly kind: PayloadKind
  readonly bytes: number
}

export function isWithin(limit: PayloadLimit | undefined, { bytes, kind }: PayloadSample): boolean {
  if (limit === 'none') return false
  return !limit?.without?.some((each) => each === kind) && bytes <= (limit?.maxBytes ?? bytes)
}

/** What the client of a system can carry. Only the probe shows what the store takes. */
export interface PayloadSupport {
  /** Whether seeds draw payloads. Otherwise only the workload's option turns them on. */
  readonly isDrawn: boolean
  /** The operation that sends its value without escaping it, and therefore gets only letters and digits. Default: none. */
  readonly unescapedIn?: string | undefined
  /** Present if a write sends its value as bare text. The store cannot tell a number from a string there. */
  readonly isUntyped?: true | undefined
  readonly limit?: PayloadLimit | undefined
}

const payloadBytes: Schema<number> = v.pipe(v.number(), v.minValue(0), v.maxValue(10e6))

const fatalFields = {
  kind: oneOf(payloadKinds),
  bytes: payloadBytes,
  /** A clause that compares the written value with the one read. Absent if the sample has broken the cluster. */
  damage: v.optional(v.string()),
  /** The node that exited. Absent if the cluster stopped serving without a crash. */
  crashed: v.optional(v.string()),
  /** A new cluster has survived this sample alone, so the cause may be another, such as the number of writes. */
  isUnconfirmed: v.optional(v.boolean()),
}

export interface FatalSample extends Fields<typeof fatalFields> {}
const fatalSample: Schema<FatalSample> = object(fatalFields)

const refusals: Schema<{ readonly [kind in PayloadKind]?: string }> = v.record(oneOf(payloadKinds), v.string())

const acceptedFields = {
  /** The kinds that runs write. They include the fatal ones. */
  kinds: list(oneOf(payloadKinds)),
  /** The size of the largest value that the store has returned. */
  bytes: payloadBytes,
  /** A clause on each kind that it does not take. `large` has one too if only the largest sizes have failed. */
  refused: refusals,
  /** The samples that have broken the cluster of the probe, or came back changed. Runs write them too, so that they fail. Default: none. */
  fatal: v.optional(list(fatalSample)),
  /** The limit of the definition. */
  limit: v.optional(payloadLimit),
}

/** The result of the probe. */
export interface AcceptedPayloads extends Fields<typeof acceptedFields> {}
export const acceptedPayloadsSchema: Schema<AcceptedPayloads> = object(acceptedFields)
