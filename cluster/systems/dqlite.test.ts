/** The client and the definition of dqlite, against a server that sends prepared responses. */
import { Duplex } from 'node:stream'
import { expect, test } from 'vitest'
import { isSurelyFailed } from '../definitions/clients/client-connection.ts'
import type { DefinedNode } from '../definitions/definition.ts'
import { dqliteSystem } from './dqlite.ts'
import { DqliteClient } from './dqlite-client.ts'

const { members, operations } = dqliteSystem.definition

/** A number below 65,536, or a string of up to seven characters, as one word in hexadecimal. */
function word(field: number | string): string {
  const bytes = typeof field === 'number' ? Buffer.of(field & 0xff, field >> 8) : Buffer.from(field)
  return bytes.toString('hex').padEnd(16, '0')
}

function message(type: number, ...words: readonly string[]): string {
  return Buffer.of(words.length, 0, 0, 0, type, 0, 0, 0).toString('hex') + words.join('')
}

const failure = (status: number) => message(0, word(status), word('no'))
const [busy, notLeader, leadershipLost] = [failure(5), failure(10250), failure(10506)]
const [opened, executed] = [message(4, word(0)), message(6, word(0), word(1))]
const rows = (end: 'ee' | 'ff', ...values: string[]) =>
  message(7, word(1), word('value'), ...values.flatMap((value) => [word(3), word(value)]), end.repeat(8))
const servers = (...roles: number[]) =>
  message(3, word(roles.length), ...roles.flatMap((role, at) => [word(at + 1), word(`n${at + 1}`), word(role)]))

/** The server sends the responses byte by byte, and then closes the connection. */
function served(...responses: readonly string[]): { client: DqliteClient; sent: string[] } {
  const sent: string[] = []
  const bytes = [...Buffer.from(responses.join(''), 'hex')]
  const socket = new Duplex({
    read: () => void socket.push(bytes.length > 0 ? Buffer.from(bytes.splice(0, 1)) : null),
    write(chunk: Buffer, _encoding, done) {
      sent.push(chunk.toString('hex'))
      done()
    },
    readableHighWaterMark: 1,
  })
  return { client: new DqliteClient(socket), sent }
}

test('a client sends the version of the protocol, and pads strings to whole words', async () => {
  const { client, sent } = served(message(8, word(0)), message(8, word(0)))
  await client.add(258, 'host:12')
  await client.add(2, 'host:123')
  expect(sent).toEqual([
    '0100000000000000',
    '020000000c000000' + '0201000000000000' + '686f73743a313200',
    '030000000c000000' + '0200000000000000' + '686f73743a313233' + '0000000000000000',
  ])
})

test('a query returns the rows of all batches', async () => {
  expect(await served(opened, rows('ee', 'a', ''), rows('ff', 'c')).client.query('')).toEqual(['a', '', 'c'])
})

test.each([
  ['another type', executed, 'unexpected type 6'],
  ['two columns', message(7, word(2)), 'expected one column'],
  ['a number', message(7, word(1), word('value'), word(1), word(7)), 'expected only text'],
  ['a string without an end', message(7, word(1), '61'.repeat(8)), 'has no end'],
  ['half a message', rows('ff', 'a').slice(0, 40), 'connection closed'],
])('a query refuses a response with %s', async (_title, response, error) => {
  await expect(served(opened, response).client.query('')).rejects.toThrow(error)
})

test.each([
  ['a lock that is released', [busy, busy, executed, executed, executed], 'ok'],
  ['a follower', [notLeader], 'fail'],
  ['a closed database', [failure(12)], 'fail, new client'],
  ['an error within the transaction', [executed, notLeader], 'fail, new client'],
  ['a closed connection before the commit', [executed], 'fail, new client'],
  ['a closed connection at the commit', [executed, executed], 'info'],
  ['an error of the commit', [executed, executed, notLeader], 'info'],
])('the reply to a write after %s', async (_title, responses, expected) => {
  const write = async () => operations.write?.(served(opened, ...responses).client, 'k', 1)
  const reply = await write().then(
    () => 'ok',
    (error) => (isSurelyFailed(error) ? `fail${error.isClientBroken ? ', new client' : ''}` : 'info'),
  )
  expect(reply).toBe(expected)
})

/** These requests do not look at their node. */
const node = {} as DefinedNode

test.each([
  ['a follower', notLeader, true],
  ['a leader with another change', busy, true],
  ['a deposed leader', leadershipLost, false],
])('whether a removal has surely failed at %s', async (_title, response, isSure) => {
  await expect(members?.remove(served(response).client, '2', node)).rejects.toSatisfy(
    (error) => isSurelyFailed(error) === isSure,
  )
})

test('members are listed only if a later write has committed them', async () => {
  const list = (...responses: string[]) => members?.list(served(servers(0, 2), opened, ...responses).client, node)
  expect(await list(executed, executed, servers(0, 2))).toEqual([
    { id: 1, node: 'n1', isLearner: false },
    { id: 2, node: 'n2', isLearner: true },
  ])
  await expect(list(executed, leadershipLost)).rejects.toThrow('status 10506')
  await expect(list(executed, executed, servers(0))).rejects.toThrow('changed meanwhile')
})
