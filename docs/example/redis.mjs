// A definition for a store that speaks the Redis protocol. See docs/recipes.md#the-redis-protocol.
import { once } from 'node:events'
import { connect } from 'node:net'
import { createInterface } from 'node:readline'
import { defineSystem, SurelyFailed } from 'faultline'

// The errors which prove that a command had no effect.
const refusals = /^-(MOVED|READONLY|LOADING)\b/

export default defineSystem({
  nodes: 1,
  ports: { redis: 'clients' },
  start: ({ host, port }) => [
    'redis-server',
    '--bind',
    host,
    '--port',
    port.redis,
    '--appendonly',
    'yes',
    '--appendfsync',
    'always',
  ],
  async connect({ address }) {
    const [host, port] = address.split(':')
    const socket = connect(Number(port), host)
    await once(socket, 'connect')
    const reader = createInterface({ input: socket, crlfDelay: Infinity })
    socket.on('close', () => reader.close()).on('error', () => {}) // `nextLine` reports the error.
    return { socket, lines: reader[Symbol.asyncIterator]() }
  },
  close: ({ socket }) => void socket.destroy(),
  clientErrors: { responded: ['the node replied'], noResponse: ['the connection closed'] },
  operations: {
    read: async (client, key) => JSON.parse(await call(client, 'GET', key)),
    write: (client, key, value) => call(client, 'SET', key, JSON.stringify(value)),
  },
})

/** Sends one command at a time, and reads values of one line, which is enough for JSON. */
async function call(client, ...words) {
  client.socket.write(
    `*${words.length}\r\n${words.map((word) => `$${Buffer.byteLength(word)}\r\n${word}\r\n`).join('')}`,
  )
  const line = await nextLine(client)
  if (line.startsWith('-')) throw new (refusals.test(line) ? SurelyFailed : Error)(`the node replied ${line}`)
  if (line === '$-1' || line === '_') return null
  return line.startsWith('$') ? nextLine(client) : line.slice(1)
}

async function nextLine({ lines }) {
  const { done, value } = await lines.next()
  if (done) throw new Error('the connection closed')
  return value
}
