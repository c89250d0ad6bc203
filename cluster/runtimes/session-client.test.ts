import { expect, test } from 'vitest'
import type { Reply, Request } from '../interfaces/operation.ts'
import { Scheduler } from '../runtimes/sim/scheduler.ts'
import { type ApiConnection, SessionClient } from './session-client.ts'

const responses = {
  s7: { status: 200, body: { session: 7 } },
  s9: { status: 200, body: { session: 9 } },
  ok: { status: 200, body: { version: 1 } },
  toN1: { status: 409, body: { error: 'not_leader', leader: 'n1' } },
  toN3: { status: 409, body: { error: 'not_leader', leader: 'n3' } },
  expired: { status: 410, body: { error: 'unknown_session' } },
  perhaps: { status: 503, body: { error: 'perhaps_done' } },
  timeout: { lost: 'timeout' },
  refused: { lost: 'refused' },
} as const

/** A client whose requests get the responses of the script in turn. The last one repeats. */
function scripted(script: readonly (keyof typeof responses)[]) {
  const clock = new Scheduler()
  const sent: string[] = []
  const open = (node: string): ApiConnection => ({
    send({ path }, timeoutMs, done) {
      const name = script[sent.length] ?? script.at(-1)!
      sent.push(`${node} ${path.replace('/sessions', '').replace('/kv/k', '') || 'open'}`)
      clock.after(name === 'timeout' ? timeoutMs * 1000 : 1000, () => done(responses[name]))
    },
    close() {},
  })
  const client = new SessionClient({ node: 'n1', nodes: ['n1', 'n2', 'n3'], clock, open, ttl: 5, opTimeoutMs: 1000 })
  const replies: Reply[] = []
  const call = (request: Request = { f: 'write', key: 'k', value: 1 }, forMs = 1000): void => {
    client.call(request, 1000, (reply) => replies.push(reply))
    clock.runUntil(clock.monotonicUs() + forMs * 1000)
  }
  return { client, clock, call, sent, replies }
}

const ok = { type: 'ok', output: { version: 1 } }

test.each([
  [
    'a write without a clear response is repeated at other nodes, with the same serial',
    ['s7', 'timeout', 'toN3', 'ok'],
    ['n1 open', 'n1 /7/1', 'n2 /7/1', 'n3 /7/1'],
    { ...ok, node: 'n3' },
  ],
  [
    'a hint to the node that timed out is ignored',
    ['s7', 'timeout', 'toN1', 'ok'],
    ['n1 open', 'n1 /7/1', 'n2 /7/1', 'n3 /7/1'],
    { ...ok, node: 'n3' },
  ],
  [
    'a first attempt that is refused fails the op',
    ['s7', 'toN3'],
    ['n1 open', 'n1 /7/1'],
    { type: 'fail', error: 'not_leader', contact: 'not-leader', leader: 'n3' },
  ],
  [
    'an op fails if no session opens',
    ['timeout'],
    ['n1 open'],
    { type: 'fail', error: 'time-out', contact: 'timed-out' },
  ],
  [
    'refusals of later attempts leave the outcome open, within the timeout of the op',
    ['s7', 'perhaps', 'refused'],
    ['n1 open', 'n1 /7/1', 'n2 /7/1', 'n3 /7/1', 'n1 /7/1'],
    { type: 'info', error: 'perhaps_done, then connection refused', contact: 'not-sent' },
  ],
  [
    'a session that expired before the first attempt is replaced',
    ['s7', 'expired', 's9', 'ok'],
    ['n1 open', 'n1 /7/1', 'n1 open', 'n1 /9/1'],
    ok,
  ],
  [
    'a session that expired between attempts leaves the outcome open',
    ['s7', 'timeout', 'expired'],
    ['n1 open', 'n1 /7/1', 'n2 /7/1'],
    { type: 'info', error: 'time-out, then unknown_session', contact: 'responded' },
  ],
] as const)('%s', (_title, script, requests, reply) => {
  const { call, sent, replies } = scripted(script)
  call()
  expect({ sent, replies }).toEqual({ sent: requests, replies: [reply] })
})

test('each write has a higher serial in the same session', () => {
  const { call, sent } = scripted(['s7', 'ok'])
  call()
  call()
  expect(sent).toEqual(['n1 open', 'n1 /7/1', 'n1 /7/2'])
})

test('a closed client sends no further attempt', () => {
  const { client, clock, call, sent, replies } = scripted(['s7', 'perhaps'])
  call(undefined, 10)
  client.close()
  clock.runUntil(2_000_000)
  expect([sent.length, replies]).toEqual([2, [{ type: 'info', error: 'perhaps_done', contact: 'responded' }]])
})
