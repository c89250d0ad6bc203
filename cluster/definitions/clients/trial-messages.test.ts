import { createServer } from 'node:http'
import { expect, test, vi } from 'vitest'
import { workload as base } from '../../interfaces/workload.fixture.ts'
import { definedNodes } from '../nodes.ts'
import { listening } from '../yaml/client.fixture.ts'
import { templateDefinition } from '../yaml/template.ts'
import type { Call } from './calls.ts'
import { prepareSystem } from './trial.ts'
import { failuresAdvice, unwrittenAdvice, unwrittenValue } from './trial-messages.ts'

const request = { f: 'read', key: 'k' }
const refused = { success: false, result: '', leader: null }
const absent = { success: true, result: '' }

function read(body: { readonly result?: string | null }, status = 200): Call {
  const reply = { type: 'ok', output: { value: body.result ?? null } } as const
  return { node: 'n1', request, reply, response: { last: { status, body } } }
}

test.each<[string, Call[], string[]]>([
  [
    'a refusal and an absent key',
    [read(refused), read(absent)],
    ['surelyFailed: { success: false }', "absent: { result: '' }"],
  ],
  [
    'an absent key and a refusal',
    [read(absent), read(refused)],
    ['surelyFailed: { success: false }', "absent: { result: '' }"],
  ],
  ['only refusals', [read(refused), read(refused)], ['ok: { success: true }']],
  ['only absent keys', [read(absent), read(absent)], ["absent: { result: '' }"]],
  ['an encoded absent key', [{ ...read({ result: '""' }), reply: read(absent).reply }], [`absent: { result: '""' }`]],
  ['two forms of an absent key', [read(absent), read({}, 404)], ["absent: [{ result: '' }, { $status: 404 }]"]],
])('the advice for %s fits all responses', (_title, reads, lines) => {
  expect(unwrittenAdvice(reads)?.match(/(surelyFailed:|ok:|absent:) [[{].*[}\]]/g)).toEqual(lines)
})

function failed(node: string, body: object, { status = 200, isSurelyFailed = true } = {}): Call {
  return {
    node,
    request,
    reply: { type: 'fail', error: '', contact: 'responded' },
    response: { last: { status, body }, isSurelyFailed },
  }
}

test.each([true, false])('a refused request is quoted once for all nodes (surelyFailed: %s)', (isSurelyFailed) => {
  const failures = ['n1', 'n2'].map((node) => failed(node, refused, { status: 400, isSurelyFailed }))
  const advice = failuresAdvice(failures, 15_000)
  expect(advice.match(/read at n\d [→←]/g)).toEqual(['read at n2 →', 'read at n2 ←'])
  expect(/check the peers .* 15 s, raise defaults.recoveryMs$/.test(advice)).toBe(isSurelyFailed)
})

test.each([
  ['cas', 404, true],
  ['delete', 405, true],
  ['cas', 409, false],
  ['write', 404, false],
])('a %s with the status %i may be an operation that the store lacks: %s', (f, status, mayLack) => {
  const call = { ...failed('n1', {}, { status, isSurelyFailed: false }), request: { ...request, f } }
  expect(failuresAdvice([call], 15_000).includes(`has no ${f}, remove it from operations`)).toBe(mayLack)
})

test('a store without a leader gets no advice about absent keys, whatever its error says', {
  tags: ['slow'],
}, async () => {
  const server = createServer((_request, response) => response.writeHead(503).end('{"error":"Leader not found"}'))
  const port = { api: await listening(server) }
  const definition = templateDefinition(
    'ports: { api: both }\nstart: store\noperations: { read: { request: GET / }, write: { request: PUT / } }',
  )
  const nodes = definedNodes({ definition, directory: '/', ports: { n1: port, n2: port }, shared: {}, options: {} })
  const workload = { ...base, trial: () => [{ request }, { request: { ...request, f: 'write', value: 5 } }] }
  // Skips the rest of the wait for an election.
  const now = performance.now.bind(performance)
  const onRefusal = () => void vi.spyOn(performance, 'now').mockImplementation(() => now() + 60_000)
  const error = await prepareSystem({ definition, workload, onRefusal }, nodes).catch(String)
  vi.restoreAllMocks()
  expect(error).toContain('Leader not found')
  expect(error).not.toContain('absent')
})

test('a value for an unused key that no field shows still leads to `absent`', () => {
  expect(unwrittenValue({ ...read({}), reply: read(absent).reply })).toContain('a condition in `absent:`')
})
