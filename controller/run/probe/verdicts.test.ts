import { expect, test } from 'vitest'
import type { Call } from '../../../cluster/definitions/clients/calls.ts'
import type { Reply, Request } from '../../../cluster/interfaces/operation.ts'
import { judgeIsolated, judgeLeaders } from './verdicts.ts'

const write = { f: 'write', key: 'k', value: 5 }
const read = { f: 'read', key: 'unused' }

function call(request: Request, body: unknown, type: Reply['type'] = 'ok'): Call {
  const reply: Reply =
    type === 'ok'
      ? { type, output: request === read ? { value: null } : {} }
      : { type, error: '', contact: 'responded' }
  return { node: 'n1', request, reply, response: { texts: [JSON.stringify(body)], last: { status: 200, body } } }
}

test.each<[Request, unknown[], unknown, string | undefined]>([
  [write, [{ success: true }, { success: true }], { success: false, error: 'no leader' }, 'ok: { success: true }'],
  [write, ['OK', 'OK'], 'NO LEADER', "ok: { $body: 'OK' }"],
  [write, [{ result: 'a' }, { result: 'b' }], { error: 'no leader' }, 'ok: { error: null }'],
  [read, [{ value: null }], { error: 'no leader' }, "surelyFailed: { error: 'no leader' }"],
  [write, [{ success: true }, { success: true }], { success: true, leader: null }, undefined],
  [write, [{ status: 'created' }, { status: 'updated' }], { status: 'updated' }, undefined],
  [write, [{ result: 'a' }, { result: 'aa' }], { result: 'aaa' }, undefined],
  [write, [{ result: 'a' }], { result: 'b' }, undefined],
  [read, [{ value: null, term: 1 }], { value: null, term: 2 }, undefined],
])('%j had the responses %j, so %j of an isolated node gets the advice %s', (request, healthy, body, advice) => {
  const finding = judgeIsolated({
    healthy: healthy.map((each) => call(request, each)),
    isolated: [call(request, body)],
  })
  expect(finding?.text.split('\n').at(-2)?.trim()).toBe(advice)
})

test('a refusal that the definition does not take for a success is accepted', () => {
  const healthy = [call(write, 'OK'), call(write, 'OK'), call(read, {})]
  const isolated = [call(write, 'NO LEADER', 'info'), call(read, 'NO LEADER', 'fail')]
  expect(judgeIsolated({ healthy, isolated })).toBeUndefined()
})

test.each<[string, [leads: boolean, group?: string][], string | undefined]>([
  ['two leaders are a mistake', [[true], [true], [false]], 'misread'],
  [
    'two leaders of one shard are a mistake',
    [
      [true, 'a'],
      [true, 'a'],
      [true, 'b'],
    ],
    'misread',
  ],
  [
    'each shard may have a leader',
    [
      [true, 'a'],
      [true, 'b'],
    ],
    undefined,
  ],
  ['no leader is a mistake', [[false], [false]], 'misread'],
])('in a healthy cluster, %s', (_title, roles, type) => {
  const claims = roles.map(([leads, group], at) => ({ node: `n${at + 1}`, leads, group, text: '' }))
  expect(judgeLeaders(claims)[0]?.type).toBe(type)
})

test('a cluster that has agreed on a leader gets a warning only for a missing term', () => {
  const claim = { node: 'n1', leads: true, text: '' }
  expect(judgeLeaders([claim, { ...claim, node: 'n2' }], true)).toEqual([])
  expect(judgeLeaders([{ ...claim, lacksTerm: true }], true)[0]?.text).toContain('no integer at `leads.term`')
})
