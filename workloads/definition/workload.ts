/**
 * A workload: its operations, how clients draw them, and what their history must satisfy. The rest of the tester carries
 * operations without interpreting them. The built-in workloads are defined in the same way as those of users.
 */
import type { HistoryEvent } from 'porcupine-ts/formats'
import type { Random } from '../../cluster/base/random.ts'
import type { OptionSpec } from '../../cluster/base/settings.ts'
import { callerOf, withSource } from '../../cluster/base/user-source.ts'
import type { Request } from '../../cluster/interfaces/operation.ts'
import type { OperationSpecs, WorkloadOptions, WorkloadSpec } from '../../cluster/interfaces/workload-spec.ts'
import type { NamedModel, Op, RunFacts, SequentialModel, WorkloadVerdict } from '../checking/op.ts'
import { keyOptions } from '../generators/draw.ts'
import { type Generator, readAll } from '../generators/generator.ts'
import { type ClientScript, scripted } from '../generators/script.ts'

export type OptionSpecs = Readonly<Record<string, OptionSpec>>

/** The values of these options, each with the type of its default. */
export type OptionsOf<Options extends OptionSpecs> = WorkloadOptions & {
  readonly [Name in keyof Options]: string extends Name ? WorkloadOptions[string] : Widened<Options[Name]['default']>
}

type Widened<Value> = Value extends number ? number : Value extends boolean ? boolean : string

/** A workload needs `client` or `generator`, and `model` or `check` or both. */
export interface WorkloadDefinition<
  Specs extends OperationSpecs = OperationSpecs,
  Options extends OptionSpecs = OptionSpecs,
  State = unknown,
> extends WorkloadSpec {
  /** One line for `faultline list`. */
  readonly summary?: string
  readonly operations: Specs
  /** The options that `--with NAME=VALUE` changes. Every workload also has `rate`. */
  readonly options?: Options
  /** What one client does. It starts again whenever it returns. */
  client?(...given: Parameters<ClientScript<Specs, OptionsOf<Options>>>): ReturnType<ClientScript>
  /** Draws the ops of all clients, for workloads in which clients depend on each other. */
  generator?(options: OptionsOf<Options>, random: Random): Generator
  /** The operation that reads a key after the faults. It is sent for each key of the history, and takes no value. */
  readonly finalRead?: keyof Specs & string
  /** Replaces `finalRead`. It must get a response for each key of the history. `nodes` is the number of nodes. */
  final?(options: OptionsOf<Options>, random: Random, history: readonly HistoryEvent[], nodes: number): Generator
  /**
   * The final ops must reach each node. Nodes that refuse `probe` before any fault are exempt; a request in place of
   * `true` replaces `probe` for this. Default: false.
   */
  readonly readsEveryNode?: boolean | Request
  /** What a valid run has shown, as a clause: `no id was given out twice`. */
  readonly guarantee?: string | Bivariant<OptionsOf<Options>, string>
  /** The history of each key must be linearizable with respect to this model. */
  readonly model?:
    | SequentialModel<Specs, State, OptionsOf<Options>>
    | NamedModel
    | Bivariant<OptionsOf<Options>, NamedModel>
  /** Finds a violation in the operations of a finished run, which are in the order of their invocations. */
  check?(operations: readonly Op<Specs>[], options: OptionsOf<Options>, run: RunFacts): WorkloadVerdict
  /** Lists of durations in microseconds, by name. Reports show the median, 99th percentile and maximum of each. */
  durations?(operations: readonly Op<Specs>[]): Readonly<Record<string, readonly number[]>>
  /** The model that the history's file names for other tools. Default: that of `model`, or the workload's name. */
  readonly modelName?: string
  /**
   * An unrecorded request that the system must serve after the faults. Default: those of `scratch`. Without these, the
   * clients continue until an op succeeds.
   */
  readonly probe?: Request
  /** The faults of a run, if most others would have no effect. */
  readonly faults?: readonly string[]
}

/** Like a method, so that a workload with particular options is still a `Workload`. */
type Bivariant<Given, Result> = { of(given: Given, run: RunFacts): Result }['of']

export interface Workload<Specs extends OperationSpecs = OperationSpecs>
  extends Omit<WorkloadDefinition, 'client' | 'operations'> {
  readonly summary: string
  readonly operations: Specs
  readonly options: OptionSpecs
  readonly modelName: string
  generator(options: WorkloadOptions, random: Random): Generator
  /** The file or name by which errors refer to it. Only the workloads of users have it; their code is guarded. */
  readonly source?: string
}

/** Fills in the defaults of a workload. Its types check the workload, and the systems that list it, while you write. */
export function defineWorkload<const Specs extends OperationSpecs, const Options extends OptionSpecs, State>(
  definition: WorkloadDefinition<Specs, Options, State>,
): Workload<Specs>
export function defineWorkload(definition: WorkloadDefinition): Workload {
  const { client, ...fields } = definition
  const { finalRead, model, name, operations = {} } = fields
  const workload: Workload = {
    summary: '',
    modelName: typeof model === 'object' && model !== null && 'name' in model ? model.name : name,
    ...fields,
    options: { rate: keyOptions.rate, ...fields.options },
    // `readWorkload` refuses a workload that has neither.
    generator: (client ? scripted(client, operations) : fields.generator) as Workload['generator'],
    ...(finalRead !== undefined &&
      fields.final === undefined && { final: (_options, random, history) => readAll(finalRead, random, history) }),
  }
  return withSource(workload, { file: callerOf(defineWorkload), fields: definition })
}
