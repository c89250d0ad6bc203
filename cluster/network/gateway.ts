/**
 * Entry of the process that carries connections into the network of the nodes, and out of it. The tester opens the ports
 * for clients and sends them, together with the address of the node that each stands for. The arguments are the address
 * of the bridge and the ports of the servers on the tester's machine; connections to these go to the tester.
 */
import { once } from 'node:events'
import { createServer, type Server } from 'node:net'
import type { Address } from './messages.ts'
import { relay } from './relay.ts'

process.on('message', (node: Address, port: Server) => {
  createServer({ allowHalfOpen: true, noDelay: true }, (client) => relay(client, node)).listen(port)
})
process.on('disconnect', () => process.exit()) // The tester has ended.

const [bridge, ...ports] = process.argv.slice(2)
for (const port of ports.map(Number)) {
  const server = createServer({ pauseOnConnect: true, noDelay: true }, (socket) => process.send?.(port, socket))
  await once(server.listen(port, bridge), 'listening')
}
process.send?.('ready')
