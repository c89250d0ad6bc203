/**
 * Finds the nodes that worked earlier in a run, and fail every request after its faults. The other nodes can serve all
 * requests meanwhile. A timeout or a reset connection always counts as failing. A refusal or a redirect counts only after
 * a restart, and if the healthy cluster served every request at every node. Uses callbacks, never promises.
 */

import { type HistoryEvent, matched } from 'porcupine-ts/formats'
import { type Cancel, setDeadline } from '../../cluster/base/clock.ts'
import { type NodeId, servingNodesOf } from '../../cluster/interfaces/system.ts'
import type { HungNodes } from '../plan/plan.ts'
import { isResponse, isSilent } from './baseline.ts'
import type { RecoveryOptions } from './recovery.ts'

export interface HungOptions extends Pick<RecoveryOptions, 'system' | 'clock' | 'boundMs' | 'probes'> {
  readonly history: readonly HistoryEvent[]
  /** The nodes that have died and started again. */
  readonly restarted: readonly NodeId[]
  /** When the first fault began, or else the recovery. Times are those of the history. */
  readonly healthyUntilUs: number
  /** When the last fault had ended. */
  readonly healedUs: number
  /** The bound if the nodes may be healthy although they do not respond. */
  readonly shortBoundMs: number
  /** Time limit of the first request to a node. */
  readonly timeoutMs: number
  /** Called once, unless the check was cancelled. Always called asynchronously. */
  readonly done: (hung: HungNodes | undefined) => void
}

/** The members that once responded, and have not shown since the heal that they work. */
export function suspectsOf(options: Omit<HungOptions, 'done'>): NodeId[] {
  const { healedUs, history, system } = options
  const works = signOfLife(options)
  const responded = new Set<NodeId>()
  const alive = new Set<NodeId>()
  for (const { error, node, timeUs } of repliesIn(history)) {
    if (error === undefined || isResponse(error)) responded.add(node)
    if (error !== undefined && !isResponse(error)) alive.delete(node)
    else if (timeUs >= healedUs && works(node, error)) alive.add(node)
  }
  return servingNodesOf(system).filter(
    (node) => responded.has(node) && !alive.has(node) && (system.memberState?.(node) ?? 'member') === 'member',
  )
}

/** Sends requests to each suspect until it works or the time is over. */
export function checkHungNodes(suspects: readonly NodeId[], options: HungOptions): Cancel {
  const { clock, done, probes, system, timeoutMs } = options
  const works = signOfLife(options)
  // A wait that can only lead to a note need not be generous.
  const boundMs = mayBeNormal(suspects, options) ? options.shortBoundMs : options.boundMs
  const silent = new Set(suspects)
  const errors = new Map<NodeId, string>()
  const cleanups: Cancel[] = []
  const cancel = (): void => {
    silent.clear()
    for (const cleanup of cleanups.splice(0)) cleanup()
  }
  const finish = (): void => {
    const nodes = [...silent]
    cancel()
    if (nodes.length === 0) return done(undefined)
    const refusals = nodes
      .map((node) => ({ node, error: errors.get(node) ?? 'time-out' }))
      .filter((each) => !isSilent(each))
    done({ nodes, forMs: boundMs, mayBeNormal: mayBeNormal(nodes, options), ...(refusals.length > 0 && { refusals }) })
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
        if (reply.type !== 'ok' && !works(node, reply.error)) return void errors.set(node, reply.error)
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
 * Returns whether a request with this error shows a working node. In many systems a healthy follower refuses requests, so
 * a refusal is suspicious only if each node has served some before the faults, and no node has refused one.
 */
function signOfLife({
  healthyUntilUs,
  history,
  restarted,
  system,
}: Omit<HungOptions, 'done'>): (node: NodeId, error: string | undefined) => boolean {
  const served = new Set<NodeId>()
  let hasRefused = false
  for (const { askedUs, error, node, timeUs } of repliesIn(history)) {
    if (askedUs >= healthyUntilUs) break
    if (error === undefined) served.add(node)
    else hasRefused ||= timeUs < healthyUntilUs && isResponse(error)
  }
  const doAllServe = !hasRefused && servingNodesOf(system).every((node) => served.has(node))
  return (node, error) => error === undefined || (isResponse(error) && !(doAllServe && restarted.includes(node)))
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
