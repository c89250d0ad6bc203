import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { isolationLevels } from 'porcupine-ts'
import { afterAll, expect, test } from 'vitest'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { checkSystemCommand } from '../../commands/check-system/command.ts'
import { planOf } from '../planner/planner.ts'
import { isolationNotes } from './expected-isolation.ts'
import type { PlanOptions } from './options.ts'
import { systemNamed } from './parts.ts'
import { readPlan } from './read-plan.ts'

const directory = mkdtempSync(join(tmpdir(), 'faultline-isolation-'))
afterAll(() => rmSync(directory, { recursive: true }))

function written(name: string, content: object): string {
  writeFileSync(join(directory, name), JSON.stringify(content))
  return join(directory, name)
}

const transactionsPlan = (options: Omit<PlanOptions, 'seed'>): Plan =>
  planOf({ seed: 'v6-plain-1', faults: [], workload: 'transactions', ...options })
const notesOf = (plan: Plan): string[] => isolationNotes(systemNamed(plan.system.name), plan)

test.each([
  ['postgresql', 1, { isolation: 'read uncommitted' }, 'read-committed'],
  ['postgresql', 1, { isolation: 'READ  Committed' }, 'read-committed'],
  ['postgresql', 1, { isolation: 'repeatable read' }, 'snapshot-isolation'],
  ['postgresql', 1, {}, 'serializable'],
  ['postgresql', 2, {}, 'snapshot-isolation'],
  ['postgresql', 2, { isolation: 'read committed' }, 'read-committed'],
  ['patroni', 3, {}, 'serializable'],
  ['patroni', 3, { isolation: 'repeatable read' }, 'snapshot-isolation'],
  ['mariadb', 1, {}, 'read-committed'],
  ['mariadb', 1, { isolation: 'read uncommitted' }, 'read-uncommitted'],
  ['mariadb', 1, { isolation: 'serializable' }, 'serializable'],
  ['galera', 3, {}, 'read-committed'],
  ['galera', 3, { isolation: 'serializable' }, 'snapshot-isolation'],
  ['galera', 1, { isolation: 'serializable' }, 'serializable'],
  ['mongodb', 3, {}, 'snapshot-isolation'],
  ['mongodb', 3, { w: '1' }, 'read-committed'],
  ['raft-kv', 3, {}, 'strict-serializable'],
])('%s with %i nodes and %j is held to %s', (system, nodes, systemOptions, level) => {
  expect(transactionsPlan({ system, nodes, systemOptions }).workload.options.isolation).toBe(level)
})

test('the report says which level was expected, and why', () => {
  expect(notesOf(transactionsPlan({ system: 'postgresql', systemOptions: { isolation: 'repeatable read' } }))).toEqual([
    'the level snapshot-isolation was expected: PostgreSQL implements repeatable read as snapshot isolation',
  ])
  expect(notesOf(transactionsPlan({ system: 'mongodb', workload: 'register' }))).toEqual([])
})

test('a given level overrides the promise, also in a stored plan', () => {
  const plan = transactionsPlan({ system: 'mariadb', workloadOptions: { isolation: 'strict-serializable' } })
  expect(readPlan(written('plan.json', plan), { mode: 'real' })).toEqual(plan)
  expect(notesOf(plan).join()).toMatch(/strict-serializable was expected because --with.*promise read-committed/)
})

test('a setting that promises no known level needs a given one', () => {
  const options = { system: 'mariadb', systemOptions: { isolation: 'snapshot' } }
  expect(() => transactionsPlan(options)).toThrow('promises no known isolation level')
  const plan = transactionsPlan({ ...options, workloadOptions: { isolation: 'read-committed' } })
  expect(plan.workload.options.isolation).toBe('read-committed')
})

const client = { client: 'client', operations: ['read', 'txn'], options: { mode: 'fast' } }

test.each([
  ['started', { ...client, ports: { sql: 1 }, start: 'server' }],
  ['running', { ...client, nodes: { a: '127.0.0.1:1' } }],
])('a definition of %s nodes declares its levels as data', async (name, definition) => {
  let count = 0
  const levelOf = (isolation: unknown, systemOptions = {}) => {
    const system = written(`${name}-${count++}.json`, { ...definition, isolation })
    return transactionsPlan({ system, systemOptions }).workload.options.isolation
  }
  const levels = { fast: 'read-committed', safe: 'serializable' }
  for (const level of isolationLevels) expect(levelOf(level)).toBe(level)
  expect(levelOf({ option: 'mode', levels })).toBe('read-committed')
  expect(levelOf({ option: 'mode', levels }, { mode: 'safe' })).toBe('serializable')
  expect(() => levelOf('snapshot')).toThrow("the unknown isolation level 'snapshot'")
  expect(() => levelOf({ option: 'other', levels })).toThrow("isolation.option is 'other'")
  for (const isolation of ['snapshot', { option: 'mode', levels: { ...levels, safe: 'snapshot' } }]) {
    const system = written(`${name}-${count++}.json`, { ...definition, isolation })
    const checked = checkSystemCommand().parseAsync([system], { from: 'user' })
    await expect(checked).rejects.toThrow("the unknown isolation level 'snapshot'")
  }
})

test('a program for Maelstrom is held to the level that its definition promises', () => {
  const system = written('maelstrom.json', { protocol: 'maelstrom', start: 'true', isolation: 'read-committed' })
  expect(transactionsPlan({ system, workload: 'txn-rw-register' }).workload.options.isolation).toBe('read-committed')
})
