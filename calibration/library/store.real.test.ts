import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { execaNode } from 'execa'
import { expect, test } from 'vitest'
import { plansOfCommand } from '../../controller/planning/planner/commands.fixture.ts'
import { runSimulated } from '../../controller/run/simulate/simulate.ts'
import { summaryText } from '../../results/headline/words.ts'
import { allBugs, bugs, furtherBugs, furtherMemberBugs, heldOutBugs, loadBugs, memberBugs } from './bugs.ts'

const bench = join(import.meta.dirname, '../../scripts/bench/library.ts')
const flags = '--nodes 3 --time 5 --clients 3 --faults kill:leader --fault-length 1 --set snapshotEvery=10'

test('the store implements every bug of the table', () => {
  const sources = globSync(join(import.meta.dirname, 'store/*.ts')).map((file) => readFileSync(file, 'utf8'))
  expect(Object.keys(allBugs).filter((bug) => !sources.some((text) => text.includes(`hasBug('${bug}')`)))).toEqual([])
})

test('each bug belongs to exactly one set', () => {
  expect([bugs, furtherBugs, heldOutBugs, memberBugs, furtherMemberBugs, loadBugs].flatMap(Object.keys)).toEqual(
    Object.keys(allBugs),
  )
})

test('the benchmark refuses an unknown set, and lists the known ones', { tags: ['slow'] }, async () => {
  const { exitCode, stderr } = await execaNode(bench, ['--set=other'], { reject: false })
  expect(exitCode).toBe(1)
  expect(stderr).toContain('tuned, further, held-out, members, further-members')
})

test('the correct store survives the loss of its leader', { tags: ['long'] }, async () => {
  const system = join(import.meta.dirname, 'kv.yaml')
  const [plan] = plansOfCommand(['simulate', '--system', system, '--seed', 'v6-plain-1', ...flags.split(' ')])
  const { outcome } = await runSimulated(plan!)
  expect(outcome.outcome, summaryText(outcome)).toBe('valid')
})

test('the benchmark finds a bug with the same faults', { tags: ['long'] }, async () => {
  const words = ['commit-stops-at-old-term', '--first-seeds=v6-plain-1', `--flags=${flags} --recovery 3000`]
  const { stdout } = await execaNode(bench, words)
  expect(stdout).toMatch(/^commit-stops-at-old-term +v6-plain-1 +\d+ +[\d.]+ +kv\//m)
  expect(stdout).toContain('median: 1 of 1 found')
})
