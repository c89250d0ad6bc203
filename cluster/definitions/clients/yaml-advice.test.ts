import { expect, test } from 'vitest'
import { parse } from 'yaml'
import type { Received } from '../../interfaces/operation.ts'
import { conditionsOf } from './conditions.ts'
import { absentCondition, looksRefused, refusalCondition, successCondition } from './yaml-advice.ts'

function holds(condition: string | undefined, response: Received): boolean {
  return conditionsOf('ok', parse(condition ?? '')).some((each) => each.holds(response, {}))
}

test.each<[unknown, unknown, string, string]>([
  [{ ok: true, index: 7 }, { ok: false, error: "isn't leader" }, '{ ok: true }', "{ error: 'isn''t leader' }"],
  ['OK\n', 'Not leader, try 10.0.0.2:80', "{ $body: 'OK' }", "{ $body: '/^Not leader/' }"],
  [{ result: 7 }, { error: { message: 'no leader' } }, '{ error.message: null }', "{ error.message: 'no leader' }"],
  [{ index: 7 }, { leader: 'n2' }, '{ index: { not: null } }', '{ leader: { not: null } }'],
  [{ code: 0 }, { code: 11 }, '{ code: 0 }', '{ code: 11 }'],
])('the success %j and the refusal %j are told apart by %s and %s', (good, bad, ok, failed) => {
  const responses = [{ body: good }, { body: bad }] as const
  expect([successCondition([responses[0]], [responses[1]]), refusalCondition([responses[1]], [responses[0]])]).toEqual([
    ok,
    failed,
  ])
  expect([ok, failed].flatMap((each) => responses.map((one) => holds(each, one)))).toEqual([true, false, false, true])
})

test.each<[Received, string | undefined]>([
  [{ status: 404, body: '' }, '{ $status: 404 }'],
  [{ status: 400, body: { error: 'key k7 not found' } }, '{ $status: 400, error: "/not found/" }'],
  [{ body: "ERR k7 doesn't exist" }, `{ $body: "/n't exist/" }`],
  [{ status: 503, body: 'not the leader' }, undefined],
])('%j suggests the condition %s for an absent key', (response, condition) => {
  expect(absentCondition(response)).toBe(condition)
  if (condition !== undefined) expect(holds(condition, response)).toBe(true)
})

test.each<[unknown, boolean]>([
  ['ERR not the leader', true],
  [{ Err: 'ErrWrongLeader' }, true],
  [{ status: 'NOT_LEADER' }, true],
  [{ leader: 'n2' }, true],
  [{ leaderHint: { host: 'n2' }, term: 3 }, true],
  [{ leader: 'n2', index: 7 }, false],
  [{ isLeader: true }, false],
  [{ Err: 'OK', error: '' }, false],
  [{ status: 'forwarded', leader: 'n1' }, false],
  [{ success: true, error: 'replication failed' }, false],
])('%j looks like a refusal: %s', (body, expected) => {
  expect(looksRefused({ body })).toBe(expected)
})

test('an empty string of gRPC counts as unset, and its errors are told by their message', () => {
  const hint = (leader: string) => ({ status: 'OK', body: { leader } })
  const error = { status: 'UNAVAILABLE', body: { $message: 'not leader', $metadata: {} } }
  expect([looksRefused(hint('')), looksRefused(hint('n2'))]).toEqual([false, true])
  expect(successCondition([hint('')], [hint('n2')])).toBe("{ leader: '' }")
  expect(refusalCondition([hint('n2')], [hint('')])).toBe("{ leader: { not: '' } }")
  expect(refusalCondition([error], [hint('')])).toBe("{ $message: 'not leader' }")
})
