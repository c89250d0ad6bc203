import { once } from 'node:events'
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { afterAll, beforeAll, vi } from 'vitest'
import { runtimeSuite } from './runtime.suite.ts'

const directory = mkdtempSync(join(tmpdir(), 'faultline-runtimes-'))
const values = new Map<string | undefined, string>()
const servers = ['a', 'b'].map(nodeOfRunningCluster)

/** Both nodes share one store. The commands of the definition stop and freeze them through files. */
function nodeOfRunningCluster(id: string): Server {
  return createServer(async (request, response) => {
    if (existsSync(join(directory, `dead-${id}`))) return void request.socket.destroy()
    if (existsSync(join(directory, `paused-${id}`))) return
    if (request.method === 'PUT') values.set(request.url, await text(request))
    response.end(values.get(request.url) ?? 'null')
  })
}

beforeAll(async () => {
  vi.stubEnv('XDG_STATE_HOME', directory)
  await Promise.all(servers.map((server) => once(server.listen(0, '127.0.0.1'), 'listening')))
})

afterAll(() => {
  vi.unstubAllEnvs()
  for (const server of servers) server.close().closeAllConnections()
  rmSync(directory, { recursive: true, force: true })
})

function written(name: string, content: string): string {
  writeFileSync(join(directory, name), content)
  return join(directory, name)
}

runtimeSuite('built-in nodes as processes', () => ({ system: 'raft-kv', nodes: 3 }))

runtimeSuite('a definition', () => ({ system: 'raft-kv-blind' }), ['slow'])

runtimeSuite('programs for Maelstrom', () => {
  const program = written(
    'forward.mjs',
    `import { createInterface } from 'node:readline'
const asked = new Map()
const send = (src, dest, body) => console.log(JSON.stringify({ src, dest, body }))
for await (const line of createInterface(process.stdin)) {
  const { src, dest, body } = JSON.parse(line)
  if (body.type === 'init') send(dest, src, { type: 'init_ok', in_reply_to: body.msg_id })
  else if (src === 'lin-kv') send(dest, asked.get(body.in_reply_to)[0], { ...body, in_reply_to: asked.get(body.in_reply_to)[1] })
  else send(dest, 'lin-kv', { ...body, msg_id: asked.set(asked.size, [src, body.msg_id]).size - 1 })
}`,
  )
  return {
    system: 'maelstrom',
    nodes: 2,
    systemOptions: { command: `'${process.execPath}' '${program}'`, amnesia: false },
  }
})

runtimeSuite('a cluster that already runs', () => {
  const [a, b] = servers.map((server) => `127.0.0.1:${(server.address() as AddressInfo).port}`)
  const definition = `nodes: { a: '${a}', b: '${b}' }
kill: touch dead-{id}
restart: rm -f dead-{id}
pause: touch paused-{id}
resume: rm -f paused-{id}
cut: touch cut-{id}
heal: rm -f cut-{id}
operations:
  read: { request: 'GET /{key}' }
  write: { request: 'PUT /{key}', body: '{value}' }`
  return { system: written('running.yaml', definition) }
})
