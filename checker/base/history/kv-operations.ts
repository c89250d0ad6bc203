/** The operations and the state of one key of a key-value store. */
import type { Model } from '../model.ts'

export interface KvModel extends Model<KvState, KvInput, KvOutput> {
  /** The functions of this model. Other functions are an error. */
  readonly functions: readonly KvInput['f'][]
}

/** A stored value; `null` means that the key is absent. */
export type KvValue = string | number | boolean | null

export type KvInput =
  | { readonly f: 'read'; readonly key?: string }
  | { readonly f: 'write'; readonly key?: string; readonly value: KvValue }
  | { readonly f: 'delete'; readonly key?: string }
  /** Adds text at the end. An absent key counts as ''. */
  | { readonly f: 'append'; readonly key?: string; readonly value: string }
  /** Writes `to` if the key holds `from`. `null` means that the key is absent. */
  | { readonly f: 'cas'; readonly key?: string; readonly value: readonly [from: KvValue, to: KvValue] }

/**
 * What an operation observed. Missing fields were not observed. `version` is the number of changes of the key after the
 * operation. `revision` increases with every change of any key in the store. `found` is the value that a refused
 * compare-and-set found; if it is missing, the key held any value except `from`.
 */
export interface KvOutput {
  /** Only for `read`. */
  readonly value?: KvValue
  readonly version?: number
  readonly revision?: number
  /** Only for `cas`. */
  readonly swapped?: boolean
  readonly found?: KvValue
}

export interface KvState {
  readonly value: KvValue
  readonly version: number
  /** The revision of the last change that has one. Later changes without an answer had higher revisions. */
  readonly revision?: number
}

/** Whether the operation certainly increased the version by one. */
export function changes(input: KvInput, output: KvOutput | undefined): boolean {
  switch (input.f) {
    case 'read':
      return false
    case 'cas':
      return output?.swapped === true
    case 'write':
    case 'delete':
    case 'append':
      return true
    default:
      return input satisfies never
  }
}
