/**
 * Measures what a fault costs on real processes, alone or beside another checkout: `npm run bench:faults -- --help`.
 * Only faults that took effect count.
 */
import { existsSync, mkdtempDisposableSync, readdirSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { Command } from 'commander'
import { execa } from 'execa'
import { fieldsOf, processTree } from '../../cluster/machine/processes/process-tree.ts'
import { duration } from '../../controller/commands/options.ts'
import { seedText } from '../../controller/planning/inputs/seed.ts'
import type { Outcome } from '../../results/store/outcome.ts'
import { wholeNumber } from './contenders.ts'

interface Options {
  readonly beside?: string
  readonly seeds: number
  readonly firstSeed: number
  readonly campaign?: number
}

interface Measured {
  readonly faults: number
  /** The tester's CPU time, or the wall time of a campaign's runs. */
  readonly seconds: number
  readonly outcomes: readonly string[]
}

const launcher = 'controller/launch.js'
/** The tester's processes that live long enough to be sampled. Nodes and short commands such as `nft` are left out. */
const testerCommand = /^(\S*strace |\S*node \S*\/(launch|proxy-child|gateway|cleaner)\.[jt]s)/
const ticksPerSecond = 100
const sampleMs = 250
const lastRunMs = 60_000

const program = new Command('npm run bench:faults --')
  .description("Measures the tester's CPU time per fault in `run --no-changes` with drawn settings.")
  .argument('<systems...>')
  .option('--beside <folder>', 'also measure the checkout of faultline in this folder, and print the ratio')
  .option('--seeds <n>', 'number of seeds. Each gives the same plan in all releases', wholeNumber, 4)
  .option('--first-seed <n>', 'the first of them', wholeNumber, 101)
  .option('--campaign <duration>', 'instead, measure the faults per minute of a default campaign this long', duration)
  .parse()
const { beside, seeds, firstSeed, campaign } = program.opts<Options>()
if (beside !== undefined && !existsSync(join(beside, launcher)))
  program.error(`--beside expects a folder that contains ${launcher}, but ${beside} does not.`)

const checkouts = [join(import.meta.dirname, '../..'), ...(beside === undefined ? [] : [beside])]
for (const system of program.args) {
  const all = checkouts.map((): Measured[] => [])
  for (let seed = firstSeed; seed < firstSeed + (campaign === undefined ? seeds : 1); seed++)
    for (const [at, checkout] of checkouts.entries()) all[at]?.push(await measure(checkout, system, seed))
  const [own = 0, other] = all.map((parts, at) => print(`${system}, ${at === 0 ? 'this checkout' : beside}`, parts))
  if (other !== undefined) console.log(`${system}: ${(own / other).toFixed(2)} times the figure of ${beside}`)
}

/** Prints and returns the figure of one checkout. */
function print(name: string, parts: readonly Measured[]): number {
  const faults = parts.reduce((sum, part) => sum + part.faults, 0)
  const seconds = parts.reduce((sum, part) => sum + part.seconds, 0)
  const figure = campaign === undefined ? seconds / faults : (60 * faults) / seconds
  const unit = campaign === undefined ? 'CPU seconds per fault' : 'faults per minute'
  const outcomes = Map.groupBy(
    parts.flatMap((part) => part.outcomes),
    (outcome) => outcome,
  )
  const counts = Array.from(outcomes, ([outcome, { length }]) => `${length} ${outcome}`).join(', ')
  console.log(`${name}: ${figure.toFixed(2)} ${unit} (${faults} faults, ${seconds.toFixed(1)} s); ${counts}`)
  return figure
}

async function measure(checkout: string, system: string, seed: number): Promise<Measured> {
  using temporary = mkdtempDisposableSync(join(tmpdir(), 'bench-'))
  const scratch = temporary.path
  const faultline = [resolve(checkout, launcher)]
  const common = ['--system', system, '--root', join(scratch, 'runs')]
  if (campaign !== undefined) {
    const args = ['campaign', ...common, '--for', `${campaign / 1000}s`, '--name', 'bench']
    const limit = { timeout: campaign + lastRunMs, killSignal: 'SIGINT', forceKillAfterDelay: false } as const
    await execa(process.execPath, [...faultline, ...args], { reject: false, ...limit })
    return campaignIn(join(scratch, 'campaigns/bench'))
  }
  const args = ['run', ...common, '--no-changes', '--seed', seedText({ number: seed, isVaried: true })]
  const seconds = await testerSeconds([...faultline, ...args])
  const [name = ''] = readdirSync(join(scratch, 'runs')).filter((each) => /^\d/.test(each))
  const { faults, outcome } = jsonIn<Outcome>(join(scratch, 'runs', name, 'outcome.json'))
  return { faults: faults.tookEffect, seconds, outcomes: [outcome] }
}

/** The time is that in which any of its runs was in progress. The search for reproducers is left out. */
function campaignIn(dir: string): Measured {
  const lines = readFileSync(join(dir, 'finished.jsonl'), 'utf8').trim().split('\n')
  const runs = lines.map((line) => {
    const run: { dir: string; seconds: number } = JSON.parse(line)
    const from = Date.parse(jsonIn<{ startedAt: string }>(join(run.dir, 'environment.json')).startedAt) / 1000
    return { from, to: from + run.seconds, ...jsonIn<Outcome>(join(run.dir, 'outcome.json')) }
  })
  let [seconds, countedTo] = [0, 0]
  for (const { from, to } of runs.toSorted((a, b) => a.from - b.from)) {
    seconds += Math.max(0, to - Math.max(from, countedTo))
    countedTo = Math.max(countedTo, to)
  }
  const faults = runs.reduce((sum, run) => sum + run.faults.tookEffect, 0)
  return { faults, seconds, outcomes: runs.map(({ outcome }) => outcome) }
}

async function testerSeconds(args: readonly string[]): Promise<number> {
  const child = execa(process.execPath, args, { reject: false, stdio: 'ignore' })
  const ticks = new Map<number, number>()
  const timer = setInterval(() => {
    for (const pid of processTree([child.pid ?? 0]).filter(isTester)) {
      const [user, kernel] = fieldsOf(pid)?.slice(11, 13) ?? []
      if (user !== undefined) ticks.set(pid, Number(user) + Number(kernel))
    }
  }, sampleMs)
  await child
  clearInterval(timer)
  return [...ticks.values()].reduce((sum, each) => sum + each, 0) / ticksPerSecond
}

function isTester(pid: number): boolean {
  try {
    return testerCommand.test(readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' '))
  } catch {
    return false // The process has exited.
  }
}

function jsonIn<Value>(file: string): Value {
  return JSON.parse(readFileSync(file, 'utf8'))
}
