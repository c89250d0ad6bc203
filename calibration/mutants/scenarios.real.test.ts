/** Mutants that only one scenario shows. */

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { plansOfCommand } from '../../controller/planning/planner/commands.fixture.ts'
import { endingSoon } from '../../controller/run/session/end-policy.ts'
import { runSimulated } from '../../controller/run/simulate/simulate.ts'
import { outcomeJson } from '../../results/headline/outcome-file.ts'
import { definition } from '../false-fixes/project.ts'
import { mutantsOf, sets, writeMutant } from './mutants.ts'
import { stores } from './stores.ts'

async function outcomeOf(scenario: string, write: (project: string) => void) {
  const project = mkdtempSync(join(tmpdir(), 'faultline-mutant-'))
  onTestFinished(() => rmSync(project, { recursive: true }))
  write(project)
  const flags = `--seed v6-plain-1 --nodes 3 --clients 3 --with rate=10 --time 12 --scenario ${scenario}`
  const [plan] = plansOfCommand(['simulate', '--system', join(project, definition), ...flags.split(' ')])
  const { outcome, cause } = outcomeJson((await runSimulated(endingSoon(plan!))).outcome)
  return `${outcome}: ${cause}`
}

test.each([
  ['own-vote', 'example-7', /^invariant: n3 voted for n2 in term \d, and sent an append as its leader/],
  ['lost-candidacy', 'streaming-20', /^stuck: .* had not caught up/],
  ['only-winner --time 20', 'pipelined-34', /^illegal: No write succeeded/],
  ['late-snapshot --seed v6-plain-2', 'host-23', /^invariant: .* and later its log ended at/],
  [
    'after-truncation --faults hold,partition,kill,power,disk:slow',
    'pipelined-47',
    /^invariant: .* after a restart its log/,
  ],
  ['after-recovery', 'example-15', /^node-crash: .*SyntaxError/],
  ['conflicting-snapshot', 'streaming-23', /^node-crash: .* beyond the log/],
])('%s fails the mutant %s, and passes its store', async (scenario, name, failure) => {
  const mutant = sets.flatMap(mutantsOf).find((each) => each.name === name)!
  expect(await outcomeOf(scenario, (project) => writeMutant(mutant, project))).toMatch(failure)
  expect(await outcomeOf(scenario, stores[mutant.store].write)).toMatch(/^valid/)
})
