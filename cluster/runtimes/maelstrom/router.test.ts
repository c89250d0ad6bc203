import { expect, test } from 'vitest'
import { seededRandom } from '../../base/random.ts'
import type { EventWithoutTime } from '../../interfaces/events.ts'
import { WireLog } from '../../machine/network/fixtures/wire-log.ts'
import { Scheduler } from '../sim/scheduler.ts'
import { operationsByWorkload } from './operations.ts'
import { Router } from './router.ts'
import { neighbours } from './topology.ts'

/** Two nodes that only keep the lines that they receive. */
function network(latencyMs = 0) {
  const clock = new Scheduler()
  const lines = { n1: [] as string[], n2: [] as string[] }
  const events: EventWithoutTime[] = []
  const outputs = { log: () => undefined, emit: (event: EventWithoutTime) => events.push(event) }
  const wire = new WireLog()
  const router = new Router({
    ...outputs,
    listener: wire.listener,
    nodes: ['n1', 'n2'],
    clock,
    random: seededRandom('1'),
    latencyMs,
    maxBacklog: 3,
  })
  for (const [node, received] of Object.entries(lines)) {
    router.attach(node, (line, done) => {
      received.push(line)
      done()
    })
  }
  const print = (dest: string, body: string) => router.receive('n1', `{"src":"n1","dest":"${dest}","body":${body}}`)
  return { clock, events, lines, print, router, wire }
}

test('a listener sees lost messages as sent but not as delivered, and no message to a client', () => {
  const { print, router, wire } = network()
  print('n2', '{"type":"a"}')
  print('c1', '{"type":"b"}')
  router.cut([{ from: 'n1', to: 'n2' }])
  print('n2', '{"type":"c"}')
  expect([wire.messages.map(({ body }) => body), wire.deliveries]).toEqual([[{ type: 'a' }, { type: 'c' }], 1])
})

test('a reply is paired with its request, unless two waiting requests have its id', () => {
  const { print, router, wire } = network()
  for (const id of [1, 2, 2]) print('n2', `{"msg_id":${id}}`)
  for (const id of [2, 1, 3]) router.receive('n2', `{"src":"n2","dest":"n1","body":{"in_reply_to":${id}}}`)
  expect(wire.messages.slice(3).map(({ request }) => request?.id)).toEqual([undefined, 0, undefined])
})

// A double cannot tell these two apart.
const [even, odd] = ['9223372036854775808', '9223372036854775809']

test('a 64-bit integer reaches another node with all its digits, and the report shows them', () => {
  const { lines, print, wire } = network()
  print('n2', `{"type":"ids","ids":[${odd}]}`)
  expect([lines.n2[0], wire.messages[0]?.body]).toEqual([expect.stringContaining(odd), { type: 'ids', ids: [odd] }])
})

test.each(['lin-kv', 'seq-kv'])('%s tells 64-bit keys and values apart, and returns them exactly', (service) => {
  const { lines, print } = network()
  print(service, `{"type":"write","key":${odd},"value":{"a":[${odd}]}}`)
  print(service, `{"type":"read","key":${even}}`)
  print(service, `{"type":"cas","key":${odd},"from":{"a":[${even}]},"to":0}`)
  print(service, `{"type":"read","key":${odd},"msg_id":${odd}}`)
  expect(lines.n1.map((line) => JSON.parse(line).body.code)).toEqual([undefined, 20, 22, undefined])
  expect(lines.n1[3]).toContain(`"value":{"a":[${odd}]},"in_reply_to":${odd}`)
})

test.each<[string, unknown]>([
  ['7', 7],
  [odd, odd],
  [`[1,{"a":-${odd}}]`, [1, { a: `-${odd}` }]],
  ['1e300', '1e+300'],
])('the id %s is recorded as %j', async (id, recorded) => {
  const { print, router } = network()
  const generate = Reflect.get(operationsByWorkload['unique-ids']!(), 'generate')
  const generated = generate(router.client('n1'))
  print('c0', `{"type":"generate_ok","in_reply_to":1,"id":${id}}`)
  expect(await generated).toEqual(recorded)
})

test('messages between servers are counted and delayed, and those of clients are not', () => {
  const { clock, lines, print, router } = network(100)
  void router.client('n2').request({ type: 'read' })
  print('c0', '{}')
  print('n2', '{}')
  print('lin-tso', '{"type":"ts"}')
  router.cut([{ from: 'n1', to: 'n2' }])
  print('n2', '{}')
  const receivedAt = (ms: number) => {
    clock.runUntil(ms * 1000)
    return [lines.n1.length, lines.n2.length]
  }
  expect([99, 101, 199, 201].map(receivedAt)).toEqual([
    [0, 1],
    [0, 2],
    [0, 2],
    [1, 2],
  ])
  expect(router.messageCounts).toEqual({ betweenNodes: 2, withServices: 2 })
})

test.each(['n2', 'lin-kv'])(
  'too many delayed messages for %s end the run, but clients still get replies',
  async (dest) => {
    const { clock, events, lines, print, router } = network(100)
    const reply = router.client('n1').request({ type: 'read' })
    for (let count = 0; count < 10; count++) print(dest, '{}')
    clock.runUntil(1_000_000)
    expect(events).toEqual([{ type: 'harness', what: expect.stringContaining('flooded the network: 4 messages') }])
    expect([lines.n1.length, lines.n2.length]).toEqual([1, 0])
    print('c0', '{"in_reply_to":1}')
    expect(await reply).toEqual({ in_reply_to: 1 })
  },
)

test('too many messages that a node has not read end the run', () => {
  const { events, print, router } = network()
  router.attach('n2', () => undefined)
  for (let count = 0; count < 10; count++) print('n2', '{}')
  expect(events.map(({ type }) => type)).toEqual(['harness'])
})

test('messages that were delivered, cut off or sent to a dead node leave the backlog', () => {
  const { events, print, router } = network()
  const printMany = (dest: string) => Array.from({ length: 10 }, () => print(dest, '{}'))
  printMany('n2')
  printMany('lin-kv')
  router.detach('n2')
  printMany('n2')
  router.cut([{ from: 'n1', to: 'n2' }])
  printMany('n2')
  expect(events.map(({ type }) => type)).toEqual(['link-cut'])
})

test.each([
  ['total', 'bcde acde abde abce abcd'],
  ['grid', 'bd ace b ae bd'],
  ['line', 'b ac bd ce d'],
  ['tree2', 'bc ade a b b'],
  ['tree4', 'bcde a a a a'],
])('the topology %s gives five nodes the neighbours %s', (name, expected) => {
  expect(Object.values(neighbours(name, [...'abcde'])).map((each) => each.join(''))).toEqual(expected.split(' '))
})

test('each kind of protocol error is reported once, and so is each unknown destination', () => {
  const { events, print, router } = network()
  print('n2', '{"type":"read_ok","note":1}')
  print('c1', '{"type":"read_ok","value":1,"in_reply_to":1,"msg_id":2}')
  print('c1', '{"type":"error","code":11,"text":"later"}')
  expect(events).toEqual([])
  for (const _ of [1, 2]) {
    for (const dest of ['n0', 'n7']) print(dest, '{}')
    print('c1', '{"type":"add_ok","delta":1}')
    router.receive('n2', 'Listening')
  }
  expect(events).toMatchObject([
    {
      type: 'protocol-error',
      node: 'n1',
      kind: 'unknown destination',
      detail: 'n0',
      what: expect.stringMatching(/^n1 sent/),
    },
    { type: 'protocol-error', node: 'n1', kind: 'unknown destination', detail: 'n7' },
    { type: 'protocol-error', node: 'n1', kind: 'extra field', detail: 'delta in add_ok' },
    { type: 'protocol-error', node: 'n2', kind: 'malformed line', detail: 'Listening' },
  ])
})
