/** @module-tag slow */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { json } from 'node:stream/consumers'
import { expect, onTestFinished, test } from 'vitest'
import { ClientConnection } from '../../../cluster/definitions/clients/client-connection.ts'
import { definedNodes } from '../../../cluster/definitions/nodes.ts'
import { templateDefinition } from '../../../cluster/definitions/yaml/template.ts'
import { probeValue } from '../../../cluster/interfaces/workload-spec.ts'
import { realClock } from '../../../cluster/machine/processes/clock.ts'
import { workloadNamed } from '../../../workloads/index.ts'
import { checkResponses } from './healthy.ts'

interface Op {
  readonly node: string
  readonly f: string
  readonly key: string
  readonly from?: unknown
  readonly to?: unknown
}
type Response = readonly [status: number, body: unknown]
/** Replaces the response of a correct store, which `apply` computes. */
type Quirk = (op: Op, apply: (op: Op) => Response) => Response

const correct: Quirk = (op, apply) => apply(op)

/** n1 serves. The other nodes give this response to these operations. */
function refusing(response: Response, ...names: readonly string[]): Quirk {
  return (op, apply) => (op.node !== 'n1' && names.includes(op.f) ? response : apply(op))
}

/** Checks two nodes that share one map. `fields` adds to the operations, or to the whole definition. */
async function check(quirk: Quirk, fields: Readonly<Record<string, string>> = {}): Promise<string> {
  const values = new Map<string, unknown>()
  const apply = ({ f, from, key, to }: Op): Response => {
    const value = values.get(key) ?? null
    if (f === 'read') return [200, { success: true, value }]
    if (f === 'cas' && value !== from) return [200, { success: false, error: `expected ${from}` }]
    values.set(key, to)
    return [200, { success: true }]
  }
  const server = createServer(async (request, response) => {
    const [status, body] = quirk((await json(request)) as Op, apply)
    response.writeHead(status, { location: '/' }).end(JSON.stringify(body))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  const { read = '', write = '', cas = 'value: success', all = '' } = fields
  const request = (f: string, args = '') => `request: POST /, body: { node: '{id}', f: ${f}, key: '{key}', ${args} }`
  const definition = templateDefinition(`ports: { http: both }\nstart: store\n${all}\noperations:
  read: { ${request('read')}, value: value, ${read} }
  write: { ${request('write', "to: '{value}'")}, ${write} }
  cas: { ${request('cas', "from: '{from}', to: '{to}'")}, ${cas} }
  delete: { ${request('delete')} }`)
  const port = { http: (server.address() as AddressInfo).port } // True for every server that listens on TCP.
  const nodes = definedNodes({ definition, directory: '/', ports: { n1: port, n2: port }, shared: {}, options: {} })
  const workload = workloadNamed('register')
  const connect = (id: string) => {
    const node = nodes.find((each) => each.id === id)!
    return new ClientConnection({ definition, workload, node, clock: realClock(), onMistake: () => undefined })
  }
  const findings = await checkResponses({
    system: { connect },
    nodes: ['n1', 'n2'],
    workload,
    operations: ['read', 'write', 'cas', 'delete'],
    timeoutMs: 60_000,
    visibleMs: 0,
  })
  return findings.map(({ isEvident, text, type }) => `${type}: ${text}${isEvident ? ' (evident)' : ''}`).join('\n')
}

const notLeader = { success: false, error: 'not the leader, try n1' }

test.each(['read', 'write'])('a response to a %s that only names the leader is an evident refusal', async (f) => {
  expect(await check(refusing([200, { leader: 'n1' }], f))).toMatch(/ok: \{ success: true \}.*\(evident\)/s)
})

test('a correct definition passes', async () => {
  expect(await check(refusing([409, {}], 'read', 'write', 'cas', 'delete'), { all: 'surelyFailed: [409]' })).toBe(
    [
      'passed: write through n1 took effect; n2 refused it',
      'passed: n1 read it back, and found an unused key absent',
      'passed: a cas that expected a wrong value returned false',
    ].join('\n'),
  )
})

test('an acknowledged write without an effect is quoted, with the line that fixes the definition', async () => {
  expect(await check(refusing([200, notLeader], 'write'))).toBe(`misread: n2 acknowledged a write, but it had no effect
  the request: POST / {"node":"n2","f":"write","key":"faultline-check-n2-1","to":${probeValue(101)}}
  its response: status 200 {"success":false,"error":"not the leader, try n1"}
  one that took effect at n1: status 200 {"success":true}
  In YAML, give operations.write this line:
    ok: { success: true }
  The store may also be at fault. If the definition is right, this is a bug in the store (evident)`)
})

const withoutAbsent: Quirk = (op, apply) => apply(op.from === null ? { ...op, from: 'nothing' } : op)
const emptyAtN2: Quirk = (op, apply) => {
  const [status, body] = apply(op)
  return [status, op.node === 'n2' ? JSON.parse(JSON.stringify(body).replace('null', '""')) : body]
}

test.each<[string, Quirk, Record<string, string>, string, Record<string, string>]>([
  [
    'a refused write',
    refusing([200, 'NOT LEADER'], 'write'),
    {},
    'ok: { success: true }',
    { write: 'ok: { success: true }' },
  ],
  [
    'a refused read',
    refusing([200, notLeader], 'read'),
    {},
    'ok: { success: true }',
    { read: 'ok: { success: true }' },
  ],
  [
    'a read that names the leader',
    refusing([200, { leader: 1 }], 'read'),
    {},
    'ok: { success: true }',
    { read: 'ok: { success: true }' },
  ],
  [
    'an empty string',
    emptyAtN2,
    {},
    "absent: [{ value: '' }, { value: null }]",
    { read: "absent: [{ value: '' }, { value: null }]" },
  ],
  [
    'a refusal with an empty value',
    refusing([200, { success: false, value: '' }], 'read'),
    {},
    'operations.read this line:\n    surelyFailed: { success: false }',
    { read: 'surelyFailed: { success: false }' },
  ],
  [
    'a refusal that reads as a mismatch',
    refusing([200, notLeader], 'cas'),
    {},
    "surelyFailed: { error: '/^not the leader/' }",
    { all: "surelyFailed: { error: '/^not the leader/' }" },
  ],
  [
    'a refused delete',
    refusing([200, notLeader], 'delete'),
    {},
    'operations.delete this line:\n    ok: { success: true }',
    { all: "surelyFailed: { error: '/^not the leader/' }" },
  ],
  [
    'a mismatch that reads as a success',
    correct,
    { cas: 'ok: { $status: 200 }' },
    "ok: { success: true }\n    mismatch: { error: '/^expected/' }",
    { cas: "ok: { success: true }, mismatch: { error: '/^expected/' }" },
  ],
  [
    'a cas that cannot expect an absent key',
    withoutAbsent,
    {},
    'fromAbsent: false',
    { cas: 'value: success, fromAbsent: false' },
  ],
  [
    'a certain failure that took effect',
    (op, apply) => [op.node === 'n2' && op.f === 'write' ? 503 : 200, apply(op)[1]],
    { all: 'surelyFailed: [503]' },
    'Remove it from surelyFailed',
    {},
  ],
])('%s is found, and the advice fixes it', async (_title, quirk, wrong, advice, fixed) => {
  const found = await check(quirk, wrong)
  expect([found.split(':')[0], found]).toEqual(['misread', expect.stringContaining(advice)])
  expect(await check(quirk, fixed)).not.toContain('misread')
})

test.each<[object, object, number, string]>([
  [{ success: false }, { success: true }, 10, 'ok: { success: true }'],
  [{ success: false }, { success: true }, 1000, 'ok: { success: true }'],
  [{ status: 'queued' }, { status: 'done' }, 10, 'describe a success'],
])(
  'if a write with the response %j may be lost, no advice accepts it',
  async (unconfirmed, confirmed, from, advice) => {
    let index = 0
    const found = await check((op, apply) => {
      if (op.f !== 'write') return apply(op)
      if (op.node !== 'n1') return [200, { success: false }]
      if (++index !== 5) apply(op)
      return [200, { ...(index < from ? unconfirmed : confirmed), index }]
    })
    expect(found).toContain(advice)
  },
)

test('no refusal is described by a field that successful reads have too', async () => {
  const found = await check((op, apply) => {
    if (op.f === 'read') return [200, { value: Object(apply(op)[1]).value, status: 'cached' }]
    return op.node === 'n2' && op.f === 'write' ? [503, { status: 'cached' }] : apply(op)
  })
  expect(found).toContain('surelyFailed: { $status: 503 }')
})

test('a mismatch whose response omits `false` is a mistake of the definition', async () => {
  const omitting: Quirk = (op, apply) => {
    const [status, body] = apply(op)
    return [status, JSON.stringify(body).includes('false') ? {} : body]
  }
  expect(await check(omitting)).toMatch(/returned neither true nor false.*evident/s)
  expect(await check(omitting, { cas: 'ok: { success: true }' })).not.toContain('misread')
})

test('a store that drops a repeated value needs a request id', async () => {
  const seen = new Set<unknown>()
  const dropping: Quirk = (op, apply) =>
    op.f === 'write' && seen.size === seen.add(op.to).size ? [200, { success: true }] : apply(op)
  expect(await check(dropping)).toMatch(/^misread: n1 acknowledged a write of a value that another.*\{requestId\}/s)
})

test('a cas that ignores its condition is found', async () => {
  expect(await check((op, apply) => apply(op.f === 'cas' ? { ...op, f: 'write' } : op))).toMatch(
    /^misread: a cas that expected a wrong value replaced the value at n1.*The store may also be at fault.*store$/s,
  )
})

test.each<[string, Quirk, Record<string, string>, string]>([
  [
    'a stale follower',
    refusing([200, { success: true, value: null, leader: 'n1', isLeader: false }], 'read'),
    {},
    'n2 did not show a change that another node showed',
  ],
  [
    'a refusal of unknown meaning',
    refusing([503, notLeader], 'write'),
    {},
    "surelyFailed: { error: '/^not the leader/' }",
  ],
  ['a redirect', refusing([307, ''], 'write'), {}, 'follow: true'],
  ['a mismatch of unknown meaning', correct, { cas: 'ok: { success: true }' }, "mismatch: { error: '/^expected/' }"],
])('%s is a warning, and no error of the definition', async (_title, quirk, fields, text) => {
  const found = await check(quirk, fields)
  expect(found).not.toContain('misread')
  expect(found.slice(found.indexOf('warning: '))).toContain(text)
})
