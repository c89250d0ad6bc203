/** Which errors of the built-in clients count as `fail`. All others leave an operation indeterminate. */
import { MongoNetworkError, MongoServerError, MongoWriteConcernError } from 'mongodb'
import { expect, test } from 'vitest'
import { isSurelyFailed } from '../definitions/clients/client-connection.ts'
import { operationsByWorkload } from '../runtimes/maelstrom/operations.ts'
import type { MaelstromClient } from '../runtimes/maelstrom/router.ts'
import { classify } from './mongodb.ts'
import { rollbackStates, transact } from './sql.ts'

const replyTo = (operation: Promise<unknown>): Promise<string> =>
  operation.then(
    () => 'ok',
    (error: unknown) => (isSurelyFailed(error) ? 'fail' : 'info'),
  )

test.each([
  ['commit', { code: '40001' }, 'fail'],
  ['commit', { code: '40P01' }, 'fail'],
  ['commit', { code: 'ER_LOCK_DEADLOCK', sqlState: '40001' }, 'fail'],
  ['commit', { code: '40003' }, 'info'],
  ['commit', { code: 'ER_ERROR_DURING_COMMIT', sqlState: 'HY000' }, 'info'],
  ['commit', { code: '57P01' }, 'info'],
  ['commit', { code: 'ECONNRESET' }, 'info'],
  ['append', { code: '40003' }, 'fail'],
])('SQL: an error of %s with %j is %s', async (statement, fields, type) => {
  const query = async (text: string) => {
    if (text === statement) throw Object.assign(new Error('error'), fields)
    return []
  }
  const sql = {
    begin: ['begin'],
    read: 'read',
    append: 'append',
    balances: '',
    credit: '',
    rolledBack: rollbackStates,
    query,
  }
  expect(await replyTo(transact(sql, [['append', 'x', 1]]))).toBe(type)
})

test.each([
  ['begin', ['rollback'], true],
  ['append', ['rollback'], true],
  ['append', [], false],
])('SQL: an error of %s is reported as a failure, if %j fails too', async (first, others, isClientBroken) => {
  const sent: string[] = []
  const query = async (text: string) => {
    sent.push(text)
    if ([first, ...others].includes(text)) throw new Error(`error of ${text}`)
    return []
  }
  const sql = { begin: ['begin'], read: '', append: 'append', balances: '', credit: '', rolledBack: [], query }
  const failure = { isSurelyFailed: true, message: `error of ${first}`, isClientBroken }
  await expect(transact(sql, [['append', 'x', 1]])).rejects.toMatchObject(failure)
  expect(sent.slice(-2)).toEqual([first, 'rollback'])
})

test.each([
  ['NotWritablePrimary', new MongoServerError({ code: 10107 }), 'fail'],
  ['InterruptedDueToReplStateChange', new MongoServerError({ code: 11602 }), 'info'],
  ['a write concern', new MongoWriteConcernError({ ok: 1, writeConcernError: { code: 10107, errmsg: '' } }), 'info'],
  ['a closed connection', new MongoNetworkError('closed'), 'info'],
])('MongoDB: the error of %s', async (_name, error, type) => {
  expect(await replyTo(Promise.reject(error).catch(classify))).toBe(type)
})

test.each([
  ...[1, 10, 11, 12, 14, 20, 21, 22, 30].map((code) => [code, 'fail'] as const),
  ...[0, 13, 1000, '11', undefined].map((code) => [code, 'info'] as const),
])('Maelstrom: the error code %j is %s', async (code, type) => {
  const client = { request: async () => ({ type: 'error', code }) } as unknown as MaelstromClient
  expect(await replyTo(Promise.resolve(operationsByWorkload.register?.().write?.(client, 'k1', 1)))).toBe(type)
})
