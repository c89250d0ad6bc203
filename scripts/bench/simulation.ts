/**
 * Measures how many simulated seconds `faultline simulate` does in a second of processor time, alone or beside another
 * checkout: `npm run bench:simulation -- --help`. The time is that of the whole process, with its start, threads and children.
 */
import { existsSync, mkdtempDisposableSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { Command } from 'commander'
import { execa } from 'execa'
import { which } from 'zx'
import { firstSeed as firstOfPlanner } from '../../controller/planning/inputs/seed.ts'
import { wholeNumber } from './contenders.ts'
import { cpuSecondsOfTree } from './cpu-time.ts'

interface Options {
  readonly beside?: string
  readonly system?: string
  readonly firstSeed: string
  readonly runs?: number
  readonly repeat: number
}

interface Row {
  readonly name: string
  readonly system: string
  readonly runs: number
}

const root = join(import.meta.dirname, '../..')
const launcher = 'controller/launch.js'

const usualRows: readonly Row[] = [
  { name: 'built-in', system: 'raft-kv', runs: 100 },
  { name: 'Node.js', system: join(root, 'calibration/pipelined/kv.yaml'), runs: 10 },
  { name: 'Go', system: join(root, 'calibration/go/kv.yaml'), runs: 10 },
]

const program = new Command('npm run bench:simulation --')
  .description('Measures `faultline simulate --jobs 1`, in simulated seconds per CPU second.')
  .option('--beside <folder>', 'also measure the checkout of faultline in this folder, and print the ratio')
  .option('--system <name>', 'a correct system that can be simulated (default: a built-in, a Node.js and a Go store)')
  .option('--first-seed <seed>', 'both checkouts must have its planner', firstOfPlanner)
  .option('--runs <n>', 'simulations in each measurement (default: 100 of raft-kv, 10 of others)', wholeNumber)
  .option('--repeat <n>', 'measure the checkouts in turns, and print the median', wholeNumber, 3)
  .parse()
const { beside, firstSeed, repeat, runs, system } = program.opts<Options>()
if (beside !== undefined && !existsSync(join(beside, launcher))) {
  program.error(`--beside expects a folder that contains ${launcher}, but ${beside} does not.`)
}

using temporary = mkdtempDisposableSync(join(tmpdir(), 'bench-'))
const scratch = temporary.path
const rows = system === undefined ? usualRows : [{ name: system, system, runs: system === 'raft-kv' ? 100 : 10 }]
for (const row of rows) {
  const lacksGo = row.name === 'Go' && which.sync('go', { nothrow: true }) === null
  const result = lacksGo ? 'not measured (needs go)' : await medianOf({ ...row, runs: runs ?? row.runs })
  console.log(`${row.name}: ${result}`)
}

async function medianOf(row: Row): Promise<string> {
  const speeds: number[] = []
  const ratios: number[] = []
  for (let round = 0; round < repeat; round++) {
    const own = await measure(row, root)
    speeds.push(own.speed)
    if (beside === undefined) continue
    const other = await measure(row, beside)
    ratios.push(own.speed / other.speed)
    if (own.simulated === other.simulated) continue
    console.log('The ratio does not count, because the checkouts simulated different runs.')
    process.exitCode = 1
  }
  const ratio = beside === undefined ? '' : `, ${median(ratios).toFixed(2)} times as many as ${beside}`
  return `a median of ${median(speeds).toFixed(1)} simulated seconds per CPU second${ratio}`
}

/** Runs one campaign. Its speed is in simulated seconds per CPU second. */
async function measure({ runs, system }: Row, checkout: string): Promise<{ simulated: number; speed: number }> {
  const name = checkout === root ? 'this checkout' : checkout
  const seeds = ['--first-seed', firstSeed, '--runs', String(runs)]
  const simulate = ['simulate', '--system', system, ...seeds, '--jobs', '1', '--keep-going']
  const words = [resolve(checkout, launcher), ...simulate, '--root', join(scratch, 'runs')]
  const child = execa(process.execPath, words, { reject: false })
  const seconds = await cpuSecondsOfTree(child.pid ?? 0, child)
  const { stdout, stderr, exitCode } = await child
  const campaign = /summaries in (.+)/.exec(stdout)?.[1]
  if (exitCode !== 0 || campaign === undefined) throw new Error(`${name} ended with ${exitCode}:\n${stdout}${stderr}`)
  const { seconds: simulated }: { seconds: number } = JSON.parse(readFileSync(join(campaign, 'summary.json'), 'utf8'))
  const speed = simulated / seconds
  console.log(
    `  ${name}: ${simulated.toFixed(0)} simulated seconds / ${seconds.toFixed(1)} CPU seconds = ${speed.toFixed(1)}`,
  )
  return { simulated, speed }
}

function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1] ?? Number.NaN
}
