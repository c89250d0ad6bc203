/** The kinds of strings that clients can write in place of numbers. `workloads/payloads/` has their contents. */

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

/** The field `payloads` of a definition: the values that the store need not accept. No option makes a run write them. */
export type PayloadLimit =
  | 'none'
  | {
      readonly without?: readonly Exclude<PayloadKind, 'letters'>[] | undefined
      readonly maxBytes?: number | undefined
    }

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

/** The result of the probe. */
export interface AcceptedPayloads {
  /** The kinds that runs write. They include the fatal ones. */
  readonly kinds: readonly PayloadKind[]
  /** The size of the largest value that the store has returned. */
  readonly bytes: number
  /** A clause on each kind that it does not take. `large` has one too if only the largest sizes have failed. */
  readonly refused: { readonly [kind in PayloadKind]?: string }
  /** The samples that have broken the cluster of the probe, or came back changed. Runs write them too, so that they fail. Default: none. */
  readonly fatal?: readonly FatalSample[]
  /** The limit of the definition. */
  readonly limit?: PayloadLimit
}

export interface FatalSample extends PayloadSample {
  /** A clause that compares the written value with the one read. Absent if the sample has broken the cluster. */
  readonly damage?: string
  /** The node that exited. Absent if the cluster stopped serving without a crash. */
  readonly crashed?: string
  /** A new cluster has survived this sample alone, so the cause may be another, such as the number of writes. */
  readonly isUnconfirmed?: boolean
}
