/** What the history of a run must satisfy: the model and the check of its workload, with the options of its plan. */
import { isModelName } from 'porcupine-ts/models'
import type { WorkloadOptions } from '../../cluster/interfaces/workload-spec.ts'
import { checkModel, checkSequential } from '../checking/model.ts'
import type { NamedModel, Op, RunFacts, WorkloadVerdict } from '../checking/op.ts'
import { guarded, guardedCheck } from './guard.ts'
import type { Workload } from './workload.ts'

export interface Guarantee {
  /** Describes the guarantee as a clause. */
  readonly text: string
  /** The part that is a model of the checker. It holds for each part of a run, also without the final reads. */
  readonly model?: NamedModel
  /** The part that is code of the workload. It needs a finished run. Throws a `WorkloadError` if a user's code fails. */
  check?(operations: readonly Op[]): WorkloadVerdict
}

const linearizability = 'each key behaved as a single copy, in an order that respects real time'

export function guaranteeOf(workload: Workload, options: WorkloadOptions, run: RunFacts = {}): Guarantee {
  const { check, name, operations } = workload
  const { guarantee = workload.model ? linearizability : `the check of ${name} found no violation` } = workload
  const { text, model } = guarded(workload, 'code', () => ({
    text: typeof guarantee === 'function' ? guarantee(options, run) : guarantee,
    model: typeof workload.model === 'function' ? workload.model(options, run) : workload.model,
  }))
  const isSequential = model !== undefined && 'step' in model
  const checkAll = (ops: readonly Op[]): WorkloadVerdict =>
    worstOf(isSequential ? checkSequential({ model, operations, options }, ops) : undefined, () =>
      check?.(ops, options, run),
    )
  return {
    text,
    ...(model !== undefined && !isSequential && { model: withGuardedAdapt(workload, model) }),
    ...((isSequential || check) && { check: guardedCheck(workload, checkAll) }),
  }
}

/** Checks all parts of a guarantee. */
export function violationOf({ check, model }: Guarantee, operations: readonly Op[]): WorkloadVerdict {
  return worstOf(model && checkModel(model, operations), () => check?.(operations))
}

/** The name of the workload's model, if it is one of a key-value store. Such runs get more checks and explanations. */
export function keyValueModelOf({ model }: Pick<Workload, 'model'>): string | undefined {
  return typeof model === 'object' && 'name' in model && !model.adapt && isModelName(model.name)
    ? model.name
    : undefined
}

function withGuardedAdapt(workload: Workload, model: NamedModel): NamedModel {
  const { adapt } = model
  return adapt ? { ...model, adapt: (event) => guarded(workload, 'check', () => adapt(event), false) } : model
}

function worstOf(first: WorkloadVerdict, next: () => WorkloadVerdict): WorkloadVerdict {
  return typeof first === 'object' ? first : (next() ?? first)
}
