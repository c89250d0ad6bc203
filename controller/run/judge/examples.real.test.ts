import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { launch } from '../../tests/fixtures/launch.ts'

/** n1 holds the only copy, in memory. The other nodes pass requests on. */
const store = `import http from 'node:http'
const [index, port, all] = process.argv.slice(2)
const data = {}
http.createServer(async ({ method, url }, response) => {
  const [, key, value] = url.split('/')
  if (index === '0') {
    if (method === 'PUT') data[key] = Number(value)
    return response.end(JSON.stringify({ value: data[key] ?? null }))
  }
  const text = await fetch('http://' + all.split(',')[0] + url, { method }).then((each) => each.text()).catch(() => '')
  response.writeHead(text ? 200 : 502).end(text)
}).listen(port)`

const definition = `ports: { http: both }
start: node store.mjs {index} {port.http} {all.shown.http}
operations:
  read: { request: 'GET /{key}', value: value }
  write: { request: 'PUT /{key}/{value}' }
promises: { progress: false }`

test.each(['v5-plain-2', 'v5-plain-5'])(
  'among many kills, a lost write is blamed on that of the only copy, with the seed %s',
  { tags: ['long'] },
  async (seed) => {
    const cwd = mkdtempSync(join(tmpdir(), 'faultline-examples-'))
    onTestFinished(() => rmSync(cwd, { recursive: true }))
    writeFileSync(join(cwd, 'store.mjs'), store)
    writeFileSync(join(cwd, 'store.yaml'), definition)
    const flags = '--nodes 3 --faults kill:one --fault-length 0.3 --calm 0.3 --time 8 --clients 2 --with keys=40'
    const { stdout } = await launch(['simulate', '--system', 'store.yaml', '--seed', seed, ...flags.split(' ')], {
      cwd,
    })
    const cause = /^The value was .*/m.exec(stdout)?.[0]
    expect(cause).toContain('In that time, n1 died (SIGKILL)')
    expect(cause).not.toMatch(/n[23] died|Before n[23]/)
  },
)
