/** The model of a whole key-value store as one object, for operations that touch several keys at once. */
import { groupBy } from '../base/data/group-by.ts'
import type { KvInput, KvModel, KvOutput, KvState } from '../base/history/kv-operations.ts'
import type { Model } from '../base/model.ts'
import { declareSignatures, signaturesOf } from './shape.ts'
import { wholeKvSignatures } from './shapes-kv.ts'

/** One operation on a key, or several at one moment. */
export type WholeKvInput = KvInput | { readonly f: 'txn'; readonly value: readonly KvInput[] }
/** The output of the operation, or those of a transaction's operations. */
export type WholeKvOutput = KvOutput | { readonly results: readonly (KvOutput | undefined)[] }
export type WholeKvState = Readonly<Record<string, KvState>>
export type WholeKvModel = Model<WholeKvState, WholeKvInput, WholeKvOutput>

/** A store in which each key behaves as the given model says. */
export function wholeKv(each: KvModel): WholeKvModel {
  const partsOf = (input: WholeKvInput, output: WholeKvOutput | undefined) => {
    const results = output !== undefined && 'results' in output ? output.results : [output]
    return (input.f === 'txn' ? input.value : [input]).map((part, i) => ({ input: part, output: results[i] }))
  }
  const keysOf = (input: WholeKvInput) => partsOf(input, undefined).map((part) => part.input.key ?? '')
  const model: WholeKvModel = {
    init: () => ({}),
    step(state, input, output) {
      let whole = state
      for (const part of partsOf(input, output)) {
        const key = part.input.key ?? ''
        const before = (Object.hasOwn(whole, key) ? whole[key] : undefined) ?? each.init()
        const [after] = each.step(before, part.input, part.output)
        if (after === undefined) return []
        if (after !== before) whole = { ...whole, [key]: after }
      }
      return [whole]
    },
    readOnly: (input, output) => partsOf(input, output).every((part) => each.readOnly?.(part.input, part.output)),
    scope: keysOf,
    partition(operations) {
      const indexes = Array.from(operations.keys())
      if (operations.some(({ input }) => input.f === 'txn')) return [indexes]
      return [...groupBy(indexes, (index) => keysOf(operations[index]?.input ?? { f: 'read' })[0]).values()]
    },
  }
  const signatures = signaturesOf(each)
  if (signatures !== undefined) declareSignatures(model.step, wholeKvSignatures(signatures))
  return model
}
