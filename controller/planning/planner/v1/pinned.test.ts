/** The seeds of 0.2.0 give the plans and the simulated runs that they gave there. Never edit the stored hashes. */

import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { beforeAll, describe, expect, test } from 'vitest'
import { assumeMachine } from '../../../../cluster/interfaces/runtime.ts'
import { runSimulated } from '../../../run/simulate/simulate.ts'
import { plansOfCommand } from '../commands.fixture.ts'
import { planOf } from '../planner.ts'
import { enterReleasedPaths, hashOf, hashOfPlans, withSeeds } from './fixtures/pinned.ts'

beforeAll(() => assumeMachine({}))
beforeAll(enterReleasedPaths)

const stored = (name: string) => JSON.parse(readFileSync(new URL(`fixtures/${name}`, import.meta.url), 'utf8'))
const { hashes, optionNames } = stored('plans.json')

const bySystem = Map.groupBy(Object.keys(hashes), (command) => /--system (\S+)/.exec(command)?.[1] ?? 'known bugs')

for (const [row, [system, commands]] of [...bySystem].entries())
  test(`the plans of ${system} are those of 0.2.0`, { tags: row === 0 ? [] : ['slow'] }, () => {
    expect(commands.filter((command) => hashOfPlans(withSeeds(command), optionNames) !== hashes[command])).toEqual([])
  })

test('seeds without scenarios give the plans of version 0.1.0', () => {
  const plans = Array.from({ length: 50 }, (_none, seed) =>
    planOf({ isVaried: true, seed: `${seed}`, isSimulated: true }),
  )
  const parts = plans.map(({ system, workload, clients, durationMs, opTimeoutMs, faults, sweep, world }) => {
    return [system, workload, clients, durationMs, opTimeoutMs, faults, sweep, world]
  })
  expect(createHash('sha256').update(JSON.stringify(parts)).digest('hex').slice(0, 16)).toBe('efa107c29cabc777')
})

describe('a simulated run is that of 0.2.0', { tags: ['slow'] }, () => {
  for (const [command, expected] of Object.entries(stored('runs.json')))
    test(command, async () => {
      const [plan] = plansOfCommand(command.split(' '))
      const { digest, history, outcome } = await runSimulated(plan!, { hashes: true })
      const withoutWording = history.map(({ error: _error, ...event }) => event)
      expect({ fingerprint: digest, history: hashOf(withoutWording), outcome: outcome.outcome }).toEqual(expected)
    })
})
