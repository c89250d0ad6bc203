/**
 * What faultline needs to record and load its own runs. Unlike `porcupine-ts/formats` and `porcupine-ts/cli`, this loads
 * no reader of other tools' histories.
 */
export type { Json } from '../base/data/json.ts'
export type { HistoryEvent } from '../base/history/history.ts'
export { HistoryError, type Matched, matched } from '../base/history/pairs.ts'
export { type BareDuration, type Duration, readDuration } from '../base/text/duration.ts'
export { visible } from '../base/text/visible.ts'
export { escapeWorkflowCommands } from '../base/text/workflow-commands.ts'
export { type DecodedHistory, decode, encodeEvent, encodeHeader } from '../formats/events/jsonl.ts'
export { FormatError } from '../formats/text/text.ts'
