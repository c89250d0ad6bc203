/** The law of the trail: each of its cells and times agrees with what the simulated machines have done. */
import { globSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readPlan } from '../../controller/planning/inputs/read-plan.ts'
import { plansOfCommand } from '../../controller/planning/planner/commands.fixture.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import type { Clues } from '../../results/store/clues.ts'
import type { Copy, View } from '../../results/store/trail.ts'
import type { Sought } from './formats.fixture.ts'
import { falseFaultsIn, falsehoodsIn, gapsIn } from './law.fixture.ts'
import { witnessed } from './machines.fixture.ts'
import type { Witnessed } from './witness.fixture.ts'

const repository = join(import.meta.dirname, '../..')
const columns = ['received', 'written', 'synced', 'confirmed', 'sawCommit', 'died'] as const

function stored(pattern: string): Plan[] {
  return globSync(join(repository, pattern))
    .sort()
    .map((file) => readPlan(file, { mode: 'sim' }))
    .filter(({ workload }) => workload.name !== 'transactions')
}

/** This store blocks in its syncs, and sends its messages over HTTP. */
function ofLibrary(bug: string, flags: string): Plan[] {
  const words = `--seed v6-plain-1 --nodes 3 --clients 3 --with rate=10 --set snapshotEvery=10 --set bug=${bug} ${flags}`
  return plansOfCommand(['simulate', '--system', join(repository, 'calibration/library/kv.yaml'), ...words.split(' ')])
}

/** The witness knows a built-in message by its identity, so it must not be copied. */
function inWorld(plan: Plan, roll: number): Plan {
  return {
    ...plan,
    world: { ...plan.world, encodesMessages: false, ...(roll > 0 && { seed: `${plan.seed}/${roll}` }) },
  }
}

function viewsOf({ run }: Witnessed): { view: View; sought: Sought }[] {
  return (run.outcome.failures ?? []).flatMap(({ anomaly, origin }) => {
    const trail = origin?.clues?.trail ?? []
    return trail.map((view) => {
      const table = [view, ...trail].find((each) => each.type === 'value')
      return { view, sought: { key: anomaly?.key ?? '', value: table ? JSON.parse(table.value) : '' } }
    })
  })
}

function cluesOf({ run }: Witnessed): Clues[] {
  return run.outcome.failures.flatMap(({ origin }) => origin?.clues ?? [])
}

function falseLivesOf(seen: Witnessed): string[] {
  return cluesOf(seen).flatMap((clues) => [...gapsIn(clues, seen), ...falseFaultsIn(clues, seen)])
}

/** Each copy of a view has one wrong time, or a dash in the place of a fact. */
function mutantsOf(view: View): View[] {
  const ofRows = view.rows.map((row, at) => ({ ...view, rows: view.rows.with(at, { ...row, timeUs: row.timeUs + 1 }) }))
  if (view.type === 'request') return [...ofRows, { ...view, fromUs: view.fromUs - 1 }]
  if (view.type !== 'value') return ofRows
  const changesOf = (copy: Copy): Partial<Copy>[] => [
    ...columns.flatMap((column) => {
      const cell = copy[column]
      if (cell === 'never') return { [column]: { timeUs: view.write.timeUs } }
      const isEarlier = typeof cell === 'object' && cell.timeUs < view.toUs
      return isEarlier ? [{ [column]: 'never' }, { [column]: { timeUs: cell.timeUs + 1 } }] : []
    }),
    ...(typeof copy.files === 'object' && copy.files.length > 0 ? [{ files: [] }] : []),
  ]
  const ofCells = view.copies.flatMap((copy, at) =>
    changesOf(copy).map((change) => ({ ...view, copies: view.copies.with(at, { ...copy, ...change }) })),
  )
  return [...ofRows, ...ofCells]
}

test.for<[string, () => Plan[]]>([
  ['the built-in store', () => stored('regressions/bug-double-vote.json')],
  [
    'a store that syncs in the background',
    () => stored('calibration/pipelined/plans/leader-counts-unsynced-entries.json'),
  ],
  ['a store that blocks', () => ofLibrary('read-counts-old-heartbeat', '--scenario late-ack --time 4')],
])('the trail of %s is true, and the law refutes each change of it', { tags: ['slow'] }, async ([_store, plans]) => {
  const seen = await witnessed(inWorld(plans()[0]!, 0))
  const views = viewsOf(seen)
  expect(views.map(({ view }) => view.type)).toContain('value')
  expect(falseLivesOf(seen)).toEqual([])
  for (const { view, sought } of views) {
    expect(falsehoodsIn(view, sought, seen)).toEqual([])
    expect(mutantsOf(view).filter((mutant) => falsehoodsIn(mutant, sought, seen).length === 0)).toEqual([])
  }
})

test('the faults and the lives of a failed sync are true and complete, and the law misses a removed row', {
  tags: ['slow'],
}, async () => {
  const seen = await witnessed(inWorld(stored('calibration/pipelined/plans/failed-sync-repeated.json')[0]!, 0))
  const clues = cluesOf(seen)[0]!
  expect(clues.trail?.flatMap(({ rows }) => rows.map(({ type }) => type))).toContain('disk-hit')
  expect(falseLivesOf(seen)).toEqual([])
  expect(viewsOf(seen).flatMap(({ view, sought }) => falsehoodsIn(view, sought, seen))).toEqual([])
  const trail = clues.trail!.map((view) => ({ ...view, rows: view.rows.filter(({ type }) => type !== 'event') }))
  expect(gapsIn({ ...clues, trail }, seen)).not.toEqual([])
  const faults = clues.faults!.faults.map((fault) => ({ ...fault, fromUs: fault.fromUs + 1 }))
  expect(falseFaultsIn({ ...clues, faults: { ...clues.faults!, faults } }, seen)).toHaveLength(faults.length)
})

test('an entry of a term with two leaders is not taken for its rival', { tags: ['slow'] }, async () => {
  const seen = await witnessed(inWorld(stored('regressions/bug-duplicate-vote-counted.json')[0]!, 6))
  const tables = viewsOf(seen).filter(({ view }) => view.type === 'value')
  expect(tables).not.toEqual([])
  expect(tables.flatMap(({ view, sought }) => falsehoodsIn(view, sought, seen))).toEqual([])
})

test('the trails of 200 failed runs are true', { tags: ['long'], timeout: 3_000_000 }, async ({ annotate }) => {
  const inWorlds = (count: number, plans: Plan[]): Plan[] =>
    Array.from({ length: count }, (_none, roll) => plans.map((plan) => inWorld(plan, roll))).flat()
  // The stalls that are left out take up to twenty times as long as the other plans.
  const plans = [
    ...inWorlds(2, stored('calibration/pipelined/plans/!(recovery-compares*|pipeline-hangs*|rejection*).json')),
    ...inWorlds(2, [
      ...ofLibrary('read-counts-old-heartbeat', '--scenario late-ack --time 4'),
      ...ofLibrary('lease-on-wall-clock', '--scenario rewind --time 6 --set reads=lease'),
      ...ofLibrary('vote-of-old-term-counts', '--scenario late-vote --time 4'),
      ...ofLibrary('chunk-without-start', '--scenario after-snapshot --seed v6-plain-4 --time 12 --set chunks=3'),
      ...ofLibrary(
        'unwritten-entries-acknowledged',
        '--scenario hiccup --seed v6-plain-2 --time 8 --set snapshotEvery=100',
      ),
    ]),
    ...inWorlds(12, stored('regressions/bug-!(slow-*).json')),
  ]
  const counts = { failures: 0, tables: 0, cells: 0, dashes: 0, unknown: 0, rows: 0 }
  for (const plan of plans) {
    if (counts.failures === 200) break
    const name = `${plan.system.bug ?? plan.system.options.bug} in the world ${plan.world?.seed ?? plan.seed}`
    const seen = await witnessed(plan)
    const views = viewsOf(seen)
    const falsehoods = views.flatMap(({ view, sought }) => falsehoodsIn(view, sought, seen))
    expect.soft([...falsehoods, ...falseLivesOf(seen)], name).toEqual([])
    const tables = views.flatMap(({ view }) => (view.type === 'value' ? view : []))
    const cells = tables.flatMap(({ copies }) => copies).flatMap(({ node, ...others }) => Object.values(others))
    counts.failures += Number(views.length > 0)
    counts.tables += tables.length
    counts.cells += cells.length
    counts.dashes += cells.filter((cell) => cell === 'never' || String(cell) === '').length
    counts.unknown += cells.filter((cell) => cell === 'unknown').length
    counts.rows += views.flatMap(({ view }) => view.rows).length
  }
  await annotate(JSON.stringify(counts))
  expect(counts.failures).toBeGreaterThanOrEqual(200)
  expect(counts.tables).toBeGreaterThanOrEqual(100)
  expect(counts.unknown).toBeLessThan(counts.cells / 4)
})
