/** Compares the state of Raft in reports with the traces of the built-in store: `npm run bench:states -- --help`. */
import { readFileSync } from 'node:fs'
import { Command } from 'commander'
import { Comparison, losses, tracedRun } from '../../calibration/states/comparison.ts'
import { bugs } from '../../cluster/systems/raft-kv.ts'
import { seedText } from '../../controller/planning/inputs/seed.ts'
import { planOf } from '../../controller/planning/planner/planner.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import { wholeNumber } from './contenders.ts'

const { firstSeed } = new Command('npm run bench:states --')
  .description(
    'Simulates the regression plan and one seed for each bug, and ten seeds without a bug. The exit code is 1 if a value is false.',
  )
  .option('--first-seed <n>', 'first of the consecutive seeds', wholeNumber, 1)
  .parse()
  .opts<{ firstSeed: number }>()

const names = Object.keys(bugs)
const plans: Plan[] = [
  ...names.map(
    (bug) => JSON.parse(readFileSync(new URL(`../../regressions/bug-${bug}.json`, import.meta.url), 'utf8')).plan,
  ),
  ...[...names, ...new Array<undefined>(10)].map((bug, at) => {
    const seed = firstSeed + at
    // The report of the black box cannot rely on the audit of traces.
    const subject =
      seed % 2 === 0
        ? { system: 'raft-kv', ...(bug && { bug }) }
        : { system: 'raft-kv-blind', systemOptions: bug ? { bug } : {} }
    return planOf({
      ...subject,
      seed: seedText({ number: seed, isVaried: true }),
      isSimulated: true,
      isVaried: true,
      durationMs: 15_000,
    })
  }),
]
const rows = Object.entries(losses).map(([name, isStored]) => ({ name, isStored, comparison: new Comparison() }))
const faults = new Set<string>()
for (const plan of plans) {
  const run = await tracedRun(plan)
  for (const { planned, effect } of run.evidence) if (effect !== undefined) faults.add(planned.fault)
  for (const { name, isStored, comparison } of rows) {
    const before = comparison.wrong.length
    const first = comparison.add(run, isStored).wrong[before]
    if (first !== undefined)
      console.log(`${plan.system.bug ?? (plan.system.options.bug || 'no bug')}, seed ${plan.seed}, ${name}: ${first}`)
  }
}
console.log(`${plans.length} runs, with the faults ${[...faults].sort().join(', ')}`)
for (const { name, comparison } of rows) {
  const { checked, known, states, undecided, wrong } = comparison
  const shares = Object.entries(known).map(([kind, sum]) => `${kind} ${Math.floor((100 * sum) / states)} %`)
  const all = Object.values(checked).reduce((sum, each) => sum + each, 0)
  console.log(
    `${name}: ${wrong.length} of ${all} values false, ${undecided} more not in the traces; known: ${shares.join(', ')}`,
  )
  if (wrong.length > 0) process.exitCode = 1
}
