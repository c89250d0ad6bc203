/** Small histories of each object with their verdicts. */

import type { Json } from '../base/data/json.ts'
import type { HistoryEvent } from '../base/history/history.ts'
import type { ObjectName } from './objects.ts'

/** One operation: function, value, output (`undefined` if it did not return), time of call and time of return. */
export type Row = readonly [f: string, value: Json | undefined, output: Json | undefined, call: number, end?: number]

/** Converts rows to events. Each operation has its own process. */
export function history(rows: readonly Row[]): readonly HistoryEvent[] {
  const events = rows.flatMap(([f, value, output, call, end], process) => {
    const base = { process, f, ...(value === undefined ? {} : { value }) }
    const invoke = { ...base, timeUs: call, type: 'invoke' } as const
    const answer = output === undefined ? {} : { output }
    return end === undefined ? [invoke] : [invoke, { ...base, ...answer, timeUs: end, type: 'ok' } as const]
  })
  return events
    .sort((a, b) => a.timeUs - b.timeUs || (a.type === 'invoke' ? -1 : 1))
    .map((event, index) => ({ index, ...event }))
}

const held = { Key: 'pear', Value: { Value: '1' } }
const readsInEtcd = { Type: 'range', Range: { Start: 'pear' } }

function putsInEtcd(text: string): Json {
  const put = { Type: 'put-operation', Put: { Key: 'pear', Value: { Value: text } } }
  return { Type: 'txn', Txn: { OperationsOnSuccess: [put] } }
}

export const examples: readonly (readonly [ObjectName, 'valid' | 'illegal', string, readonly Row[]])[] = [
  [
    'cache',
    'valid',
    'a read misses, and a later one hits',
    [
      ['write', 1, null, 0, 1],
      ['read', undefined, null, 2, 3],
      ['read', undefined, 1, 4, 5],
    ],
  ],
  [
    'cache',
    'illegal',
    'a read returns a deleted value',
    [
      ['write', 1, null, 0, 1],
      ['delete', undefined, null, 2, 3],
      ['read', undefined, 1, 4, 5],
    ],
  ],
  [
    'counter',
    'valid',
    'a read returns the sum of a concurrent add',
    [
      ['add', 5, null, 0, 9],
      ['read', undefined, 5, 1, 2],
    ],
  ],
  [
    'counter',
    'illegal',
    'a read misses a completed add',
    [
      ['add', 5, 5, 0, 1],
      ['read', undefined, 0, 2, 3],
    ],
  ],
  [
    'counter',
    'illegal',
    'two adds return the same sum',
    [
      ['add', 1, 1, 0, 5],
      ['add', 1, 1, 0, 5],
    ],
  ],
  [
    'counter',
    'valid',
    'a negative amount decreases the sum',
    [
      ['add', 2, null, 0, 1],
      ['add', -3, -1, 2, 3],
      ['read', undefined, -1, 4, 5],
    ],
  ],
  [
    'set',
    'valid',
    'one of two adds of an item finds it new',
    [
      ['add', 'a', true, 0, 5],
      ['add', 'a', false, 1, 5],
      ['read', undefined, ['a'], 6, 7],
    ],
  ],
  [
    'set',
    'illegal',
    'two adds of an item find it new',
    [
      ['add', 'a', true, 0, 5],
      ['add', 'a', true, 1, 5],
    ],
  ],
  [
    'set',
    'valid',
    'a pending removal took effect',
    [
      ['add', 1, null, 0, 1],
      ['remove', 1, undefined, 2],
      ['contains', 1, false, 3, 4],
    ],
  ],
  [
    'set',
    'illegal',
    'a removed item appears again',
    [
      ['add', 1, null, 0, 1],
      ['remove', 1, true, 2, 3],
      ['contains', 1, true, 4, 5],
    ],
  ],
  [
    'set',
    'illegal',
    'two reads return different orders',
    [
      ['add', 1, null, 0, 9],
      ['add', 2, null, 0, 9],
      ['read', undefined, [1], 1, 2],
      ['read', undefined, [2], 3, 4],
    ],
  ],
  [
    'list',
    'valid',
    'concurrent appends can take effect in any order',
    [
      ['append', 1, null, 0, 5],
      ['append', 2, null, 0, 5],
      ['read', undefined, [2, 1], 6, 7],
    ],
  ],
  [
    'list',
    'illegal',
    'a completed append is missing',
    [
      ['append', 1, null, 0, 1],
      ['append', 2, null, 2, 3],
      ['read', undefined, [2], 4, 5],
    ],
  ],
  [
    'queue',
    'valid',
    'a dequeue before the enqueue finds an empty queue',
    [
      ['enqueue', 'a', null, 0, 5],
      ['dequeue', undefined, null, 1, 2],
      ['dequeue', undefined, 'a', 6, 7],
    ],
  ],
  [
    'queue',
    'illegal',
    'the second item is dequeued first',
    [
      ['enqueue', 1, null, 0, 1],
      ['enqueue', 2, null, 2, 3],
      ['dequeue', undefined, 2, 4, 5],
      ['dequeue', undefined, 1, 6, 7],
    ],
  ],
  [
    'queue',
    'valid',
    'a pending dequeue took the first item',
    [
      ['enqueue', 1, null, 0, 1],
      ['enqueue', 2, null, 2, 3],
      ['dequeue', undefined, undefined, 4],
      ['dequeue', undefined, 2, 5, 6],
    ],
  ],
  [
    'queue',
    'illegal',
    'a pending dequeue was called too late to take the first item',
    [
      ['enqueue', 1, null, 0, 1],
      ['enqueue', 2, null, 2, 3],
      ['dequeue', undefined, 2, 4, 5],
      ['dequeue', undefined, undefined, 6],
    ],
  ],
  [
    'queue',
    'illegal',
    'a dequeue finds an empty queue that was never empty',
    [
      ['enqueue', 1, null, 0, 1],
      ['dequeue', undefined, null, 2, 9],
      ['enqueue', 2, null, 3, 4],
      ['dequeue', undefined, 1, 5, 6],
      ['dequeue', undefined, 2, 10, 11],
    ],
  ],
  [
    'queue',
    'valid',
    'an item is enqueued twice',
    [
      ['enqueue', 1, null, 0, 1],
      ['enqueue', 1, null, 2, 3],
      ['dequeue', undefined, 1, 4, 5],
      ['dequeue', undefined, 1, 6, 7],
    ],
  ],
  [
    'unordered-queue',
    'valid',
    'items come out in any order',
    [
      ['enqueue', 1, null, 0, 1],
      ['enqueue', 2, null, 2, 3],
      ['dequeue', undefined, 2, 4, 5],
      ['dequeue', undefined, 1, 6, 7],
    ],
  ],
  [
    'unordered-queue',
    'illegal',
    'an item comes out twice',
    [
      ['enqueue', 1, null, 0, 1],
      ['dequeue', undefined, 1, 2, 3],
      ['dequeue', undefined, 1, 4, 5],
    ],
  ],
  [
    'priority-queue',
    'valid',
    'the smallest item is removed first',
    [
      ['insert', 2, null, 0, 1],
      ['insert', 1, null, 2, 3],
      ['remove-min', undefined, 1, 4, 5],
      ['remove-min', undefined, 2, 6, 7],
      ['remove-min', undefined, null, 8, 9],
    ],
  ],
  [
    'priority-queue',
    'illegal',
    'a larger item is removed first',
    [
      ['insert', 2, null, 0, 1],
      ['insert', 1, null, 2, 3],
      ['remove-min', undefined, 2, 4, 5],
    ],
  ],
  [
    'stack',
    'valid',
    'the last item is popped first',
    [
      ['push', 1, null, 0, 1],
      ['push', 2, null, 2, 3],
      ['pop', undefined, 2, 4, 5],
      ['pop', undefined, 1, 6, 7],
      ['pop', undefined, null, 8, 9],
    ],
  ],
  [
    'stack',
    'illegal',
    'the first item is popped below another one',
    [
      ['push', 1, null, 0, 1],
      ['push', 2, null, 2, 3],
      ['pop', undefined, 1, 4, 5],
      ['pop', undefined, 2, 6, 7],
    ],
  ],
  [
    'mutex',
    'valid',
    'two owners hold it one after the other',
    [
      ['acquire', 'a', null, 0, 9],
      ['release', 'a', null, 10, 11],
      ['acquire', 'b', null, 1, 12],
    ],
  ],
  [
    'mutex',
    'illegal',
    'two owners hold it at the same time',
    [
      ['acquire', 'a', null, 0, 1],
      ['acquire', 'b', null, 2, 3],
      ['release', 'a', null, 4, 5],
    ],
  ],
  [
    'mutex',
    'valid',
    'an attempt is refused while it is held',
    [
      ['acquire', 'a', true, 0, 1],
      ['acquire', 'b', false, 2, 3],
    ],
  ],
  [
    'mutex',
    'illegal',
    'an attempt is refused while it is free',
    [
      ['acquire', 'a', true, 0, 1],
      ['release', 'a', true, 2, 3],
      ['acquire', 'b', false, 4, 5],
    ],
  ],
  [
    'mutex',
    'illegal',
    'another owner releases it',
    [
      ['acquire', 'a', null, 0, 1],
      ['release', 'b', null, 2, 3],
    ],
  ],
  [
    'fenced-lock',
    'valid',
    'tokens increase with gaps',
    [
      ['acquire', 'a', 3, 0, 1],
      ['release', 'a', null, 2, 3],
      ['acquire', 'b', 7, 4, 5],
    ],
  ],
  [
    'fenced-lock',
    'illegal',
    'a token is used twice',
    [
      ['acquire', 'a', 3, 0, 1],
      ['release', 'a', null, 2, 3],
      ['acquire', 'b', 3, 4, 5],
    ],
  ],
  [
    'fenced-lock',
    'illegal',
    'no token is left for an acquire without an answer',
    [
      ['acquire', 'a', 3, 0, 1],
      ['release', 'a', null, 2, 3],
      ['acquire', 'b', undefined, 4],
      ['release', 'b', null, 6, 7],
      ['acquire', 'c', 4, 8, 9],
    ],
  ],
  [
    'transactions',
    'valid',
    'a transaction is atomic',
    [
      [
        'txn',
        [
          ['w', 'x', 1],
          ['w', 'y', 1],
        ],
        [
          ['w', 'x', 1],
          ['w', 'y', 1],
        ],
        0,
        9,
      ],
      [
        'txn',
        [
          ['r', 'x', null],
          ['r', 'y', null],
        ],
        [
          ['r', 'x', 1],
          ['r', 'y', 1],
        ],
        1,
        2,
      ],
    ],
  ],
  [
    'transactions',
    'illegal',
    'a read observes half of a transaction',
    [
      [
        'txn',
        [
          ['w', 'x', 1],
          ['w', 'y', 1],
        ],
        [
          ['w', 'x', 1],
          ['w', 'y', 1],
        ],
        0,
        9,
      ],
      [
        'txn',
        [
          ['r', 'x', null],
          ['r', 'y', null],
        ],
        [
          ['r', 'x', 1],
          ['r', 'y', null],
        ],
        1,
        2,
      ],
    ],
  ],
  [
    'transactions',
    'valid',
    'each read returns a prefix of the list',
    [
      ['txn', [['append', 'x', 1]], [['append', 'x', 1]], 0, 9],
      ['txn', [['r', 'x', null]], [['r', 'x', null]], 1, 2],
      ['txn', [['r', 'x', null]], [['r', 'x', [1]]], 3, 4],
    ],
  ],
  [
    'transactions',
    'illegal',
    'a read misses an item that was read before',
    [
      ['txn', [['append', 'x', 1]], [['append', 'x', 1]], 0, 9],
      ['txn', [['r', 'x', null]], [['r', 'x', [1]]], 1, 2],
      ['txn', [['r', 'x', null]], [['r', 'x', []]], 3, 4],
    ],
  ],
  [
    'versioned-kv',
    'valid',
    'a put at an old version is refused',
    [
      ['put', { value: 'a', version: 0 }, { error: 'OK' }, 0, 1],
      ['put', { value: 'b', version: 0 }, { error: 'ErrVersion' }, 2, 3],
      ['get', undefined, { value: 'a', version: 1 }, 4, 5],
    ],
  ],
  [
    'versioned-kv',
    'illegal',
    'two puts replace the same version',
    [
      ['put', { value: 'a', version: 0 }, { error: 'OK' }, 0, 3],
      ['put', { value: 'b', version: 0 }, { error: 'OK' }, 1, 2],
    ],
  ],
  [
    'conditional-kv',
    'valid',
    'a write with an old tag is refused',
    [
      ['write', { value: 'a', ifExists: false }, { tag: 'x' }, 0, 1],
      ['write', { value: 'b', ifMatch: 'x' }, { tag: 'y' }, 2, 3],
      ['write', { value: 'c', ifMatch: 'x' }, { applied: false }, 4, 5],
      ['read', undefined, { value: 'b', tag: 'y' }, 6, 7],
      ['delete', { ifMatch: 'y' }, { existed: true }, 8, 9],
    ],
  ],
  [
    'conditional-kv',
    'illegal',
    'two deletes remove one value',
    [
      ['write', 'a', {}, 0, 1],
      ['delete', undefined, { existed: true }, 2, 5],
      ['delete', undefined, { existed: true }, 3, 4],
    ],
  ],
  [
    'etcd',
    'valid',
    'a put is read at its revision',
    [
      ['txn', putsInEtcd('1'), { Txn: { Results: [{}] }, Revision: 2 }, 0, 5],
      [
        'range',
        readsInEtcd,
        { Range: { KVs: [{ ...held, ModRevision: 2, Version: 1 }], Count: 1 }, Revision: 2 },
        1,
        2,
      ],
    ],
  ],
  [
    'etcd',
    'illegal',
    'two puts have the same revision',
    [
      ['txn', putsInEtcd('1'), { Txn: { Results: [{}] }, Revision: 2 }, 0, 5],
      ['txn', putsInEtcd('2'), { Txn: { Results: [{}] }, Revision: 2 }, 1, 2],
    ],
  ],
  ['bank', 'valid', 'the first read is concurrent with a transfer', afterTransfer(1, { a: 3, b: 7 })],
  ['bank', 'illegal', 'a read misses a transfer', afterTransfer(3, { a: 5, b: 5 })],
  ['bank', 'illegal', 'an account is overdrawn', [['read', undefined, { a: -1, b: 11 }, 0, 1]]],
  ['bank-total', 'valid', 'a read misses a transfer', afterTransfer(3, { a: 5, b: 5 })],
  ['bank-total', 'illegal', 'a read sees half of a transfer', afterTransfer(3, { a: 3, b: 5 })],
  ['bank-total', 'illegal', 'an account has no balance', [['read', undefined, { a: null, b: 10 }, 0, 1]]],
]

/** A read that ends at 2, a transfer that begins at `call`, and a read of these balances. */
function afterTransfer(call: number, balances: Json): readonly Row[] {
  return [
    ['read', undefined, { a: 5, b: 5 }, 0, 2],
    ['transfer', { from: 'a', to: 'b', amount: 2 }, null, call, 4],
    ['read', undefined, balances, 5, 6],
  ]
}
