/**
 * Prints all events of all nodes as a table, to debug a simulated run. Leaves out timer events without effect, which
 * would be more than half of the table.
 */

import type { NodeMessage } from '../../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { duration } from '../../../results/format/figures.ts'
import { visible } from '../../../results/format/html.ts'
import { describeEvent, nodeOf } from '../../../results/store/describe-event.ts'
import { runSimulated } from './simulate.ts'

/** Seconds on the history's clock, as in the report. Events before the main phase have negative times. */
export interface TraceWindow {
  readonly fromS: number
  readonly untilS: number
}

interface Row {
  readonly timeUs: number
  readonly node: string
  /** `← n1`: received from n1. `✕ n3`: lost on the way to n3. */
  readonly peer: string
  readonly what: string
}

/** Further lines are only counted. */
const maxLines = 200_000

/** Returns a header and one line for each event. */
export async function traceTable(plan: Plan, { fromS, untilS }: TraceWindow): Promise<string> {
  const { startUs } = await runSimulated(plan) // The run repeats exactly, so time 0 is the same below.
  const rows: Row[] = []
  let left = 0
  const put = (row: Row): void => {
    if (row.timeUs < fromS * 1e6 || row.timeUs > untilS * 1e6) return
    if (rows.length < maxLines) rows.push(row)
    else left++
  }
  let tick: Row | undefined
  const add = (row: Row): void => {
    const isTick = row.what === 'timer'
    if (!isTick && tick?.node === row.node && tick.timeUs === row.timeUs) put(tick)
    tick = isTick ? row : undefined
    if (!isTick) put(row)
  }
  /** The message that the next event of the trace is about. */
  let message: NodeMessage | undefined
  await runSimulated(plan, {
    onTrace(us, node, what) {
      const timeUs = us - startUs
      // biome-ignore lint/plugin: a request line of HTTP
      const isRequest = /^[A-Z]+ \//.test(what)
      if (message !== undefined) add(messageRow(message, timeUs, startUs))
      else add({ timeUs, node, peer: isRequest ? '← client' : '', what })
      message = undefined
    },
    onMessage(delivery) {
      if (delivery.lost === 'dropped') add(messageRow(delivery, delivery.sentUs - startUs, startUs))
      else message = delivery
    },
    onSystem(event) {
      if (!isTraced(event))
        add({ timeUs: event.timeUs, node: nodeOf(event) ?? '', peer: '', what: describeEvent(event) })
    },
  })
  rows.sort((a, b) => a.timeUs - b.timeUs)
  if (rows.length === 0) return `nothing happened from ${fromS} s to ${untilS} s of the history`
  const lines = [line('time (s)', 'node', 'peer', 'what'), ...rows.map(rowText)]
  if (left > 0) lines.push(`… and ${left} more lines; use --from and --until to see them`)
  return lines.join('\n')
}

function messageRow({ from, to, sentUs, lost, ...message }: NodeMessage, timeUs: number, startUs: number): Row {
  const text = message.term === undefined ? message.text : `${message.text} · term ${message.term}`
  const ago = duration(timeUs + startUs - sentUs)
  return lost === undefined
    ? { timeUs, node: to, peer: `← ${from}`, what: `${text} · took ${ago}` }
    : { timeUs, node: from, peer: `✕ ${to}`, what: `${text} · lost (${lost}), sent ${ago} earlier` }
}

/** Whether `onTrace` or `onMessage` reports this event too. */
function isTraced(event: SystemEvent): boolean {
  if (event.type === 'trace') return event.event.type === 'progress'
  const { type } = event
  return type === 'node-started' || type === 'node-paused' || type === 'node-resumed'
}

function rowText({ timeUs, node, peer, what }: Row): string {
  return line((timeUs / 1e6).toFixed(6), node, peer, visible(what))
}

function line(time: string, node: string, peer: string, what: string): string {
  return `${time.padStart(11)}  ${node.padEnd(4)}  ${peer.padEnd(8)}  ${what}`
}
