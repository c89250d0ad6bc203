/** The columns `written` and `synced` on real processes, from the calls that `strace` has shown. */
import { basename } from 'node:path'
import type { Instant, TracedCall } from '../../../../cluster/interfaces/tape.ts'
import type { Cell, Copy } from '../../../store/trail.ts'
import { ofNode } from '../../timeline/timeline.ts'
import type { Finder } from '../evidence/finder.ts'
import { compare, isKind, isWithin, type RunData } from '../evidence/messages.ts'

interface Sought {
  readonly finder: Finder
  readonly window: { readonly from: Instant; readonly to: Instant }
}

/** By node. Empty unless a write shows the value, as the store may encode it or write through a mapping. */
export function tracedCells({ finder, window }: Sought, data: RunData): Map<string, Partial<Copy>> {
  const { dead, messages, nodes } = data
  const calls = (messages.tape.traced ?? []).filter(
    ({ at, began }) => isWithin(began, { to: window.to }) && compare(window.from, at) <= 0,
  )
  const holding = new Set(calls.filter((call) => call.type === 'write' && finder.countIn(call.bytes) > 0))
  const cellsOf = (node: string): Partial<Copy> => {
    const own = ofNode(calls, node)
    const ended = own.filter(({ at }) => isWithin(at, window))
    const hiding = own.filter(
      (call) => call.type === 'gap' || (call.type === 'write' && call.bytes.length < call.size && !holding.has(call)),
    )
    const cellOf = (call: TracedCall | undefined): Cell => {
      if (hiding.some(({ began }) => isWithin(began, { to: call?.at ?? window.to }))) return 'unknown'
      return call ? { timeUs: call.at.timeUs } : 'never'
    }
    const write = ended.find((call) => holding.has(call))
    // A snapshot may have the value in another form, and two writes may each have a part of it.
    const hasSnapshot = messages.inputsOf(node, window).some((each) => isKind(each, 'snapshot'))
    const joined = Buffer.concat(own.flatMap((call) => (call.type === 'write' ? call.bytes : [])))
    if (write === undefined && (hasSnapshot || finder.countIn(joined) > 0))
      return { written: 'unknown', synced: 'unknown' }
    const cutsUs = ofNode(dead, node).flatMap(({ cause, timeUs }) => (cause === 'power-cut' ? timeUs : []))
    const sync = firstSync(ended, holding, cutsUs)
    return { written: cellOf(write), synced: sync === 'unknown' ? sync : cellOf(sync) }
  }
  return new Map(holding.size === 0 ? [] : nodes.map((node) => [node, cellsOf(node)]))
}

/**
 * The first sync of a file that began after a write of the value to it. After a power cut or another change, it is unknown
 * whether that file still has the value, and under which name.
 */
function firstSync(
  calls: readonly TracedCall[],
  holding: ReadonlySet<TracedCall>,
  cutsUs: readonly number[],
): TracedCall | 'unknown' | undefined {
  const writes = calls.filter((call) => call.type === 'write').filter((call) => holding.has(call))
  const changes = calls.filter((call) => call.type === 'change')
  for (const sync of calls.filter((call) => call.type === 'sync')) {
    const earlier = writes.filter(({ at }) => compare(at, sync.began) < 0)
    const intact = earlier.filter(
      ({ at, path }) =>
        !cutsUs.some((us) => at.timeUs <= us && us <= sync.at.timeUs) &&
        !changes.some((each) => each.name === basename(path) && isWithin(each.at, { from: at, to: sync.began })),
    )
    if (intact.some(({ path }) => path === sync.path)) return sync
    if (intact.length < earlier.length) return 'unknown'
  }
  return undefined
}
