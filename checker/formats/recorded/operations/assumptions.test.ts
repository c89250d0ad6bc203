/** A verdict that rests on an assumption about the file has a note that names it. */
import { expect, test } from 'vitest'
import { checkHistory } from '../../../cli/check-history.ts'
import { completedVerdictOf, readCompleted } from '../../verdict.fixture.ts'
import { marksOf } from '../records.fixture.ts'

const lines = (...records: readonly object[]) => records.map((each) => JSON.stringify(each)).join('\n')
const txn = (client: number | string, start: number, end: number, more = {}) => ({
  client,
  start,
  end,
  value: [['w', 'x', start]],
  ...more,
})
const read = (balances: string) => `[0 :invoke :read nil] [0 :ok :read ${balances}] `
const transfer = (from: number, to: number) =>
  ['invoke', 'ok'].map((type) => `[0 :${type} :transfer {:from ${from} :to ${to} :amount 5}] `).join('')
const statuses = (last: string) => `op,value,start,end,status\nwrite,1,1,2,ok\nwrite,2,3,4,${last}`
const interactive = '[0 :invoke :txn [[:w 1 nil]]] [0 :ok :txn [[:w 1 1]]] '

test.each([
  ['2 transactions began and ended', lines(txn(1, 5, 5), txn(1, 5, 5)), lines(txn(1, 0, 5), txn(1, 5, 5))],
  ['0 is bob, 1 is al', lines(txn('bob', 0, 1), txn('al', 2, 3)), lines(txn('c7', 0, 1), txn('c3', 2, 3))],
  ['fewer than two reads', transfer(0, 1) + read('[5 5]'), transfer(0, 1) + read('[5 5]').repeat(2)],
  ['no read shows the account 2', transfer(1, 2) + read('[5 5]').repeat(2), transfer(0, 1) + read('[5 5]').repeat(2)],
  [
    'failed transactions do not say what they wrote',
    `${interactive}[0 :invoke :txn [[:w 1 nil]]] [0 :fail :txn nil]`,
    `${interactive}[0 :invoke :txn [[:w 1 nil]]] [0 :fail :txn [[:w 1 2]]]`,
  ],
])('the note "%s" appears only where it applies', (note, applies, other) => {
  expect(readCompleted(applies).notes.join()).toContain(note)
  expect(readCompleted(other).notes).toHaveLength(readCompleted(applies).notes.length - 1)
})

test('a session beside a client is marked', () => {
  expect(marksOf(lines(txn(1, 0, 1, { session: 4 })))).toEqual(['field:session'])
})

test('an empty status is marked', () => {
  expect(marksOf(`${statuses('')}\nread,1,5,6,ok`)).toEqual(['status:write:none'])
  expect(readCompleted(`${statuses('')}\nread,2,5,6,ok`).notes).toEqual([])
})

test('the accounts of a read may be keywords', () => {
  expect(completedVerdictOf(read('{:0 10, :1 0}') + transfer(0, 1) + read('{:0 5, :1 5}'))).toBe('valid')
  expect(completedVerdictOf(read('{:0 10, :1 0}') + transfer(0, 1) + read('{:0 10, :1 0}'))).toBe('illegal')
})

test('a read of nil in a bank can match anything', () => {
  const text = read('[10 0]') + transfer(0, 1) + read('nil')
  expect([completedVerdictOf(text), completedVerdictOf(text, { nilReadsMatchAnything: true })]).toEqual([
    'illegal',
    'valid',
  ])
})

test('an add may return ok', () => {
  const table = (sum: number) => `op,value,result,start,end\nadd,2,OK,1,2\nread,,${sum},3,4`
  expect([completedVerdictOf(table(2)), completedVerdictOf(table(0))]).toEqual(['valid', 'illegal'])
})

test('the times of completions order a session', () => {
  const text = (time: number) =>
    lines({ client: 1, time, value: [['r', 'x', 1]] }, { client: 1, time: 5, value: [['w', 'x', 1]] })
  const isolation = 'strong-session-serializable'
  expect([completedVerdictOf(text(9), { isolation }), completedVerdictOf(text(1), { isolation })]).toEqual([
    'valid',
    'illegal',
  ])
})

test('an explanation of completions invents no times', () => {
  const history = readCompleted('[0 :ok :read [5 5]] [0 :ok :transfer {:from 0 :to 1 :amount 1}] [1 :ok :read [4 5]]')
  expect(checkHistory(history, { model: 'bank-total' }).cause?.text).toContain(
    'c1 read a total of 9 at event 2, but c0 read a total of 10 at event 0',
  )
})

test.each(['+02', '+0200', ' +02:00'])('a date may have the zone %s, or say UTC', (zone) => {
  const table = (hour: number) =>
    `op,value,start,end\nwrite,1,2024-03-01 10:00:00 UTC,2024-03-01 10:00:01.5 UTC\n` +
    `read,,2024-03-01 ${hour}:00:02${zone},2024-03-01 ${hour}:00:03${zone}`
  expect([completedVerdictOf(table(11)), completedVerdictOf(table(12))]).toEqual(['valid', 'illegal'])
})

test('if dirty reads leave a history undecided, the advice is not a larger budget', () => {
  const history = readCompleted('[0 :fail :txn [[:append 1 1]]] [0 :ok :txn [[:append 1 1] [:r 1 [1 1]]]]')
  expect(checkHistory(history, { isolation: 'read-uncommitted' }).advice).toEqual([
    'Undecided: dirty reads of the key 1 do not show the order of its changes. To get a verdict: append each item ' +
      'only once, and do not write the key; or check a stronger level.',
  ])
})
