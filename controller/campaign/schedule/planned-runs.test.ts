import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { planOf } from '../../planning/planner/planner.ts'
import { realRuns, simulatedRuns } from './planned-runs.ts'

const root = mkdtempSync(join(tmpdir(), 'faultline-sizes-'))
afterAll(() => rmSync(root, { recursive: true }))
writeFileSync(join(root, 'store.js'), '')
writeFileSync(join(root, 'cluster.json'), '{ "members": ["n1", "n2", "n3"] }')

const members = 'members: { list: { request: GET / }, add: { request: PUT / }, remove: { request: DELETE / } }'
let files = 0

function systemWith(fields: string): string {
  const file = join(root, `${files++}.yaml`)
  const operations = "operations: { read: { request: 'GET /{key}' }, write: { request: 'PUT /{key}' } }"
  writeFileSync(file, `ports: { api: both }\n${operations}\nstart: node store.js ${fields}`)
  return file
}

function sizesOf(system: string): number[] {
  const runs = realRuns({ campaign: 1, runs: [], open: { firstSeed: 'v6-1', common: { system } } })
  return [...new Set(Array.from({ length: 16 }, (_none, at) => runs.at(at).plan.system.nodes))].sort()
}

test.each([
  ['--peers n1,n2,n3', [3]],
  ['--peers n1:1,n2:1,n3:1,n4:1,n5:1', [5]],
  ['--id node{number} --peers node1,node2,node3', [3]],
  ['{all.0.shown.api} {all.1.shown.api} {all.2.shown.api}', [3]],
  ['{others.0.shownPort.api} {others.1.shownPort.api}', [3]],
  ['--config cluster.json', [3]],
  ["\nfiles: { peers: 'n1 n2 n3' }", [3]],
  ["--peers raft-1,raft-2,raft-3\nhostname: 'raft-{number}'", [3]],
  [`\nhostname: [a, b, c]\n${members}`, [3]],
  ['--peers n1,n2,n3\nvary: { nodes: [3, 5] }', [3, 5]],
  ['--id {id} --peers {others.shown.api}', [3, 4, 5]],
  ['--id {id} --join {all.0.shown.api} --log 1,2,3', [3, 4, 5]],
])('a campaign for the command %j draws the sizes %j', { tags: ['slow'] }, (fields, sizes) => {
  expect(sizesOf(systemWith(fields))).toEqual(sizes)
})

test('the command of such a run has its size, and the seed alone keeps its plan', { tags: ['slow'] }, () => {
  const system = systemWith('--peers n1,n2,n3')
  const seeds = Array.from({ length: 8 }, (_none, at) => `v6-${at + 11}`)
  expect(seeds.map((seed) => planOf({ system, seed, isSimulated: true }).system.nodes)).toContain(5)
  expect(simulatedRuns({ system, seed: 'v6-1' }, 1).at(0).repeat).toContain('--nodes 3')
})
