/** Tries each operation of a definition once, so that mistakes in it are found before the run begins. */
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { DefinitionError, MalformedResult } from '../../base/definition-error.ts'
import { setting, UsageError } from '../../base/usage.ts'
import { type Json, type Reply, type Request, resultOf } from '../../interfaces/operation.ts'
import type { RealSetup, Setup } from '../../interfaces/runtime.ts'
import { OtherWorkload, trialValues, type WorkloadSpec } from '../../interfaces/workload-spec.ts'
import { realClock } from '../../machine/processes/clock.ts'
import { readable } from '../../machine/processes/program-output.ts'
import type { DefinedNode, SystemDefinition } from '../definition.ts'
import { servingNodes } from '../nodes.ts'
import { advice, writtenOf } from './advice.ts'
import { type Call, callOn } from './calls.ts'
import { membersIn, sendChange } from './change-requests.ts'
import { ClientConnection, type ClientConnectionOptions, closeClient } from './client-connection.ts'
import { refuseRetries } from './retries.ts'
import { operationNames } from './signatures.ts'
import { performSteps, type StepsOptions } from './steps.ts'
import {
  changedValue,
  failuresAdvice,
  missingValue,
  otherProtocol,
  quoted,
  refusedRequest,
  unwrittenValue,
  wrongForm,
  wrongRole,
} from './trial-messages.ts'
import { whyOnlyStrings, whyOnlyWritten } from './trial-refusals.ts'

/** A system, and the workload whose operations are tried. */
interface Subject {
  readonly definition: SystemDefinition
  readonly workload: WorkloadSpec
  /** Aborted when the system is stopped. */
  readonly signal?: AbortSignal
  /** The time for the first election, if more than the usual one is affordable. */
  readonly electionLimitMs?: number
  /** The timeout of operations in the run. */
  readonly opTimeoutMs?: number | undefined
  readonly onRefusal?: RealSetup['onRefusal']
}

/** One attempt to complete each operation at a node. */
interface Attempt {
  readonly node: DefinedNode
  readonly number: number
  readonly timeoutMs: number
}

/** Why an attempt at one node has failed. */
interface Failure {
  readonly text: string
  /** Follows the errors of all nodes, once. */
  readonly remedy?: string | undefined
  /** The call that ended with an error. */
  readonly call?: Call
  /** If that call was the first read of an unused key, the change of this key that was to follow. */
  readonly write?: Request | undefined
  /** An operation ignored a value that was written before. */
  readonly isMissing?: boolean
}

/** The first election may take this long, or as long as the definition allows for a recovery. */
const limitMs = 15_000
/** The first timeout of a request. It is short, so that a node that never responds leaves time for the others. */
const callMs = 2_000
/** A read must return a write to the same node within this time. */
const visibleMs = 3_000
/** Most elections end within this time, so their refusals are not shown before it. */
const quietMs = 3_000

/** Prepares the system for a run. All nodes must be ready. */
export async function prepareSystem(subject: Subject, nodes: readonly DefinedNode[]): Promise<void> {
  const { definition, workload, signal = new AbortController().signal } = subject
  const options = { definition, signal, limitMs: Math.max(usualLimitMs(subject), subject.electionLimitMs ?? 0) }
  if (definition.steps) await performSteps(options, nodes)
  if (definition.members && !definition.members.add) await awaitVoters(options, nodes)
  await definition.prepare?.(nodes, workload)
  const { node, timeoutMs } = await tryOperations(subject, servingNodes(definition, nodes))
  await refuseRetries(subject, node, timeoutMs > callMs ? timeoutMs : 0)
}

/** The time that a start needs in addition if operations may be slow: a timeout at each node, and about ten requests. */
export function slowTrialMs({ nodes, opTimeoutMs = 0 }: Pick<Setup, 'nodes' | 'opTimeoutMs'>): number {
  const dayMs = 86_400_000 // Far below the limit of timers.
  return opTimeoutMs > callMs ? Math.min((nodes.length + 10) * opTimeoutMs, dayMs) : 0
}

function usualLimitMs({ definition }: Subject): number {
  return Math.max(limitMs, definition.defaults?.recoveryMs ?? 0)
}

/** Nodes that join by themselves may have no vote at first, and could not replace the leader. */
async function awaitVoters(
  { definition, limitMs, signal }: StepsOptions & { readonly limitMs: number },
  nodes: readonly DefinedNode[],
): Promise<void> {
  let problem = 'no node responded'
  // A list may be empty or incomplete while the cluster forms. A lasting mistake shows as the last error.
  const onMistake = (): void => undefined
  const list = async (client: unknown, node: DefinedNode) =>
    membersIn(await definition.members?.list(client, node), nodes)
  const endMs = performance.now() + limitMs
  while (performance.now() < endMs) {
    for (const { id } of nodes) {
      const via = { node: id, timeoutMs: callMs }
      const response = await sendChange(
        { definition, nodes, clock: realClock(), signal, onMistake },
        'members.list',
        via,
        list,
      )
      const voters = response.type === 'ok' ? response.value.flatMap((each) => (each.isLearner ? [] : each.node)) : []
      if (nodes.every((node) => voters.includes(node.id))) return
      problem = response.type === 'ok' ? `${id} listed the voters ${voters.join(', ')}` : `${id}: ${response.error}`
      await sleep(100, undefined, { signal })
    }
  }
  throw new TrialError(`members.list did not show all nodes as voters within ${limitMs / 1000} s. At last, ${problem}`)
}

/** The nodes have started, but their operations fail. */
export class TrialError extends Error {
  /** Present if no node has served within this time. */
  readonly limitMs: number | undefined
  /** The first part of the message. It states the observations, without a suspected cause. */
  readonly seen: string
  /** The second part. */
  readonly guesses: string

  constructor(seen: string, limitMs?: number, guesses = '') {
    super(seen + guesses)
    this.seen = seen
    this.guesses = guesses
    this.limitMs = limitMs
  }
}

/**
 * Returns the first attempt that has completed all operations. Throws a `DefinitionError` if a read returns a value that was
 * never written, and an error with the last responses if no node completes them in time.
 */
async function tryOperations(subject: Subject, nodes: readonly DefinedNode[]): Promise<Attempt> {
  const usualMs = usualLimitMs(subject)
  const withinMs = Math.max(usualMs, subject.electionLimitMs ?? 0)
  const startMs = performance.now()
  const endMs = startMs + withinMs
  const failures = new Map<DefinedNode, Failure>()
  /** Nodes that ignored a value that was written before. If all nodes do, more attempts would not help. */
  const missing = new Set<DefinedNode>()
  const longMs = Math.max(callMs, subject.opTimeoutMs ?? 0)
  /** Nodes whose last attempt has timed out sooner than a run would. Their next one waits longer, even after `endMs`. */
  const slow = new Set<DefinedNode>()
  /** A certain failure is what a node sends during an election, so its experiment waits until the time is over. */
  const isDeferred = ({ call }: Failure): boolean => call?.reply.type === 'fail'
  let isShown = false
  for (let number = 0; (performance.now() < endMs || slow.size > 0) && missing.size < nodes.length; number++) {
    const node = nodes[number % nodes.length]
    if (node === undefined) throw new Error('the system has no nodes')
    const isLong = slow.delete(node)
    if (!isLong && performance.now() >= endMs) continue
    const attempt = { node, number, timeoutMs: isLong ? longMs : callMs }
    const failure = await attemptAt(subject, attempt)
    if (failure === undefined) return attempt
    if (failure.isMissing) missing.add(node)
    if (attempt.timeoutMs < longMs && isTimeout(failure.call)) slow.add(node)
    failures.set(node, failure)
    if (!isDeferred(failure)) await refuseLastingError(subject, failure, { node, nodes })
    // Advice comes when the trial has failed, because a correct node may respond with any error until it has a leader.
    if (!isShown && performance.now() > startMs + quietMs) {
      const errors = Array.from(failures, ([{ id }, { text }]) => `${id}: ${readable(text.split('\n')[0] ?? '', 120)}`)
      subject.onRefusal?.(
        `waiting up to ${withinMs / 1000} s for an election, as no node serves each operation yet (${errors.join('; ')})`,
      )
      isShown = true
    }
    await sleep(performance.now() < startMs + usualMs ? 50 : 500, undefined, { signal: subject.signal })
  }
  for (const [node, failure] of failures)
    if (isDeferred(failure)) await refuseLastingError(subject, failure, { node, nodes })
  const calls = [...failures.values()].flatMap(({ call }) => call ?? [])
  const remedy = calls.length === nodes.length ? failuresAdvice(calls, withinMs) : refusedRequest(calls)
  const remedies = new Set(Array.from(failures.values(), (each) => (each.remedy ? `\n  ${each.remedy}` : '')))
  const slowAdvice = calls.some(isTimeout)
    ? `\n  If an operation takes longer than ${longMs / 1000} s, raise --op-timeout or defaults.opTimeoutMs`
    : ''
  const errors = Array.from(failures, ([node, { text }]) => `\n  ${node.id}: ${text}`)
  throw new TrialError(
    `no node completed each operation once. The last errors were:${errors.join('')}`,
    performance.now() >= endMs ? withinMs : undefined,
    [...remedies, remedy, slowAdvice].join(''),
  )
}

/** Throws a `TrialError` if an experiment shows that the node's error comes from the value or the key of the request. */
async function refuseLastingError(
  subject: Subject,
  { call, write }: Failure,
  { node, nodes }: { readonly node: DefinedNode; readonly nodes: readonly DefinedNode[] },
): Promise<void> {
  if (call === undefined) return
  const clientOf = (each: DefinedNode) => trialClient(subject, { node: each, timeoutMs: callMs }, () => undefined)
  const { close, send } = clientOf(node)
  const why = await (write ? whyOnlyWritten(call, write, send) : whyOnlyStrings(call, send)).finally(close)
  if (why === undefined) return
  // A follower may turn the leader's response for an absent key into an error. The leader then completes the trial.
  const unused = { ...call.request, key: `${call.request.key}-unused` }
  const others = write ? nodes.filter((each) => each !== node).map(clientOf) : []
  const reads = await Promise.all(others.map((each) => each.send(unused).finally(each.close)))
  if (!reads.some(({ reply }) => reply.type === 'ok')) throw new TrialError(why)
}

function isTimeout(call: Call | undefined): boolean {
  return call !== undefined && call.reply.type !== 'ok' && call.reply.contact === 'timed-out'
}

function trialClient(
  { definition, workload }: Subject,
  { node, timeoutMs }: Omit<Attempt, 'number'>,
  onMistake: ClientConnectionOptions['onMistake'],
) {
  const connection = new ClientConnection({ definition, workload, node, clock: realClock(), isTrial: true, onMistake })
  const send = (request: Request) =>
    callOn(connection, { node: node.id, request, written: writtenOf(definition) }, timeoutMs)
  return { send, close: () => connection.close() }
}

/** Returns `undefined` if the node has completed all operations. */
async function attemptAt(subject: Subject, attempt: Attempt): Promise<Failure | undefined> {
  const { definition, workload } = subject
  const { node, number } = attempt
  let mistake: { readonly what: string; readonly error: Error | undefined } | undefined
  const { close, send } = trialClient(subject, attempt, (what, error) => {
    mistake = { what, error }
  })
  const values = trialValues(number)
  try {
    const results: Json[] = []
    let change: Call | undefined
    const steps = workload.trial?.(`faultline-trial-${number}`, operationNames(definition), values) ?? []
    for (const step of steps) {
      const { request, expected, accepts, otherwise } = typeof step === 'function' ? step(results) : step
      let sent = await send(request)
      const endMs = performance.now() + visibleMs
      const isMissing = (): boolean => expected !== undefined && !expected.includes(null) && isAbsent(sent.reply)
      const isRefused = (): boolean => sent.reply.type === 'ok' && accepts?.(resultOf(sent.reply.output)) === false
      // A replica may show a write late, but it must show it at some time.
      while ((isMissing() || isRefused()) && performance.now() < endMs) {
        await sleep(50)
        sent = await send(request)
      }
      const { reply } = sent
      if (mistake !== undefined) {
        const remedy = mistake.error instanceof MalformedResult ? wrongForm(sent) : ''
        throw errorOfMistake(workload, `${mistake.what}${remedy}`, mistake.error?.cause)
      }
      if (reply.type !== 'ok') {
        const [first, next] = steps
        const write = step === first && request.f === 'read' && typeof next === 'object' ? next.request : undefined
        return { text: `${request.f}: ${reply.error}`, remedy: otherProtocol(reply.error), call: sent, write }
      }
      if (isMissing())
        return {
          ...(otherwise === undefined
            ? missingValue(expected?.[0], visibleMs, { change, read: sent })
            : { text: otherwise }),
          isMissing: true,
        }
      const result = resultOf(reply.output)
      results.push(result ?? null)
      if (!workload.operations[request.f]?.readOnly) change = sent
      if (isRefused()) {
        const why = otherwise ?? 'The workload expects a different result'
        return { text: `${request.f} returned ${JSON.stringify(result)}. ${why}`, isMissing: true }
      }
      // A set may contain other elements.
      const found = [result, ...(Array.isArray(result) ? result : [])]
      if (expected?.some((each) => found.some((one) => isDeepStrictEqual(one, each))) ?? true) continue
      if (otherwise !== undefined) return { text: `${otherwise}${quoted(sent)}`, isMissing: true }
      if (expected?.[0] === null) throw new DefinitionError(unwrittenValue(sent, values))
      throw new DefinitionError(changedValue(result, expected?.[0], sent))
    }
    const text = await tryQuestions(definition, node)
    return text === undefined ? undefined : { text }
  } finally {
    close()
  }
}

/** If a result has the form that another workload expects, the definition is probably right, and the choice is wrong. */
function errorOfMistake({ name }: WorkloadSpec, what: string, cause: unknown): Error {
  if (!(cause instanceof OtherWorkload)) return new DefinitionError(what)
  return new UsageError({
    given: `the workload '${name}', which the system cannot run: ${what}`,
    expected: 'a workload that fits the results of its operations',
    type: setting('workload', cause.workload),
  })
}

/** Later, an error of `leads`, `group` or `applied` would not be noticed, as a node under faults may not answer. */
async function tryQuestions(definition: SystemDefinition, node: DefinedNode): Promise<string | undefined> {
  const { applied, connect, group, leads } = definition
  if (leads === undefined && applied === undefined) return undefined
  const client = Promise.resolve(connect(node))
  try {
    const leadership = await leads?.(await client, node)
    const isNumbered = typeof leadership === 'object' && leadership !== null && 'term' in leadership
    if (!(isNumbered || typeof leadership === 'boolean' || leadership === undefined)) {
      throw new DefinitionError(wrongRole(leadership, writtenOf(definition)))
    }
    const shard: unknown = await group?.(await client, node)
    if (group && shard === undefined) return 'group returned nothing'
    if (group && typeof shard !== 'string' && typeof shard !== 'number') {
      throw new DefinitionError(`group returned ${JSON.stringify(shard)}, not a string or a number`)
    }
    const count: unknown = await applied?.(await client, node)
    if (applied && typeof count !== 'number') {
      const isEncoded = /^"\d+"$/.test(JSON.stringify(count))
      const remedy = isEncoded ? `. ${advice.decodedCount({ written: writtenOf(definition) })}` : ''
      throw new DefinitionError(`applied returned ${JSON.stringify(count)}, not a number${remedy}`)
    }
    return undefined
  } catch (error) {
    if (error instanceof DefinitionError) throw error
    return `leads, group or applied: ${error instanceof Error ? error.message : String(error)}`
  } finally {
    closeClient(definition, client)
  }
}

/** An absent key may also be read as an empty string or list. */
function isAbsent(reply: Reply): boolean {
  if (reply.type !== 'ok' || !('value' in reply.output)) return false
  const { value } = reply.output
  return value === null || value === '' || (Array.isArray(value) && value.length === 0)
}
