import { expect, test } from 'vitest'
import { operationsByWorkload } from './operations.ts'
import type { Body } from './services.ts'

/** Returns the request that an operation of `kafka` sends, and its result for this reply. */
async function exchange(f: string, value: unknown, reply: Body) {
  const sent: Body[] = []
  const request = async (body: Body): Promise<Body> => {
    sent.push(body)
    return { type: `${f}_ok`, ...reply }
  }
  const result = await Reflect.get(operationsByWorkload.kafka!(), f)({ request }, 'k1', value)
  return { sent, result }
}

test.each<[f: string, value: unknown, request: Body, reply: Body, result: unknown]>([
  ['send', 7, { key: '1', msg: 7 }, { offset: 3 }, 3],
  ['poll', 2, { offsets: { 1: 2 } }, { msgs: { 1: [[3, 7]] } }, [[3, 7]]],
  ['poll', { k1: 2, k5: 0 }, { offsets: { 1: 2, 5: 0 } }, { msgs: { 5: [[3, 7]], 9: [[0, 1]] } }, { k5: [[3, 7]] }],
  ['poll', { k1: 2 }, { offsets: { 1: 2 } }, { msgs: null }, {}],
  ['commit_offsets', { k5: 3 }, { offsets: { 5: 3 } }, {}, expect.anything()],
  ['list_committed_offsets', ['k1', 'k5'], { keys: ['1', '5'] }, { offsets: { 5: 3 } }, { k5: 3 }],
])('%s %j is sent as %j', async (f, value, request, reply, result) => {
  expect(await exchange(f, value, reply)).toEqual({ sent: [{ type: f, ...request }], result })
})

test.each([{}, { msgs: [] }])('the reply %j to a poll is refused, not read as empty', async (reply) => {
  await expect(exchange('poll', 0, reply)).rejects.toThrow("poll_ok has no object in its field 'msgs'")
})

test('the read of a counter without a value is refused, not read as absent', async () => {
  const request = async (): Promise<Body> => ({ type: 'read_ok', messages: [] })
  const read = operationsByWorkload['g-counter']!().read!({ request, close: () => undefined }, 'counter')
  await expect(read).rejects.toThrow("read_ok has no field 'value'")
})
