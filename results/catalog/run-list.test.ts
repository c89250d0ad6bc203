import { existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import * as fc from 'fast-check'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { exampleEnvironment, examplePlan } from '../store/examples.fixture.ts'
import { columns, findRow, listed, type RunFilter, type RunRow, readRows } from './run-list.ts'
import { freshRoot, makeDirectory, makeRun, type RunFields } from './runs.fixture.ts'

let root = ''
beforeEach(() => {
  root = freshRoot()
})
afterEach(() => rmSync(root, { recursive: true }))

const names = (filter?: RunFilter): string[] => listed(readRows(root), filter).rows.map(({ name }) => name)

const day = (number: number): string => `2026-02-0${number}T10:00:00.000Z`
const exampleRuns: readonly RunFields[] = [
  { name: 'a', outcome: 'valid', seed: '2', startedAt: day(1), faults: ['pause', 'kill', 'pause'], ok: 30 },
  {
    name: 'b',
    outcome: 'illegal',
    cause: 'c1 saw a Stale read',
    seed: '10',
    startedAt: day(3),
    bug: 'leader-local-read',
    unbegun: ['weather'],
  },
  { name: 'c', workload: 'append', seed: '100%_x', startedAt: day(2), mode: 'sim', faults: ['partition'] },
  { name: 'd', outcome: 'vacuous', workload: 'append', seed: 'x', startedAt: day(4), faults: ['kill'], ok: 5 },
]

test('a row is read without opening the history', () => {
  const { dir } = makeRun(root, { ...exampleRuns[0]!, history: [] })
  writeFileSync(join(dir, 'history.jsonl'), 'no history at all')
  expect(listed(readRows(root))).toEqual({
    total: 1,
    rows: [
      {
        name: 'a',
        state: 'judged',
        outcome: 'valid',
        cause: 'because',
        mode: 'real',
        system: 'raft-kv',
        nodes: 3,
        workload: 'register',
        clients: 8,
        faults: ['kill', 'pause'],
        effectiveFaults: ['kill', 'pause'],
        seed: '2',
        startedAt: day(1),
        durationMs: 20_000,
        ops: { ok: 30, fail: 2, info: 1, keys: 3 },
        faultsTookEffect: expect.any(Number),
        faultsPlanned: expect.any(Number),
        hasReport: false,
      },
    ],
  })
  expect(findRow(root, 'A')).toBeUndefined()
})

test('the duration of a run is the time that it took, and not that of its plan', () => {
  const { dir } = makeRun(root, exampleRuns[0]!)
  const duration = (): string | undefined => columns.duration?.(readRows(root)[0]!)
  expect(duration()).toBeUndefined()
  writeFileSync(join(dir, 'summary.json'), '{ "seconds": 85.4 }')
  expect(duration()).toBe('85.4 s')
})

describe('a list', () => {
  beforeEach(() => {
    for (const run of exampleRuns) makeRun(root, run)
  })

  test.each([
    [{}, 'dbca'],
    [{ isAscending: true }, 'acbd'],
    [{ sort: 'seed', isAscending: true }, 'dabc'],
    [{ sort: 'ops' }, 'abdc'],
    [{ sort: 'outcome', isAscending: true }, 'bdac'],
    [{ sort: 'bug' }, 'bdca'],
    [{ outcomes: ['illegal', 'vacuous'] }, 'db'],
    [{ outcomes: ['open'] }, 'c'],
    [{ outcomes: ['open', 'valid'] }, 'ca'],
    [{ outcomes: ["' OR 1=1 --"] }, ''],
    [{ workload: 'append' }, 'dc'],
    [{ system: 'etcd' }, ''],
    [{ bug: 'leader-local-read' }, 'b'],
    [{ bug: 'none' }, 'dca'],
    [{ fault: 'kill' }, 'da'],
    [{ fault: 'kil' }, ''],
    [{ fault: 'none' }, 'b'],
    [{ fault: 'weather' }, ''],
    [{ text: 'weather' }, ''],
    [{ text: 'failed' }, 'b'],
    [{ text: 'passed' }, 'a'],
    [{ mode: 'sim' }, 'c'],
    [{ since: day(3) }, 'db'],
    [{ text: 'stale C1' }, 'b'],
    [{ text: '%' }, 'c'],
    [{ text: '_' }, 'c'],
    [{ text: 'stale vacuous' }, ''],
    [{ workload: 'append', fault: 'kill' }, 'd'],
  ] as const)('filtered by %j has the runs %j', (filter, expected) => {
    expect(names(filter).join('')).toBe(expected)
  })

  test('can be limited, and still reports the total', () => {
    expect(listed(readRows(root), { limit: 2, offset: 1 })).toMatchObject({
      total: 4,
      rows: [{ name: 'b' }, { name: 'c' }],
    })
  })
})

test('a run whose name leads to another directory is not found', () => {
  makeRun(root, exampleRuns[0]!)
  for (const odd of ['.', '..', `../${basename(root)}/a`, '.hidden', '']) expect(findRow(root, odd)).toBeUndefined()
})

test('a root that does not exist has no runs, and is not created', () => {
  expect(readRows(join(root, 'missing'))).toEqual([])
  expect(existsSync(join(root, 'missing'))).toBe(false)
})

test('a search finds the runs whose texts contain all of its words', async () => {
  for (const run of exampleRuns) makeRun(root, run)
  const { rows } = listed(readRows(root))
  const words = fc.array(fc.constantFrom('stale', 'kill', 'append', '10', 'a', 'RAFT', "'", '%', 'é', ' ', '\\'), {
    maxLength: 3,
  })
  const textOf = (row: RunRow): string =>
    searched(
      [
        row.name,
        row.state,
        row.outcome,
        row.cause,
        row.mode,
        row.system,
        row.bug,
        row.workload,
        row.effectiveFaults?.join('\n'),
        row.seed,
        row.startedAt,
      ].join('\n'),
    )
  await fc.assert(
    fc.property(words, (list) => {
      const expected = rows.filter((row) => list.every((word) => textOf(row).includes(searched(word).trim())))
      expect(listed(rows, { text: list.join(' ') }).rows.map(({ name }) => name)).toEqual(
        expected.map(({ name }) => name),
      )
    }),
    { numRuns: 200 },
  )
})

describe('a directory is listed as damaged', () => {
  const plan = JSON.stringify(examplePlan)
  const environment = JSON.stringify(exampleEnvironment)
  const whole = { 'plan.json': plan, 'environment.json': environment }
  test.each([
    ['without a plan', { 'environment.json': environment }, 'is not a run: it has no plan.json'],
    ['without an environment', { 'plan.json': plan }, 'is not a run: it has no environment.json'],
    ['with an incomplete plan', { ...whole, 'plan.json': '{"plan":' }, 'plan.json is damaged'],
    ['with a list as its plan', { ...whole, 'plan.json': '[]' }, 'plan.json is damaged'],
    ['with a plan of another version', { ...whole, 'plan.json': '{"plan":99}' }, 'written by another version'],
    ['with an unknown outcome', { ...whole, 'outcome.json': '{"outcome":"fine"}' }, 'outcome.json is damaged'],
    ['with nothing but a history', { 'history.jsonl': '' }, 'is not a run: it has no plan.json'],
  ])('%s', (_title, files, problem) => {
    makeRun(root, exampleRuns[0]!)
    makeDirectory(root, 'odd <b>', files)
    expect(findRow(root, 'odd <b>')).toMatchObject({ state: 'damaged', cause: expect.stringContaining(problem) })
    expect(findRow(root, 'odd <b>')?.outcome).toBeUndefined()
    expect(readRows(root).length).toBe(2)
  })

  test('with arbitrary JSON in its files', async () => {
    await fc.assert(
      fc.property(fc.json(), fc.json(), fc.json(), (plan, environment, outcome) => {
        makeDirectory(root, 'odd', { 'plan.json': plan, 'environment.json': environment, 'outcome.json': outcome })
        expect(findRow(root, 'odd')?.state).toBe('damaged')
      }),
      { numRuns: 30 },
    )
  })

  test('with a link or a directory in place of a file', () => {
    const { dir } = makeRun(root, exampleRuns[0]!)
    rmSync(join(dir, 'outcome.json'))
    symlinkSync('/etc/passwd', join(dir, 'outcome.json'))
    rmSync(join(dir, 'plan.json'))
    mkdirSync(join(dir, 'plan.json'))
    expect(findRow(root, 'a')?.cause).toMatch(/outcome.json is not a regular file$/)
    rmSync(join(dir, 'outcome.json'))
    expect(findRow(root, 'a')?.cause).toMatch(/plan.json is not a regular file$/)
  })

  test('only if it has files of a run, is visible, and is not a link', () => {
    makeRun(root, exampleRuns[0]!)
    makeDirectory(root, 'notes', { 'todo.txt': '' })
    makeDirectory(root, '.hidden', { 'plan.json': '{}' })
    symlinkSync('/etc', join(root, 'link'))
    expect(names()).toEqual(['a'])
  })
})

function searched(text: string): string {
  return text.normalize('NFKC').toLowerCase()
}

test.each([
  ['a key that is a number', { outcome: 'illegal', anomaly: { key: 5, class: 'x', sentence: 'y', core: [] } }],
  ['an anomaly without operations', { outcome: 'illegal', anomaly: {} }],
  ['a title that is an object', { outcome: 'stuck', title: { text: 'x' } }],
  ['a count that cannot be added', { counts: { ok: { valueOf: 1, toString: 1 } } }],
])('a run whose outcome has %s is damaged, and the others are listed', (_name, changes) => {
  makeRun(root, exampleRuns[0]!)
  const file = join(makeRun(root, exampleRuns[1]!).dir, 'outcome.json')
  writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, 'utf8')), ...changes }))
  expect(readRows(root).map(({ state }) => state)).toEqual(['judged', 'damaged'])
})

test('lines of removed runs that are JSON but no row are skipped', () => {
  const row = { name: 'kept', state: 'judged', outcome: 'valid', cause: '', faults: [] }
  const lines = [5, {}, { ...row, name: 'a', outcome: 'fine' }, { ...row, name: 'b', seed: 7 }, row]
  writeFileSync(join(root, 'runs.jsonl'), lines.map((line) => `${JSON.stringify(line)}\n`).join(''))
  expect(names()).toEqual(['kept'])
})
