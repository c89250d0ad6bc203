/** Finds clients that repeat a request by themselves. */
import { once } from 'node:events'
import { type AddressInfo, connect as connectTo, createServer, type Socket } from 'node:net'
import { DefinitionError } from '../../base/definition-error.ts'
import type { Reply } from '../../interfaces/operation.ts'
import { scratchRequests } from '../../interfaces/workload-spec.ts'
import { realClock } from '../../machine/processes/clock.ts'
import type { DefinedNode } from '../definition.ts'
import { clientPort, loopback } from '../nodes.ts'
import { advice, writtenOf } from './advice.ts'
import { ClientConnection, type ClientConnectionOptions } from './client-connection.ts'
import { operationNames } from './signatures.ts'
import { proxiedHosts } from './tls.ts'

/** Time in which a client would repeat a request. */
const resendMs = 1500
const retryKey = 'faultline-retry'

/**
 * Sends one change whose answer is lost, and throws a `DefinitionError` if the client repeats it. Such a write can take
 * effect twice, the second time after other writes, which would look like an error of the system. `responseMs`
 * is the further time that a slow store needs to respond.
 */
export async function refuseRetries(
  { definition, workload }: Pick<ClientConnectionOptions, 'definition' | 'workload'>,
  node: DefinedNode,
  responseMs = 0,
): Promise<void> {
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
    new Promise((resolve) => connection.call(request, responseMs + resendMs, resolve))
  try {
    // Many clients connect only with their first request. This one makes them connect now, so that their greeting is not
    // taken for the change.
    const first = await call(read && !workload.operations[read.f]?.stream ? read : change) // A stream has its own client.
    if (first.type !== 'ok') return
    proxy.losesAnswers = true
    const reply = await call(change)
    const { repetitions } = proxy
    if (repetitions > 0 || (reply.type === 'ok' && !proxy.hasMissedRequest)) {
      throw new DefinitionError(
        `the client sent ${change.f === 'write' ? 'a write' : change.f} ${Math.max(repetitions, 1) + 1} times after its response was lost` +
          `${reply.type === 'ok' ? ', and reported success' : ''}. Disable its retries, reconnections and offline queue, or test them as well. ${advice.retries({ written: writtenOf(definition) })}`,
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
const http2Preface = 'PRI * HTTP/2.0'

/**
 * Passes requests on to a node. Once `losesAnswers` is set, it resets each connection instead of passing on an answer. It
 * cannot read a repetition in TLS, so there it lets later connections work: a client that repeats then reports success.
 *
 * A new connection may begin with a handshake, and HTTP/2 has control frames between its requests. Repeating those is
 * harmless. So if requests show their key, such a connection works until the key has passed.
 */
class LossyProxy {
  losesAnswers = false
  /** How often the first request without an answer was sent again. */
  repetitions = 0
  readonly #target: { readonly host: string; readonly port: number }
  readonly #sockets = new Set<Socket>()
  readonly #server = createServer((socket) => this.#accept(socket))
  #request: Buffer | undefined
  #showsKeys = false
  #hasLostAnswer = false
  #hasLostTlsAnswer = false

  constructor(host: string, port: number) {
    this.#target = { host, port }
  }

  /** Whether the request did not show its key after all, so that its response was passed on. */
  get hasMissedRequest(): boolean {
    return this.#showsKeys && this.#request === undefined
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
    let isHttp2: boolean | undefined
    let hasSentKey = false
    const isLossy = (): boolean => this.losesAnswers && (hasSentKey || !this.#showsKeys || (isEarly && !isHttp2))
    client.on('data', (chunk: Buffer) => {
      isTls ??= chunk[0] === tlsHandshake
      isHttp2 ??= chunk.includes(http2Preface)
      if (this.losesAnswers) hasSentKey ||= hasKey(chunk)
      else this.#showsKeys ||= hasKey(chunk)
      if (isLossy()) this.#see(chunk)
      node.write(chunk)
    })
    node.on('data', (chunk: Buffer) => {
      if (!isLossy() || isAfterLoss) return void client.write(chunk)
      this.#hasLostAnswer = true
      this.#hasLostTlsAnswer ||= isEarly && isTls === true && this.#request !== undefined
      client.resetAndDestroy()
    })
  }

  /** A repetition has the same bytes or the same key. Before the loss, the key may be in a later part of the request. */
  #see(chunk: Buffer): void {
    const isSame = this.#request?.equals(chunk) && !chunk.includes(http2Preface)
    if (isSame || (this.#request && this.#hasLostAnswer && hasKey(chunk))) this.repetitions++
    this.#request ??= chunk
  }
}

function hasKey(chunk: Buffer): boolean {
  return chunk.includes(retryKey) || chunk.includes(btoa(retryKey))
}
