/** The part of `check-system` that reports which nodes serve requests without faults. */

import type { Reply, Request } from '../../../cluster/interfaces/operation.ts'
import { type System, servingNodesOf } from '../../../cluster/interfaces/system.ts'
import { type Baseline, baselineNotes, hasTimedOut, unservedNote } from '../../../nemesis/recovery/baseline.ts'
import { cutMs } from '../../run/responses/experiments.ts'
import type { Checklist } from './checklist.ts'

/** Says what a run cannot check on this system. The check fails if requests fail even without faults. */
export function tellBaseline(checklist: Checklist, baseline: Baseline, logged = ''): void {
  const { refusals, unserved } = baseline
  const slow = 'If requests take longer than a second, raise --op-timeout'
  if (unserved !== undefined)
    return checklist.fail(`without any fault, ${unserved}${baseline.hasProbeTimedOut ? `. ${slow}` : ''}${logged}`)
  for (const note of baselineNotes(baseline)) checklist.advise(note)
  const silent = refusals.filter(hasTimedOut).map(({ node }) => node)
  if (silent.length === 0) return
  checklist.fail(
    `${silent.join(', ')} did not respond to reads. A run would be stuck. ${slow}. Exclude an arbiter with \`servesClients\`${logged}`,
  )
}

/** Names each node of a running cluster at which no request succeeds. */
export async function askEach(
  checklist: Checklist,
  system: System,
  requests: readonly Request[],
  timeoutMs: number,
): Promise<void> {
  for (const node of servingNodesOf(system)) {
    const connection = system.connect(node)
    const errors: Exclude<Reply, { type: 'ok' }>[] = []
    for (const request of requests) {
      const reply = await new Promise<Reply>((resolve) => connection.call(request, Math.max(cutMs, timeoutMs), resolve))
      if (reply.type === 'ok') break
      errors.push(reply)
    }
    connection.close()
    if (errors.length === requests.length) checklist.advise(unservedNote(node, errors))
  }
}
