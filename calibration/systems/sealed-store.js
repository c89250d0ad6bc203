// A store of one node that must be initialised once, and unsealed after each start. It compares versions by If-Match.
// usage: node sealed-store.js HOST:PORT BUG
import { randomUUID } from 'node:crypto'
import { appendFileSync, readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'

const [address, bug] = process.argv.slice(2)
const entries = new Map()
let version = 0
let isSealed = true

const append = (record) => appendFileSync('log', `${JSON.stringify(record)}\n`)
const records = () => readFileSync('log', { encoding: 'utf8', flag: 'a+' }).split('\n').slice(0, -1).map(JSON.parse)
let [secrets] = records()

function initialise() {
  if (secrets) return [400, { error: 'already initialised' }]
  secrets = { key: randomUUID(), token: randomUUID() }
  append(secrets)
  console.log(`the key is ${secrets.key}, and the token ${secrets.token}`)
  return [200, secrets]
}

function unseal({ key }) {
  if (!secrets || key !== secrets.key) return [400, { error: 'wrong key' }]
  if (isSealed)
    records()
      .slice(1, bug === 'unseal-skips-tail' ? -20 : undefined)
      .forEach(apply)
  isSealed = false
  return [200, { state: 'unsealed' }]
}

function apply({ key, value }) {
  if (value === undefined) entries.delete(key)
  else entries.set(key, { value, etag: `"${++version}"` })
}

async function change(key, value, { 'if-match': expected, 'if-none-match': unexpected }) {
  const etag = entries.get(key)?.etag
  if ((expected !== undefined && expected !== etag) || (unexpected === '*' && etag)) return [412, {}]
  if (bug === 'compares-early') await sleep(5)
  append({ key, value })
  apply({ key, value })
  return [200, {}]
}

function handle({ headers, method, url }, body) {
  if (url === '/init') return initialise()
  if (url === '/unseal') return unseal(body)
  if (isSealed) return [503, { error: 'sealed' }]
  if (headers['x-token'] !== secrets.token) return [403, { error: 'wrong token' }]
  if (method !== 'GET') return change(url, body.value, headers)
  const entry = entries.get(url)
  return entry ? [200, { value: entry.value }, { etag: entry.etag }] : [404, {}]
}

const [host, port] = address.split(':')
createServer(async (request, response) => {
  const sent = await text(request).catch(() => undefined)
  if (sent === undefined) return
  const [status, body, headers] = await handle(request, JSON.parse(sent || '{}'))
  response.writeHead(status, headers).end(JSON.stringify(body))
}).listen(Number(port), host)
