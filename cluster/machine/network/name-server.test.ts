import { expect, test } from 'vitest'
import { respond } from './name-server.ts'

const addresses = new Map([['n2', '127.1.0.2']])
const hex = (text: string): Buffer => Buffer.from(text.replaceAll(' ', ''), 'hex')
/** The header of a query with one question and one additional record. */
const header = 'abcd 0100 0001 0000 0000 0001'
const extension = '00 0029 1000 00000000 0000'

test.each([
  [
    'the address of N2',
    '024e32 00 0001 0001',
    '8580 0001 0001',
    '024e32 00 0001 0001 00000000 0004 7f010002',
    undefined,
  ],
  ['the IPv6 address of n2', '026e32 00 001c 0001', '8580 0001 0000', '', undefined],
  ['the address of a.b', '0161 0162 00 0001 0001', '8583 0001 0000', '', 'a.b'],
  ['the TXT records of a.b', '0161 0162 00 0010 0001', '8583 0001 0000', '', undefined],
  ['the address of a control character', '011b 00 0001 0001', '8583 0001 0000', '', undefined],
])('a query for %s', (_title, question, counts, answer, unknown) => {
  const response = hex(`abcd ${counts} 0000 0000 ${question} ${answer}`)
  expect(respond(hex(`${header} ${question} ${extension}`), addresses)).toEqual({ response, unknown })
})

test('an incomplete query gets no response', () => {
  const query = hex(`${header} 026e32 00 0001 0001`)
  for (let length = 0; length < query.length; length++)
    expect(respond(query.subarray(0, length), addresses)).toBeUndefined()
})
