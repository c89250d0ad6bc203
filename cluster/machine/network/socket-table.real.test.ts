import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { type AddressInfo, connect, createServer } from 'node:net'
import { expect, onTestFinished, test, vi } from 'vitest'
import { isListening, listeningPorts, ownsListener, usedPorts } from './socket-table.ts'

const host = '127.0.0.1'

async function listening() {
  const server = createServer().listen(0, host)
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  return { server, port: (server.address() as AddressInfo).port }
}

test('all listeners are found, also if they fill several reads, and no connection is taken for one', async () => {
  const ports = (await Promise.all(Array.from({ length: 40 }, listening))).map(({ port }) => port)
  const client = connect(ports[0] ?? 0, host)
  onTestFinished(() => void client.destroy())
  await once(client, 'connect')
  const { localPort = 0 } = client
  expect(ports.filter((port) => !isListening({ host, port }))).toEqual([])
  expect(isListening({ host: '127.0.0.2', port: ports[0] ?? 0 })).toBe(false)
  expect(isListening({ host, port: localPort })).toBe(false)
  expect(usedPorts()).toContain(localPort)
})

test('a listener that replaces another one is seen, although the number of sockets is the same', async () => {
  const first = await listening()
  await vi.waitFor(() => expect(listeningPorts(process.pid)).toContain(first.port), 10_000)
  first.server.close()
  const { port } = await listening()
  await vi.waitFor(() => expect(listeningPorts(process.pid)).toContain(port), 10_000)
})

test('a listener belongs only to the process that has opened it', async () => {
  const child = spawn('sleep', ['60'], { stdio: 'ignore' })
  const { pid = 0 } = child
  await listening()
  const whileRunning = [ownsListener(process.pid), ownsListener(pid)]
  child.kill()
  await once(child, 'exit')
  expect([...whileRunning, ownsListener(pid)]).toEqual([true, false, undefined])
})

test('a process may exit while its listeners are read', { tags: ['slow'] }, async () => {
  for (let round = 0; round < 200; round++) {
    const child = spawn('sleep', ['0.002'], { stdio: 'ignore' })
    const { pid = 0 } = child
    while (existsSync(`/proc/${pid}/net/tcp`)) listeningPorts(pid)
    expect(listeningPorts(pid)).toEqual([])
    await once(child, 'exit')
  }
})
