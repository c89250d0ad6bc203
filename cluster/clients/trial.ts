/** Tries each operation of a definition once, so that mistakes in it are found before the run begins. */
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { DefinitionError } from '../base/definition-error.ts'
import { setting, UsageError } from '../base/usage.ts'
import type { DefinedNode, SystemDefinition } from '../definitions/definition.ts'
import { servingNodes } from '../definitions/nodes.ts'
import { realClock } from '../processes/clock.ts'
import { type Json, type Reply, type Request, resultOf } from '../system/operation.ts'
import { OtherWorkload, trialValues, type WorkloadSpec } from '../system/workload-spec.ts'
import { ClientConnection, closeClient } from './client-connection.ts'
import { RawResponses } from './raw-responses.ts'
import { refuseRetries } from './retries.ts'
import { operationNames } from './signatures.ts'
import { changedValue, missingValue, quoted, type Sent, unreadError, wrongForm, wrongRole } from './trial-messages.ts'

/** A system, and the workload whose operations are tried. */
interface Subject {
  readonly definition: SystemDefinition
  readonly workload: WorkloadSpec
  /** Aborted when the system is stopped. */
  readonly signal?: AbortSignal
  /** The time for the first election, if more than the usual one is affordable. */
  readonly patienceMs?: number
}

/** The first election may take this long, or as long as the definition allows for a recovery. */
const limitMs = 15_000
const callMs = 2_000
/** A read must return a write to the same node within this time. */
const visibleMs = 3_000

/** Prepares the system for a run. All nodes must be ready. */
export async function prepareSystem(subject: Subject, nodes: readonly DefinedNode[]): Promise<void> {
  const { definition, workload } = subject
  await definition.prepare?.(nodes, workload)
  await refuseRetries(subject, await tryOperations(subject, servingNodes(definition, nodes)))
}

/** The nodes have started, but their operations fail. */
export class TrialError extends Error {}

/**
 * Returns the first node that has completed all operations. Throws a `DefinitionError` if a read returns a value that was
 * never written, and an error with the last responses if no node completes them in time.
 */
async function tryOperations(subject: Subject, nodes: readonly DefinedNode[]): Promise<DefinedNode> {
  const usualEndMs = performance.now() + Math.max(limitMs, subject.definition.defaults?.recoveryMs ?? 0)
  const endMs = Math.max(usualEndMs, performance.now() + (subject.patienceMs ?? 0))
  const lastErrors = new Map<DefinedNode, string>()
  /** Nodes that ignored a value that was written before. If all nodes do, more attempts would not help. */
  const missing = new Set<DefinedNode>()
  for (let attempt = 0; performance.now() < endMs && missing.size < nodes.length; attempt++) {
    const node = nodes[attempt % nodes.length]
    if (node === undefined) throw new Error('the system has no nodes')
    const failure = await attemptAt(subject, node, attempt, () => missing.add(node))
    if (failure === undefined) return node
    lastErrors.set(node, failure)
    await sleep(performance.now() < usualEndMs ? 50 : 500, undefined, { signal: subject.signal })
  }
  const errors = Array.from(lastErrors, ([node, error]) => `\n  ${node.id}: ${error}`)
  throw new TrialError(`no node completed each operation once. The last errors were:${errors.join('')}`)
}

/** Returns what went wrong, or `undefined`. Calls `onMissing` if an operation ignored a value that was written before. */
async function attemptAt(
  { definition, workload }: Subject,
  node: DefinedNode,
  attempt: number,
  onMissing: () => void,
): Promise<string | undefined> {
  let mistake: { readonly what: string; readonly cause: unknown } | undefined
  const onMistake = (what: string, cause?: unknown): void => {
    mistake = { what, cause }
  }
  const connection = new ClientConnection({ definition, workload, node, clock: realClock(), isTrial: true, onMistake })
  const send = (request: Request): Promise<Sent> =>
    new Promise((resolve) =>
      connection.call(request, callMs, (reply, response) => resolve({ request, reply, response })),
    )
  const values = trialValues(attempt)
  try {
    const results: Json[] = []
    let change: Sent | undefined
    for (const step of workload.trial?.(`faultline-trial-${attempt}`, operationNames(definition), values) ?? []) {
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
      if (mistake !== undefined) throw errorOfMistake(workload, `${mistake.what}${wrongForm(sent)}`, mistake.cause)
      if (reply.type !== 'ok') return `${request.f}: ${reply.error}${unreadError(sent)}`
      if (isMissing()) {
        onMissing()
        return otherwise ?? missingValue(expected?.[0], visibleMs, { change, read: sent })
      }
      const result = resultOf(reply.output)
      results.push(result ?? null)
      if (!workload.operations[request.f]?.readOnly) change = sent
      if (isRefused()) {
        onMissing()
        return `${request.f} returned ${JSON.stringify(result)}. ${otherwise ?? 'The workload expects a different result'}`
      }
      // A set may contain other elements.
      const found = [result, ...(Array.isArray(result) ? result : [])]
      if (expected?.some((each) => found.some((one) => isDeepStrictEqual(one, each))) ?? true) continue
      if (otherwise === undefined) throw new DefinitionError(changedValue(result, expected?.[0], sent))
      onMissing()
      return `${otherwise}${quoted(sent)}`
    }
    return await tryQuestions(definition, node)
  } finally {
    connection.close()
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
    const responses = new RawResponses(node)
    const leadership = await responses.during(async () => leads?.(await client, node))
    const isNumbered = typeof leadership === 'object' && leadership !== null && 'term' in leadership
    if (!(isNumbered || typeof leadership === 'boolean' || leadership === undefined)) {
      throw new DefinitionError(wrongRole(leadership, responses.last))
    }
    const shard: unknown = await group?.(await client, node)
    if (group && shard === undefined) return 'group returned nothing'
    if (group && typeof shard !== 'string' && typeof shard !== 'number') {
      throw new DefinitionError(`group returned ${JSON.stringify(shard)}, not a string or a number`)
    }
    const count: unknown = await applied?.(await client, node)
    if (applied && typeof count !== 'number') {
      throw new DefinitionError(`applied returned ${JSON.stringify(count)}, not a number`)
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
