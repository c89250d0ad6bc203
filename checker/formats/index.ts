/** Reads and writes histories in faultline's own format and in those of Jepsen, Porcupine and etcd. */

import type { HistoryEvent } from '../base/history/history.ts'
import { decodedOperations } from '../base/history/pairs.ts'
import { type Codec, UnreadableOp } from '../base/object-model.ts'
import type { Operation } from '../base/operation.ts'
import { expandDrains } from './events/order.ts'

export type { Json } from '../base/data/json.ts'
export type { Header, History, HistoryEvent, ReadOptions, RecordReader } from '../base/history/history.ts'
export {
  HistoryError,
  type Matched,
  matched,
  type Pairs,
  pairs,
  type RecordedOperation,
} from '../base/history/pairs.ts'
export { visible } from '../base/text/visible.ts'
export { escapeWorkflowCommands } from '../base/text/workflow-commands.ts'
export { type DecodedHistory, Decoder, decode, encodeEvent, encodeHeader } from './events/jsonl.ts'
export { type FormatName, formats, guessFormat, readHistory } from './guess.ts'
export { FormatError, type Text } from './text/text.ts'
export { readScalar } from './text/value-reader.ts'
export { type WriterName, writers } from './write.ts'

/**
 * Returns the operations that took effect or may have, in the order of their invocations. Ids are the indexes of the
 * invocations; times are in µs. A drain of a queue becomes one dequeue for each item, unless the codec reads it as it is.
 * Throws a `HistoryError` if events do not fit together, or if the codec cannot read one.
 */
export function operationsOf<I, O>(events: readonly HistoryEvent[], codec: Codec<I, O>): readonly Operation<I, O>[] {
  const drain = events.find(({ f }) => f === 'drain')
  try {
    if (drain !== undefined) codec.input(drain)
  } catch (error) {
    if (error instanceof UnreadableOp) return decodedOperations(expandDrains(events), codec)
  }
  return decodedOperations(events, codec)
}
