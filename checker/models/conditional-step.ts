/**
 * One key of a store with conditional writes, such as S3, Consul or CouchDB. It is the key of `kv.ts` with a tag.
 *
 * - A change with a condition is applied exactly if the condition holds.
 * - A change gives the key a new tag. If it writes the same value again, the tag may stay.
 * - A tag that is a number is a version. Versions increase, possibly with gaps, and may restart after a delete.
 * - A tag that is a string is opaque. It may come back with its value, as a hash of the content does.
 * - If no response showed the new tag, it is unknown until a read shows it or a condition matches it.
 */

import type { KvInput, KvOutput, KvState, KvValue } from '../base/history/kv-operations.ts'
import type { Model } from '../base/model.ts'
import type { Operation } from '../base/operation.ts'
import { kvModel } from './kv.ts'

/** A version, or an opaque tag such as an ETag. */
export type Tag = number | string

export type ConditionalInput = KvInput & {
  /** The tag that the key must have. */
  readonly ifMatch?: Tag
  /** Whether the key must exist. `false` is create-if-absent. */
  readonly ifExists?: boolean
}

/** Missing fields were not observed. */
export interface ConditionalOutput extends KvOutput {
  /** `false` if the condition did not hold, so that nothing was changed. Default: true. */
  readonly applied?: boolean
  /** Whether the key existed before the operation. */
  readonly existed?: boolean
  /** The tag of the key after the operation. */
  readonly tag?: Tag
}

export interface ConditionalState extends KvState {
  /** `undefined` if the key is absent, or its tag is unknown. */
  readonly tag?: Tag | undefined
  /** For an unknown tag: a version that it exceeds, or an opaque tag that it differs from. */
  readonly replaced?: Tag | undefined
}

export type ConditionalModel = Model<ConditionalState, ConditionalInput, ConditionalOutput>
export type ConditionalOperation = Operation<ConditionalInput, ConditionalOutput>
type Outcome = Pick<ConditionalOperation, 'input' | 'output'>

/** The value that a tag stands for, where the rest of the history shows it. */
export type TagValues = ReadonlyMap<Tag, KvValue>

/** The model of the values alone. */
export const plainKv = kvModel(['read', 'write', 'delete', 'cas', 'append'])

/** Stands for any value or tag that no response shows. Two of them count as different. */
export const unobserved = '\u0000unobserved'

export function conditionalStep(
  state: ConditionalState,
  input: ConditionalInput,
  output: ConditionalOutput | undefined,
  values?: TagValues,
): readonly ConditionalState[] {
  const { ifMatch, ifExists } = input
  const exists = state.value !== null
  if (output?.existed === !exists) return []
  const mayHold = ifExists !== !exists && (ifMatch === undefined || mayHave(state, ifMatch, values))
  const mustHold = mayHold && (ifMatch === undefined || state.tag !== undefined)
  if (output?.applied === false) return mustHold ? [] : [state]
  // Consul and some buckets of S3 acknowledge the conditional delete of an absent key.
  if (!mayHold) return output === undefined || (input.f === 'delete' && !exists) ? [state] : []
  // A pending operation whose condition did not hold is the same as one that never arrived.
  const before = mustHold || ifMatch === unobserved ? state : withTag(state, ifMatch)
  const [after] = plainKv.step(before, input, output)
  if (after === undefined) return []
  const next = after === before ? before : retagged(before, after)
  if (output?.tag === undefined || output.tag === next.tag) return [next]
  return mayHave(next, output.tag, values) ? [withTag(next, output.tag)] : []
}

/** Whether the operation certainly changed nothing. */
export function isObserver({ input, output }: Outcome): boolean {
  return input.f === 'read' || output?.applied === false || output?.swapped === false
}

/** The value of the key right after the operation took effect; `undefined` if the operation does not show it. */
export function valueAfter({ input, output }: Outcome): KvValue | undefined {
  if (output?.applied === false) return output.existed === false ? null : undefined
  if (input.f === 'read') return output?.value
  if (input.f === 'cas') return output?.swapped === false ? output.found : input.value[1]
  return input.f === 'append' ? undefined : input.f === 'write' ? input.value : null
}

export function isSameState(a: ConditionalState, b: ConditionalState): boolean {
  return a.tag === b.tag && a.replaced === b.replaced && plainKv.equal?.(a, b) === true
}

export function hashOfState({ value, version, revision, tag, replaced }: ConditionalState): string {
  return `${value} ${version} ${revision} ${tag} ${replaced}`
}

export function tagText(tag: Tag): string {
  return typeof tag === 'number' ? `version ${tag}` : `tag ${JSON.stringify(tag)}`
}

/** The condition with a leading blank, such as ` if version 3`; empty if there is none. */
export function conditionText({ ifMatch, ifExists }: ConditionalInput): string {
  if (ifMatch !== undefined) return ` if ${tagText(ifMatch)}`
  return ifExists === undefined ? '' : ifExists ? ' if present' : ' if absent'
}

function mayHave({ value, tag, replaced }: ConditionalState, wanted: Tag, values: TagValues | undefined): boolean {
  if (value === null || tag !== undefined) return tag === wanted
  if ((values?.get(wanted) ?? value) !== value) return false
  return typeof wanted === 'number' && typeof replaced === 'number' ? wanted > replaced : wanted !== replaced
}

function withTag(state: ConditionalState, tag: Tag | undefined): ConditionalState {
  return { ...state, tag, replaced: undefined }
}

/** The state after a change, whose tag is not known yet. */
function retagged({ value, tag, replaced }: ConditionalState, after: KvState): ConditionalState {
  if (after.value === null) return after
  if (after.value !== value || value === unobserved) {
    return { ...after, replaced: tag ?? (typeof replaced === 'number' ? replaced : undefined) }
  }
  return { ...after, replaced: typeof tag === 'number' ? tag - 1 : replaced }
}
