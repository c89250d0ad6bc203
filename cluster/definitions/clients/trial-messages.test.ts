import { createServer } from 'node:http'
import { expect, test } from 'vitest'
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

test('the trial waits for a leader before it advises on a refusal with the status 200', async () => {
  let requests = 0
  const server = (leads: () => boolean) =>
    listening(createServer((_request, response) => response.end(JSON.stringify(leads() ? absent : refused))))
  const ports = { n1: { api: await server(() => false) }, n2: { api: await server(() => ++requests > 1) } }
  const definition = templateDefinition(
    'ports: { api: both }\nstart: store\noperations: { read: { request: GET /, value: result } }',
  )
  const nodes = definedNodes({ definition, directory: '/', ports, shared: {}, options: {} })
  const workload = { ...base, trial: () => [{ request, expected: [null] }] }
  await expect(prepareSystem({ definition, workload }, nodes)).rejects.toThrow(
    /read at n1 ← .*"success":false.*read at n2 ← .*"success":true.*give operations.read this line:\s+surelyFailed: \{ success: false \}/s,
  )
})

function failed(node: string, body: object, { status = 200, isSurelyFailed = true } = {}): Call {
  return {
    node,
    request,
    reply: { type: 'fail', error: '', contact: 'responded' },
    response: { last: { status, body }, isSurelyFailed },
  }
}

test.each<[string, Call[], RegExp]>([
  [
    'matches a success too',
    [failed('n1', refused), failed('n2', absent)],
    /all nodes\. That of n2 does not .* `success` tells them apart.*\s+surelyFailed: \{ success: false \}\s+It must not match/,
  ],
  [
    'matches only the success',
    [failed('n1', refused, { isSurelyFailed: false }), failed('n2', absent)],
    /responses of n2\. .*\s+surelyFailed: \{ success: false \}\s+It must not match/,
  ],
  [
    'matches only refusals',
    [failed('n1', refused), failed('n2', {}, { status: 409 })],
    /all nodes\. Read the nodes' logs, and check the peers .* 15 s, raise defaults.recoveryMs$/,
  ],
  [
    'matches a follower with the status 400',
    [failed('n1', { error: 'not the leader' }, { status: 400 })],
    /recoveryMs$/,
  ],
  [
    'matches nothing',
    [failed('n1', refused, { isSurelyFailed: false }), failed('n2', {}, { status: 307 })],
    /^\s+The last request to n1 was:\n.*\n.*$/,
  ],
])('if no node completes the trial, the advice says that surelyFailed %s', (_title, failures, advice) => {
  expect(failuresAdvice(failures, 15_000)).toMatch(advice)
})

test.each([true, false])(
  'a rejected request is quoted, without advice to wait (surelyFailed: %s)',
  (isSurelyFailed) => {
    const last = { status: 400, body: 'not valid JSON' }
    const bad = { ...failed('n2', {}), response: { last, texts: ['400 not valid JSON'], isSurelyFailed } }
    const advice = failuresAdvice([failed('n1', { error: 'not the leader' }, { status: 400 }), bad], 15_000)
    expect(advice).toMatch(
      /^\s+n2 rejects the request itself\. .*\s+read at n2 → .*\s+read at n2 ← 400 not valid JSON$/,
    )
  },
)

test('a value for an unused key that no field shows still leads to `absent`', () => {
  expect(unwrittenValue([{ ...read({}), reply: read(absent).reply }])).toContain('a condition in `absent:`')
})
