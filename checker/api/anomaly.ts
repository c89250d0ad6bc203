/** An anomaly of a history, in one form for all models. */

import type { CoreExplanation } from '../base/object-model.ts'
import { byCall, type Operation } from '../base/operation.ts'
import type { PartitionResult } from '../base/result.ts'
import { isObjectName, objects } from '../models/index.ts'
import type { CheckInput } from './check-input.ts'
import { type Diagnosis, diagnosisOf, type Explaining } from './diagnose.ts'

export type AnyOperation = Operation<unknown, unknown>
export type AnyInput = CheckInput<unknown, unknown, unknown, AnyOperation>

/** An illegal partition, and a part of the history that has all operations of its key. */
export interface Illegal {
  readonly input: AnyInput
  readonly partition: PartitionResult<AnyOperation>
}

export interface Anomaly extends Omit<Diagnosis<AnyOperation>, 'key' | 'others'>, Illegal {
  readonly key: string | undefined
  /** How much of the history is affected, if that was counted: `12 of 210 acknowledged appends (6 %)`. */
  readonly damage: string | undefined
  /** When the last of the mentioned operations returned. For an operation that never did, its call counts. */
  readonly time: number
  /** The times of all occurrences of this kind that were found, ascending. This anomaly is one of them. */
  readonly times: readonly number[]
  /** Only with `listsOccurrences`: the other occurrences of this kind, the earliest first. */
  readonly occurrences?: readonly Occurrence[]
}

export interface Occurrence {
  readonly key: string | undefined
  readonly kind: string | undefined
  readonly time: number
  /** The id of the operation that it blames, if it blames one. */
  readonly wrongId?: number
  /** The operations that its sentence mentions. */
  readonly operations: readonly AnyOperation[]
  /** Takes many further checks. */
  diagnose(): Anomaly
}

/** Explains an illegal partition. Only a log has further anomalies, one of each kind. */
export function anomaliesOf(illegal: Illegal, explaining: Explaining): readonly [Anomaly, ...Anomaly[]] {
  const { others = [], ...first } = diagnosisOf(illegal.input, illegal.partition, explaining)
  return [anomalyOf(illegal, first), ...others.map((each) => anomalyOf(illegal, unconfirmed(each)))]
}

/** The damage of a violation: `1,201 of 2,102 elements (57 %)`. */
export function damageOf(affected: number, all: number, things: string): string {
  const percent = (100 * affected) / all
  // A few cases must not read as none, nor nearly all as all.
  const share = percent < 1 ? Number(percent.toPrecision(1)) : Math.min(Math.round(percent), affected < all ? 99 : 100)
  return `${affected.toLocaleString('en-US')} of ${all.toLocaleString('en-US')} ${things} (${share} %)`
}

/** The time of an anomaly that consists of these operations. */
export function timeOf(operations: readonly AnyOperation[]): number {
  return operations.reduce(
    (latest, { call, return: end }) => Math.max(latest, Number.isFinite(end) ? end : call),
    Number.NEGATIVE_INFINITY,
  )
}

function anomalyOf({ input, partition }: Illegal, found: Omit<Diagnosis<AnyOperation>, 'others'>): Anomaly {
  const { extent, key = partition.key, mentioned } = found
  const unit = isObjectName(input.name) ? objects[input.name].extentUnit : undefined
  const damage = extent && unit && (extent.isLowerBound ? 'at least ' : '') + damageOf(extent.count, extent.of, unit)
  const time = timeOf(mentioned)
  return { ...found, key, damage, time, times: [time], input, partition }
}

function unconfirmed({ kind, operations = [], ...rest }: CoreExplanation<AnyOperation>): Diagnosis<AnyOperation> {
  const shown = operations.toSorted(byCall)
  const core = { core: operations, confirmed: false, isMinimal: false, start: 'given', explored: 0 } as const
  return { ...rest, ...core, kind, shown, mentioned: shown, weaker: undefined }
}
