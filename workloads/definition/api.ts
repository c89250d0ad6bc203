/** What a workload may import. The package exports all of it, and the built-in workloads import nothing else. */
export type { HistoryEvent } from 'porcupine-ts/formats'
export type { Random } from '../../cluster/base/random.ts'
export { lookUp } from '../../cluster/base/usage.ts'
export type { Json, Request, TxnPart } from '../../cluster/interfaces/operation.ts'
export { resultOf } from '../../cluster/interfaces/operation.ts'
export type {
  OperationSpec,
  Scratch,
  StreamSpec,
  TrialStep,
  TrialSteps,
  WorkloadOptions,
} from '../../cluster/interfaces/workload-spec.ts'
export { OtherWorkload } from '../../cluster/interfaces/workload-spec.ts'
export { checkModel } from '../checking/model.ts'
export {
  damageOf,
  type NamedModel,
  type Op,
  opsOf,
  type RunFacts,
  type SequentialModel,
  seconds,
  type Violation,
  type WorkloadVerdict,
} from '../checking/op.ts'
export { drawKey, drawOperation, drawReadDestination, keyOptions, uniqueValue, weightOf } from '../generators/draw.ts'
export {
  type Destination,
  type DrawnOp,
  drawOps,
  type Generator,
  type Next,
  type OpId,
  rate,
  steadyOps,
  untilOk,
} from '../generators/generator.ts'
export type { ClientContext, Step } from '../generators/script.ts'
export { defineWorkload, type Workload, type WorkloadDefinition } from './workload.ts'
