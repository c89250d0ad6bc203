/** Connects a definition in YAML to servers that a test runs in its own process. */
import assert from 'node:assert'
import { once } from 'node:events'
import type { AddressInfo, Server, Socket } from 'node:net'
import { onTestFinished } from 'vitest'
import type { Delivery, Reply, Request, RequestIds } from '../../interfaces/operation.ts'
import { workload } from '../../interfaces/workload.fixture.ts'
import { realClock } from '../../machine/processes/clock.ts'
import { ClientConnection } from '../clients/client-connection.ts'
import { definedNodes } from '../nodes.ts'
import { templateDefinition } from './template.ts'

export async function listening(server: Server): Promise<number> {
  const sockets: Socket[] = []
  server.on('connection', (socket) => sockets.push(socket.on('error', () => undefined)))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => {
    server.close()
    for (const socket of sockets) socket.destroy()
  })
  return (server.address() as AddressInfo).port // True for every server that listens on TCP.
}

/** Connects to the first of the nodes that listen on these ports. */
export function clientOf(fields: string, ports: readonly number[], directory?: string) {
  const definition = templateDefinition(`ports: { api: both }\nstart: store\n${fields}`, directory)
  const byNode = Object.fromEntries(ports.map((api, at) => [`n${at + 1}`, { api }]))
  const [node] = definedNodes({ definition, directory: '/', ports: byNode, shared: {}, options: {} })
  assert(node)
  const ids: (RequestIds | undefined)[] = []
  const connect = () => {
    const connection = new ClientConnection({ definition, workload, node, clock: realClock(), onMistake: () => {} })
    onTestFinished(() => connection.close())
    return (request: Request, timeoutMs = 30_000, delivery?: Delivery) =>
      new Promise<Reply>((done) =>
        connection.call(
          request,
          timeoutMs,
          (reply, response) => {
            ids.push(response?.ids)
            done(reply)
          },
          delivery,
        ),
      )
  }
  return { call: connect(), connect, definition, ids, node }
}
