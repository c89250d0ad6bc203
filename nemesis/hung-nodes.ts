/**
 * Finds the nodes that responded earlier in a run, and hang after its faults. The other nodes can serve all requests
 * meanwhile. A refusal or a redirect is a response. Uses callbacks, never promises.
 */

import { type HistoryEvent, matched } from 'porcupine-ts/formats'
import { type Cancel, setDeadline } from '../cluster/base/clock.ts'
import { type NodeId, servingNodesOf } from '../cluster/system/system.ts'
import { isResponse, isSilent } from './baseline.ts'
import type { HungNodes } from './plan.ts'
import type { RecoveryOptions } from './recovery.ts'

export interface HungOptions extends Pick<RecoveryOptions, 'system' | 'clock' | 'boundMs' | 'probes'> {
  readonly history: readonly HistoryEvent[]
  /** When the first fault began, or else the recovery. Times are those of the history. */
  readonly healthyUntilUs: number
  /** When the last fault had ended. */
  readonly healedUs: number
  /** Time limit of the first request to a node. */
  readonly timeoutMs: number
  /** Called once, unless the check was cancelled. Always called asynchronously. */
  readonly done: (hung: HungNodes | undefined) => void
}

/** The members that once responded, and whose last request timed out or ended before the heal. */
export function suspectsOf({ healedUs, history, system }: Omit<HungOptions, 'done'>): NodeId[] {
  const responded = new Set<NodeId>()
  const alive = new Set<NodeId>()
  for (const { error, node, timeUs } of repliesIn(history)) {
    if (error === undefined || isResponse(error)) responded.add(node)
    if (error !== undefined && isSilent({ node, error })) alive.delete(node)
    else if (timeUs >= healedUs) alive.add(node)
  }
  return servingNodesOf(system).filter(
    (node) => responded.has(node) && !alive.has(node) && (system.memberState?.(node) ?? 'member') === 'member',
  )
}

/** Sends requests to each suspect until it responds or `boundMs` has passed. */
export function checkHungNodes(suspects: readonly NodeId[], options: HungOptions): Cancel {
  const { boundMs, clock, done, probes, system, timeoutMs } = options
  const silent = new Set(suspects)
  const cleanups: Cancel[] = []
  const cancel = (): void => {
    silent.clear()
    for (const cleanup of cleanups.splice(0)) cleanup()
  }
  const finish = (): void => {
    const nodes = [...silent]
    cancel()
    done(nodes.length === 0 ? undefined : { nodes, forMs: boundMs, mayBeNormal: mayBeNormal(nodes, options) })
  }
  // Requests overlap: a slow node needs a long timeout, and one that drops requests for a while needs a new request.
  const ask = (attempt: number): void => {
    const requests = probes(attempt)
    const request = requests[attempt % requests.length]
    if (request === undefined) throw new RangeError('the workload has no probe')
    cleanups.push(clock.after(timeoutMs * 1000, () => ask(attempt + 1)))
    for (const node of [...silent]) {
      const connection = system.connect(node)
      cleanups.push(() => connection.close())
      connection.call(request, attempt === 1 ? boundMs : timeoutMs, (reply) => {
        if (reply.type !== 'ok' && isSilent({ node, error: reply.error })) return
        if (silent.delete(node) && silent.size === 0) finish()
      })
    }
  }
  cleanups.push(
    setDeadline(clock, boundMs * 1000, finish),
    clock.after(0, () => ask(1)),
  )
  return cancel
}

/**
 * In some systems only a leader responds, so a former leader is silent although it is healthy. That is ruled out if no
 * node was silent before the faults, and several nodes responded then or respond now.
 */
function mayBeNormal(hung: readonly NodeId[], { healthyUntilUs, history, system }: HungOptions): boolean {
  const asked = new Set<NodeId>()
  const early = new Set<NodeId>()
  const responded = new Set<NodeId>()
  for (const { askedUs, error, node } of repliesIn(history)) {
    const hasResponded = error === undefined || isResponse(error)
    if (hasResponded) responded.add(node)
    if (askedUs < healthyUntilUs) asked.add(node)
    if (askedUs < healthyUntilUs && hasResponded) early.add(node)
  }
  const responding = servingNodesOf(system).filter((node) => responded.has(node) && !hung.includes(node))
  return early.size < asked.size || Math.max(early.size, responding.length) < 2
}

/** The end of each operation, for the node that was asked and for the one to which it redirected the client. */
function* repliesIn(history: readonly HistoryEvent[]) {
  for (const { invocation, completion } of matched(history)) {
    if (completion === undefined) continue
    const { error, timeUs } = completion
    for (const node of new Set([invocation.node, completion.node]))
      if (node !== undefined) yield { node, error, timeUs, askedUs: invocation.timeUs }
  }
}
