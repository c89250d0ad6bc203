import { expect, test } from 'vitest'
import { ClientConnection } from '../../cluster/definitions/clients/client-connection.ts'
import type { DefinedNode, SystemDefinition } from '../../cluster/definitions/definition.ts'
import type { Reply, TxnPart } from '../../cluster/interfaces/operation.ts'
import { realClock } from '../../cluster/machine/processes/clock.ts'
import type { Workload } from '../definition/workload.ts'
import { workloads } from '../index.ts'

function connectionTo(
  workload: Workload,
  operations: SystemDefinition['operations'],
  onMistake: (what: string) => void = expect.fail,
) {
  const definition = { ports: {}, start: () => [], connect: () => ({}), operations }
  return new ClientConnection({
    definition,
    workload,
    node: { all: [] as readonly DefinedNode[] } as DefinedNode,
    clock: realClock(),
    onMistake,
  })
}

test('in the workload append, an empty string is an absent key', async () => {
  const connection = connectionTo(workloads.append, { read: () => '' })
  const reply = await new Promise((resolve) => connection.call({ f: 'read', key: 'a' }, 60_000, resolve))
  expect(reply).toEqual({ type: 'ok', output: { value: null } })
})

/** Sends a read of x, an append to x and a read of y to a client that returns this JSON. */
async function transact(response: string) {
  const mistakes: string[] = []
  const connection = connectionTo(workloads.transactions, { txn: () => JSON.parse(response) }, (what) =>
    mistakes.push(what),
  )
  const value: readonly TxnPart[] = JSON.parse('[["r","x",null],["append","x",3],["r","y",null]]')
  const reply = await new Promise<Reply>((resolve) => connection.call({ f: 'txn', key: 's', value }, 60_000, resolve))
  return { reply, mistakes }
}

test('the reads of a transaction are matched by their keys', async () => {
  expect(await transact('[["r","y",[2]],["r","x",[1]],["append","x",3]]')).toEqual({
    reply: { type: 'ok', output: { value: JSON.parse('[["r","x",[1]],["append","x",3],["r","y",[2]]]') } },
    mistakes: [],
  })
})

test.each([
  ['another key', '[["r","x",[]],["append","x",3],["r","z",[]]]'],
  ['another item', '[["r","x",[]],["append","x",4],["r","y",[]]]'],
  ['another order on one key', '[["append","x",3],["r","x",[3]],["r","y",[]]]'],
  ['a part too few', '[["r","x",[]],["r","y",[]]]'],
])('a response to a transaction with %s is a mistake of the definition', async (_, response) => {
  const { reply, mistakes } = await transact(response)
  expect([reply.type, mistakes]).toEqual([
    'info',
    [expect.stringContaining(`txn returned ${response} in the workload transactions: expected`)],
  ])
})
