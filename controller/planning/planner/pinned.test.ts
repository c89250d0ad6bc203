/**
 * A printed seed must draw the same plan for as long as its prefix is accepted. If a change alters these hashes, raise
 * `seedPrefix` in `nemesis/plan/plan.ts`, unless that was done since the last release. Then update them with `vitest -u`.
 * @module-tag slow
 */
import { createHash } from 'node:crypto'
import { beforeAll, expect, test } from 'vitest'
import { assumeMachine } from '../../../cluster/interfaces/runtime.ts'
import { type Plan, withPlanning } from '../../../nemesis/plan/plan.ts'
import { firstSeed } from '../inputs/seed.ts'
import { plansOfCommand } from './commands.fixture.ts'

beforeAll(() => assumeMachine({}))

const definitions = 'controller/tests/fixtures/definitions'
const simulated = ['raft-kv', 'raft-kv-blind', 'docs/example/raft.yaml']
const real = ['etcd', ...['own-faults', 'in-memory', 'running-cluster'].map((name) => `${definitions}/${name}.yaml`)]

test('seeds draw the same plans while their prefix stays', async () => {
  const commands = [
    ...simulated.flatMap((system) => [`simulate ${system}`, `simulate ${system} --plain`]),
    ...[...simulated, ...real].flatMap((system) => [`campaign ${system} --for 1h`, `run ${system} --seed 1`]),
  ]
  const lines = commands.map((command) => `${hashOf(plansOfCommand(command.split(' '), 40))} ${command}\n`)
  await expect(`${firstSeed}\n${lines.join('')}`).toMatchFileSnapshot('pinned.txt')
})

/** The reasons for leaving a fault out may be reworded. */
function hashOf(plans: readonly Plan[]): string {
  const drawn = plans.map((plan) => [
    withPlanning(plan, { leftOut: undefined }),
    Object.keys(plan.planning?.leftOut ?? {}),
  ])
  return createHash('sha256').update(JSON.stringify(drawn)).digest('hex').slice(0, 12)
}
