/**
 * Mutation tests of the general search. Each mutation breaks one condition of a pruning rule in a copy of the source.
 * Then some small history must get a wrong verdict. This proves that the tests detect an
 * unsound rule.
 */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { afterAll, expect, test } from 'vitest'
import { caseCount } from '../../../scripts/case-count.ts'
import type { KvInput, KvOutput } from '../../base/history/kv-operations.ts'
import type { Operation } from '../../base/operation.ts'
import { chances } from '../../tests/chances.fixture.ts'
import type { TxnInput, TxnOutput, TxnPart } from '../transactions/model.ts'
import type { search } from './search.ts'
import {
  isLegal,
  listsSubject,
  plainRegisterObject,
  randomHistory,
  registerObject,
  rowObject,
  separateListsSubject,
  type TestObject,
  textObject,
  tossObject,
} from './test-objects.fixture.ts'

interface Mutation {
  readonly name: string
  readonly file: string
  readonly from: string
  readonly to: string
  // biome-ignore lint/suspicious/noExplicitAny: test objects differ in all their types, and each is only used with itself.
  readonly testObject: TestObject<any, any, any>
  /** A history that shows the mistake, if random ones rarely do. */
  readonly history?: readonly Operation<unknown, unknown>[]
}

/** The last operation returns first. The third, the first and the second must come before it, in this order. */
const chain: readonly Operation<TxnInput, TxnOutput>[] = [
  txn(0, 0, 10, [read('k1'), { f: 'w', key: 'k2', value: 1 }], [1, undefined]),
  txn(1, 1, 10, [read('k2'), { f: 'w', key: 'k3', value: 1 }], [1, undefined]),
  txn(2, 2, 10, [{ f: 'w', key: 'k1', value: 1 }], [undefined]),
  txn(3, 3, 5, [read('k3')], [1]),
]

const appendAndWrite: readonly TxnPart[] = [
  { f: 'append', key: 'y', value: 'a' },
  { f: 'w', key: 'x', value: 'b' },
]

/** The append must come before the pending transaction, which must come before the first read. */
const joined: readonly Operation<TxnInput, TxnOutput>[] = [
  txn(0, 1, 9, [{ f: 'append', key: 'y', value: 'b' }], [undefined]),
  txn(1, 2, Number.POSITIVE_INFINITY, appendAndWrite),
  txn(2, 3, 4, [read('x')], ['b']),
  txn(3, 10, 11, [read('y')], [['b', 'a']]),
]

function read(key: string): TxnPart {
  return { f: 'r', key }
}

function txn(
  id: number,
  call: number,
  end: number,
  parts: readonly TxnPart[],
  output?: TxnOutput,
): Operation<TxnInput, TxnOutput> {
  return { id, process: id, input: { parts }, output, call, return: end }
}

/** The refusal needs one of the pending writes. The search first tries the write of 2, which the read needs later. */
const pendingWrites: readonly Operation<KvInput, KvOutput>[] = [
  ...[1, 2].map((value) => {
    const input = { f: 'write', value } as const
    return { id: value, process: value, input, output: undefined, call: 0, return: Number.POSITIVE_INFINITY }
  }),
  { id: 3, process: 3, input: { f: 'cas', value: [null, 5] }, output: { swapped: false }, call: 1, return: 2 },
  { id: 4, process: 3, input: { f: 'write', value: 0 }, output: {}, call: 3, return: 4 },
  { id: 5, process: 3, input: { f: 'read' }, output: { value: 2 }, call: 5, return: 6 },
]

const mutations: readonly Mutation[] = [
  {
    name: 'of equal operations, the last to return is tried instead of the first',
    file: 'moves.ts',
    from: 'returnsBefore(other, item)',
    to: 'returnsBefore(item, other)',
    testObject: registerObject,
  },
  {
    name: 'operations with equal inputs but different outputs count as equal',
    file: 'machine.ts',
    from: 'const { input, output } = this.#classAt(operationClass)\n    const contents',
    to: 'const { input, output } = this.#classes.values.find((each) => isSameData(each.input, this.#classAt(operationClass).input))\n    const contents',
    testObject: registerObject,
  },
  {
    name: 'a visited configuration prunes one that has used other pending operations',
    file: 'visited.ts',
    from: 'this.#pending.includes(this.#used[entry])',
    to: 'true',
    testObject: registerObject,
    history: pendingWrites,
  },
  {
    name: 'a visited configuration with fewer reads placed prunes one with more',
    file: 'visited.ts',
    from: 'if (at < end) return false',
    to: '',
    testObject: tossObject,
  },
  {
    name: 'pending operations take effect before their call',
    file: 'pending.ts',
    from: '.call <= due.return',
    to: '.call <= Infinity',
    testObject: registerObject,
  },
  {
    name: 'operations that touch at one timestamp are not concurrent',
    file: 'configuration.ts',
    from: '.call <= due.return',
    to: '.call < due.return',
    testObject: registerObject,
  },
  {
    name: 'only operations with a scope of the due one are tried before it',
    file: 'moves.ts',
    from: 'size < connected.size;',
    to: 'false;',
    testObject: listsSubject,
  },
  {
    name: 'pending operations connect no scopes',
    file: 'moves.ts',
    from: ', ...this.#offeredPending()]',
    to: ']',
    testObject: listsSubject,
    history: joined,
  },
  {
    name: 'scopes are connected in one pass over the operations',
    file: 'moves.ts',
    from: 'size = connected.size\n',
    to: 'size = Number.POSITIVE_INFINITY\n',
    testObject: rowObject,
    history: chain,
  },
  {
    name: 'a read that excludes some of the possible states is placed without an alternative',
    file: 'configuration.ts',
    from: 'each.class) === state',
    to: 'each.class) >= 0',
    testObject: tossObject,
  },
  {
    name: 'a move counts as a detour although a read lies between it and the pending operation',
    file: 'configuration.ts',
    from: 'trail?.item === item ? before.state : refused',
    to: 'before.state',
    testObject: registerObject,
  },
  {
    name: 'a move counts as a detour if it is possible without the pending operation, but with another result',
    file: 'moves.ts',
    from: 'from.stateBeforePending, item.class) === state',
    to: 'from.stateBeforePending, item.class) !== refused',
    testObject: listsSubject,
  },
  {
    name: 'the alternatives to an operation that leaves the state as it is are dropped',
    file: 'walk.ts',
    from: 'this.#agenda.add(moves, costs.insteadOfIdle)',
    to: '',
    testObject: plainRegisterObject,
  },
  {
    name: 'the alternatives to a guessed append are dropped',
    file: 'walk.ts',
    from: 'this.#agenda.add(moves, costs.insteadOfGuess)',
    to: '',
    testObject: textObject,
  },
  {
    name: 'a set of states is reduced to one state',
    file: 'machine.ts',
    from: '[...new Set(states)]',
    to: 'states.slice(0, 1)',
    testObject: tossObject,
  },
]

const folder = mkdtempSync(join(tmpdir(), 'mutations-'))
afterAll(() => rmSync(folder, { recursive: true }))

test('an unchanged copy of the search decides all these histories correctly', async () => {
  const copy = await searchWith(undefined)
  const testObjects = [registerObject, plainRegisterObject, listsSubject, separateListsSubject, textObject, tossObject]
  for (const subject of testObjects) expect(firstWrong(copy, subject, caseCount(1000))).toBe(-1)
  expect(firstWrong(copy, rowObject, caseCount(1000), { history: chain })).toBe(-1)
  expect(firstWrong(copy, registerObject, 1, { history: pendingWrites })).toBe(-1)
  expect(firstWrong(copy, listsSubject, 1, { history: joined })).toBe(-1)
})

test.each(mutations)('a wrong answer reveals this mutation: $name', { tags: ['slow'] }, async (mutation) => {
  expect(firstWrong(await searchWith(mutation), mutation.testObject, 30_000, mutation)).toBeGreaterThanOrEqual(0)
})

/** Loads the search from a copy of the source with this mutation. */
async function searchWith(mutation: Mutation | undefined): Promise<typeof search> {
  const copy = mkdtempSync(join(folder, 'copy-'))
  const filter = (path: string): boolean => !path.endsWith('.test.ts')
  for (const part of ['base', 'engines/general'])
    cpSync(join(import.meta.dirname, '../..', part), join(copy, part), { recursive: true, filter })
  if (mutation !== undefined) {
    const path = join(copy, 'engines/general', mutation.file)
    const source = readFileSync(path, 'utf8')
    expect(source.split(mutation.from), `the text to replace in ${mutation.file}`).toHaveLength(2)
    writeFileSync(path, source.replace(mutation.from, mutation.to))
  }
  const module: { search: typeof search } = await import(
    /* @vite-ignore */ pathToFileURL(join(copy, 'engines/general/search.ts')).href
  )
  return module.search
}

/**
 * The index of the first random history with a wrong verdict or an error; -1 if all are right.
 */
function firstWrong(
  decide: typeof search,
  // biome-ignore lint/suspicious/noExplicitAny: see above.
  testObject: TestObject<any, any, any>,
  rounds: number,
  { history: stored }: Pick<Mutation, 'history'> = {},
): number {
  const below = chances(1)
  const options = { budget: 100_000, isOver: () => false }
  for (let round = 0; round < rounds; round++) {
    const random = randomHistory(testObject, below, { most: 9, span: 14 })
    const operations = round === 0 ? (stored ?? random) : random
    const expected = isLegal(testObject.model, operations) ? 'valid' : 'illegal'
    try {
      if (decide(testObject.model, operations, options).verdict !== expected) return round
    } catch {
      return round
    }
  }
  return -1
}
