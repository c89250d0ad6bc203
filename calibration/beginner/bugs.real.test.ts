import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { plansOfCommand } from '../../controller/planning/planner/commands.fixture.ts'
import { runSimulated } from '../../controller/run/simulate/simulate.ts'
import { writeStores } from './bugs.ts'

const directory = mkdtempSync(join(tmpdir(), 'faultline-beginner-'))
afterAll(() => rmSync(directory, { recursive: true }))

// Writing the stores fails if an edit no longer fits the example.
test('the fixed example passes, and fails with its first bug', { tags: ['slow'] }, async () => {
  const system = writeStores(directory)
  const outcomeOf = async (bug: string) => {
    const flags = `--set bug=${bug} --seed v6-plain-1 --scenario sleeper --time 8 --clients 3 --with rate=5`
    const [plan] = plansOfCommand(['simulate', '--system', system, ...flags.split(' ')])
    return (await runSimulated(plan!)).outcome.outcome
  }
  expect([await outcomeOf('none'), await outcomeOf('reads-at-any-leader')]).toEqual(['valid', 'illegal'])
})
