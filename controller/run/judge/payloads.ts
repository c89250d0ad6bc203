/** Reports the reads of damaged payloads, and says what the numbers in the history of a run with payloads stand for. */
import type { Matched } from 'porcupine-ts/formats'
import { isObject } from '../../../cluster/base/schema.ts'
import { type PayloadKind, type PayloadSample, smallSampleBytes } from '../../../cluster/interfaces/payloads.ts'
import { isDefinitionFile } from '../../../cluster/systems/load.ts'
import { type Plan, payloadsOf } from '../../../nemesis/plan/plan.ts'
import { writtenBy } from '../../../results/analysis/records/values.ts'
import { count, moment, plural } from '../../../results/format/figures.ts'
import { fatalText } from '../../../results/headline/payloads.ts'
import { anomalyFailure, type Failure } from '../../../results/store/failure.ts'
import { shownOperation } from '../../../results/store/operations.ts'
import type { PayloadNeed } from '../../../results/store/payload-need.ts'
import { payloadGap } from '../../../results/text/payload-gap.ts'
import type { PayloadFacts } from '../../../workloads/payloads/wrapper.ts'
import type { Verdict } from './key-value.ts'

/** The checker sees a damaged value as one that was never written. This replaces the anomalies that rest on such reads. */
export function withDamagedValues(verdict: Verdict, recorded: readonly Matched[], facts?: PayloadFacts): Verdict {
  if (!facts?.damaged.size) return verdict
  const reads = recorded.flatMap((operation) => {
    const { output, timeUs = 0 } = operation.completion ?? {}
    const damage = isObject(output) && facts.damaged.get(String(output.found ?? output.value))
    return damage ? { ...damage, timeUs, shown: shownOperation(operation) } : []
  })
  const [first] = reads
  if (first === undefined) return verdict
  const { atByte, number, read, shown, timeUs, written } = first
  const { key = '', node } = shown
  const writer = recorded.find((each) => writtenBy(each).some((write) => write.key === key && write.value === number))
  const quote = (text: string): string => (text === '' ? 'nothing' : JSON.stringify(text))
  const description =
    `at ${moment(timeUs)}, ${node} returned ${plural(read.bytes, 'byte')} for the value ${number} of key ${key}, which was written with ` +
    `${count(written.bytes)}. From byte ${count(atByte)} on, it has ${quote(read.text)} in place of ${quote(written.text)}.`
  const anomaly = {
    key,
    class: 'damaged value',
    sentence: `damaged value: ${description}`,
    description,
    core: [...(writer ? [shownOperation(writer)] : []), shown],
    focus: writer ? { wrong: 1, source: 0, value: number } : { wrong: 0 },
    guarantee: 'each read returns the bytes that were written',
    confirmed: false,
  }
  const calls = new Set(reads.map((each) => `${each.shown.process} ${each.shown.callUs}`))
  const others = (verdict.failures ?? []).filter(
    (failure) => !failure.anomaly.core.some(({ callUs, process }) => calls.has(`${process} ${callUs}`)),
  )
  const timesUs = reads.map((each) => each.timeUs)
  return { ...verdict, verdict: 'illegal', failures: [anomalyFailure(anomaly, timesUs), ...others] }
}

/** The payloads that a failed run wrote, and the one that its anomaly is about. Built-in stores take all payloads, so they get no result. */
export function payloadNeedOf(plan: Plan, { anomaly }: Failure, facts?: PayloadFacts): PayloadNeed | undefined {
  const written = payloadsOf(plan)
  const definition = plan.system.name
  if (written === undefined || !isDefinitionFile(definition)) return undefined
  const { limit } = plan.acceptedPayloads ?? {}
  const number = Number(anomaly?.focus?.value)
  const shape = facts?.shapes.get(number)
  const isEmpty = anomaly !== undefined && facts?.empty.get(anomaly.key) === number
  const value = shape && !shape.isNumber && { number, kinds: isEmpty ? ['empty' as const] : kindsOf(shape) }
  return { definition, written: { ...written, ...(limit && { limit }) }, ...(value && { value }) }
}

export function payloadNotes(plan: Plan, failures: readonly Failure[], facts?: PayloadFacts): string[] {
  const { fatal = [], kinds } = payloadsOf(plan) ?? {}
  const gap = payloadGap(plan.acceptedPayloads)
  const keys = new Set(failures.flatMap(({ anomaly }) => anomaly?.key ?? []))
  const empty = [...(facts?.empty ?? [])].filter(([key]) => keys.has(key))
  return [
    ...(kinds ? [`the clients wrote payloads (${kinds.join(', ')}), and the history has their numbers`] : []),
    // A failed run has the fatal payloads in its headline instead.
    ...(failures.length > 0 ? [] : fatal).map((each) => `in the probe of this plan, ${fatalText(each)}`),
    ...empty.map(([key, number]) => `the value ${number} of key ${key} was the empty string`),
    ...(gap ? [gap.text] : []),
  ]
}

/** The size and the characters of a value are drawn independently, so it may be of two kinds. */
function kindsOf({ bytes, kind }: PayloadSample): PayloadKind[] {
  const characters = kind === 'large' ? 'letters' : kind
  return bytes > smallSampleBytes ? [characters, 'large'] : [characters]
}
