/**
 * Tries each operation of a definition once, so that mistakes in it are found before the run begins, and finds clients
 * that repeat a request by themselves.
 */
import { once } from 'node:events'
import { type AddressInfo, connect as connectTo, createServer, type Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { DefinitionError } from '../base/definition-error.ts'
import { setting, UsageError } from '../base/usage.ts'
import type { DefinedNode, SystemDefinition } from '../definitions/definition.ts'
import { clientPort, loopback, servingNodes } from '../definitions/nodes.ts'
import { realClock } from '../processes/clock.ts'
import { type Json, type Reply, type Request, resultOf } from '../system/operation.ts'
import { OtherWorkload, scratchRequests, trialValues, type WorkloadSpec } from '../system/workload-spec.ts'
import { ClientConnection, closeClient } from './client-connection.ts'
import { proxiedHosts } from './http.ts'
import { RawResponses } from './raw-responses.ts'
import { operationNames } from './signatures.ts'
import { changedValue, missingValue, quoted, type Sent, unreadError, wrongForm, wrongRole } from './trial-messages.ts'

/** A system, and the workload whose operations are tried. */
interface Subject {
  readonly definition: SystemDefinition
  readonly workload: WorkloadSpec
  /** Aborted when the system is stopped. */
  readonly signal?: AbortSignal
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
  const endMs = performance.now() + Math.max(limitMs, subject.definition.defaults?.recoveryMs ?? 0)
  const lastErrors = new Map<DefinedNode, string>()
  /** Nodes that ignored a value that was written before. If all nodes do, more attempts would not help. */
  const missing = new Set<DefinedNode>()
  for (let attempt = 0; performance.now() < endMs && missing.size < nodes.length; attempt++) {
    const node = nodes[attempt % nodes.length]
    if (node === undefined) throw new Error('the system has no nodes')
    const failure = await attemptAt(subject, node, attempt, () => missing.add(node))
    if (failure === undefined) return node
    lastErrors.set(node, failure)
    await sleep(50, undefined, { signal: subject.signal })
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
  const connection = new ClientConnection({ definition, workload, node, clock: realClock(), onMistake })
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

/** Time in which a client would repeat a request. */
const repeatMs = 1500
const retryKey = 'faultline-retry'

/**
 * Sends one change whose answer is lost, and throws a `DefinitionError` if the client repeats it. Such a write can take
 * effect twice, the second time after other writes, which would look like an error of the system.
 */
async function refuseRetries({ definition, workload }: Subject, node: DefinedNode): Promise<void> {
  const { change, read } = scratchRequests(workload, operationNames(definition), { key: retryKey, number: 0 })
  if (change === undefined || definition.retries) return
  const port = clientPort(definition)
  const proxy = new LossyProxy(node.host, node.port[port] ?? 0)
  const proxied = await proxy.open()
  proxiedHosts.set(`${loopback}:${proxied}`, node.host)
  const connection = new ClientConnection({
    definition,
    workload,
    node: {
      ...node,
      host: loopback,
      port: { ...node.port, [port]: proxied },
      listen: { ...node.listen, [port]: `${loopback}:${proxied}` },
      address: `${loopback}:${proxied}`,
    },
    clock: realClock(),
    onMistake: () => undefined, // The trial of the operations reports mistakes.
  })
  const call = (request: Parameters<ClientConnection['call']>[0]): Promise<Reply> =>
    new Promise((resolve) => connection.call(request, repeatMs, resolve))
  try {
    // Many clients connect only with their first request. This one makes them connect now, so that their greeting is not
    // taken for the change.
    const first = await call(read && !workload.operations[read.f]?.stream ? read : change) // A stream has its own client.
    if (first.type !== 'ok') return
    proxy.losesAnswers = true
    const reply = await call(change)
    const { repetitions } = proxy
    if (repetitions > 0 || reply.type === 'ok') {
      throw new DefinitionError(
        `the client sent ${change.f === 'write' ? 'a write' : change.f} ${Math.max(repetitions, 1) + 1} times after its response was lost` +
          `${reply.type === 'ok' ? ', and reported success' : ''}. Disable its retries, reconnections and offline queue, or write \`retries: true\` to test them as well`,
      )
    }
  } finally {
    connection.close()
    proxy.close()
    proxiedHosts.delete(`${loopback}:${proxied}`)
  }
}

/** The first byte of a TLS connection. */
const tlsHandshake = 0x16

/**
 * Passes requests on to a node. Once `losesAnswers` is set, it resets each connection instead of passing on an answer. It
 * cannot read a repetition in TLS, so there it lets later connections work: a client that repeats then reports success.
 */
class LossyProxy {
  losesAnswers = false
  /** How often the first request without an answer was sent again. */
  repetitions = 0
  readonly #target: { readonly host: string; readonly port: number }
  readonly #sockets = new Set<Socket>()
  readonly #server = createServer((socket) => this.#accept(socket))
  #request: Buffer | undefined
  #hasLostTlsAnswer = false

  constructor(host: string, port: number) {
    this.#target = { host, port }
  }

  async open(): Promise<number> {
    this.#server.listen(0, loopback)
    await once(this.#server, 'listening')
    return (this.#server.address() as AddressInfo).port // True for every server that listens on TCP.
  }

  close(): void {
    this.#server.close()
    for (const socket of this.#sockets) socket.destroy()
  }

  #accept(client: Socket): void {
    const node = connectTo(this.#target)
    for (const [socket, other] of [
      [client, node],
      [node, client],
    ] as const) {
      this.#sockets.add(socket)
      socket.on('error', () => undefined) // The event `close` follows.
      socket.on('close', () => {
        this.#sockets.delete(socket)
        other.destroy()
      })
    }
    const [isEarly, isAfterLoss] = [!this.losesAnswers, this.#hasLostTlsAnswer]
    let isTls: boolean | undefined
    client.on('data', (chunk: Buffer) => {
      isTls ??= chunk[0] === tlsHandshake
      if (this.losesAnswers) this.#see(chunk)
      node.write(chunk)
    })
    node.on('data', (chunk: Buffer) => {
      if (!this.losesAnswers || isAfterLoss) return void client.write(chunk)
      this.#hasLostTlsAnswer ||= isEarly && isTls === true && this.#request !== undefined
      client.resetAndDestroy()
    })
  }

  /** A repetition consists of the same bytes, or contains the same key. */
  #see(chunk: Buffer): void {
    if (this.#request === undefined) this.#request = chunk
    else if (chunk.equals(this.#request) || keyForms.some((form) => chunk.includes(form))) this.repetitions++
  }
}

const keyForms = [retryKey, Buffer.from(retryKey).toString('base64')]
