/** Measures how many findings each known bug gives in a blind simulated campaign: `npm run bench:findings -- --help`. */
import { Command } from 'commander'
import { bugs } from '../../cluster/systems/raft-kv.ts'
import { simulatedRuns } from '../../controller/campaign/schedule/planned-runs.ts'
import { firstSeed } from '../../controller/planning/inputs/seed.ts'
import { doPlanned } from '../../controller/run/parallel/do-runs.ts'
import type { CampaignRun } from '../../results/findings/finding.ts'
import { wholeNumber } from './contenders.ts'
import { findingsTable } from './findings-table.ts'

const program = new Command('npm run bench:findings --')
  .description(
    'Counts the findings of `simulate --system raft-kv-blind --keep-going` for each bug and each pair of bugs.',
  )
  .argument('[bugs...]', 'names of known bugs', Object.keys(bugs))
  .option('--runs <n>', 'runs for each bug', wholeNumber, 50)
  .option('--first-seed <seed>', 'first of the consecutive seeds', firstSeed)
  .option('--jobs <n>', 'worker threads (default: one per core)', wholeNumber)
  .parse()
const options = program.opts<{ runs: number; firstSeed: string; jobs?: number }>()
const names: readonly string[] = program.processedArgs[0]
const unknown = names.find((name) => !Object.hasOwn(bugs, name))
if (unknown !== undefined) program.error(`${unknown} is no known bug. For their names, run: npx faultline list`)

const failed = new Map<string, CampaignRun[]>()
for (const bug of names) {
  const seeds = simulatedRuns(
    { system: 'raft-kv-blind', systemOptions: { bug }, seed: options.firstSeed },
    options.runs,
  )
  const runs: CampaignRun[] = []
  await doPlanned(seeds, {
    root: '',
    signal: new AbortController().signal,
    jobs: options.jobs,
    onFinished: ({ run }) => run.signature !== undefined && runs.push(run),
  })
  console.error(`${bug}: ${runs.length} of ${seeds.count} runs failed`)
  failed.set(bug, runs)
}
console.log(findingsTable(failed))
