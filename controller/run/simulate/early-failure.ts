/** Describes a failure before its simulation has been repeated. The final reads may give it another name. */

import type { HistoryEvent } from 'porcupine-ts/formats'
import { masked } from '../../../cluster/base/secrets.ts'
import { readable } from '../../../cluster/machine/processes/program-output.ts'
import { moment } from '../../../results/format/figures.ts'
import { visible } from '../../../results/format/html.ts'
import { summaryText } from '../../../results/headline/words.ts'
import { matchedOperations } from '../../../results/store/operations.ts'
import type { Outcome } from '../../../results/store/outcome.ts'
import { keyValueModelOf } from '../../../workloads/definition/guarantee.ts'
import type { Workload } from '../../../workloads/definition/workload.ts'
import type { PayloadFacts } from '../../../workloads/payloads/wrapper.ts'
import { decideKeyValue } from '../judge/key-value.ts'
import { withDamagedValues } from '../judge/payloads.ts'
import type { FirstFailure } from '../session/violations.ts'

/** The simulation waits for the explanation, so a key with more events gets none. */
const mostEvents = 2000
/** A value counts as lost if no later read has it. So far, there are no later reads. */
const lost = 'lost acknowledged write'

export function earlyFailureText(
  { key, reason, timeUs }: FirstFailure,
  workload: Workload,
  history: readonly HistoryEvent[],
  payloads?: PayloadFacts,
): string {
  const model = key === undefined ? undefined : keyValueModelOf(workload)
  const events = history.filter((event) => event.key === key)
  const verdict = model && events.length <= mostEvents ? decideKeyValue(model, events) : undefined
  const anomaly = verdict && withDamagedValues(verdict, matchedOperations(events), payloads).failures?.[0]?.anomaly
  const text = anomaly?.class === lost ? `stale read or ${anomaly.sentence}` : (anomaly?.sentence ?? reason)
  return announcement(`failed at ${moment(timeUs)}`, text)
}

/** For a failure that only the judge sees, such as a stall. Its repetition may take long. */
export function judgedFailureText(outcome: Outcome): string {
  return announcement('failed', readable(summaryText(outcome), 300))
}

function announcement(head: string, text: string): string {
  return visible(masked(`${head} (not yet repeated): ${text}`))
}
