import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { PassThrough } from 'node:stream'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { type Json, type Reply, resultOf } from '../../interfaces/operation.ts'
import type { WorkloadSpec } from '../../interfaces/workload-spec.ts'
import { realClock } from '../../machine/processes/clock.ts'
import type { DefinedNode, SystemDefinition } from '../definition.ts'
import { templateDefinition } from '../yaml/template.ts'
import { ClientConnection } from './client-connection.ts'

const workload: WorkloadSpec = {
  name: 'tail',
  operations: {
    write: {},
    follow: {
      returns: (batch) => batch,
      readOnly: true,
      stream: { empty: [], next: (from: number, batch: number[]) => from + batch.length },
    },
  },
}

function connectionTo(definition: SystemDefinition, address = '127.0.0.1:0') {
  const mistakes: string[] = []
  const connection = new ClientConnection({
    workload,
    definition,
    node: { id: 'n1', address, all: [] as readonly DefinedNode[] } as DefinedNode,
    clock: realClock(),
    onMistake: (what) => mistakes.push(what),
  })
  onTestFinished(() => connection.close())
  /** Returns the result, or the error. */
  const send = async (f: string, value: number, timeoutMs = 60_000): Promise<Json | undefined> => {
    const reply = await new Promise<Reply>((resolve) => connection.call({ f, key: 'a', value }, timeoutMs, resolve))
    return reply.type === 'ok' ? resultOf(reply.output) : `${reply.type}: ${reply.error}`
  }
  return { connection, send, mistakes }
}

/** Each client is a stream, which begins with the batch `[from]`. */
function streams() {
  const clients: PassThrough[] = []
  const open = (client: unknown, _key: string, from: number): PassThrough => {
    if (!(client instanceof PassThrough)) throw new Error('no client')
    client.write([from])
    return client
  }
  const definition: SystemDefinition = {
    ports: {},
    start: () => [],
    connect: () => clients[clients.push(new PassThrough({ objectMode: true })) - 1],
    close: (client) => client instanceof PassThrough && client.destroy(),
    operations: { follow: open, write: (client, key, value) => (value === 0 ? undefined : open(client, key, 0)) },
  }
  const areOpen = async (): Promise<boolean[]> => nextTurn().then(() => clients.map(({ destroyed }) => !destroyed))
  return { ...connectionTo(definition), clients, areOpen }
}

test('a stream stays open across waits and other operations, and a late batch is not lost', async () => {
  const { areOpen, clients, send } = streams()
  expect([await send('follow', 5), await send('follow', 6, 1), await send('write', 0)]).toEqual([[5], [], undefined])
  clients[0]?.write([6, 7])
  clients[0]?.write([8])
  expect([await send('follow', 6), await send('follow', 8), await areOpen()]).toEqual([[6, 7], [8], [true, true]])
})

test('a stream is closed by a request that does not continue it, by closeStream, and with its connection', async () => {
  const { areOpen, connection, send } = streams()
  expect([await send('follow', 5), await send('follow', 2), await areOpen()]).toEqual([[5], [2], [false, true]])
  connection.closeStream('follow')
  expect([await send('follow', 3), await areOpen()]).toEqual([[3], [false, false, true]])
  connection.close()
  expect(await areOpen()).toEqual([false, false, false])
})

test.each([
  ['ends', (stream?: PassThrough) => stream?.end(), []],
  ['breaks', (stream?: PassThrough) => stream?.destroy(new Error('reset')), 'fail: reset'],
])('after a stream %s, the next request opens a new one', async (_how, stop, result) => {
  const { clients, send } = streams()
  await send('follow', 5)
  stop(clients[0])
  expect([await send('follow', 6), await send('follow', 6)]).toEqual([result, [6]])
})

test('a stream is a mistake where the workload expects one result', async () => {
  const { mistakes, send } = streams()
  await send('write', 1)
  expect(mistakes).toEqual(['write returned a stream; the workload tail expects one result'])
})

/** Follows an operation in YAML until it has this many results that are not empty. */
async function followed(fields: object, count: number, address?: string): Promise<unknown[]> {
  const follow = { ...fields, stream: true, value: 'batch' }
  const text = JSON.stringify({ ports: { http: 'both' }, start: 'store', operations: { follow } })
  const { send } = connectionTo(templateDefinition(text), address)
  const results: unknown[] = []
  while (results.length < count) {
    const result = await send('follow', 5 + results.flat().length)
    if (!Array.isArray(result) || result.length > 0) results.push(result)
  }
  return results
}

test('in YAML, each line of a response is a batch, and the connection is closed at the end', async () => {
  const server = createServer(({ url }, response) => {
    response.write(`{"created":true}\n\n{"batch":["${url}"]}\n{"bat`)
    response.write('ch":[1,2]}\n')
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  onTestFinished(() => once(server.close(), 'close').then(() => undefined))
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`
  expect(await followed({ request: 'GET /{key}?from={value}' }, 2, address)).toEqual([['/a?from=5'], [1, 2]])
})

test('in YAML, each line of a command is a batch, and its failure follows them', async () => {
  const command = `sh -c 'printf "$0\\n" "$@"; echo gone >&2; exit 3' '{"batch":[%s]}' {value} 9`
  expect(await followed({ command }, 3)).toEqual([[5], [9], 'fail: sh exited with code 3: gone'])
})
