import { expect, test } from 'vitest'
import { readArguments } from '../../../cli/arguments.ts'
import { checkHistory } from '../../../cli/check-history.ts'
import { reportLines } from '../../../cli/report.ts'
import { readHistory } from '../../guess.ts'
import { writers } from '../../write.ts'

/** The process, the function, the values of the invocation and the completion, its type, and further fields. */
type Row = readonly [process: number, f: string, value: string, result?: string, type?: string, fields?: string]

/** Each operation takes a second. */
function edn(rows: readonly Row[]): string {
  const lines = rows.flatMap(([process, f, value, result = value, type = 'ok', fields = '']) =>
    [`:type :invoke, :value ${value}`, `:type :${type}, :value ${result}`].map(
      (part) => `:process ${process}, :f :${f}, ${part} ${fields}`,
    ),
  )
  return lines.map((line, index) => `{:index ${index}, :time ${index * 5e8}, ${line}}\n`).join('')
}

function text(rows: readonly Row[]): string {
  const lines = rows.map(
    ([process, f, value, result = value, type = 'ok']) =>
      `${process}\t:invoke\t:${f}\t${value}\n${process}\t:${type}\t:${f}\t${result}\n`,
  )
  return lines.join('')
}

const send = (value: number, offset: number, key = '7'): Row => [
  0,
  'send',
  `[[:send ${key} ${value}]]`,
  `[[:send ${key} [${offset} ${value}]]]`,
]
const poll = (process: number, result: string, type = 'ok'): Row => [
  process,
  'poll',
  '[[:poll]]',
  `[[:poll ${result}]]`,
  type,
  ':poll-ms 1000',
]
const assign = (process: number, keys = '[7]'): Row => [
  process,
  'assign',
  keys,
  keys,
  'ok',
  ':unseen {7 {:polled -1, :sent 4}}',
]
const rewind = (process: number, keys = '(7)'): Row => [process, 'assign', keys, keys, 'ok', ':seek-to-beginning? true']
const crash = (process: number): Row => [process, 'crash', 'nil', 'nil', 'info']
const debug: Row = [9, 'debug-topic-partitions', '(7)', '{:node "n1", :partitions {7 {:leader 1}}}', 'ok', ':took 3']

const sends = [send(1, 0), send(2, 1), send(3, 4)]
const [a, b, c] = ['[0 1]', '[1 2]', '[4 3]']
const ending = (pairs = `${a} ${b} ${c}`) => [crash(8), debug, rewind(9), poll(9, `{7 [${pairs}]}`)]

// biome-ignore format: a table
test.each<[string, string, Row[]]>([
  ['valid', 'polls continue where they ended', [...sends, assign(1), poll(1, `{7 [${a}]}`), poll(1, '{}'), poll(1, `{7 [${b} ${c}]}`), ...ending()]],
  ['valid', 'a new assignment starts at a committed offset', [...sends, assign(1), poll(1, `{7 [${c}]}`), ...ending()]],
  ['valid', 'a key is assigned again after another one', [...sends, assign(1), poll(1, `{7 [${a}]}`), assign(1, '[8]'), assign(1), poll(1, `{7 [${c}]}`), ...ending()]],
  ['valid', 'a consumer rewinds', [...sends, assign(9), poll(9, `{7 [${c}]}`), ...ending()]],
  ['valid', 'a consumer crashes', [...sends, assign(1), poll(1, `{7 [${c}]}`), crash(1), assign(1), poll(1, `{7 [${b}]}`), ...ending()]],
  ['valid', 'a failed poll has advanced its consumer', [...sends, assign(1), poll(1, `{7 [${a}]}`), [1, 'poll', '[[:poll]]', '[[:poll]]', 'fail'], poll(1, `{7 [${c}]}`), ...ending()]],
  ['valid', 'a consumer repeats a failed poll', [...sends, rewind(1), poll(1, `{7 [${a}]}`, 'fail'), poll(1, `{7 [${a} ${b}]}`), ...ending()]],
  ['valid', 'a consumer continues after a failed poll', [...sends, rewind(1), poll(1, `{7 [${a}]}`, 'fail'), poll(1, `{7 [${b}]}`), ...ending()]],
  ['skipped entry', 'a consumer jumps after a failed poll', [...sends, rewind(1), poll(1, `{7 [${a}]}`, 'fail'), poll(1, '{}'), poll(1, `{7 [${c}]}`), ...ending()]],
  ['reordered entries', 'a consumer goes back after a failed poll', [...sends, assign(1), poll(1, `{7 [${a}]}`), poll(1, `{7 [${b}]}`, 'fail'), poll(1, `{7 [${a}]}`), ...ending()]],
  ['reordered entries', 'a consumer goes back after a failed poll without a result', [...sends, assign(1), poll(1, `{7 [${a}]}`), poll(1, 'nil', 'fail'), poll(1, `{7 [${a}]}`), ...ending()]],
  ['reordered writes', 'the offsets of a producer go back', [send(2, 1), send(1, 0), ...ending(`${a} ${b}`)]],
  ['valid', 'a send that timed out appears', [[2, 'send', '[[:send 7 1]]', '[[:send 7 1]]', 'info', ':error :net-timeout'], ...ending(a)]],
  ['valid', 'keys are strings, as in Maelstrom', [send(1, 0, '"7"'), rewind(1, '["7"]'), poll(1, `{"7" [${a}]}`)]],
  ['skipped entry', 'a consumer jumps between polls', [...sends, assign(1), poll(1, `{7 [${a}]}`), assign(1, '[7 8]'), poll(1, `{7 [${c}]}`), ...ending()]],
  ['skipped entry', 'a poll that failed afterwards has a hole', [...sends, assign(1), poll(1, `{7 [${a} ${c}]}`, 'info'), ...ending()]],
  ['reordered entries', 'a consumer goes back', [...sends, assign(1), poll(1, `{7 [${a} ${b}]}`), poll(1, `{7 [${b}]}`), ...ending()]],
  ['lost write', 'the final polls lack the first message', [...sends, ...ending(`${b} ${c}`)]],
  ['aborted read', 'a failed send appears', [[2, 'send', '[[:send 7 1]]', '[[:send 7 1]]', 'fail'], ...ending(a)]],
  ['unseen tail', 'the final polls wait in vain', [...sends, ...ending(a), ...Array.from({ length: 7 }, () => poll(9, '{}'))]],
  ['valid', 'one consumer is stuck after another has read everything', [...sends, rewind(1), poll(1, `{7 [${a}]}`), ...ending(), ...Array.from({ length: 7 }, () => poll(1, '{}'))]],
  ['unseen tail', 'one consumer waits in vain while another fails', [...sends, rewind(1), ...ending(a), ...Array.from({ length: 4 }, () => [poll(9, '{}'), poll(1, 'nil', 'fail')]).flat()]],
  ['valid', 'a poll shows the offset that an acknowledgement lacks', [[0, 'send', '[[:send 7 1]]', '[[:send 7 [nil 1]]]'], [0, 'send', '[[:send 7 2]]'], ...ending(`${a} ${b}`)]],
  ['reordered writes', 'such an offset goes back', [send(2, 1), [0, 'send', '[[:send 7 1]]'], ...ending(`${a} ${b}`)]],
  ['valid', 'a consumer receives a key whose assignment was not recorded', [...sends, assign(1, '[8]'), poll(1, `{7 [${b}]}`), ...ending()]],
  ['unknown', 'there are no final polls', [...sends, assign(1), poll(1, `{7 [${a}]}`)]],
])('a history of Kafka is judged as %s if %s', (expected, _, rows) => {
  const history = readHistory(edn(rows))
  for (const each of [history, readHistory(writers.faultline(history))]) {
    const { model, verdict, cause } = checkHistory(each)
    expect([model, cause?.kind ?? verdict]).toEqual(['log', expected])
  }
})

// biome-ignore format: a table
test.each<[Row, string]>([
  [[1, 'txn', '[[:send 7 5] [:poll]]'], 'Kafka transactions are not supported'],
  [[1, 'send', '[[:send 7 5] [:send 8 6]]'], 'Kafka transactions are not supported'],
  [[1, 'poll', '[[:poll] [:poll]]'], 'Kafka transactions are not supported'],
  [[1, 'subscribe', '[7]'], 'consumer groups are not supported'],
  [[1, 'poll', '[[:poll]]', '[[:poll {}]]', 'ok', ':rebalance-log [{:keys [7]}]'], 'consumer groups are not supported'],
  [[1, 'seek', '[7]'], 'but not "seek"'],
  [[1, 'send', '[[:send 7 5]]', '[[:send 7 [nil 5]]]'], 'should have its offset'],
  [[1, 'send', '[[:send 7 1]]'], 'sent several times'],
  [[1, 'send', '[[:send 7 5]]', '[[:send 7 [9 6]]]'], 'another key or value'],
  [[1, 'send', '[[:send 7 5]]', '[[:send 7 [0.5 5]]]'], 'send needs a position'],
  [[1, 'send', '[[:poll]]'], 'should be [[:send key value]]'],
  [[1, 'assign', '7'], 'a list of keys'],
  [[1, 'assign', '[7]', '[7]', 'ok', ':seek-to-end? true'], 'seek-to-end?'],
  [poll(1, '[1]'), 'a poll should return'],
  [poll(1, '{7 [[nil 1]]}'), 'poll needs entries of a position'],
])('a history of Kafka with %j is refused', (row, message) => {
  expect(() => checkHistory(readHistory(edn([...sends, row])))).toThrow(message)
})

test('a text of events does not record rewinds, so each assignment may be one', () => {
  const rows: Row[] = [...sends, assign(1), poll(1, `{7 [${c}]}`), assign(1), poll(1, `{7 [${a} ${b} ${c}]}`)]
  expect(checkHistory(readHistory(text(rows))).verdict).toBe('valid')
  expect(checkHistory(readHistory(edn(rows))).cause?.kind).toBe('reordered entries')
})

// biome-ignore format: a table
test.each<[string, string, Row[]]>([
  ['lost write', 'no poll returned it', []],
  ['valid', 'another consumer has polled it, and may have committed it', [assign(1), poll(1, `{7 [${a}]}`)]],
  ['unknown', 'a poll without a result may have committed it', [assign(1), poll(1, 'nil', 'info')]],
])('a text of events whose final polls lack the first entry is judged as %s if %s', (expected, _, rows) => {
  const { verdict, cause } = checkHistory(readHistory(text([...sends, ...rows, crash(8), assign(9), poll(9, `{7 [${b} ${c}]}`)])))
  expect(cause?.kind ?? verdict).toBe(expected)
})

test('a successful poll without a result is not taken for an empty one, and a note says so', () => {
  const bare: Row = [9, 'poll', '[[:poll]]']
  const waited = readHistory(edn([...sends, ...ending(a), ...Array.from({ length: 7 }, () => bare)]))
  expect(checkHistory(waited).verdict).toBe('unknown')
  expect(waited.notes).toContainEqual(expect.stringMatching(/^7 successful polls without a result.*history\.txt/))
  const advanced = edn([...sends, ...ending(a), bare, poll(9, `{7 [${c}]}`), ...ending()])
  expect(checkHistory(readHistory(advanced)).verdict).toBe('valid')
})

test('--key checks one key of polls that cover several', () => {
  const history = readHistory(edn([...sends, send(1, 0, '8'), rewind(1, '[7 8]'), poll(1, `{7 [${c}], 8 [${a}]}`)]))
  expect(['7', '8'].map((key) => checkHistory(history, { key }).verdict)).toEqual(['illegal', 'valid'])
})

test('the report and the page show each kind of anomaly with its operations, and no order', () => {
  const textsOf = (rows: readonly Row[]) => {
    const checked = checkHistory(readHistory(edn(rows), undefined, { keepsLines: true }))
    expect(checked.page('h').replace(/<style>.*<\/style>/s, '')).not.toMatch(
      /lineariz|\border\b|single copy|configuration/,
    )
    return reportLines({ file: 'h', checked: { ...checked, checkMs: 1, format: 'jepsen' } }, false).join('\n')
  }
  expect(textsOf([...sends, ...ending(`${c} ${a}`)])).toMatchInlineSnapshot(`
    "h: illegal as log (jepsen; 4 operations, 1 ms)
      note: 1 debugging operation left out
      note: the start of polls was taken from 2 operations (assign, crash)
      lost write: c0 got the acknowledgement of the value 2 at position 1 of key 7 at 1.500 s. c9's poll from position 0 returned positions 0 and 4 without it at 6.500 s. No final read returned it. Of 3 entries, 1 is lost and 1 is reordered.
        event 2, c0: send 7 2 -> position 1
        event 12, c9: poll 7 from 0 -> [4,3] [0,1]
        in the file: lines 3, 4, 13, 14
      reordered entries: c9's poll of key 7 from position 0 returned position 0 after position 4 at 6.500 s.
        event 12, c9: poll 7 from 0 -> [4,3] [0,1]
        in the file: lines 13, 14"
  `)
  expect(textsOf([...sends, ...ending()])).toMatchInlineSnapshot(`
    "h: valid as log (jepsen; 4 operations, 1 ms)
      note: 1 debugging operation left out
      note: the start of polls was taken from 2 operations (assign, crash)
      note: the polls returned 3 of 3 entries in 1 key, and the final polls 3"
  `)
  expect(textsOf(sends)).toMatchInlineSnapshot(`
    "h: unknown as log (jepsen; 3 operations, 1 ms)
      Undecided: no poll returned an entry, so the history proves nothing."
  `)
})

test('the options of the command line set the rules of a log, and are refused for other models', () => {
  const checked = (text: string, ...words: string[]) => {
    const parsed = readArguments(['h', ...words])
    const { cause, verdict } = checkHistory(readHistory(text), typeof parsed === 'string' ? {} : parsed.checking)
    return cause?.kind ?? verdict
  }
  const late = edn([send(2, 1), [1, 'send', '[[:send 7 1]]', `[[:send 7 ${a}]]`], ...ending(`${a} ${b}`)])
  expect([checked(late), checked(late, '--real-time-order')]).toEqual(['valid', 'order against real time'])
  const twice = edn([send(1, 0), ...ending(`${a} [1 1]`)])
  expect([checked(twice), checked(twice, '--allow-duplicates')]).toEqual(['duplicate entry', 'valid'])
  const waited = edn([...sends, ...ending(a), poll(9, '{}'), poll(9, '{}')])
  expect([checked(waited), checked(waited, '--unseen-after', '1')]).toEqual(['unknown', 'unseen tail'])
  expect(() => checked(edn([[0, 'write', '1']]), '--allow-duplicates')).toThrow('cas-register is not a log')
})
