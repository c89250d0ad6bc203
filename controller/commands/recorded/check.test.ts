import { copyFileSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import type { HistoryEvent } from 'porcupine-ts/formats'
import { afterAll, expect, test } from 'vitest'
import { writeOutcome } from '../../../results/headline/outcome-file.ts'
import { createRun } from '../../../results/store/store.ts'
import { workloadOptions } from '../../../workloads/definition/options.ts'
import { workloadNamed, type workloads } from '../../../workloads/index.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { describeEnvironment } from '../../run/environment.ts'
import { judge } from '../../run/judge/judge.ts'
import { check } from './check.fixture.ts'

const root = mkdtempSync(join(tmpdir(), 'faultline-check-'))
afterAll(() => rmSync(root, { recursive: true }))

/** An operation with its argument and its result. */
type Row = readonly [f: string, value?: unknown, result?: unknown]
let runs = 0

/** Stores a run whose operations take one second each, one after the other. */
function stored(
  workload: string,
  rows: readonly Row[],
  { options = {}, isInterrupted = false, faults = [] as string[] } = {},
) {
  const history = rows.flatMap(([f, value, result], at) => {
    const event = { process: 0, client: 0, node: 'n1', key: 'k', f, ...(value === undefined ? {} : { value }) }
    const output = result === undefined ? {} : { value: result }
    return [
      { ...event, type: 'invoke', index: 2 * at, timeUs: at * 1e6 },
      { ...event, type: 'ok', index: 2 * at + 1, timeUs: at * 1e6 + 1, output },
    ] as HistoryEvent[]
  })
  const drawn = planOf({ seed: '1', faults })
  const plan = { ...drawn, workload: { name: workload, options: workloadOptions(workloadNamed(workload), options) } }
  const { modelName: model } = workloadNamed(workload)
  const run = createRun(root, `run-${++runs}-${workload}`, { plan, environment: describeEnvironment('real') })
  const writer = run.historyWriter({ workload, model, seed: '1', version: '' })
  for (const event of history) writer.add(event)
  writer.close()
  const none = { events: [], evidence: [], nodes: [], unread: [], crashes: [], harness: [] }
  const outcome = judge(plan, workloadNamed(workload), { ...none, history, recovery: undefined, isInterrupted })
  writeOutcome(run.dir, outcome)
  return { dir: run.dir, verdict: outcome.verdict }
}

async function checked(...words: readonly string[]) {
  let text = ''
  const write = (more: string) => {
    text += more
  }
  return { exitCode: await check([...words, '--root', root], { out: write, err: write, hasColour: false }), text }
}

const empty: Row[] = [
  ['dequeue', undefined, null],
  ['dequeue', undefined, null],
  ['dequeue', undefined, null],
]
const twoItems: Row[] = [
  ['enqueue', 1],
  ['enqueue', 2],
  ['dequeue', undefined, 0],
  ['dequeue', undefined, 2],
]
const reordered: Row[] = [...twoItems, ['dequeue', undefined, 1], ...empty]
const appended: Row = ['txn', [['append', 'x', 1]], [['append', 'x', 1]]]
const readOf = (list: number[]): Row => ['txn', [['r', 'x', null]], [['r', 'x', list]]]
const written: Row = ['transaction', [['w', 'x', 1]], [['w', 'x', 1]]]
const registerOf = (value: number | null): Row => ['transaction', [['r', 'x', null]], [['r', 'x', value]]]
const read = (result: unknown): Row => ['read', undefined, result]
const transfer: Row = ['transfer', { from: 'a', to: 'e', amount: 1 }]
const balances = (result: unknown): Row => ['balances', undefined, result]
const acquire = (owner: string, result: boolean): Row => ['acquire', { owner, leaseMs: 9000 }, result]
const generate = (id: number): Row => ['generate', undefined, id]

/** A valid and an illegal history of each workload. */
const examples: Record<keyof typeof workloads, readonly [Row[], Row[]]> = {
  register: [
    [['write', 1], read(1)],
    [['write', 1], read(null)],
  ],
  'lin-kv': [
    [['write', 1], read(1)],
    [['write', 1], read(2)],
  ],
  append: [
    [['append', '1.1 '], read('1.1 ')],
    [['append', '1.1 '], read(null)],
  ],
  'g-set': [
    [['add', 1], read([0, 1])],
    [['add', 1], read([0])],
  ],
  broadcast: [[['add', 1], read([1]), ['read', 'early', []]], [read([2])]],
  'g-counter': [
    [['add', 2], read(2)],
    [['add', 2], read(0)],
  ],
  counter: [
    [read(null), ['add', 1], read(1)],
    [['add', 1], read(null)],
  ],
  'pn-counter': [
    [['add', -2], read(-2)],
    [['add', -2], read(0)],
  ],
  queue: [reordered, [...twoItems, ...empty]],
  transactions: [
    [appended, readOf([1])],
    [appended, readOf([])],
  ],
  'txn-list-append': [
    [appended, readOf([1])],
    [appended, readOf([])],
  ],
  'txn-rw-register': [
    [written, registerOf(1)],
    [written, registerOf(null)],
  ],
  bank: [
    [balances(null), transfer, balances({ a: -1, e: 1 })],
    [transfer, balances({ a: -1 })],
  ],
  lock: [
    [acquire('a', true), acquire('b', false), ['release', { owner: 'a' }, true], acquire('c', true)],
    [acquire('a', true), acquire('b', true), ['release', { owner: 'a' }, true]],
  ],
  'unique-ids': [
    [generate(1), generate(2)],
    [generate(1), generate(1)],
  ],
  log: [
    [
      ['send', 7, 1],
      ['poll', 0, [[1, 7]]],
    ],
    [
      ['send', 7, 1],
      ['poll', 0, [[1, 8]]],
    ],
  ],
  kafka: [
    [
      ['send', 7, 3],
      ['poll', { k: 0, other: 0 }, { k: [[3, 7]] }],
      ['commit_offsets', { k: 3 }],
    ],
    [
      ['send', 7, 3],
      ['send', 8, 4],
      ['poll', { k: 0 }, { k: [[4, 8]] }],
    ],
  ],
  echo: [[['echo', 'a', 'a']], [['echo', 'a', 'b']]],
  watch: [
    [
      ['put', 7, 2],
      ['delete', undefined, 3],
      ['watch', 0, { removedBefore: 3 }],
      ['watch', 3, [[3, null]]],
    ],
    [
      ['put', 7, 2],
      ['delete', undefined, 3],
      ['put', 8, 4],
      ['watch', 3, [[4, 8]]],
    ],
  ],
}

test.each(Object.entries(examples))('check agrees with a run of %s', async (workload, [valid, illegal]) => {
  for (const [rows, verdict, exitCode] of [
    [valid, 'valid', 0],
    [illegal, 'illegal', 1],
  ] as const) {
    const run = stored(workload, rows)
    expect(run.verdict).toBe(verdict)
    for (const given of ['latest', basename(run.dir), run.dir, join(run.dir, 'history.jsonl')]) {
      expect(await checked(given)).toEqual({ exitCode, text: expect.stringContaining(`: ${verdict} as `) })
    }
  }
})

test('the options of the plan apply, unless the command line gives others', async () => {
  stored('queue', reordered, { options: { ordered: true } })
  expect((await checked('latest')).exitCode).toBe(1)
  stored('transactions', [appended, readOf([])], { options: { isolation: 'serializable' } })
  expect((await checked('latest')).exitCode).toBe(0)
  expect((await checked('latest', '--isolation', 'strict-serializable')).exitCode).toBe(1)
})

test('a run and its check both know that the plan has a clock fault', async () => {
  const rows = [acquire('a', true), acquire('b', true), acquire('c', false)]
  expect([stored('lock', rows).verdict, (await checked('latest')).exitCode]).toEqual(['illegal', 1])
  expect(stored('lock', rows, { faults: ['clock'] }).verdict).toBe('unknown')
  expect(await checked('latest')).toEqual({ exitCode: 2, text: expect.stringContaining('no client certainly held') })
})

test('a set without its final reads is unknown', async () => {
  stored('g-set', [['add', 1]], { isInterrupted: true })
  expect(await checked('latest')).toEqual({ exitCode: 2, text: expect.stringContaining('before its final reads') })
})

test('a valid history names the outcome of its run, or that its plan is missing', async () => {
  const { dir } = stored('queue', reordered)
  expect((await checked('latest')).text).toContain('note: the outcome of the run was vacuous')
  copyFileSync(join(dir, 'history.jsonl'), join(root, 'copy.jsonl'))
  expect(await checked(join(root, 'copy.jsonl'))).toEqual({
    exitCode: 0,
    text: expect.stringContaining('default options'),
  })
})
