import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import type { Finding } from '../../../results/findings/finding.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { excludedFaultsOf, setAside, withoutExcluded } from './set-aside.ts'

const dir = mkdtempSync(join(tmpdir(), 'set-aside-'))
afterAll(() => rmSync(dir, { recursive: true }))
writeFileSync(join(dir, 'kv.mjs'), '')
let definitions = 0

function definitionWith(vary: string): string {
  const file = join(dir, `kv-${++definitions}.yaml`)
  writeFileSync(
    file,
    `ports: { http: both }
start: node kv.mjs {port.http} {others.shown.http}
operations:
  read: { request: 'GET /{key}', value: value }
  write: { request: 'PUT /{key}/{value}' }
leads: { request: GET /status, value: leads, term: term }
protocol: raft
vary: ${vary}
`,
  )
  return file
}

test.each([
  ['kill:all', '{ faults: [pause] }', ['kill']],
  ['kill:all', '{ faults: [] }', ['kill']],
  ['kill:all', '{ exclude: { kill: no disk } }', ['kill']],
  ['kill:all', "{ faults: ['kill:one'] }", ['kill:all']],
  ['disk:full', "{ faults: ['disk:slow'] }", ['disk:full']],
  ['kill:one', "{ faults: ['kill:minority'] }", undefined],
  ['kill:all', '{ faults: [kill] }', undefined],
  ['kill:all', '{ exclude: { pause: leases } }', undefined],
])('a finding with %s under the vary %s is set aside for %j', { tags: ['slow'] }, (fault, vary, expected) => {
  const system = definitionWith(vary)
  const plan = planOf({ seed: 'v6-plain-1', system, isSimulated: true, faults: [fault] })
  const example = { mode: 'sim', cause: '', plan } as const
  const finding: Finding = { signature: 'kv/illegal/missing-write', outcome: 'illegal', sightings: [], example }
  const aside = setAside(finding, dir, system)
  expect(aside?.faults).toEqual(expected)
  expect(excludedFaultsOf(aside ? withoutExcluded(plan) : plan)).toEqual([])
})

test.each([
  '{ faults: [pause] }',
  "{ faults: ['partition:isolate-leader', 'kill:leader', 'disk:slow', 'weather:slow'] }",
  "{ faults: ['kill:minority', 'power:one', 'pause:follower', crash-point] }",
  '{ faults: [partition, kill] }',
  '{ exclude: { kill: a, weather: b, crash-point: c } }',
  '{ exclude: { power: a, partition: b, disk: c } }',
])('no seed draws a fault that counts as excluded by %s', { tags: ['slow'] }, (vary) => {
  const system = definitionWith(vary)
  for (let number = 1; number <= 40; number++)
    expect(excludedFaultsOf(planOf({ seed: `v6-${number}`, system, isSimulated: true })), `seed ${number}`).toEqual([])
})
