import { expect, test } from 'vitest'
import type { Json, Reply, Request } from '../../cluster/interfaces/operation.ts'
import { type PayloadKind, payloadKinds } from '../../cluster/interfaces/payloads.ts'
import { register } from '../built-in/kv.ts'
import { workloadOptions } from '../definition/options.ts'
import { askedKinds, payloadOf } from './payload.ts'
import { PayloadWrapper } from './wrapper.ts'

/** A register whose reads pass through `change`. */
function storeWith(kinds: readonly PayloadKind[], bytes: number, change = (value: string): Json => value) {
  const wrapper = new PayloadWrapper({ kinds, bytes }, 'seed')
  const written: string[] = []
  const outputOf = ({ f, value }: Request) => {
    const found = written.at(-1) ?? null
    if (f === 'read') return { value: change(found ?? '') }
    if (Array.isArray(value) && value[0] !== found) return { swapped: false, found }
    written.push(String(Array.isArray(value) ? value[1] : value))
    return { swapped: true }
  }
  const connection = wrapper.around(
    { call: (request, _ms, done) => done({ type: 'ok', output: outputOf(request) }), close: () => undefined },
    'cued',
  )
  const send = (f: string, value?: Json): unknown => {
    const replies: Reply[] = []
    connection.call({ f, key: 'k', ...(value !== undefined && { value }) }, 1, (reply) => replies.push(reply))
    return replies[0]?.type === 'ok' && replies[0].output
  }
  return { send, wrapper, written }
}

test('each operation sees numbers, while the store sees every kind within its size', () => {
  const { send, written } = storeWith(payloadKinds, 2000)
  for (let number = 1; number < 100; number++) {
    expect(send('cas', [number - 1 || null, number])).toEqual({ swapped: true })
    expect(send('cas', [number + 1, 0])).toEqual({ swapped: false, found: number })
    expect(send('read')).toEqual({ value: number })
  }
  for (const pattern of [/^$/, /😀/, /"/, /\n/, /^\w{700,}$/])
    expect(written).toContainEqual(expect.stringMatching(pattern))
  expect(Math.max(...written.map((each) => encodeURIComponent(JSON.stringify(each)).length))).toBeLessThan(1000)
})

test('no payload spells a word of a response', () => {
  const payloads = Array.from({ length: 1000 }, (_, number) => payloadOf(number, 'letters', 20))
  expect(payloads.filter((payload) => /nil|ok|no/.test(payload))).toEqual([])
})

test('the default budget gives each long backlog of the suite more than 1 MiB', () => {
  const { send, written } = storeWith(payloadKinds, 90_000)
  for (let number = 100; number < 100 + 16 + 3 * 72; number++) send('write', number)
  for (const from of [16, 88, 160])
    expect(Buffer.byteLength(written.slice(from, from + 72).join(''))).toBeGreaterThan(2 ** 20)
})

test('values are small once the budget is spent', () => {
  const { send, written } = storeWith(['letters', 'large'], 90_000)
  for (let number = 1; number < 500; number++) send('write', number)
  expect(written.join('').length / 1e6).toBeCloseTo(6, 0)
})

test.for<[string, (value: string) => Json, string]>([
  ['a changed byte', (value) => value.replace('z', 'y'), '7003, damaged at byte 9'],
  ['a cut', (value) => value.slice(0, 12), '7003, damaged at byte 12'],
  ['only the number', (value) => Number.parseInt(value, 10), '7003, damaged at byte 4'],
  ['an empty string', () => '', ''],
  ['another string', () => 'not the leader', 'not the leader'],
])('%s is not taken for the value', ([, change, value]) => {
  const { send, wrapper } = storeWith(['letters'], 60, change)
  send('write', 7003)
  expect(send('read')).toEqual({ value })
  expect(wrapper.facts.damaged.has(value)).toBe(value.includes('damaged'))
})

test('the option names kinds, and stays out of plans that do not use it', () => {
  expect(askedKinds({ options: { payloads: 'large+unicode' } })).toEqual(['letters', 'unicode', 'large'])
  expect(askedKinds({ options: { payloads: 'mine' }, isOwn: true })).toEqual([])
  expect(() => workloadOptions(register, { payloads: 'huge' })).toThrow('payloads=huge')
  expect(workloadOptions(register)).not.toHaveProperty('payloads')
})
