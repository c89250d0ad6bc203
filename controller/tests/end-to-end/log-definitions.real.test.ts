/** Logs and watches in each form of a definition. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, test } from 'vitest'
import { isInstalled } from '../../../cluster/definitions/check-definition.ts'
import { readRun } from '../../../results/store/load.ts'
import type { LoadedRun } from '../../../results/store/run.ts'
import { launch } from '../fixtures/launch.ts'

const cwd = mkdtempSync(join(tmpdir(), 'faultline-log-'))
afterAll(() => rmSync(cwd, { recursive: true, force: true }))

const server = join(import.meta.dirname, '../fixtures/log-server.ts')
const yaml = (fields: string): string => `nodes: 1
ports: { http: clients }
start: "'${process.execPath}' '${server}' {port.http}"
${fields}`

const definitions = {
  'requests.yaml': yaml(`operations:
  send: { request: 'POST /topics/{key}', body: '{value}', value: offset }
  poll: { request: 'GET /topics/{key}?from={value}', value: 'messages.[offset,body]' }`),
  'commands.yaml': yaml(`operations:
  send: { command: 'python3 client.py {address} send {key} {value}' }
  poll: { command: 'python3 client.py {address} poll {key} {value}' }`),
  'program.yaml': yaml('client: python3 client.py\noperations: [send, poll]'),
  'watch-requests.yaml': yaml(`operations:
  put: { request: 'POST /topics/{key}', body: '{value}', value: offset }
  delete: { request: 'DELETE /topics/{key}', value: offset }
  watch: { request: 'GET /topics/{key}?follow&from={value}', stream: true, value: 'messages.[offset,body]' }`),
  'watch-program.yaml': yaml('client: python3 client.py\noperations: [put, delete, watch]'),
  'functions.ts': `import { defineSystem, http } from '${join(import.meta.dirname, '../../../index.ts')}'
export default defineSystem({
  nodes: 1,
  ports: { http: 'clients' },
  start: ({ port }) => [process.execPath, '${server}', port.http],
  connect: ({ address }) => http(address),
  operations: {
    send: async (client, key, value) => (await client.call('POST', '/topics/' + key, value)).offset,
    async poll(client, key, from) {
      const response = await client.call('GET', '/topics/' + key + '?from=' + from)
      return response?.messages.map(({ offset, body }) => [offset, body])
    },
  },
})`,
}

/** With an operation as its arguments it is a command, and otherwise a client program. */
const client = `import json, os, socket, sys

def call(f, key, value=None):
    host, port = sys.argv[1].split(":")
    method = {"send": "POST", "put": "POST", "delete": "DELETE"}.get(f, "GET")
    body = str(value) if method == "POST" else ""
    head = f"{method} /topics/{key}?from={value} HTTP/1.0\\r\\nContent-Length: {len(body)}"
    with socket.create_connection((host, int(port))) as node:
        node.sendall(f"{head}\\r\\n\\r\\n{body}".encode())
        response = json.loads(node.makefile().read().split("\\n\\n")[1])
    if method != "GET":
        return response["offset"]
    return [[each["offset"], each["body"]] for each in response.get("messages", [])]

if len(sys.argv) > 2:
    print(json.dumps(call(*sys.argv[2:])))
else:
    for line in sys.stdin:
        op = json.loads(line)
        try:
            value = call(**op)
        except OSError:
            if "RETRIES" not in os.environ:
                raise
            value = call(**op)
        print(json.dumps({"type": "ok", "value": value}), flush=True)
`

for (const [name, text] of Object.entries({ ...definitions, 'client.py': client })) writeFileSync(join(cwd, name), text)

const hasPython = isInstalled('python3')

/** Runs without faults, and expects a valid history in which `read` has returned an entry. */
async function validRun(given: string, read: 'poll' | 'watch'): Promise<LoadedRun> {
  // With this seed, the first op is a write. So the final reads find an entry, however slow the machine is.
  const options = `${given} --time 1 --faults none --seed 1 --recovery 60000 --quiet`
  const root = mkdtempSync(join(cwd, 'runs-'))
  const { stderr, stdout } = await launch(['run', ...options.split(' '), '--root', root], { cwd })
  expect(stdout, stderr).toContain(`workload ${read === 'poll' ? 'log' : 'watch'}`)
  const run = readRun(join(root, 'latest'))
  expect(run.outcome?.verdict, stdout).toBe('valid')
  const output = { value: expect.arrayContaining([[expect.any(Number), expect.any(Number)]]) }
  expect(run.history).toContainEqual(expect.objectContaining({ type: 'ok', f: read, output }))
  return run
}

describe.concurrent('on real processes', { tags: ['long'] }, () => {
  test.for(Object.entries(definitions))('the correct server is valid with $0', async ([name, text], { skip }) => {
    skip(text.includes('python3') && !hasPython, 'python3 is not installed')
    const read = name.startsWith('watch') ? 'watch' : 'poll'
    const { outcome } = await validRun(`--system ./${name} --clients 1 --op-timeout 30000`, read)
    expect(outcome?.counts).toMatchObject({ fail: 0, info: 0 })
  })

  test.skipIf(!isInstalled('etcd'))(
    'the watches of etcd are valid without compactions, and its messages are audited (needs etcd)',
    async () => {
      // A watch that gets no event waits for the whole timeout.
      const { outcome } = await validRun(
        '--system etcd --audit --workload watch --clients 3 --with keys=2 --op-timeout 3000',
        'watch',
      )
      expect(outcome?.audited?.mapping).toMatchObject({ vote: {}, append: {}, 'append-reply': { match: 'index' } })
    },
  )

  test.skipIf(!hasPython)('check-system refuses a client that repeats a send (needs python3)', async () => {
    writeFileSync(join(cwd, 'retries.yaml'), yaml('client: env RETRIES=1 python3 client.py\noperations: [send, poll]'))
    const { stdout } = await launch(['check-system', './retries.yaml'], { cwd })
    expect(stdout).toContain('the client sent send 2 times after its response was lost')
  })
})
