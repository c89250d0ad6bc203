import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { afterAll, expect, test } from 'vitest'

const cwd = mkdtempSync(join(tmpdir(), 'faultline-variables-'))
afterAll(() => rmSync(cwd, { recursive: true, force: true }))

/** It prints and stores its secret, and crashes with it. */
writeFileSync(
  join(cwd, 'store.mjs'),
  `import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
const { RAFT_KEY, ETCD_INITIAL_CLUSTER_TOKEN } = process.env
console.log('joining', ETCD_INITIAL_CLUSTER_TOKEN, 'with', RAFT_KEY)
writeFileSync('settings', RAFT_KEY)
let [requests, value] = [0, 'null']
createServer((request, response) => {
  if (++requests === 20) throw new Error('refused ' + RAFT_KEY)
  if (request.method === 'PUT') value = request.url.slice(1)
  response.end(value)
}).listen(Number(process.argv[2]))`,
)
const operations = "operations: { read: { request: GET / }, write: { request: 'PUT /{value}' } }"
const inYaml = (start: string): string => `nodes: 1\nports: { http: clients }\nstart: ${start}\n${operations}`
const name = 'ETCD_INITIAL_CLUSTER_TOKEN=my-cluster'
writeFileSync(join(cwd, 'env.yaml'), inYaml(`env ${name} 'RAFT_KEY=a planted key' node store.mjs {port.http}`))
writeFileSync(join(cwd, 'shell.yaml'), inYaml(`sh -c '${name} RAFT_KEY=planted exec node store.mjs {port.http}'`))
writeFileSync(
  join(cwd, 'code.mjs'),
  `export default {
  nodes: 1,
  ports: { http: 'clients' },
  start: ({ port }) => ['env', '${name}', 'RAFT_KEY=' + 'a planted key', 'node', 'store.mjs', port.http],
  connect: ({ address }) => 'http://' + address,
  operations: {
    read: async (url) => (await fetch(url)).json(),
    write: async (url, _key, value) => void (await (await fetch(url + '/' + value, { method: 'PUT' })).text()),
  },
}`,
)

test.for([
  ['simulate', 'env.yaml'],
  ['simulate', 'code.mjs'],
  ['run', 'shell.yaml'],
  ['run', 'code.mjs'],
] as const)('%s stores and prints no secret variable of %s', { tags: ['slow'] }, async ([command, file]) => {
  const root = join(cwd, `${command}-${file}`)
  const launcher = join(import.meta.dirname, '../../launch.js')
  const settings = '--seed v6-plain-1 --faults none --time 1 --clients 2 --recovery 1000'.split(' ')
  const args = [launcher, command, '--system', `./${file}`, ...settings, '--root', root]
  const { all } = await execa(process.execPath, args, { cwd, all: true, reject: false })
  expect(all).toContain('refused {RAFT_KEY in the definition}')
  expect(all).not.toContain('planted')
  expect(readFileSync(join(root, 'latest/logs/n1.log'), 'utf8')).toContain('joining my-cluster with')
  const files = readdirSync(root, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile())
  const paths = files.map((entry) => join(entry.parentPath, entry.name))
  expect(paths.filter((path) => readFileSync(path).includes('planted'))).toEqual([])
})
