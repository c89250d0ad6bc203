/** Gives the definition of `raft-kv-blind` a client that retries in a session, as the library of a real store would. */

import { withContact } from '../definitions/clients/client-errors.ts'
import { type HttpClient, HttpError, http } from '../definitions/clients/http.ts'
import { type DefinedNode, defineSystem, SurelyFailed, type SystemDefinition } from '../definitions/definition.ts'
import type { Output, Request, Value } from '../interfaces/operation.ts'
import type { SessionSettings } from '../interfaces/runtime.ts'
import { realClock } from '../machine/processes/clock.ts'
import { type ApiConnection, SessionClient } from '../runtimes/session-client.ts'

interface RetryingClient extends HttpClient {
  perform(request: Request): Promise<Output>
}

/** The tester closes a client when its op times out, which ends the retries long before this limit. */
const retryMs = 600_000

export function withRetries(definition: SystemDefinition, settings: SessionSettings): SystemDefinition {
  const { connect, operations } = defineSystem({
    ports: definition.ports,
    start: definition.start,
    connect: (node: DefinedNode) => retryingClient(node, settings),
    operations: {
      read: async (client, key) => (await client.perform({ f: 'read', key })).value as Value, // The store has only such values.
      write: (client, key, value) => client.perform({ f: 'write', key, value }),
      cas: async (client, key, from, to) =>
        (await client.perform({ f: 'cas', key, value: [from, to] })).swapped === true,
      delete: (client, key) => client.perform({ f: 'delete', key }),
      append: (client, key, value) => client.perform({ f: 'append', key, value }),
    },
  })
  return { ...definition, connect, operations, retries: true }
}

function retryingClient({ address, all, id }: DefinedNode, settings: SessionSettings): RetryingClient {
  const plain = http(address)
  const session = new SessionClient({
    ...settings,
    node: id,
    nodes: all.map((node) => node.id),
    clock: realClock(),
    open: (to) => apiConnection(all.find((node) => node.id === to)?.address ?? address),
  })
  return {
    call: plain.call,
    perform: (request) =>
      new Promise((resolve, reject) =>
        session.call(request, retryMs, (reply) => {
          if (reply.type === 'ok') resolve(reply.output)
          else
            reject(
              withContact(
                reply.type === 'fail' ? new SurelyFailed(reply.error) : new Error(reply.error),
                reply.contact,
              ),
            )
        }),
      ),
    close() {
      plain.close()
      session.close()
    },
  }
}

function apiConnection(address: string): ApiConnection {
  let client: HttpClient | undefined
  const close = (): void => {
    client?.close()
    client = undefined
  }
  return {
    close,
    send({ method, path, body }, timeoutMs, done) {
      let hasTimedOut = false
      const timer = setTimeout(() => {
        hasTimedOut = true
        close()
      }, timeoutMs)
      client ??= http(address)
      client
        .call(method, path, body)
        .finally(() => clearTimeout(timer))
        .then(
          (found) => done({ status: 200, body: found ?? { value: null } }),
          (error: unknown) => {
            if (error instanceof HttpError) return done({ status: error.status, body: JSON.parse(error.body) })
            const isRefused = error instanceof Error && 'code' in error && error.code === 'ECONNREFUSED'
            done({ lost: hasTimedOut ? 'timeout' : isRefused ? 'refused' : 'reset' })
          },
        )
    },
  }
}
