import { moment, plural } from '../../../results/format/figures.ts'
import type { Anomaly } from '../../../results/store/outcome.ts'
import type { Repetitions } from '../../../workloads/clients/repeated-writes.ts'
import type { Verdict } from './key-value.ts'

/** Adds a note, and a sentence to each anomaly that involves a repeated write. */
export function withRepetitions(verdict: Verdict, repetitions: Repetitions | undefined): Verdict {
  if (repetitions === undefined || repetitions.writes.length === 0) return verdict
  const { acknowledged, writes } = repetitions
  const note = `faultline repeated ${plural(writes.length, 'write')} with the same client id and serial, and ${plural(acknowledged, 'repetition')} succeeded. The history has one operation for each write, which ends with its first acknowledgement`
  const failures = verdict.failures?.map((failure) => ({
    ...failure,
    anomaly: explained(failure.anomaly, repetitions),
  }))
  return {
    ...verdict,
    ...(failures && { failures }),
    notes: [...(verdict.notes ?? []), note],
  }
}

function explained(anomaly: Anomaly, { writes }: Repetitions): Anomaly {
  const { core, description, focus, sentence } = anomaly
  const named = core.filter((_op, place) => focus?.flaw !== 'repeated' || place === (focus.source ?? place))
  const write = writes.find(({ process, timeUs }) => named.some((op) => op.process === process && op.callUs === timeUs))
  if (write === undefined) return anomaly
  const repeated = `The ${write.f} that began at ${moment(write.timeUs)} was sent again with the same client id and serial, as \`promises.exactlyOnce\` allows.`
  return {
    ...anomaly,
    sentence: `${sentence} ${repeated}`,
    ...(description && { description: `${description} ${repeated}` }),
  }
}
