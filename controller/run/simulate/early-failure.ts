/**
 * Describes a failure before its simulation has been repeated. It has no name yet, because only later reads tell a stale read
 * from a lost write.
 */

import type { HistoryEvent } from 'porcupine-ts/formats'
import { masked } from '../../../cluster/base/secrets.ts'
import { readable } from '../../../cluster/machine/processes/program-output.ts'
import { moment } from '../../../results/format/figures.ts'
import { visible } from '../../../results/format/html.ts'
import { headlineOf } from '../../../results/headline/headline.ts'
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
  // The failure was noticed at this time, and may be older.
  return announcement(`failed by ${moment(timeUs)}`, anomaly?.description ?? anomaly?.sentence ?? reason)
}

/** For a failure that only the judge sees, such as a stall. Its repetition may take long. */
export function judgedFailureText(outcome: Outcome): string {
  return announcement('failed', readable(headlineOf(outcome).example, 300))
}

function announcement(head: string, text: string): string {
  return visible(masked(`${head} (not yet repeated): ${text}`))
}
