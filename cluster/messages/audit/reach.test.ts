import { expect, test } from 'vitest'
import { seededRandom } from '../../base/random.ts'
import type { WireMessage } from '../../interfaces/wire.ts'
import { Script } from './script.fixture.ts'

/** n2 has the entries 13 to 20 of term 1, which no other node has. n3 leads term 2, and has committed its own up to 30. */
function withOldTail(isPaired: boolean): Script {
  const s = new Script(isPaired).begin()
  s.answer(s.append('n1', 'n2', { term: 1, prev: '12/1', entries: Array(8).fill(1), commit: 12 }))
  s.answer(s.ask('n3', 'n4', 2, '12/1'))
  s.answer(s.ask('n3', 'n5', 2, '12/1'))
  for (const to of ['n4', 'n5'])
    s.answer(s.append('n3', to, { term: 2, prev: '0/0', entries: [...Array(12).fill(1), ...Array(18).fill(2)] }))
  return s
}

/** A pipeline that began too far ahead is refused, and then starts again at 12. */
function backOff(s: Script): WireMessage {
  const ahead = [14, 18, 22].map((prev) =>
    s.append('n3', 'n2', { term: 2, prev: `${prev}/2`, entries: [2, 2, 2, 2], commit: 30 }),
  )
  for (const request of ahead) s.answer(request, false)
  return s.append('n3', 'n2', { term: 2, prev: '12/1', entries: [2], commit: 30 })
}

const sentence =
  'n2 acknowledged entry 20 in term 2, but the requests of that leader that fit its log had reached only entry 13'

test('on a one-way stream, refused requests and a high commit index do not exempt an acknowledgement', () => {
  const s = withOldTail(false)
  const request = backOff(s)
  const reply = s.answer(request, true, { match: 20 })
  const broken = s.audit.result().broken.find(({ rule }) => rule === 'acknowledged-too-much')
  expect(broken).toMatchObject({ sentence, lines: [{ messageId: request.id }, { messageId: reply.id }] })
})

test('a stall that repeats the wrong acknowledgement does not turn the rule into advice about its field', () => {
  const s = withOldTail(false)
  for (let times = 0; times < 100; times++) s.answer(backOff(s), true, { match: 20 })
  const { broken, switchedOff } = s.audit.result()
  expect(broken.map(({ rule }) => rule)).toContain('acknowledged-too-much')
  expect(switchedOff.map(({ why }) => why)).not.toContain('the acknowledged indexes do not fit the requests')
})

test.each([20, 13])('a paired reply beyond its request is a hint if the leader continues at %d', (next) => {
  const s = withOldTail(true)
  s.answer(backOff(s), true, { match: 20 })
  s.append('n3', 'n2', { term: 2, prev: `${next}/2`, commit: 30 })
  const { broken, readings } = s.audit.result()
  expect(broken.map(({ rule }) => rule)).not.toContain('acknowledged-too-much')
  expect(readings).toMatchObject([{ name: 'reply-fits-no-request', sentence }])
})

test('a follower may acknowledge a prefix that it shares with the leader, also if no commit index shows that', () => {
  const s = new Script(false).begin()
  s.answer(s.append('n1', 'n2', { term: 1, prev: '12/1', entries: Array(3).fill(1), commit: 12 }))
  s.answer(s.append('n1', 'n3', { term: 1, prev: '12/1', entries: Array(8).fill(1), commit: 12 }))
  s.answer(s.ask('n3', 'n2', 2, '20/1'))
  s.answer(s.append('n3', 'n2', { term: 2, prev: '20/1', commit: 12 }), true, { match: 15 })
  expect(s.audit.result().broken).toEqual([])
})

test('a correct follower is never accused, in whichever order it gets and handles the requests of two leaders', {
  tags: ['slow'],
}, () => {
  const logs = { 1: Array<number>(20).fill(1), 2: [...Array<number>(12).fill(1), ...Array<number>(18).fill(2)] }
  for (let seed = 0; seed < 300; seed++) {
    const random = seededRandom(String(seed))
    const s = new Script(false).begin(['n3'])
    s.answer(s.ask('n3', 'n4', 2, '12/1'))
    s.answer(s.append('n3', 'n4', { term: 2, prev: '0/0', entries: logs[2] }))
    const own = { log: [] as number[], term: 1, commit: 0, verified: 0 }
    const waiting: { request: WireMessage; term: 1 | 2; prev: number; entries: number[] }[] = []
    for (let step = 0; step < 80; step++) {
      const term = random.chance(step / 40) ? 2 : 1
      const prev = Math.min(random.below(own.log.length + 6), logs[term].length)
      const entries = logs[term].slice(prev, prev + random.below(6))
      const append = { term, prev: `${prev}/${logs[term][prev - 1] ?? 0}`, entries, commit: 12 }
      waiting.push({ request: s.append(term === 1 ? 'n1' : 'n3', 'n2', append), term, prev, entries })
      while (waiting.length > 0 && random.chance(0.5)) {
        const { request, term, prev, entries } = waiting.splice(random.below(waiting.length), 1)[0]!
        if (term < own.term) continue
        if (term > own.term) Object.assign(own, { term, verified: 0 })
        const fits = prev === 0 || own.log[prev - 1] === logs[term][prev - 1]
        if (fits && entries.some((each, at) => own.log[prev + at] !== each))
          own.log = [...own.log.slice(0, prev), ...entries]
        if (fits) own.verified = Math.max(own.verified, prev + entries.length)
        own.commit = Math.max(own.commit, Math.min(12, own.verified))
        // It may acknowledge all that this leader has confirmed, or all that it has committed.
        s.reply(request, fits, fits ? { match: Math.max(own.verified, own.commit) } : {})
      }
    }
    const { broken, switchedOff } = s.audit.result()
    expect(switchedOff.flatMap(({ rules }) => rules)).not.toContain('acknowledged-too-much')
    expect(
      broken.map(({ rule }) => rule),
      `seed ${seed}`,
    ).not.toContain('acknowledged-too-much')
  }
})
