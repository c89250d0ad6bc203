import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { plansOfCommand } from '../../controller/planning/planner/commands.fixture.ts'
import { runSimulated } from '../../controller/run/simulate/simulate.ts'
import { outcomeJson } from '../../results/headline/outcome-file.ts'
import { applyEdits } from '../edits.ts'

/** The example of `docs/your-system.md`. */
const assertion = "assert(newTerm > term || vote === null || newVote === vote, 'a vote changed within its term')"
const anchor = "  if (hasBug('vote-and-term-apart')"

test('an assertion turns a bug that harms no client into a finding', { tags: ['long'] }, async () => {
  const copy = mkdtempSync(join(tmpdir(), 'faultline-assertion-'))
  onTestFinished(() => rmSync(copy, { recursive: true }))
  for (const part of ['store', 'bugs.ts', 'kv.yaml'])
    cpSync(join(import.meta.dirname, part), join(copy, part), { recursive: true })
  writeFileSync(join(copy, 'package.json'), '{ "type": "module" }\n')
  applyEdits(copy, [{ file: 'store/storage.ts', from: anchor, to: `  ${assertion}\n${anchor}` }], 'the assertion')

  const outcomeOf = async (folder: string, bug: string) => {
    const flags = `--seed v6-plain-1 --clients 3 --with rate=10 --time 6 --scenario split-vote --set bug=${bug}`
    const [plan] = plansOfCommand(['simulate', '--system', join(folder, 'kv.yaml'), ...flags.split(' ')])
    return (await runSimulated(plan!)).outcome
  }
  expect((await outcomeOf(import.meta.dirname, 'same-term-clears-vote')).outcome).toBe('valid')
  expect((await outcomeOf(copy, 'none')).outcome).toBe('valid')
  expect(outcomeJson(await outcomeOf(copy, 'same-term-clears-vote'))).toMatchObject({
    outcome: 'node-crash',
    cause: expect.stringContaining('a vote changed within its term'),
  })
})
