/** What cannot be read is refused, and the advice of the message does not lead to a wrong verdict. */
import { expect, test } from 'vitest'
import { readArguments } from '../cli/arguments.ts'
import { fieldsIn, marksOf } from './recorded/records.fixture.ts'
import { completedVerdictOf, verdictOf } from './verdict.fixture.ts'

/** A write that did not take effect, as this field says, between a write and a read that are fine. */
const withField = (name: string, done: unknown, notDone: unknown) =>
  [
    { op: 'put', key: 'x', value: 1, start: 1, end: 2, [name]: done },
    { op: 'put', key: 'x', value: 2, start: 3, end: 4, [name]: notDone },
    { op: 'get', key: 'x', value: 1, start: 5, end: 6, [name]: done },
  ]
    .map((each) => JSON.stringify(each))
    .join('\n')

const transfer = (response: string) => `[0 :invoke :transfer {:from 0 :to 1 :amount 2}] [0 :ok :transfer ${response}]`

function refusalOf(text: string): string {
  try {
    return expect.fail(`the history is ${completedVerdictOf(text)}`)
  } catch (error) {
    expect(error).toMatchObject({ name: expect.stringMatching(/^(?:Format|History)Error$/) })
    return String(error)
  }
}

test('a list in the place of a flag is refused with its line, also if the file needs a mapping', () => {
  const rows = [
    { op: 'upsert', ids: [41], invoke_ns: 100, ok_ns: 200, status: 'ok' },
    { op: 'search', probe: [41], found: [41], invoke_ns: 300, ok_ns: 400, status: 'ok' },
  ]
  expect(() => verdictOf(rows.map((each) => JSON.stringify(each)).join('\n'))).toThrow(
    /line 2.*found should be .*--reader/,
  )
})

test.each([
  [
    'completions only',
    '[0 :ok :txn [[:r :x 1]]] [1 :info :txn [[:w :x 1]]] [1 :ok :txn [[:r :y nil]]]',
    '--isolation serializable',
  ],
  ['fencing tokens', '[0 :invoke :acquire nil] [0 :ok :acquire 18]', '--model fenced-lock'],
  [
    'completions of a bank',
    '[0 :ok :read {0 5, 1 5}] [0 :ok :transfer {:from 0 :to 1 :amount 1}]',
    '--model bank-total',
  ],
])('a valid history with %s is valid after the advice', (_, text, advice) => {
  expect(refusalOf(text)).toContain(advice)
  const parsed = readArguments(['file', ...advice.split(' ')])
  expect(typeof parsed === 'object' && verdictOf(text, { ...parsed.reading, ...parsed.checking })).toBe('valid')
})

// biome-ignore format: One history on each line is easier to compare.
test.each([
  ['words in a field with an unknown name', withField('state', 'committed', 'aborted'), 'field:state', 'field:state=status'],
  ['a flag with an unknown name', withField('acked', true, false), 'field:acked', 'field:acked=done'],
  ['errors in a field with an unknown name', withField('reason', null, 'no quorum'), 'field:reason', 'field:reason=error'],
  ['equal responses of a counter', '[0 :invoke :add 1] [0 :ok :add 1] '.repeat(2), 'result:add', 'result:add=done'],
  ['an unknown status', withField('status', 'ok', 'busy'), 'status:put:busy', 'status:busy=fail'],
  ['a code that is no HTTP status', withField('code', 20, 40), 'status:put:20', 'status:20=ok,status:40=fail'],
  ['an unknown word among outcomes', withField('state', 'ok', 'conflict'), 'field:state', 'field:state=status'],
  ['a mistyped event', '{"process":0,"type":"invoke","f":"read"}{"process":0,"type":"okk"}', 'status:okk', 'status:okk=ok'],
  ['a number in two formats', 'op,value,start,end\nwrite,"1,000",1,2\nread,1000,3,4', 'cell:spellings', 'cell:spellings=same'],
])('a valid history with %s gets a draft, and is valid once that is completed', (_, text, mark, stated) => {
  expect(marksOf(text)).toContain(mark)
  expect(completedVerdictOf(text, fieldsIn(stated))).toBe('valid')
})

test('a version beside a request is marked', () => {
  expect(marksOf(withField('version', 1, 2))).toEqual(['field:version'])
})

test.each(['txn_id', 'xid'])('the parts of a transaction that share a %s are refused', (name) => {
  const text = withField(name, 1, 2)
  expect(marksOf(text)).toEqual([`field:${name}`])
  expect(() => completedVerdictOf(text)).toThrow('write each transaction as one operation')
})

test.each([
  ['a time of day', '{"op":"put","value":1,"start":"10:00:01","end":"10:00:02"}', 'is not a time'],
  ['a date in month 13', '{"op":"put","value":1,"start":"2024-13-01 10:00:01","end":1}', 'is not a time'],
  [
    'a list that Clojure has shortened',
    '[0 :invoke :txn [[:r 1 nil]]] [0 :ok :txn [[:r 1 [1 ...]]]]',
    '*print-length*',
  ],
  [
    'a list as a joined string',
    '[0 :ok :txn [[:append 1 1] [:append 1 2]]] [0 :ok :txn [[:r 1 "1,2"]]]',
    'record the list of its items',
  ],
  [
    'a committed transaction without the response that others have',
    '{"start":1,"end":2,"input":[["w","x",1]],"output":[["w","x",1]]}{"start":3,"end":4,"input":[["r","x",null]]}',
    'txn needs a list of reads',
  ],
  [
    'a table with merged keys',
    'op,key,value,start,end\nwrite,a,1,1,2\nread,,1,3,4',
    'line 3, column 1: this row has no key',
  ],
  ['completions of a register', '[0 :ok :write 1] [1 :ok :read nil]', 'has only completions'],
  ['reads of a map', '[0 :invoke :read nil] [0 :ok :read {0 5, 1 5}]', 'choose its model with --model'],
  [
    'a transaction that may have written anything',
    '[0 :invoke :txn [[:w :x nil]]] [0 :ok :txn [[:w :x 1]]] [0 :invoke :txn [[:w :x nil]]]',
    'may have committed, but its writes are unknown',
  ],
  ['two values for one write', '[0 :invoke :txn [[:w :x 1]]] [0 :ok :txn [[:w :x 2]]]', 'repeats the value 1 for :x'],
  ['a transfer that reports an error', transfer('{:error :no-funds}'), 'a response that repeats it'],
  ['a transfer with the balances of another account', transfer('{:from [2 6 4]}'), 'a response that repeats it'],
  ['a transfer of another amount', transfer('{:from 0 :to 1 :amount 3}'), 'a response that repeats it'],
  ['a negative decrement', '[0 :invoke :decrement -1] [0 :ok :decrement -1]', 'may add or subtract'],
  ['an amount that sums would round', '[0 :invoke :add 0.12345678]', 'at most 6 decimals'],
])('%s is refused without an offer to skip a field', (_, text, message) => {
  expect(refusalOf(text)).toContain(message)
  expect(refusalOf(text)).not.toMatch(/--ignore-field|=unused if|=key if/)
})

test('the unknown field of a transaction is marked', () => {
  expect(marksOf('{"start":1,"end":2,"shard":7,"value":[["w","x",1]]}')).toEqual(['field:shard'])
})

test.each([':write 8', ':read 7'])('an excerpt that begins with the response %s lacks an invocation', (response) => {
  expect(refusalOf(`[3 :ok ${response}] [7 :invoke :read nil] [7 :ok :read 7]`)).toMatch(
    /the invocation of this \w+ is missing/,
  )
})
