/** Measures how soon blind campaigns find the bugs of the stores in `calibration/`: `npm run bench:library -- --help`. */
import { mkdtempSync, rmSync } from 'node:fs'
import { availableParallelism, tmpdir } from 'node:os'
import { dirname, join, relative } from 'node:path'
import { Command, Option } from 'commander'
import PQueue from 'p-queue'
import * as beginner from '../../calibration/beginner/bugs.ts'
import * as library from '../../calibration/library/bugs.ts'
import { stores } from '../../calibration/mutants/stores.ts'
import * as pipelined from '../../calibration/pipelined/bugs.ts'
import * as streaming from '../../calibration/streaming/bugs.ts'
import { firstSeed, seedAfter } from '../../controller/planning/inputs/seed.ts'
import { blindCampaign } from './blind-campaign.ts'
import { wholeNumber } from './contenders.ts'
import type { Job, Result } from './library-campaign.ts'

interface Options {
  readonly system?: string
  readonly firstSeeds: string
  readonly limit?: number
  readonly runs?: number
  readonly set: keyof typeof bugSets
  readonly real: boolean
  readonly jobs: number
  readonly correct?: number
  readonly flags?: string
  readonly root?: string
}

interface BugSet {
  /** Relative to `calibration/`. */
  readonly definition: string
  readonly bugs: object
  /** Writes the store into a directory, and returns its definition. Default: it is in `calibration/`. */
  readonly write?: (directory: string) => string
  /** The options of the correct store that its definition does not vary. Default: one mode without options. */
  readonly modes?: readonly (readonly string[])[]
}

const libraryModes = [[], ['reads=lease'], ['relay=true'], ['reads=lease', 'relay=true']]
const bugSets = {
  tuned: { definition: 'library/kv.yaml', bugs: library.bugs, modes: libraryModes },
  further: { definition: 'library/kv.yaml', bugs: library.furtherBugs, modes: libraryModes },
  'held-out': { definition: 'library/kv.yaml', bugs: library.heldOutBugs, modes: libraryModes },
  members: { definition: 'library/members.yaml', bugs: library.memberBugs, modes: libraryModes },
  'further-members': { definition: 'library/members.yaml', bugs: library.furtherMemberBugs, modes: libraryModes },
  streaming: { definition: 'streaming/kv.yaml', bugs: streaming.bugs },
  'streaming-mutants': { definition: 'streaming/kv.yaml', bugs: streaming.mutants },
  pipelined: { definition: 'pipelined/kv.yaml', bugs: pipelined.bugs },
  beginner: { definition: 'beginner/kv.yaml', bugs: beginner.bugs, write: beginner.writeStores },
  host: { definition: 'host/kv.yaml', bugs: {}, write: writeHost },
} satisfies Record<string, BugSet>

const program = new Command('npm run bench:library --')
  .description('Runs a blind campaign for each bug and first seed, until the store fails or the time is up.')
  .argument('[bugs...]', 'values of the option `bug` (default: all bugs of --set)')
  .option('--system <file>', 'a definition with the option `bug` (default: the store of --set)')
  .option('--first-seeds <seeds>', 'comma-separated first seeds', firstSeed)
  .option('--limit <s>', 'CPU seconds of each campaign (default: 60; with --real, 300 s of wall time)', wholeNumber)
  .addOption(
    new Option('--runs <n>', 'limit each campaign by its runs instead of its time')
      .argParser(wholeNumber)
      .conflicts(['limit', 'correct']),
  )
  .addOption(
    new Option('--set <name>', 'a set of bugs, which also selects their store')
      .choices(Object.keys(bugSets))
      .default('tuned'),
  )
  .option('--real', 'run real processes', false)
  .option('--jobs <n>', 'runs at once', wholeNumber, 1)
  .addOption(
    new Option('--correct <runs>', 'do so many runs without a bug, divided among the modes of the store')
      .argParser(wholeNumber)
      .conflicts('limit'),
  )
  .option('--flags <words>', 'further options of `simulate` or `campaign`, separated by spaces')
  .option('--root <dir>', 'keep the real runs in this directory')
  .parse()
const options = program.opts<Options>()
const seeds = options.firstSeeds.split(',')
const isOwnSystem = options.system === undefined
const set: BugSet = bugSets[options.set]
const system = options.system ?? definitionOf(set)
const unit = options.real ? 's' : 'CPU s'

const store = dirname(set.definition)
const setsOfStore = Object.values(bugSets).filter(({ definition }) => dirname(definition) === store)
const unknown = program.args.find((name) => isOwnSystem && !setsOfStore.some(({ bugs }) => Object.hasOwn(bugs, name)))
if (unknown !== undefined)
  program.error(`${unknown} is not a bug in calibration/${store}/bugs.ts. Select another store with --set.`)
if (options.correct !== undefined && program.args.length > 0) program.error('--correct cannot be combined with bugs')

if (options.correct !== undefined) for (const seed of seeds) await runCorrect(seed, options.correct)
else await findBugs(program.args.length > 0 ? program.args : Object.keys(set.bugs))

function definitionOf({ definition, write }: BugSet): string {
  if (write === undefined) return relative('.', join(import.meta.dirname, '../../calibration', definition))
  const directory = mkdtempSync(join(tmpdir(), 'faultline-bench-store-'))
  process.on('exit', () => rmSync(directory, { recursive: true }))
  return write(directory)
}

function writeHost(directory: string): string {
  stores.host.write(directory)
  return join(directory, 'kv.yaml')
}

async function findBugs(names: readonly string[]): Promise<void> {
  const limitS = options.limit ?? (options.real ? 300 : 60)
  const { runs } = options
  const limit = runs === undefined ? `${limitS} ${unit}` : `${runs} runs`
  const end = runs === undefined ? { limitS, atFailure: true } : { runs, atFailure: true }
  // Simulated campaigns that end after a number of runs cannot disturb each other.
  const atOnce = runs === undefined || options.real ? 1 : availableParallelism()
  const counts: number[] = []
  const times: number[] = []
  printRow(['bug', 'seed', 'run', unit, 'failure'])
  for (const seed of seeds) {
    let found = 0
    const search = async (bug: string): Promise<void> => {
      const results = await campaign(seed, [`bug=${bug}`], end)
      const hit = results.find(({ failure }) => failure !== undefined)
      const text = hit?.failure ?? `MISSED: ${outcomeCounts(results)}`
      printRow([bug, seed, String(results.length), hit?.seconds.toFixed(1) ?? '-', text])
      times.push(hit?.seconds ?? Infinity)
      if (hit) found++
    }
    await new PQueue({ concurrency: atOnce }).addAll(names.map((bug) => () => search(bug)))
    console.log(`from ${seed}: found ${found} of ${names.length} within ${limit} each`)
    counts.push(found)
  }
  const time = Number.isFinite(median(times)) ? `${median(times).toFixed(1)} ${unit}` : `over ${limit}`
  console.log(`median: ${median(counts)} of ${names.length} found, ${time} until a failure`)
}

/** Gives each mode its own range of seeds. Exits with 1 unless all runs are valid. */
async function runCorrect(first: string, total: number): Promise<void> {
  const modes = isOwnSystem && set.modes ? set.modes.slice(0, total) : [[]]
  const all: Result[] = []
  printRow(['mode', 'seed', 'runs', unit, 'outcomes'])
  for (const [at, mode] of modes.entries()) {
    const seed = seedAfter(first, all.length)
    const runs = Math.ceil((total - all.length) / (modes.length - at))
    const results = await campaign(seed, mode, { runs }, ({ outcome, failure, repeat }) => {
      if (outcome !== 'valid') console.log(`  ${failure ?? outcome}: ${repeat}`)
    })
    const seconds = results.at(-1)?.seconds.toFixed(1) ?? '-'
    printRow([mode.join(' ') || 'default', seed, String(results.length), seconds, outcomeCounts(results)])
    all.push(...results)
  }
  console.log(`${all.length} runs without a bug: ${outcomeCounts(all)}`)
  if (all.filter(({ outcome }) => outcome === 'valid').length < total) process.exitCode = 1
}

function campaign(
  seed: string,
  settings: readonly string[],
  end: Job['end'],
  onResult?: (result: Result) => void,
): Promise<Result[]> {
  const words = [
    `--system=${system}`,
    `--first-seed=${seed}`,
    ...settings.map((each) => `--set=${each}`),
    ...(options.flags?.match(/\S+/g) ?? []),
  ]
  return blindCampaign({ isReal: options.real, words, root: options.root, jobs: options.jobs, end, onResult })
}

function printRow([name, seed, runs, seconds, text]: readonly [string, string, string, string, string]): void {
  console.log(`${name.padEnd(32)} ${seed.padEnd(9)} ${runs.padStart(4)} ${seconds.padStart(6)}  ${text}`)
}

function outcomeCounts(results: readonly Result[]): string {
  const groups = [...Map.groupBy(results, ({ outcome }) => outcome)]
  return groups.map(([outcome, same]) => `${same.length} ${outcome}`).join(', ') || 'no run finished'
}

/** The lower median. */
function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.floor((values.length - 1) / 2)] ?? Number.NaN
}
