/**
 * The optional parts of the host for Raft libraries, each with a correct library and a broken one.
 * @module-tag slow
 */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, test } from 'vitest'
import { projectWith } from '../../cluster/definitions/project/project.fixture.ts'
import type { PlanOptions } from '../../controller/planning/inputs/options.ts'
import { planOf } from '../../controller/planning/planner/planner.ts'
import { runSimulated } from '../../controller/run/simulate/simulate.ts'
import { summaryText } from '../../results/headline/words.ts'

const repository = join(import.meta.dirname, '../..')
const core = readFileSync(join(repository, 'docs/example/host/core.mts'), 'utf8')
const template = (name: string) => readFileSync(join(repository, 'cluster/runtimes/raft-host', name), 'utf8')
const withMembers = template('my-raft.yaml').replace(/^# (members:| {2})/gm, '$1')

function project(create: string, definition = withMembers): string {
  return projectWith({
    'core.mts': core,
    'raft-host.mts': template('raft-host.mts'),
    'my-raft.yaml': definition,
    'my-raft.mts': `
      import assert from 'node:assert/strict'
      import { readFileSync, writeFileSync } from 'node:fs'
      import { hostedRaft } from '${join(import.meta.dirname, 'hosted-raft.ts')}'
      import { createRaft } from './core.mts'
      import { serve } from './raft-host.mts'
      await serve((host) => { ${create} })`,
  })
}

async function simulate(directory: string, options: Partial<PlanOptions>) {
  const short = { seed: 'v6-plain-1', clients: 5, durationMs: 10_000, faultLengthMs: 2500, calmMs: 1000 }
  const system = join(directory, 'my-raft.yaml')
  const plan = planOf({ ...short, system, isSimulated: true, workloadOptions: { rate: 20 }, ...options })
  return (await runSimulated(plan)).outcome
}

test.for([
  ['confirms its reads', '', 'partition:isolate-leader', 'valid'],
  ['reads without a quorum', 'broken: { readNeedsQuorum: () => false }', 'partition:isolate-leader', 'illegal'],
  ['lists its newest members', '', 'membership:replace', 'valid'],
  ['lists its committed members', "listed: 'committedConfiguration'", 'membership:remove-leader', 'valid'],
  ['appends to its log', '', 'power:all', 'valid'],
] as const)('a library that %s is judged correctly', async ([, variant, fault, expected]) => {
  const outcome = await simulate(project(`return hostedRaft(host, { ${variant} })`), { faults: [fault] })
  expect(outcome.outcome, summaryText(outcome)).toBe(expected)
  expect(outcome.faults.tookEffect).toBeGreaterThan(0)
  expect(outcome.untestedInHost).toBeUndefined()
})

test.for([
  ['one at a time', '', 'valid'],
  ['all at once', 'broken: { previousChangeIsDone: () => true }', 'illegal'],
] as const)('a library that removes members %s is judged correctly', async ([, variant, expected]) => {
  const options = { scenarios: ['purge'], durationMs: 8000, recoveryMs: 3000 }
  const outcome = await simulate(project(`return hostedRaft(host, { ${variant} })`), options)
  expect(outcome.outcome, summaryText(outcome)).toBe(expected)
})

test('a change that the library ignores is not confirmed', async () => {
  const create = 'const node = hostedRaft(host); node.members.remove = () => {}; return node'
  const outcome = await simulate(project(create), { faults: ['membership:remove'], durationMs: 5000 })
  expect(outcome.outcome, summaryText(outcome)).toBe('vacuous')
})

test.for([
  ['read', 'read: undefined', withMembers, 'own reads'],
  ['members', 'members: undefined', withMembers, 'membership changes'],
  ['members', '', template('my-raft.yaml'), 'membership changes'],
] as const)('a pass names the absent %s', async ([name, fields, definition, title]) => {
  const directory = project(`return { ...hostedRaft(host), ${fields} }`, definition)
  const outcome = await simulate(directory, { faults: [], durationMs: 2000 })
  expect(outcome.untestedInHost, summaryText(outcome)).toEqual([name])
  expect(outcome.notes.join()).toContain(`The library's ${title} were not tested.`)
})

const exampleCore = (storage: string) => `
  const raft = createRaft({ ...host, machine: host, ${storage} })
  const status = () => ({ isLeader: raft.role() === 'leader', term: raft.term() })
  return { receive: raft.step, submit: raft.propose, tick: raft.tick, tickMs: 100, status }`

test.for(['kill:all', 'power:all', 'disk-step:power', 'disk:full'])('a compacted log survives %s', async (fault) => {
  const storage = `saved: stored && { ...stored.state, log: stored.entries },
    save: ({ log, ...state }) => host.saveLog(log, state)`
  const directory = project(`const stored = host.loadLog(); ${exampleCore(storage)}`, template('my-raft.yaml'))
  const outcome = await simulate(directory, {
    faults: [fault],
    workload: 'append',
    faultLengthMs: 1000,
    calmMs: 2000,
  })
  expect(outcome.outcome, summaryText(outcome)).toBe('valid')
  expect(outcome.faults.tookEffect).toBeGreaterThan(0)
})

test('the log drops a record that is torn at any byte, and refuses any flipped bit', async () => {
  const cwd = project(`
    const before = { entries: ['a', { term: 1n }, 'c'], state: { term: 1 } }
    const after = { entries: ['a', 'ä\\n'], state: { term: 2 } }
    const save = ({ entries, state }) => (host.saveLog(entries, state), readFileSync('host-log'))
    if (host.loadLog() === undefined) {
      save({ ...before, entries: ['a'] })
      const start = save(before)
      assert.deepEqual(save(structuredClone(before)), start)
      const whole = save(after)
      for (let end = start.length; end < whole.length; end++) {
        writeFileSync('host-log', whole.subarray(0, end))
        assert.deepEqual(host.loadLog(), before)
      }
      process.exit(0)
    }
    save(after)
    assert.deepEqual(host.loadLog(), after)
    const synced = save(before)
    const { exit } = process
    process.exit = () => assert.fail('exited')
    console.error = () => {}
    for (let bit = 0; bit < 8 * synced.length; bit++) {
      writeFileSync('host-log', synced.with(bit >> 3, synced[bit >> 3] ^ (1 << bit % 8)))
      assert.throws(host.loadLog, /exited/)
    }
    console.log('checked')
    exit(0)`)
  const start = () => execa(process.execPath, ['my-raft.mts', '1', '127.0.0.1:0', '1=127.0.0.1:0', cwd], { cwd })
  await start()
  expect((await start()).stdout).toBe('checked')
})

test('a passed campaign names the gaps of the host, but none of its functions', async () => {
  const cwd = project(exampleCore('saved: host.load()'), template('my-raft.yaml'))
  const command = 'simulate --system ./my-raft.yaml --name host --runs 1 --jobs 1 --nodes 3 --time 3 --with rate=5'
  const { stdout } = await execa(process.execPath, [join(repository, 'controller/launch.js'), ...command.split(' ')], {
    cwd,
  })
  expect(stdout).toContain("The library's own reads and membership changes were not tested.")
  const functions = readFileSync(join(cwd, 'results/campaigns/host/lcov.info'), 'utf8')
  expect(functions).toContain('core.mts')
  expect(functions).not.toContain('raft-host.mts')
})
