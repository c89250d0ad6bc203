import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import { expect, onTestFinished, test, vi } from 'vitest'
import { workload } from '../../interfaces/workload.fixture.ts'
import { prepareSystem } from '../clients/trial.ts'
import { clientOf, listening } from './client.fixture.ts'
import { templateDefinition } from './template.ts'

const operations = `
operations:
  read: { request: 'GET /{key}', value: value, version: index }
  cas: { request: 'PUT /{key}?cas={version}&to={to}', ok: { $status: 200 }, mismatch: { $status: 409 } }
`

type Response = readonly [status: number, body?: unknown] | 'silence'

/** Returns the reply in brief, and the requests after the read. */
async function cas(fields: string, from: number | null, read: Response, write: Response = [200]) {
  const writes: string[] = []
  const server = createServer((request, response) => {
    if (request.method !== 'GET') writes.push(`${request.method} ${request.url}`)
    const planned = request.method === 'GET' ? read : write
    if (planned !== 'silence') response.writeHead(planned[0], { ETag: '"a/b"' }).end(JSON.stringify(planned[1]))
  })
  const { call } = clientOf(fields, [await listening(server)])
  const timeoutMs = read === 'silence' ? 50 : write === 'silence' ? 1000 : 30_000
  const reply = await call({ f: 'cas', key: 'k', value: [from, 6] }, timeoutMs)
  return [reply.type === 'ok' ? reply.output.swapped : reply.type, ...writes]
}

const five: Response = [200, { value: 5, index: 17 }]

test.each<[string, number | null, Response, Response, unknown[]]>([
  ['an unchanged version is a success', 5, five, [200], [true, 'PUT /k?cas=17&to=6']],
  ['another value is a mismatch', 4, five, [200], [false]],
  ['an absent key has the version 0', null, [404], [200], [true, 'PUT /k?cas=0&to=6']],
  ['a changed version proves no mismatch', 5, five, [409], ['fail', 'PUT /k?cas=17&to=6']],
  ['an error of the write is indeterminate', 5, five, [500], ['info', 'PUT /k?cas=17&to=6']],
  ['a timeout of the write is indeterminate', 5, five, 'silence', ['info', 'PUT /k?cas=17&to=6']],
  ['an error of the read has no effect', 5, [500], [200], ['fail']],
  ['a timeout of the read has no effect', 5, 'silence', [200], ['fail']],
  ['a read without a version sends no write', 5, [200, { value: 5 }], [200], ['fail']],
])('%s', { tags: ['slow'] }, async (_title, from, read, write, expected) => {
  expect(await cas(operations, from, read, write)).toEqual(expected)
})

test('a repetition reports no mismatch, because its first attempt may have changed the value', async () => {
  const server = createServer((_request, response) => response.end('{"value":6,"index":18}'))
  const { call } = clientOf(operations, [await listening(server)])
  const ids = { requestId: 1, clientId: 1, serial: 1 }
  expect(await call({ f: 'cas', key: 'k', value: [5, 6] }, 30_000, { ids })).toMatchObject({ type: 'fail' })
})

test('the version may be a header, and an absent key may need another request', async () => {
  const fields = operations
    .replace('version: index', 'version: $headers.ETag')
    .replace('ok:', "fromAbsent: { request: 'POST /{key}' }, ok:")
  expect(await cas(fields, 5, five)).toEqual([true, 'PUT /k?cas=%22a%2Fb%22&to=6'])
  expect(await cas(fields, null, [404], [409])).toEqual(['fail', 'POST /k'])
})

test.each([
  [', version: index', '', 'expected operations.read.version'],
  ['{version}', '1', 'expected an operation cas that sends {version}'],
  [/, ok: .*}/, ' }', 'expected ok or value'],
  ['ok:', 'version: index, ok:', 'which only read can have'],
])('a mistake is named: %s', (right, wrong, expected) => {
  const text = `ports: { api: both }\nstart: store\n${operations.replace(right, wrong)}`
  expect(() => templateDefinition(text)).toThrow(expected)
})

/** A store of one key, whose version never changes. Returns the end of the trial, and the requests of `cas`. */
async function trial(fields: string, version: string, casStatus: number) {
  const sent: string[] = []
  const server = createServer(async (request, response) => {
    if (request.method === 'GET')
      return void response.writeHead(200, { ETag: version }).end(`{"value":5,"index":${version}}`.replace(/W\//, ''))
    sent.push(`${request.url} ${await text(request)}`)
    response.writeHead(casStatus).end()
  })
  const { definition, node } = clientOf(fields, [await listening(server)])
  const subject = {
    definition: { ...definition, retries: true },
    workload: { ...workload, trial: () => [{ request: { f: 'cas', key: 'k', value: [5, 6] } }] },
  }
  // Each reading of the clock takes a second, so that a failing trial soon gives up.
  let nowMs = 0
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => (nowMs += 1000))
  onTestFinished(() => clock.mockRestore())
  const end = await prepareSystem(subject, [node]).then(() => 'passed', String)
  return { end, sent }
}

test('a version of 64 bits is sent with all its digits, and as a number', async () => {
  const fields = operations.replace('ok:', "body: { expected: '{version}' }, ok:")
  expect(await trial(fields, '1152921504606846977', 200)).toEqual({
    end: 'passed',
    sent: ['/k?cas=1152921504606846977&to=6 {"expected":1152921504606846977}'],
  })
})

test.each([
  ['$headers.ETag', 'W/"1"', /version W\/"1", .*\(status 409\)\. .*If-Match never matches a weak tag[^\n]*$/],
  ['index', '17', /version 17, .*\(status 409\)\. Check operations.read.version[^\n]*$/],
  ['index', '1.5', /operations.read.version is 'index', but no string or whole number[^\n]*$/],
])(
  'the trial explains a failure with the version %s of %s, and gives no other advice',
  { tags: ['slow'] },
  async (path, version, end) => {
    const found = await trial(operations.replace('version: index', `version: ${path}`), version, 409)
    expect(found.end.replace(/\n {2}Check the requests that were refused:\n.*\n.*$/, '')).toMatch(end)
  },
)
