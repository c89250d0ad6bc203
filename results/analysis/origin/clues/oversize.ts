/** Finds the large requests that a node kept rejecting during a stall. Elections and silences are then only consequences. */
import type { RecordedRejection } from '../../../../cluster/messages/record/recorder.ts'
import type { Oversize } from '../../../store/clues.ts'
import type { Stall } from '../../records/stalls.ts'
import { repeatsAtLeast, type Shown } from './standstill.ts'

export function oversizeOf(
  all: readonly RecordedRejection[],
  { fromUs, lagging, nodes, toUs }: Stall,
): Shown | undefined {
  const receivers = lagging.length > 0 ? lagging : nodes
  const during = all.filter(
    ({ from, timeUs, to }) => nodes.includes(from) && receivers.includes(to) && fromUs <= timeUs && timeUs <= toUs,
  )
  const [alike = []] = [...Map.groupBy(during, ({ kind, status, to }) => `${to} ${kind} ${status?.code}`).values()]
    .filter((each) => each.length >= repeatsAtLeast && each.some(({ timeUs }) => timeUs >= (fromUs + toUs) / 2))
    .sort((a, b) => b.length - a.length)
  const [first] = alike
  if (first === undefined) return undefined
  const { kind, path, request, status, timeUs, to } = first
  const sizes = alike.map(({ bytes }) => bytes)
  const standstill: Oversize = {
    type: 'oversize',
    senders: [...new Set(alike.map(({ from }) => from))].sort(),
    receivers: [to],
    fromUs: timeUs,
    toUs: alike.at(-1)?.timeUs ?? timeUs,
    count: alike.length,
    bytes: [Math.min(...sizes), Math.max(...sizes)],
    ...(alike.some(({ isCutShort }) => isCutShort) && { isCutShort: true }),
    ...(kind ? { kind } : path && { path }),
    ...(status && { status }),
  }
  return { standstill, exchange: request ? [request()] : [] }
}
