import { expect, test } from 'vitest'
import { addSecret } from '../../base/secrets.ts'
import type { WireMessage } from '../../interfaces/wire.ts'
import { RaftReader } from '../raft/reader.ts'
import { MessageRecorder } from './recorder.ts'

/** By default, it has room for about 600 small messages, and stores 200. */
function recording(limits = { memoryBytes: 180_000, storedBytes: 60_000 }) {
  const recorder = new MessageRecorder(new RaftReader(), limits)
  let id = 0
  const send = (timeMs: number, body: unknown, more: Partial<WireMessage> = {}, isDelivered = true): WireMessage => {
    const message = { id: id++, from: 'n1', to: 'n2', sentUs: timeMs * 1000, openedUs: 0, body, ...more }
    recorder.sent(message)
    if (isDelivered) recorder.delivered(message, message.sentUs + 100)
    return message
  }
  const idle = (fromMs: number, toMs: number, term = 1): void => {
    for (let timeMs = fromMs; timeMs < toMs; timeMs += 100) send(timeMs, append(term, []))
  }
  return { recorder, send, idle }
}

function append(term: number, entries: unknown[]) {
  return { type: 'append', term, prevLogIndex: 4, prevLogTerm: 1, entries, leaderCommit: 4 }
}

const back = { from: 'n2', to: 'n1' }

test('of a long run, an early election and the moment of the failure are kept within the limit', () => {
  const { recorder, send, idle } = recording()
  idle(0, 60_000)
  const vote = send(60_000, { type: 'vote', term: 2, lastLogIndex: 4, lastLogTerm: 1 })
  idle(60_100, 300_000, 2)
  const entry = send(300_000, append(2, [{ term: 2 }]))
  idle(300_100, 600_000, 2)
  recorder.keepAround('failure', 300_000_000)
  const messages = recorder.messages(0)
  const ids = messages.map(({ id }) => id)
  expect(ids).toEqual(expect.arrayContaining([vote.id, vote.id + 1, entry.id, 5999]))
  expect(JSON.stringify(messages).length).toBeLessThan(60_000)
})

test('the messages that prove a violation are kept, even if they had been dropped', () => {
  const { recorder, send, idle } = recording()
  idle(0, 60_000)
  const [old, other] = [send(60_000, append(1, [])), send(60_000, append(1, []))]
  idle(60_100, 200_000)
  const last = send(200_000, append(1, []))
  recorder.keep([old, last])
  idle(200_100, 400_000)
  const messages = recorder.messages(1_000_000)
  expect(messages.find(({ id }) => id === old.id)).toMatchObject({ sentUs: 59_000_000, receivedUs: 59_000_100 })
  expect(messages.map(({ id }) => id)).toContain(last.id - 10)
  expect(messages.map(({ id }) => id)).not.toContain(other.id)
})

test('a message that is delivered late is kept for the time of its delivery', () => {
  const { recorder, send, idle } = recording()
  idle(0, 60_000)
  const late = send(60_000, append(1, []), {}, false)
  idle(60_100, 200_000)
  recorder.delivered(late, 200_000_000)
  recorder.delivered(late, 200_000_500)
  expect(recorder.messages(0).find(({ id }) => id === late.id)).toMatchObject({ duplicatesUs: [200_000_500] })
})

test('a large body keeps its fields, and the ends of its lists', () => {
  const { recorder, send } = recording()
  const entries = Array.from({ length: 50 }, (_, index) => ({ index, term: 1, value: 'x'.repeat(20_000) }))
  send(0, append(1, entries))
  const [message] = recorder.messages(0)
  expect(JSON.stringify(message).length).toBeLessThan(2_300)
  expect(message).toMatchObject({
    text: 'append 5..54 prev 4/1 commit 4',
    isAbridged: true,
    body: { leaderCommit: 4, entries: [{ index: 0 }, {}, {}, {}, {}, '… 44 more items', { index: 49 }] },
  })
})

test('a body that is nested very deeply is cut', () => {
  const { recorder, send } = recording()
  send(0, JSON.parse('['.repeat(100_000) + ']'.repeat(100_000)))
  expect(recorder.messages(0)).toMatchObject([{ isAbridged: true, body: [[[[[[[['…']]]]]]]] }])
})

test('no part of a secret is kept', () => {
  const secret = 'correct-horse-battery'
  addSecret(secret, '{env.KEY}')
  const { recorder, send } = recording()
  send(0, { type: secret, [secret]: 1, auth: { token: 'hunter2' } }, { path: `/join?key=${secret}&password=hunter2` })
  for (const length of [50, 110]) send(0, { type: 'x'.repeat(length) + secret, big: 'x'.repeat(5_000) })
  expect(JSON.stringify(recorder.messages(0))).not.toMatch(/correct|hunter/)
})

test('messages that are not those of Raft show their type and content', () => {
  const { recorder, send } = recording()
  send(0, { type: 'gossip', msg_id: 4, values: [1, 2] })
  const request = send(0, undefined, { path: '/ping?from=a' })
  send(0, 'pong', { ...back, status: 200, request })
  expect(recorder.messages(0)).toMatchObject([
    { type: 'gossip', text: 'gossip {"values":[1,2]}' },
    { type: '/ping', text: '/ping', isHeartbeat: true },
    { text: '200 "pong"', requestId: 1, isHeartbeat: true },
  ])
})

test('a reply is a heartbeat if it accepts one, and a refused heartbeat is none', () => {
  const { recorder, send } = recording()
  const reply = (matchIndex: number) => ({ type: 'append-reply', term: 1, success: true, matchIndex })
  send(0, append(1, [{ term: 1 }]))
  send(0, append(1, []))
  send(0, reply(5), back)
  send(0, reply(5), back)
  send(0, { term: 1, success: false }, { ...back, status: 200, request: send(0, append(1, [])) })
  const marks = recorder.messages(0).map(({ isHeartbeat = false }) => isHeartbeat)
  expect(marks).toEqual([false, true, false, true, false, false])
})
