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

/** What the client of a system can carry. Only the probe shows what the store takes. */
export interface PayloadSupport {
  /** Whether seeds draw payloads. Otherwise only the workload's option turns them on. */
  readonly isDrawn: boolean
  /** The operation that sends its value without escaping it, and therefore gets only letters and digits. Default: none. */
  readonly unescapedIn?: string | undefined
}

/** The result of the probe. */
export interface AcceptedPayloads {
  readonly kinds: readonly PayloadKind[]
  /** The size of the largest value that the store has returned. */
  readonly bytes: number
  /** A clause on each kind that it does not take. `large` has one too if only the largest sizes have failed. */
  readonly refused: { readonly [kind in PayloadKind]?: string }
}
