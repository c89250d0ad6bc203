/**
 * Finds the nodes that worked earlier in a run, and fail every request after its faults. The other nodes can serve all
 * requests meanwhile. A timeout or a reset connection always counts as failing. A refusal or a redirect counts only after
 * a restart, and if the healthy cluster served every request at every node. An error that may or may not be a response
 * counts as a refusal, and is reported if a node passes only because of that. Uses callbacks, never promises.
 */

import { type HistoryEvent, matched } from 'porcupine-ts/base'
import { type Cancel, setDeadline } from '../../cluster/base/clock.ts'
import { entryFor } from '../../cluster/definitions/clients/client-errors.ts'
import { type Contact, lacksResponse, type Refusal } from '../../cluster/interfaces/operation.ts'
import { type NodeId, servingNodesOf } from '../../cluster/interfaces/system.ts'
import { contactIn, type Responses } from '../../workloads/clients/responses.ts'
import type { Recovery, UnclearError } from '../plan/plan.ts'
import { hasTimedOut } from './baseline.ts'
import type { RecoveryOptions } from './recovery.ts'

export type HungResult = Pick<Recovery, 'hung' | 'unclear'>

export interface HungOptions extends Pick<RecoveryOptions, 'system' | 'clock' | 'boundMs' | 'probes'> {
  readonly history: readonly HistoryEvent[]
  readonly responses: Responses
  /** The nodes that responded before the history began. */
  readonly greeted: readonly NodeId[]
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
}

/** Whether an operation counts as having got a response. A success has no contact. */
type Reading = (contact: Contact | undefined) => boolean

const mayHaveResponded: Reading = (contact) => !lacksResponse(contact)
const hasSurelyResponded: Reading = (contact) => !lacksResponse(contact) && contact !== 'unknown'

/** The members that once responded, and have not shown since the heal that they work. */
export function suspectsOf(options: HungOptions, hasResponded = mayHaveResponded): NodeId[] {
  const { healedUs, system } = options
  const works = signOfLife(options, hasResponded)
  const responded = new Set(options.greeted)
  const alive = new Set<NodeId>()
  for (const { contact, node, timeUs } of repliesIn(options)) {
    if (mayHaveResponded(contact)) responded.add(node)
    if (!hasResponded(contact)) alive.delete(node)
    else if (timeUs >= healedUs && works(node, contact)) alive.add(node)
  }
  return servingNodesOf(system).filter(
    (node) => responded.has(node) && !alive.has(node) && (system.memberState?.(node) ?? 'member') === 'member',
  )
}

/**
 * The nodes that would be suspects if unknown errors were no responses. `settled` have hung or surely worked since, and
 * `probed` has the unknown errors of the requests that followed the history.
 */
export function unclearNodes(
  options: HungOptions,
  settled: readonly NodeId[] = [],
  probed: readonly Refusal[] = [],
): Pick<Recovery, 'unclear'> {
  const early = new Set<string>()
  const last = new Map<NodeId, string>()
  for (const { contact, error = '', node, timeUs } of repliesIn(options)) {
    if (contact !== 'unknown') continue
    if (timeUs < options.healthyUntilUs) early.add(error)
    if (timeUs >= options.healedUs) last.set(node, error)
  }
  for (const { error, node } of probed) last.set(node, error)
  if (early.size + last.size === 0) return {}
  const usual = new Set([...early].map(entryFor))
  const unclear = suspectsOf(options, hasSurelyResponded).flatMap((node): UnclearError[] => {
    // An unknown error before the faults may be all that exempts the refusals of a restarted node.
    const error = last.get(node) ?? [...early][0]
    return error === undefined || settled.includes(node) ? [] : [{ node, error, isNew: !usual.has(entryFor(error)) }]
  })
  return unclear.length === 0 ? {} : { unclear }
}

/** A wait that can only lead to a note need not be generous. */
export function hungLimitMs(suspects: readonly NodeId[], options: HungOptions): number {
  return mayBeNormal(suspects, options) ? options.shortBoundMs : options.boundMs
}

/** Sends requests to each suspect until it works or the time is over. Calls `done` asynchronously, unless it is cancelled. */
export function checkHungNodes(
  suspects: readonly NodeId[],
  options: HungOptions & { readonly limitMs: number },
  done: (result: HungResult) => void,
): Cancel {
  const { clock, limitMs: boundMs, probes, system, timeoutMs } = options
  const works = signOfLife(options, mayHaveResponded)
  const surelyWorks = signOfLife(options, hasSurelyResponded)
  const silent = new Set(suspects)
  const working: NodeId[] = []
  const errors = new Map<NodeId, Refusal>()
  const unknown: Refusal[] = []
  const cleanups: Cancel[] = []
  const cancel = (): void => {
    silent.clear()
    for (const cleanup of cleanups.splice(0)) cleanup()
  }
  const finish = (): void => {
    const nodes = [...silent]
    cancel()
    const unclear = unclearNodes(options, [...nodes, ...working], unknown)
    if (nodes.length === 0) return done(unclear)
    const refusals = nodes.flatMap((node) => errors.get(node) ?? []).filter((each) => !hasTimedOut(each))
    const hung = { nodes, forMs: boundMs, mayBeNormal: mayBeNormal(nodes, options) }
    done({ ...unclear, hung: { ...hung, ...(refusals.length > 0 && { refusals }) } })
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
        const failure = reply.type === 'ok' ? undefined : { node, error: reply.error, contact: reply.contact }
        if (failure && !works(node, failure.contact)) return void errors.set(node, failure)
        if (failure?.contact === 'unknown') unknown.push(failure)
        if (surelyWorks(node, failure?.contact)) working.push(node)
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
 * Returns whether a request with this contact shows a working node. In many systems a healthy follower refuses requests, so
 * a refusal is suspicious only if each node has served some before the faults, and no node has refused one.
 */
function signOfLife(
  options: HungOptions,
  hasResponded: Reading,
): (node: NodeId, contact: Contact | undefined) => boolean {
  const { healthyUntilUs, restarted, system } = options
  const served = new Set<NodeId>()
  let hasRefused = false
  for (const { askedUs, contact, node, timeUs } of repliesIn(options)) {
    if (askedUs >= healthyUntilUs) break
    if (contact === undefined) served.add(node)
    else hasRefused ||= timeUs < healthyUntilUs && hasResponded(contact)
  }
  const doAllServe = !hasRefused && servingNodesOf(system).every((node) => served.has(node))
  return (node, contact) =>
    contact === undefined || (hasResponded(contact) && !(doAllServe && restarted.includes(node)))
}

/**
 * In some systems only a leader responds, so a former leader is silent although it is healthy. That is ruled out if no
 * node was silent before the faults, and several nodes responded then or respond now.
 */
function mayBeNormal(hung: readonly NodeId[], options: HungOptions): boolean {
  const { healthyUntilUs, system } = options
  const asked = new Set(options.greeted)
  const early = new Set(options.greeted)
  const responded = new Set(options.greeted)
  for (const { askedUs, contact, node } of repliesIn(options)) {
    const hasResponded = mayHaveResponded(contact)
    if (hasResponded) responded.add(node)
    if (askedUs < healthyUntilUs) asked.add(node)
    if (askedUs < healthyUntilUs && hasResponded) early.add(node)
  }
  const responding = servingNodesOf(system).filter((node) => responded.has(node) && !hung.includes(node))
  return early.size < asked.size || Math.max(early.size, responding.length) < 2
}

/** The end of each operation, for the node that was asked and for the one to which it redirected the client. */
function* repliesIn({ history, responses }: HungOptions) {
  for (const { invocation, completion } of matched(history)) {
    if (completion === undefined) continue
    const { error, timeUs } = completion
    const contact = contactIn(completion, responses)
    for (const node of new Set([invocation.node, completion.node]))
      if (node !== undefined) yield { node, error, contact, timeUs, askedUs: invocation.timeUs }
  }
}
