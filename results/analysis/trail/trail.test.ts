/** The trail of one lost write on hand-made tapes. `calibration/trail/` compares trails with whole simulations. */
import { expect, test } from 'vitest'
import { addSecret } from '../../../cluster/base/secrets.ts'
import { instantAt, type Tape, type TapedMessage, type TracedCall } from '../../../cluster/interfaces/tape.ts'
import { trailLines } from '../../headline/trail.ts'
import type { Records } from '../records/records.ts'
import { quoteBodies, quoteBytes } from './evidence/quote.ts'
import { eventRows } from './evidence/rows.ts'
import { trailOf } from './trail.ts'

type Value = string | number

function message(timeUs: number, to: string, body: unknown): TapedMessage {
  const times = { sent: instantAt(timeUs), received: instantAt(timeUs + 100) }
  return { id: timeUs, from: 'n1', to, ...times, type: 'copy', isHeartbeat: false, json: JSON.stringify(body) }
}

function operation(timeUs: number, node: string, f: string, value?: Value) {
  const shared = { process: timeUs, node, f, key: 'k1', value }
  return {
    invocation: { ...shared, type: 'invoke', timeUs },
    completion: { ...shared, type: 'ok', timeUs: timeUs + 900 },
  }
}

interface Changes {
  readonly value?: Value
  readonly encode?: (value: Value) => Value
  /** The body of a message to n3 after the write. */
  readonly noise?: unknown
  readonly isComplete?: boolean
  readonly traced?: readonly TracedCall[]
}

/** n1 sends three writes to n2 alone, and n3 then misses the last one. */
function trailWith(
  { value = 400503, encode = (each) => each, noise = {}, isComplete = true, traced }: Changes,
  more = {},
) {
  const values = [100501, 200502, value]
  const writes = values.map((each, at) => operation(1000 * (at + 1), 'n1', 'write', each))
  const copies = values.map((each, at) => message(1000 * (at + 1) + 100, 'n2', { key: 'k1', value: encode(each) }))
  const tape: Tape = {
    messages: [...copies, message(4000, 'n3', noise)],
    isComplete: () => isComplete,
    entriesOf: () => [],
    keep: () => undefined,
    exchangeOf: () => undefined,
    traced,
  }
  const core = [3000, 5000].map((callUs) => ({ process: callUs, callUs }))
  const timeline = {
    events: [],
    faults: [],
    disks: [],
    responses: [],
    dead: [],
    starting: [],
    clocks: [],
    reigns: [],
    nodes: ['n1', 'n2', 'n3'],
  }
  const failure = { type: 'anomaly', kind: 'stale read', timesUs: [5900], lastUs: 5900, core, example: core }
  const operations = [...writes, operation(5000, 'n3', 'read')]
  const focus = { wrong: 1, source: 0, value }
  return trailOf({ ...timeline, ...failure, operations, focus, tape: () => tape, ...more } as unknown as Records)
}

test.each<[string, Changes, string, string]>([
  ['is plain', {}, '0.003', '-'],
  ['is in Base64', { encode: (each) => btoa(String(each)) }, '0.003', '-'],
  ['is encrypted', { encode: () => 'xyz' }, '?', '?'],
  ['may be in a missing message', { isComplete: false }, '0.003', '?'],
  ['is a part of a longer number', { noise: { time: 14005039 } }, '0.003', '-'],
  // A short value may be in a message of an unknown kind, in surroundings that no other value has shown.
  ['equals a term', { value: 3, noise: { key: 'k1', term: 3 } }, '0.003', '?'],
  ['equals an index', { value: 7003, noise: { index: 7003, commit: 7002 } }, '0.003', '?'],
  ['is short and in a snapshot', { value: 7003, noise: { state: [['k1', 7003]] } }, '0.003', '0.004'],
  ['is a piece and equals a fraction', { value: '0.6 ', noise: { load: 0.6 } }, '0.003', '-'],
])('a value that %s is received only where that is certain', (_title, changes, atN2, atN3) => {
  expect(trailLines(trailWith(changes)).slice(2, 5)).toEqual(['  n1  client', `  n2  ${atN2}`, `  n3  ${atN3}`])
})

/** A call of n2 that takes 50 µs, unless it is a gap. */
function call(timeUs: number, effect: object, toUs = timeUs + 50): TracedCall {
  return { node: 'n2', path: 'log', began: instantAt(timeUs), at: instantAt(toUs), ...effect } as TracedCall
}

const written = call(3300, { type: 'write', size: 8, bytes: Buffer.from('k1=400503') })
const sync = call(4600, { type: 'sync' })

test.each<[string, TracedCall[], string]>([
  ['syncs it', [written, sync], '0.003 0.005'],
  ['never syncs', [written], '0.003 -'],
  ['began its sync too early', [written, call(3310, { type: 'sync' }, 4000)], '0.003 -'],
  ['syncs another file', [written, call(4600, { type: 'sync', path: 'vote' })], '0.003 -'],
  ['has truncated the file before its sync', [written, call(4000, { type: 'change', name: 'log' }), sync], '0.003 ?'],
  ['was not traced in between', [written, sync, call(3400, { type: 'gap' }, 4000)], '0.003 ?'],
  ['made a long write before', [call(3200, { type: 'write', size: 9000, bytes: Buffer.from('x') }), written], '? ?'],
])('on real processes, a node that %s has only certain times', (_title, traced, cells) => {
  const [, names, , atN2] = trailLines(trailWith({ traced })).map((line) => line.trim().split(/ +/))
  expect([names?.join(' '), atN2?.slice(2).join(' ')]).toEqual(['received written synced', cells])
})

test('without messages, the table still has the writes and syncs, and claims no receipt', () => {
  const tape = () => ({ messages: [], isComplete: () => true, exchangeOf: () => undefined, traced: [written, sync] })
  expect(trailLines(trailWith({}, { tape })).slice(2, 6)).toEqual([
    '  n1  client    -        -',
    '  n2  ?         0.003    0.005',
    '  n3  ?         -        -',
    expect.stringContaining('No messages between the nodes were recorded'),
  ])
})

test('a response has the time of its client too, if that differs', () => {
  const lineAt = (returnUs: number) =>
    trailLines([{ type: 'lives', rows: [{ type: 'response', node: 'n2', timeUs: 7_554_400, returnUs }] }])[1]
  expect(lineAt(7_554_450)).toBe('  7.554  n2 responds')
  expect(lineAt(7_554_900)).toBe('  7.554  n2 responds (its client had that at 7.555)')
})

test('without a wrong operation, the trail shows the requests of the example and follows no value', () => {
  expect(trailWith({}, { focus: undefined })).toMatchObject([
    { type: 'request', f: 'write', node: 'n1' },
    { type: 'request', f: 'read', node: 'n3' },
  ])
})

test('quoted bytes have no secret, not even at the cut, and no control character', () => {
  addSecret('swordfish-0123456789', '{env.KEY}')
  expect(quoteBytes(Buffer.from(`${'x'.repeat(62)}swordfish-0123456789`))).not.toContain('swo')
  expect(quoteBytes(Buffer.from('{"password":"hunter2"}\n\u001b[2J'))).toBe('{"password":"PASSWORD"}⏎·[2J')
})

test('repeated messages are quoted with the first and the last value of a number that changes', () => {
  const [first, ...others] = [9, 8, 7].map((hint) => message(hint, 'n2', { term: 2, hint, id: `r${hint}` }))
  expect(quoteBodies([first!, ...others])).toBe('{term:2,hint:9…7,id:…}')
})

test('a dash marks neither a step that a leader does not take, nor its unannounced commit', () => {
  const cells = { received: { timeUs: 0 }, confirmed: 'never', sawCommit: 'never', died: 'never' } as const
  const copies = ['n1', 'n2'].map((node) => ({ node, ...cells }))
  const write = { node: 'n1', result: 'ok', timeUs: 0 } as const
  const lines = trailLines([{ type: 'value', value: '1', write, entries: [], leader: 'n1', toUs: 9, copies, rows: [] }])
  expect(lines.slice(2).map((line) => line.split(/ +/).slice(-3).join(' '))).toEqual(['n/a n/a no', '- - no'])
})

test('a crash shows the work of the process that died, although the next one starts at once', () => {
  const starting = [0, 5900].map((timeUs) => ({ node: 'n2', timeUs, end: { type: 'node-ready' } }))
  const [view] = trailWith({}, { type: 'crash', crashed: 'n2', starting })
  expect(view?.rows.map(({ timeUs }) => timeUs)).toEqual([1200, 2200, 3200])
})

test('a storm that was not recorded is not explained by earlier messages', () => {
  const messages = Array.from({ length: 50 }, (_none, at) => message(1000 * (at + 1), 'n2', { beat: true }))
  const tape = () => ({ messages, isComplete: () => true, entriesOf: () => [], keep: () => undefined })
  const linesAt = (timeUs: number) => {
    const death = { type: 'node-dead', node: 'n1', cause: 'runaway', error: 'message loop', how: 'stopped', timeUs }
    const storm = { type: 'runaway', kind: 'message loop', crashed: 'n1', timesUs: [timeUs], lastUs: timeUs }
    return trailLines(trailWith({}, { ...storm, events: [death], dead: [death], tape }) ?? []).join('\n')
  }
  expect(linesAt(51_000)).toContain('n1 → n2')
  expect(linesAt(9e6)).not.toContain('n1 → n2')
  expect(linesAt(9e6)).toContain('not in the recording')
})

test('a view gives up messages for the deaths between its rows, but keeps half of its room', () => {
  const messages = Array.from({ length: 200 }, (_none, at) => ({
    ...message(1000 * (at + 1), 'n2', {}),
    type: `kind ${at % 4}`,
  }))
  const tape = () => ({ messages, isComplete: () => true, entriesOf: () => [], keep: () => undefined })
  const stop = { type: 'node-dead', node: 'n1', cause: 'runaway', error: 'message loop', how: '', timeUs: 201_000 }
  const storm = { type: 'runaway', crashed: 'n1', timesUs: [stop.timeUs], lastUs: stop.timeUs, dead: [stop], tape }
  const countsWith = (length: number): number[] => {
    const deaths = Array.from({ length }, (_none, at) => ({
      type: 'node-dead',
      node: 'n3',
      how: '',
      timeUs: 9000 + at,
    }))
    const rows = trailWith({}, { ...storm, events: deaths }).flatMap((view) => view.rows)
    return ['sent', 'event'].map((type) => rows.filter((row) => row.type === type).length)
  }
  expect([5, 12, 18].map(countsWith)).toEqual([
    [12, 5],
    [11, 12],
    [9, 18],
  ])
})

test('a power cut of a dead node is no second death', () => {
  const death = (timeUs: number) => ({ type: 'node-dead', node: 'n1', how: 'power cut', wanted: true, timeUs })
  const events = [death(1000), death(2000), { type: 'node-started', node: 'n1', timeUs: 3000 }, death(4000)]
  const rows = eventRows({ events } as unknown as Records, 'n1', { to: instantAt(5000) }).map(({ row }) => row)
  const [, ...lines] = trailLines([{ type: 'crash', node: 'n1', isAtStart: false, rows: rows.reverse() }])
  expect(lines.map((line) => line.match(/n1 (dies|is still down|starts)/)?.[1])).toEqual([
    'dies',
    'is still down',
    'starts',
    'dies',
  ])
})
