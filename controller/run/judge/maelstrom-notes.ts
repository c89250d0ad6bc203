/** Notes on a run of a program for Maelstrom: its protocol errors, and where Maelstrom is stricter than faultline. */
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { moment } from '../../../results/format/figures.ts'
import { staleFinalRead } from '../../../workloads/built-in/convergent.ts'
import { type Op, opsOf } from '../../../workloads/checking/op.ts'
import type { SessionResult } from './session-result.ts'

export function maelstromNotes(plan: Plan, result: SessionResult, isValid: boolean): string[] {
  const { events, evidence, hasSilentNodes, history, traffic } = result
  const errors = events.flatMap((event) => (event.type === 'protocol-error' ? event.what : []))
  // Only the messages of programs for Maelstrom are counted.
  if (traffic === undefined || !isValid) return errors
  const operations = opsOf(history)
  const { readShare } = plan.workload.options
  const talksOnlyOnReads = readShare === 0 && evidence.length > 0 && traffic.betweenNodes === 0 && !hasSilentNodes
  return [
    ...errors,
    ...(readShare === undefined ? [] : staleReadNotes(operations)),
    ...unsuccessfulNotes(operations),
    ...(talksOnlyOnReads
      ? [
          'the nodes sent each other messages only during the final reads. To read during the faults, add --with readShare=0.5',
        ]
      : []),
  ]
}

/** For the workloads that read until the nodes have converged. */
function staleReadNotes(operations: readonly Op[]): string[] {
  const stale = staleFinalRead(operations)
  if (stale === undefined) return []
  return [
    `the first final read on ${stale.node}, at ${moment(stale.endUs)}, was stale, and a later one was correct. ` +
      'Maelstrom waits 10 s and reads only once, so it fails this program unless waiting alone makes the read correct',
  ]
}

function unsuccessfulNotes(operations: readonly Op[]): string[] {
  return [...Map.groupBy(operations, ({ f }) => f)]
    .filter(([, same]) => !same.some(({ type }) => type === 'ok'))
    .map(([f]) => `no ${f} succeeded. Maelstrom passes a run only if each kind of operation succeeds at least once`)
}
