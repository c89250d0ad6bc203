import { expect, test } from 'vitest'
import { readHistory } from '../../formats/guess.ts'
import { historyOf, judged, poll, remove, type Step, send } from './histories.fixture.ts'

const [a, b, c] = [
  [1, 'a'],
  [2, 'b'],
  [5, 'c'],
]
const sends = [send('a', 1), send('b', 2), send('c', 5)]
const all = poll(0, [a, b, c])
const waiting = (from: number, node?: string) => Array.from({ length: 6 }, () => poll(from, [], node))

// biome-ignore format: a table
test.each<[string, Step[]]>([
  ['gaps, and empty and short polls', [...sends, poll(0, []), poll(0, [a]), poll(2, [b]), poll(3, [c]), ...waiting(6)]],
  ['a send that timed out and appears late', [send('a', 1), send('b', 'info'), poll(0, [a]), poll(2, []), poll(2, [b])]],
  ['a send that timed out and never appears', [send('a', 1), send('b', 'info'), send('c', 5), poll(0, [a, c])]],
  ['an announced compaction', [...sends, poll(0, { removedBefore: 5 }), poll(5, [c])]],
  ['an announced compaction with entries', [...sends, poll(0, { removedBefore: 2, entries: [b, c] })]],
  ['deletes, which share their value', [remove(1), remove(null), remove('info'), remove(4), poll(0, [[1, null], [3, null], [4, null]])]],
  ['a value that was sent twice', [send('a', 1), send('a', 'info'), poll(0, [a, [2, 'a']])]],
  ['a poll whose start is not known', [...sends, poll(null, [b, c]), all]],
  ['a poll of several keys', [send('a', 1), { ...send('b', 2), key: 'j' }, poll({ k: 0, j: 0 }, { j: [b] }), poll({ k: 0 }, { k: [a] })]],
  ['a further key without entries', [send('a', 1), poll({ k: 0 }, { k: [a], j: [] })]],
  ['a tail that arrives late', [...sends, poll(0, [a, b]), ...waiting(3), poll(3, [c])]],
  ['positions against real time', [send('b', 2), send('a', 1), poll(0, [a, b])]],
])('a log is valid with %s', (_, steps) => {
  expect(judged(historyOf(steps)).verdict).toBe('valid')
})

// biome-ignore format: a table
const illegal: [string, Step[], number[]][] = [
  ['phantom entry', [...sends, poll(0, [a, b, [3, 'x'], c]), all], [3]],
  ['phantom entry', [poll(0, [a]), send('a', 1)], [0, 1]],
  ['phantom entry', [remove(null), remove('info'), poll(0, [[1, null], [2, null]])], [2]],
  ['aborted read', [send('a', 'fail'), poll(0, [a])], [0, 1]],
  ['lost write', [...sends, poll(0, [a, c])], [1, 3]],
  ['lost write', [send('a', 1), send('b', 1), poll(0, [[1, 'b']])], [0, 2]],
  ['lost write', [send('a', 'info'), poll(0, [a]), send('b', 2), poll(0, [b])], [1, 3]],
  ['lost write', [send('a', 1), remove(2), send('c', 5), poll(0, { removedBefore: 2 }), poll(2, [c])], [1, 4]],
  ['divergence', [send('a', 1), send('b', 'info'), poll(0, [a]), poll(0, [[1, 'b']], 'n2')], [0, 3]],
  ['duplicate entry', [send('a', 1), poll(0, [a, [2, 'a']])], [0, 1]],
  ['duplicate entry', [send('a', 1), poll(0, [a, a])], [1]],
  ['reordered entries', [...sends, poll(0, [a, c, b])], [3]],
  ['reordered entries', [...sends, all, poll(5, [b, c])], [4]],
  ['skipped entry', [...sends, poll(0, [a, c]), all], [1, 3]],
  ['skipped entry', [...sends, poll({ k: 2 }, { k: [c] }), all], [1, 3]],
  ['skipped entry', [send('a', 1), poll(0, [a]), poll(2, { removedBefore: 9 }), send('b', 2)], [2, 3]],
  ['unseen tail', [...sends, poll(0, [a]), ...waiting(2)], [1, 9]],
  ['unseen tail', [...sends, all, poll(0, [a, b], 'n2'), ...waiting(3, 'n2')], [2, 10]],
  ['unrequested key', [send('a', 1), poll({ j: 0 }, { k: [a] })], [1]],
]

test.each(illegal)('%s is named, with the operations that prove it (%#)', (kind, steps, proof) => {
  expect(judged(historyOf(steps))).toMatchObject({ verdict: 'illegal', kind, proof: proof.map((step) => 2 * step) })
})

test.each(illegal)('the focus of %s is on a poll, and on the entry of the sentence (%#)', (_kind, steps) => {
  const { focus, text = '' } = judged(historyOf(steps))
  expect(focus).toMatchObject({ wrong: { input: { kind: 'poll' } }, key: 'k' })
  if (focus?.source) expect(text).toContain(focus.value === null ? 'a delete' : JSON.stringify(focus.value))
})

test('each anomaly has a sentence and counts', async () => {
  const sentences = illegal.map(([, steps]) => `${judged(historyOf(steps)).text}\n`)
  await expect(sentences.join('')).toMatchFileSnapshot('../../tests/fixtures/log-sentences.txt')
})

test('the options add the order of real time, allow duplicates and set the deadline', () => {
  const late = historyOf([send('b', 2), send('a', 1), poll(0, [a, b])])
  expect(judged(late, { realTimeOrder: true })).toMatchObject({ kind: 'order against real time', proof: [0, 2] })
  expect(judged(historyOf([send('a', 2), poll(0, [a, [2, 'a']])]), { allowDuplicates: true }).verdict).toBe('valid')
  const short = historyOf([...sends, poll(0, [a, b]), poll(3, []), poll(3, [])])
  expect(judged(short)).toMatchObject({ verdict: 'unknown', text: expect.stringContaining('1 entry was acknowledged') })
  expect(judged(short, { unseenAfterMs: 1000 }).kind).toBe('unseen tail')
})

test('the writes of one client to one node get increasing positions', () => {
  const ofOneClient = (...steps: Step[]) => {
    const history = historyOf([...steps, poll(0, [a, b]), poll(0, [a, b], 'n2')])
    return judged({ ...history, events: history.events.map((event) => ({ ...event, process: 0 })) })
  }
  expect(ofOneClient(send('a', 1), send('b', 2)).verdict).toBe('valid')
  expect(ofOneClient(send('b', 2), { ...send('a', 1), node: 'n2' }).verdict).toBe('valid')
  expect(ofOneClient(send('b', 2), send('a', 1))).toMatchObject({
    kind: 'reordered writes',
    proof: [0, 2],
    text: expect.stringContaining('But the send that c0 began at 1.000 s got the lower position 1.'),
  })
})

test('the retry of a write that timed out may get the position of its first attempt', () => {
  const kindOf = (...steps: Step[]) => {
    const history = historyOf([...steps, poll(0, [a, b])])
    const events = history.events.map((event) => ({ ...event, client: 0 }))
    const { verdict, kind = verdict } = judged({ ...history, events })
    return kind
  }
  expect(kindOf(send('a', 'info'), send('b', 2), send('a', 1))).toBe('valid')
  expect(kindOf(send('b', 2), send('a', 'info'), send('a', 1))).toBe('reordered writes')
  expect(kindOf(send('c', 'info'), send('b', 2), send('a', 1))).toBe('reordered writes')
})

test('a time in which polls fail is no wait for a tail, and a node that lacks the tail is never valid', () => {
  const judgedWith = (...steps: Step[]) => judged(historyOf([...sends, all, poll(0, [a, b], 'n2'), ...steps]))
  const short = waiting(3, 'n2').slice(3)
  for (const outcome of ['fail', 'info']) {
    expect(judgedWith(...short, poll(3, outcome, 'n2'), ...short)).toMatchObject({
      verdict: 'unknown',
      text: expect.stringContaining('n2 had not returned the last entry of key k'),
    })
    expect(judgedWith(...short, poll(3, outcome, 'n1'), ...short).kind).toBe('unseen tail')
    expect(judgedWith(...waiting(3, 'n2').slice(2), poll(3, outcome, 'n2'), ...short).kind).toBe('unseen tail')
  }
  expect(judgedWith(...short, poll(3, [c], 'n2')).verdict).toBe('valid')
})

test('two slow empty polls with only failures between them are no wait', () => {
  const history = historyOf([...sends, poll(0, [a, b]), poll(3, []), poll(3, 'fail'), poll(3, [])])
  const events = history.events.map((event) => ({ ...event, timeUs: 20 * event.timeUs }))
  expect(judged({ ...history, events }).verdict).toBe('unknown')
})

test('a history that polled nothing is not valid', () => {
  for (const steps of [sends, [poll(0, [])], [...sends, poll(0, { removedBefore: 6 })]]) {
    expect(judged(historyOf(steps))).toMatchObject({ verdict: 'unknown', text: expect.stringContaining('no poll') })
  }
})

// biome-ignore format: a table
test.each<Step>([
  send('a', null), send('a', '1'), send('a', 1.5), send('a', 2 ** 53), send(null, 1), send({}, 1), remove(true),
  poll('0', []), poll(0.5, []), { f: 'poll', result: [] }, poll({ k: 'x' }, {}), poll({ k: 0 }, []), poll(0, null), poll(0, {}),
  poll(0, [1]), poll(0, [[1]]), poll(0, [['1', 'a']]), poll(0, [[1, 'a', 2]]), poll(0, [[1, {}]]),
  poll(0, { removedBefore: '1' }), poll(0, { removedBefore: 1, events: [] }), poll(0, { removedBefore: 1, entries: 1 }),
])('a malformed operation is refused: %j', (step) => {
  expect(() => judged(historyOf([step]))).toThrow(/^event [01]: (send|delete|poll) needs /)
})

test('events of other tools with send and poll are read as a log, with their keys and announcements', () => {
  const steps = [
    send(1, 1),
    send(2, 2),
    poll({ 'Key-1': 0 }, { 'Key-1': [] }),
    poll(0, { removedBefore: 2, entries: [[2, 2]] }),
  ]
  const events = steps.flatMap(({ f, value, result }) => [
    { process: 0, type: 'invoke', f, key: 'Key-1', value },
    { process: 0, type: 'ok', f, key: 'Key-1', value: result },
  ])
  const history = readHistory(JSON.stringify(events))
  expect([history.model, judged(history).verdict]).toEqual(['log', 'valid'])
})

test('events of other tools with put, delete and watch are read as a log', () => {
  const steps = [
    ['put', 'a', 1],
    ['delete', null, 2],
    ['delete', null, null],
    ['put', 'c', 5],
    ['watch', 0, [a, c]],
  ] as const
  const events = steps.flatMap(([f, value, result]) => [
    { process: 0, type: 'invoke', f, key: 'k', value },
    { process: 0, type: 'ok', f, key: 'k', value: result },
  ])
  expect(judged(readHistory(JSON.stringify(events)))).toMatchObject({ kind: 'lost write', proof: [2, 8] })
})

test.each([
  [{ client: 1 }, 'illegal'],
  [{}, 'valid'],
])('writes that go back belong to one producer only if they name their client (%j)', (client, verdict) => {
  const steps = [
    ['put', 'b', 2],
    ['put', 'a', 1],
    ['watch', 0, [a, b]],
  ] as const
  const lines = steps.map(([f, value, output], start) =>
    JSON.stringify({ ...client, f, key: 'k', value, output, start, end: start + 1 }),
  )
  expect(judged(readHistory(lines.join('\n'))).verdict).toBe(verdict)
})
