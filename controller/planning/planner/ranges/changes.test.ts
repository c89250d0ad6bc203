/** Which fields of a definition enable the faults that change its cluster, and what users read if one is missing. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { assumeMachine } from '../../../../cluster/interfaces/runtime.ts'
import { faultsOf } from '../../../../nemesis/plan/plan.ts'
import { allScenarios } from '../../../../nemesis/scenarios/scenarios.ts'
import { coverageRows } from '../../../../results/analysis/coverage/coverage.ts'
import { faultKindsOf, faultTitle } from '../../../../results/analysis/coverage/fault-kinds.ts'
import { emptyTally } from '../../../../results/analysis/coverage/tally.ts'
import { fieldsText } from '../../../../results/text/campaign/coverage-table.ts'
import { plansOfCommand } from '../commands.fixture.ts'
import { drawableItemsOf } from '../drawable-items.ts'

const root = mkdtempSync(join(tmpdir(), 'faultline-changes-'))
beforeAll(() => assumeMachine({}))
afterAll(() => rmSync(root, { recursive: true }))

const complete = {
  ports: '{ http: both }',
  start: `node '${join(import.meta.dirname, '../../../tests/fixtures/stores/primary.mjs')}'`,
  operations: "{ read: { request: 'GET /{key}' }, write: { request: 'PUT /{key}', body: '{value}' } }",
  leads: '{ request: GET /leads }',
  applied: '{ request: GET /applied }',
  members: `{ list: { request: GET /m, id: id, node: id }, add: { request: POST /m }, remove: { request: DELETE /m } }`,
  moveLeader: '{ request: POST /transfer }',
  promises: '{ rejoinsEmpty: true }',
  faults: '{ compact: { begin: { request: POST /compact } } }',
}

/** Fields that replace those of the complete definition. `null` removes one. */
type Changed = Readonly<Record<string, string | null>>

function definitionWith(changed: Changed): string {
  const file = join(mkdtempSync(join(root, 'store-')), 'store.yaml')
  const fields = Object.entries({ ...complete, ...changed }).filter(([, value]) => value !== null)
  writeFileSync(file, fields.map(([name, value]) => `${name}: ${value}\n`).join(''))
  return file
}

function plannedFaults(command: string, changed: Changed, count = 1): string[] {
  const plans = plansOfCommand([...command.split(' '), '--system', definitionWith(changed)], count)
  return [...new Set(plans.flatMap(faultsOf).map(({ fault }) => fault))]
}

test.each<[string, Changed]>([
  ['move-leader', {}],
  ['move-leader', { leads: null, logEvents: '{ leader-elected: elected }' }],
  ['wipe', {}],
  ['membership', {}],
  ['compact', {}],
])('%s is planned for real processes and for the simulation, with the changed fields %j', (fault, changed) => {
  for (const command of ['run', 'simulate'])
    expect(plannedFaults(`${command} --faults ${fault}`, changed)).toContain(fault)
})

test.each<[string, Changed, string]>([
  ['move-leader', { moveLeader: null }, 'its definition has no `moveLeader`'],
  ['move-leader', { leads: null }, 'its definition has no `leads`'],
  ['wipe', { promises: null }, 'its definition has no `promises.rejoinsEmpty`'],
  ['wipe', { promises: '{ rejoinsEmpty: false }' }, 'its definition has no `promises.rejoinsEmpty`'],
  ['wipe', { applied: null }, 'its definition has no `applied`'],
  ['membership', { members: null }, 'without `members` in its definition'],
])('%s is refused with the changed fields %j', (fault, changed, why) => {
  for (const command of ['run', 'simulate'])
    expect(() => plannedFaults(`${command} --faults ${fault}`, changed)).toThrow(why)
})

const withCommands: [string, Changed][] = [
  ['move-leader', { moveLeader: "{ command: 'ctl transfer {other.id}' }" }],
  ['membership', { members: complete.members.replace('request: POST /m', 'command: ctl add') }],
  ['compact', { faults: '{ compact: { begin: ctl compact } }' }],
  ['compact', { faults: '{ compact: { begin: { request: POST /compact }, end: ctl resume } }' }],
  ['compact', { faults: '{ compact: { begin: { request: POST /compact }, evidence: { command: ctl status } } }' }],
]

test.each(withCommands)('%s with a command in %j needs real processes', (fault, changed) => {
  expect(plannedFaults(`run --faults ${fault}`, changed)).toContain(fault)
  expect(() => plannedFaults(`simulate --faults ${fault}`, changed)).toThrow(
    'a command, and only requests are simulated',
  )
})

test('simulations draw these faults by themselves, but not without their fields or with commands', {
  tags: ['slow'],
}, () => {
  const faults = ['membership', 'move-leader', 'wipe', 'compact']
  const drawn = (changed: Changed) => {
    const planned = plannedFaults('simulate', changed, 40)
    return faults.filter((fault) => planned.includes(fault))
  }
  expect(drawn({})).toEqual(faults)
  expect(drawn({ members: null, moveLeader: null, promises: null, faults: null })).toEqual([])
  expect(drawn(Object.assign({ applied: null }, ...withCommands.map(([, changed]) => changed)))).toEqual([])
})

test.each<[Changed, string | undefined]>([
  [{}, undefined],
  [
    { members: null, moveLeader: null, promises: null },
    'membership needs `members`, move-leader needs `moveLeader`, wipe needs `promises.rejoinsEmpty`',
  ],
  [{ leads: null, applied: null }, 'move-leader needs `leads`, wipe needs `applied`'],
  [{ promises: null, vary: '{ exclude: { wipe: it keeps no copies } }' }, undefined],
  [{ members: null, moveLeader: null, promises: null, nodes: '1' }, undefined],
])("with the changed fields %j, a campaign's summary says: %s", (changed, expected) => {
  const system = definitionWith(changed)
  for (const isSimulated of [false, true]) {
    const rows = coverageRows(drawableItemsOf({ system, isSimulated, seed: 'v6-1' }), emptyTally, allScenarios)
    const fields = Object.fromEntries(rows.flatMap(({ field, name }) => (field ? [[name, field]] : [])))
    expect(fieldsText(fields) || undefined).toBe(expected)
  }
})

test('a summary shows an own fault by its name, also if a built-in fault has that name', () => {
  const system = definitionWith({ faults: '{ hold: { begin: { request: POST /hold } } }' })
  const effective = { tries: 1, effects: 1 }
  const tally = { ...emptyTally, understood: 0, faults: { 'hold:one': effective, 'kill:one': effective } }
  const rows = coverageRows(drawableItemsOf({ system, seed: 'v6-1' }), tally, allScenarios)
  expect(faultKindsOf({ operations: 0, rows }).map(({ title }) => title)).toEqual(['process kills', 'hold'])
})

test("the transfers of etcd have the title of the built-in fault, although they are the system's code", () => {
  const item = drawableItemsOf({ system: 'etcd', seed: 'v6-1' }).find(({ name }) => name === 'move-leader')!
  expect(faultTitle(item)).toBe('leadership transfers')
})
