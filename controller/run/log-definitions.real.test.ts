/** A user's log needs two operations, in each form of a definition. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { readSmallFiles } from '../../results/store/load.ts'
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
  'functions.ts': `import { defineSystem, http } from '${join(import.meta.dirname, '../../index.ts')}'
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

def call(f, key, value):
    host, port = sys.argv[1].split(":")
    body = str(value) if f == "send" else ""
    head = f"{'POST' if body else 'GET'} /topics/{key}?from={value} HTTP/1.0\\r\\nContent-Length: {len(body)}"
    with socket.create_connection((host, int(port))) as node:
        node.sendall(f"{head}\\r\\n\\r\\n{body}".encode())
        response = json.loads(node.makefile().read().split("\\n\\n")[1])
    return response["offset"] if body else [[each["offset"], each["body"]] for each in response.get("messages", [])]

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

test.concurrent.for(Object.keys(definitions))('a correct log in %s is valid', { tags: ['slow'] }, async (name) => {
  // With this seed, the first op is a send. So the final polls find an entry, however slow the machine is.
  const options = '--time 1 --clients 1 --faults none --seed 1 --op-timeout 30000 --recovery 60000 --quiet'
  const root = join(cwd, `runs-${name}`)
  const { stderr, stdout } = await launch(['run', '--system', `./${name}`, '--root', root, ...options.split(' ')], {
    cwd,
  })
  expect(stdout, stderr).toContain('workload log')
  expect(readSmallFiles(join(root, 'latest')).outcome, stdout).toMatchObject({
    verdict: 'valid',
    counts: { fail: 0, info: 0 },
  })
})

test.concurrent('check-system refuses a client that repeats a send', { tags: ['slow'] }, async () => {
  writeFileSync(join(cwd, 'retries.yaml'), yaml('client: env RETRIES=1 python3 client.py\noperations: [send, poll]'))
  const { stdout } = await launch(['check-system', './retries.yaml'], { cwd })
  expect(stdout).toContain('the client sent send 2 times after its answer was lost')
})
