import { describe, expect, test } from 'vitest'
import { Scheduler } from '../../sim/scheduler.ts'
import type { Cause, Runaway } from '../guest/meter.ts'
import type { Socket } from '../machine/socket.ts'
import { Calm } from './calm.ts'
import { MessageBudget } from './messages.ts'
import { bareProcess } from './process.fixture.ts'

interface Sent {
  readonly from?: string
  readonly to?: string
  readonly bytes?: Buffer
  readonly isResponse?: boolean
  /** What the sending callback has read. Default: nothing, as in a timer. */
  readonly causes?: Cause[]
}

const request = Buffer.from('POST /append HTTP/1.1')
const most = 20_000

/** Three nodes, under a fault until `serve` is called. */
function cluster(scale = 1) {
  const clock = new Scheduler()
  const calm = new Calm(clock)
  const budget = new MessageBudget(clock, { nodes: 3, scale, calm })
  const runaways: (Runaway & { node: string })[] = []
  const processes = new Map(['n1', 'n2', 'n3', 'clients'].map((id) => [id, bareProcess(id, runaways)]))
  const delaysUs: number[] = []
  const wait = (ms: number): void => clock.runUntil(clock.monotonicUs() + ms * 1000)

  /** Returns the causes of the callback that reads the message. */
  function send({ from = 'n1', to = 'n2', bytes = request, isResponse = false, causes = [] }: Sent = {}): Cause[] {
    const [sender, receiver] = [processes.get(from)!, processes.get(to)!]
    const socket = { link: { from, to }, isOpener: !isResponse, peer: {} } as Socket
    sender.causes = causes
    delaysUs.push(budget.onWrite(sender, socket, bytes))
    receiver.causes = []
    budget.onRead(receiver, socket.peer, bytes.length)
    return receiver.causes
  }

  /** The number of steps before the one in which a node is stopped. */
  function allowed(step: (at: number) => unknown): number {
    for (let at = 0; at < most; at++) {
      step(at)
      if (runaways.length > 0) return at
    }
    return Infinity
  }

  /** Each step is one message, and each response triggers the next request. */
  function dialogue(bytesOf = (_at: number): Buffer => request) {
    let causes: Cause[] = []
    return (at: number): void => {
      causes = send({ causes, bytes: bytesOf(at), ...(at % 2 === 1 && { from: 'n2', to: 'n1', isResponse: true }) })
    }
  }

  function serve(): void {
    calm.onAcknowledgedWrite()
    wait(1000)
  }
  return { budget, runaways, delaysUs, wait, send, allowed, dialogue, serve }
}

describe('messages from timers', () => {
  test.each([
    ['an idle cluster', {}, 4300],
    ['100 reads', { reads: 100 }, 5100],
    ['100 writes', { writes: 100 }, 6700],
    ['twice the budget', { scale: 2 }, 8600],
    ['large messages', { bytes: Buffer.alloc(200_000) }, 2150],
    ['responses to clients', { to: 'clients' }, Infinity],
  ])(
    'have a limit for one moment: %s',
    (_what, given: Sent & Partial<Record<'reads' | 'writes' | 'scale', number>>, limit) => {
      const { reads = 0, writes = 0, scale, ...sent } = given
      const { budget, allowed, send } = cluster(scale)
      for (let at = 0; at < reads + writes; at++) budget.onOperation(at < writes)
      expect(allowed(() => send(sent))).toBe(limit)
    },
  )

  test.each([
    [32, false],
    [40, true],
  ])('at a tenth of the budget, %i in each period of 100 ms are a flood: %s', (perPeriod, isFlood) => {
    const { allowed, send, wait } = cluster(0.1)
    expect(allowed((at) => [send(), at % perPeriod === perPeriod - 1 && wait(100)]) < most).toBe(isFlood)
  })

  test('are blamed on the sender of the requests, although the responses are more frequent', () => {
    const { allowed, runaways, send } = cluster()
    const response = { from: 'n2', to: 'n1', isResponse: true, bytes: Buffer.from('HTTP/1.1 200') }
    allowed((at) => send(at % 3 === 0 ? {} : response))
    expect(runaways).toEqual([
      {
        node: 'n1',
        kind: 'message flood',
        limit: expect.stringMatching(/^about 4,000 messages beyond the usual 3,000 a second on each link/),
        what: expect.stringMatching(/^kept sending `POST \/append` to n2\. The nodes/),
      },
    ])
  })

  test('are quoted as an example, unless they are requests of HTTP', () => {
    const { allowed, runaways, send } = cluster()
    allowed((at) => send({ bytes: Buffer.from(`{"id":${at}}`) }))
    expect(runaways).toMatchObject([
      { what: expect.stringMatching(/^kept sending messages like `\{"id":\d+}` to n2\. The/) },
    ])
  })

  test('may all be answered at once after a fault has held them back', () => {
    const { allowed, send, wait } = cluster(0.1)
    const held = Array.from({ length: 1000 }, () => {
      wait(10)
      return send()
    })
    wait(100)
    expect(allowed((at) => at < held.length && send({ from: 'n2', to: 'n1', causes: held[at]! }))).toBe(Infinity)
  })
})

test('a request that the nodes pass on in a circle is a loop, also during a fault', () => {
  const { allowed, runaways, send } = cluster()
  let causes: Cause[] = []
  const hops = allowed((at) => {
    causes = send({ from: `n${(at % 3) + 1}`, to: `n${((at + 1) % 3) + 1}`, causes })
  })
  expect(hops).toBeLessThan(1500)
  expect(runaways).toMatchObject([
    { kind: 'message loop', what: expect.stringMatching(/\. n\d kept sending `POST \/append` to n\d/) },
  ])
})

describe('a request that follows each response', () => {
  /** A frame of HTTP/2 with the same data on another stream. */
  function frameOf(stream: number): Buffer {
    const frame = Buffer.from([0, 0, 1, 0, 0, 0, 0, 0, 0, 42])
    frame.writeUInt32BE(stream, 5)
    return frame
  }

  test.each([
    ['is always the same', () => request, 4],
    ['differs only in its stream', frameOf, 4],
    ['has new content, as in a catch-up', (at: number) => Buffer.from(`entry ${at}`), 16],
  ])('has a limit in a calm cluster if it %s', (_what, bytesOf, thousands) => {
    const { allowed, budget, dialogue, runaways, serve } = cluster()
    for (let reads = 0; reads < 1500; reads++) budget.onOperation(false)
    serve()
    expect(Math.round(allowed(dialogue(bytesOf)) / 1000)).toBe(thousands)
    expect(runaways).toMatchObject([{ what: expect.stringContaining('Each one triggered the next') }])
  })

  test('is no catch-up if it is far longer than the log, although each request has a new id', () => {
    const { allowed, budget, dialogue, serve } = cluster()
    for (let reads = 0; reads < 100; reads++) budget.onOperation(false)
    serve()
    expect(Math.round(allowed(dialogue((id) => Buffer.from(`{"id":${id}}`))) / 100)).toBe(64)
  })

  test('is slowed down during a fault, and fails only if it outlasts the fault', () => {
    const { allowed, budget, delaysUs, dialogue, runaways, serve, wait } = cluster()
    const step = dialogue()
    expect(allowed((at) => [step(at), wait(delaysUs[at]! / 1000)])).toBe(Infinity)
    expect([delaysUs[4000], delaysUs.at(-1)! > 25_000]).toEqual([0, true])
    expect(budget.note).toMatch(/^n1 kept sending `POST \/append` to n2 without a pause/)
    serve()
    step(0)
    expect(runaways).toMatchObject([{ node: 'n1', what: expect.stringContaining('went on when no fault was active') }])
  })
})
