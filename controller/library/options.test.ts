import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { defineCluster, defineFault, type RunOptions, run, UsageError } from '../../index.ts'
import { named } from '../planning/inputs/inline.ts'
import { partsOf } from '../planning/inputs/parts.ts'
import { planOf } from '../planning/planner/planner.ts'
import notes from './fixtures/notes.ts'
import { etcd } from './systems.ts'

const folder = mkdtempSync(join(tmpdir(), 'faultline-options-'))
const root = join(folder, 'runs')
afterAll(() => rmSync(folder, { recursive: true }))

const faultNamed = (name: string) => defineFault({ name, begin: () => 'done' })
const plan = planOf({ seed: '1' })

test.each<[unknown, string]>([
  [{ durationMS: 5 }, "given the option 'durationMS'; expected one of system, "],
  [{ time: 5 }, 'Try: durationMs'],
  [{ worldSeed: '1' }, "the option 'worldSeed'"],
  [{ durationMs: '5s' }, "given durationMs: '5s'; expected whole milliseconds"],
  [{ clients: 0 }, 'given clients: 0; expected a whole number of at least 1'],
  [{ signal: new AbortController() }, 'expected an AbortSignal'],
  [{ faults: 'kill' }, 'expected an array of faults or their names'],
  [{ faults: ['kil'] }, "Try: faults: ['kill']"],
  [{ faults: [{ name: 'x', begin: () => '' }] }, 'given faults[0]; expected the name of a fault, or the result of'],
  [{ faults: [faultNamed('kill')] }, 'expected a name that no other fault has'],
  [{ faults: [faultNamed('x'), faultNamed('x')] }, "given faults[1], named 'x'"],
  [{ faults: ['kill'], durationMs: 500 }, 'Try: durationMs: 5000, or faults: []'],
  [{ nodes: 99 }, 'given nodes: 99; expected 1 to 9 nodes for raft-kv. Try: nodes: 5'],
  [{ workloadOptions: { rat: 1 } }, 'Try: workloadOptions: { rate: '],
  [{ system: { ...etcd, start: 1 } }, 'start'],
  [{ system: './absent.ts' }, 'there is no file'],
  [{ workload: './absent.ts' }, 'there is no file'],
  [{ workload: { name: 'empty' } }, 'operations'],
  [{ workload: { ...notes, guarantee: () => JSON.parse('{') } }, 'the workload register threw SyntaxError'],
  [{ system: { ...etcd, workloads: [notes, notes] } }, "two of its workloads have the name 'register'"],
  [{ plan, nodes: 3 }, 'given plan with nodes'],
  [{ plan, system: 'etcd' }, "given the system 'etcd' with a plan"],
  [{ plan, system: { ...etcd } }, 'given a definition with a plan for raft-kv'],
  [{ plan: { ...plan, clients: 'many' } }, 'clients'],
  [{ plan: { ...plan, inline: ['faults'] } }, 'Try: await run({ plan: "RUN/plan.json", faults })'],
])('wrong input %# rejects before a run begins', async (options, message) => {
  const rejected = expect(run({ root, ...(options as RunOptions) })).rejects
  await rejected.toThrow(UsageError)
  await rejected.toThrow(message)
  expect(existsSync(root)).toBe(false)
})

test('a cluster that already runs is not touched without consent', async () => {
  const system = defineCluster({
    nodes: { a: '127.0.0.1:1' },
    connect: () => undefined,
    operations: { read: () => null, write: () => undefined },
    kill: 'false',
    restart: 'false',
  })
  await expect(run({ root, system, faults: ['kill'] })).rejects.toThrow('expected your consent. Try: yes: true')
})

test('a built-in definition keeps its name, and a changed one makes the plan inline', () => {
  const planFor = (system: object) => planOf({ seed: '1', ...named({ system, faults: ['kill'] }) })
  expect(planFor(etcd)).toEqual(planOf({ seed: '1', system: 'etcd', faults: ['kill'] }))
  expect(planFor({ ...etcd, nodes: 5 })).toMatchObject({ system: { name: 'inline', nodes: 5 }, inline: ['system'] })
})

test('a workload that the definition lists is the default, and comes before a built-in one of its name', () => {
  const { inline, ...names } = named({ system: { ...etcd, workloads: [notes], defaults: {} } })
  for (const seed of ['v6-plain-1', 'v6-1']) {
    const drawn = planOf({ seed, ...names, inline })
    expect(drawn.workload).toMatchObject({ name: 'register', isOwn: true, options: { isFussy: false } })
    expect(partsOf(drawn, inline).workload.check).toBe(notes.check)
  }
})
