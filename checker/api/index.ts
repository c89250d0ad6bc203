/** A linearizability checker: takes a model and a history, returns a verdict and its proof. */
export type { Annotation } from '../base/annotation.ts'
export { type Focus, flaws, focusIn, mapFocus } from '../base/focus.ts'
export type { Model, Move, Procedure, Shrinking, Simplified, Start, StepContext } from '../base/model.ts'
export { ModelError } from '../base/model-error.ts'
export { type Arrow, type IsolationLevel, isolationLevels, type LogRules } from '../base/object-model.ts'
export { isPending, type Operation } from '../base/operation.ts'
export type { Decision, Limits } from '../base/procedure.ts'
export {
  type CheckOptions,
  type CheckResult,
  type PartitionResult,
  replay,
  type Verdict,
} from '../engines/check/check.ts'
export type { CallOrReturn, SequencedOperation } from '../engines/check/events.ts'
export type { Progress } from '../engines/check/watch.ts'
export { nothingPolled } from '../engines/logs/model.ts'
export { explainIsolation, type IsolationContext, type IsolationExplanation } from '../engines/transactions/explain.ts'
export {
  type WeakerConsistency,
  type WeakerConsistencyOptions,
  weakerConsistency,
  weakerConsistency as weaker,
} from '../explain/consistency.ts'
export type { Answer, Guarantees } from '../explain/consistency-sessions.ts'
export { type ExplainContext, explain } from '../explain/explain.ts'
export type { AnomalyKind, Explanation } from '../explain/key-facts.ts'
export { type LongestPrefix, longestPrefix } from '../explain/longest-prefix.ts'
export { type Minimized, type MinimizeOptions, minimize } from '../explain/minimize.ts'
export { firstSuspicion } from '../explain/suspects.ts'
export { adviseUnknown, type UnknownAdvice } from '../explain/unknown.ts'
export { batchesOf } from '../formats/events/batches.ts'
export { type Anomaly, damageOf } from './anomaly.ts'
export type { Refusals } from './blame-suspects.ts'
export { type CheckInput, type CustomModel, checkInputOf, kvCheckInput } from './check-input.ts'
export { type Diagnosis, describeCore, diagnose } from './diagnose.ts'
export { type ExamineOptions, type ExamineResult, examine } from './examine.ts'
export { appendDamage, type LostAppends, lostAppends } from './final-reads.ts'
export { check } from './guarded-check.ts'
export { type Recorder, type RecorderOptions, recorder } from './recorder.ts'
export type { CallCounts } from './recorder-calls.ts'
export { type Unexamined, unexaminedNote } from './survey.ts'
