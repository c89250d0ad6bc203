import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'
import { expect, test, vi } from 'vitest'
import { workload as base } from '../../interfaces/workload.fixture.ts'
import { definedNodes } from '../nodes.ts'
import { listening } from '../yaml/client.fixture.ts'
import { templateDefinition } from '../yaml/template.ts'
import { prepareSystem } from './trial.ts'

type Respond = (value: unknown, count: number) => readonly [status: number, body: string]

/** Tries a write at one node. Returns the error, the early messages, and the number of requests. */
async function tried(respond: Respond, request = "request: PUT /k, body: { value: '{value}' }") {
  let requests = 0
  const server = createServer(async (given, response) => {
    const [status, body] = respond(Object(await json(given)).value, ++requests)
    response.writeHead(status).end(body)
  })
  const ports = { n1: { api: await listening(server) } }
  const definition = templateDefinition(`ports: { api: both }\nstart: store\noperations: { write: { ${request} } }`)
  const nodes = definedNodes({ definition, directory: '/', ports, shared: {}, options: {} })
  const workload = { ...base, trial: () => [{ request: { f: 'write', key: 'k', value: 5 } }] }
  const shown: string[] = []
  const error = await prepareSystem({ definition, workload, onRefusal: (text) => shown.push(text) }, nodes).catch(
    String,
  )
  return { error, requests, shown }
}

test('a store that keeps strings is recognized in the first attempt', async () => {
  const { error, requests } = await tried((value) => (typeof value === 'string' ? [200, ''] : [400, 'no']))
  expect(error).toMatch(/→ PUT \/k \{"value":5\}\n.*← status 400 no\n.*body: \{ value: '\{value\|json\}' \}/s)
  expect(requests).toBe(17)
})

test('so is one that has no leader at first', async () => {
  const { error } = await tried((value, count) =>
    typeof value === 'string' ? [count < 4 ? 503 : 200, ''] : [400, 'cannot unmarshal number'],
  )
  expect(error).toContain("body: { value: '{value|json}' }")
})

test.each([1, 2, 3, 4, 5, 6])('a store that sends a bare 400 to the first %i requests passes', async (refused) => {
  const { error } = await tried((_value, count) => (count > refused ? [200, ''] : [400, '']))
  expect(error).toBeUndefined()
})

test.each(['cannot parse the address of the leader', 'json: unknown field "term"'])(
  'the refusal "%s" is neither shown at once nor final',
  async (text) => {
    expect(await tried((_value, count) => (count > 2 ? [200, ''] : [400, text]))).toEqual({
      requests: expect.any(Number),
      shown: [],
    })
  },
)

test('a node that cannot parse the address to which it forwards gets more time', async () => {
  const { error } = await tried((_value, count) => (count > 4 ? [200, ''] : [400, 'parse "http://": no host']))
  expect(error).toBeUndefined()
})

test('the quoted request and the advice have no secret', async () => {
  vi.stubEnv('TRIAL_TOKEN', 'made-up-token')
  const request = "request: 'PUT /k?t={env.TRIAL_TOKEN}', body: { value: '{value}', password: made-up-word }"
  const { error } = await tried((value) => (typeof value === 'string' ? [200, ''] : [400, '']), request)
  vi.unstubAllEnvs()
  expect(error).toContain('{value|json}')
  expect(error).not.toContain('made-up')
})

/** Tries a read, a write and a read at nodes that share their values. Each responds to an absent key with its own status. */
async function triedWithAbsent(...statuses: readonly number[]): Promise<unknown> {
  const written = new Set<string | undefined>()
  const portOf = (status: number) =>
    listening(
      createServer(({ method, url }, response) => {
        if (method === 'PUT') written.add(url)
        response.writeHead(written.has(url) ? 200 : status).end(written.has(url) ? '5' : `error at ${url}`)
      }),
    )
  const entries = statuses.map(async (status, at) => [`n${at + 1}`, { api: await portOf(status) }])
  const ports = Object.fromEntries(await Promise.all(entries))
  const operations = "{ read: { request: 'GET /{key}' }, write: { request: 'PUT /{key}', body: '{value}' } }"
  const definition = templateDefinition(`ports: { api: both }\nstart: store\noperations: ${operations}`)
  const nodes = definedNodes({ definition, directory: '/', ports, shared: {}, options: {} })
  const trial = (key: string) => [{ request: { f: 'read', key } }, { request: { f: 'write', key, value: 5 } }]
  return prepareSystem({ definition, workload: { ...base, trial }, onRefusal: () => undefined }, nodes).catch(String)
}

test('an error for each absent key gets the line for `absent`, and a warning', { tags: ['slow'] }, async () => {
  expect(await triedWithAbsent(500, 500)).toContain("absent: { $status: 500, $body: '/^error at/' }\n  A real failure")
})

test('such an error at one node does not fail the trial', { tags: ['slow'] }, async () => {
  expect(await triedWithAbsent(500, 404)).toBeUndefined()
})
