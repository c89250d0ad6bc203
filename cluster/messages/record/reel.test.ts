import { expect, test } from 'vitest'
import type { WireMessage } from '../../interfaces/wire.ts'
import { RaftReader } from '../raft/reader.ts'
import { MessageRecorder, type Taping } from './recorder.ts'

const [link, back] = [
  { from: 'n1', to: 'n2' },
  { from: 'n2', to: 'n1' },
]

/** The sample has room for only a few messages. */
function recording(taping: Taping = { isSimulated: false }) {
  const recorder = new MessageRecorder(new RaftReader(), { memoryBytes: 10_000, storedBytes: 5_000 }, taping)
  let id = 0
  const send = (sentUs: number, more: Partial<WireMessage> = {}, isHalfClosed = false): WireMessage => {
    const message = { id: id++, ...link, sentUs, openedUs: 0, body: {}, ...more }
    recorder.sent(message)
    recorder.delivered(message, sentUs + 1, isHalfClosed)
    return message
  }
  const cut = (fromUs: number, toUs: number, ends = link): void => {
    recorder.filtered(ends, fromUs, true)
    recorder.filtered(ends, toUs, false)
  }
  const down = (fromUs: number, toUs: number, cause: 'kill' | 'itself'): void => {
    recorder.blindSpots?.observe({
      type: 'node-dead',
      node: 'n2',
      timeUs: fromUs,
      wanted: cause === 'kill',
      how: '',
      cause,
    })
    recorder.blindSpots?.observe({ type: 'node-started', node: 'n2', timeUs: toUs })
  }
  return { recorder, send, cut, down }
}

test('the tape has a whole message that the sample has dropped, and can put it back', () => {
  const { recorder, send } = recording()
  const entries = Array.from({ length: 300 }, (_none, value) => ({ term: 1, value }))
  const body = { type: 'append', term: 1, prevLogIndex: 4, prevLogTerm: 1, entries, leaderCommit: 4 }
  for (let second = 0; second < 100; second++) send(second * 1e6, { body })
  const tape = recorder.tape(1e6)!
  const message = tape.messages[50]!
  expect(message).toMatchObject({ json: JSON.stringify(body), sent: { timeUs: 49e6 }, received: { timeUs: 49e6 + 1 } })
  expect(tape.entriesOf(message)[200]).toBe('{"term":1,"value":200}')
  expect(tape.isComplete(-Infinity, Infinity)).toBe(true)
  expect(recorder.messages(0).map(({ id }) => id)).not.toContain(50)
  tape.keep(message)
  expect(recorder.messages(0).map(({ id }) => id)).toContain(50)
})

test('a tape is incomplete before its oldest message, and after a gap', () => {
  const { recorder, send } = recording({ isSimulated: false, memoryBytes: 60_000 })
  for (let timeUs = 0; timeUs < 1000; timeUs++) send(timeUs)
  recorder.gap({ ...link, timeUs: 990, why: 'undecodable' })
  const { isComplete, messages } = recorder.tape(0)!
  expect(messages.length).toBeLessThanOrEqual(100)
  expect([isComplete(800, 980), isComplete(950, 980), isComplete(950, 995)]).toEqual([false, true, false])
})

test('a simulated message is received only when its process reads it', () => {
  const { recorder, send } = recording({ isSimulated: true })
  recorder.read?.(send(10).id, 500)
  send(20)
  expect(recorder.tape(0)!.messages.map(({ received }) => received?.timeUs)).toEqual([500, undefined])
})

test.for<[string, boolean, (run: ReturnType<typeof recording>) => unknown]>([
  ['before a cut', true, ({ send, cut }) => [send(10), cut(20, 90)]],
  ['during a cut', false, ({ send, cut }) => [send(30), cut(20, 90)]],
  ['during a cut of the other direction', true, ({ send, cut }) => [send(30), cut(20, 90, back)]],
  ['answered during a cut', true, ({ send, cut }) => [send(40, { ...back, request: send(30) }), cut(20, 90)]],
  ['answered after the heal', false, ({ send, cut }) => [send(95, { ...back, request: send(30) }), cut(20, 90)]],
  ['to a dead node', false, ({ send, down }) => [send(30), down(20, 90, 'itself')]],
  ['on a connection of its former process', false, ({ send, down }) => [send(99), down(20, 90, 'kill')]],
  ['to its next process', true, ({ send, down }) => [send(99, { openedUs: 95 }), down(20, 90, 'kill')]],
  ['before a kill is reported', false, ({ send, down }) => [send(10), down(20, 90, 'kill')]],
  ['before a sign of life', true, ({ send, down }) => [send(10), send(15, back), down(20, 90, 'kill')]],
  ['on an open socket before a crash', true, ({ send, down }) => [send(10), down(20, 90, 'itself')]],
  ['on a closed socket before a crash', false, ({ send, down }) => [send(10, {}, true), down(20, 90, 'itself')]],
])('a real delivery %s is certain: %s', ([_when, isCertain, act]) => {
  const run = recording()
  act(run)
  const { isComplete, messages } = run.recorder.tape(0)!
  expect([messages[0]?.received !== undefined, isComplete(0, 100, { to: 'n2' })]).toEqual([isCertain, isCertain])
})

test('a packet filter hides only what the sender of its link sends during the cut', () => {
  const { recorder, cut } = recording()
  cut(20, 90)
  const { isComplete } = recorder.tape(0)!
  expect([isComplete(0, 30), isComplete(0, 30, { from: 'n1' })]).toEqual([false, false])
  expect([isComplete(0, 10), isComplete(0, 30, { from: 'n2' }), isComplete(0, 30, { to: 'n2' })]).not.toContain(false)
})
