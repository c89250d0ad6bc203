/** Gives each mechanical mutant a default campaign, through the command line of any checkout: `npm run bench:mutants -- --help`. */
import assert from 'node:assert/strict'
import { existsSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { Command } from 'commander'
import { execa } from 'execa'
import { definition } from '../../calibration/false-fixes/project.ts'
import { type Mutant, mutantsOf, sets, writeMutant } from '../../calibration/mutants/mutants.ts'
import { finishedFile } from '../../controller/campaign/results.ts'
import type { CampaignRun } from '../../results/findings/finding.ts'
import { readFindings } from '../../results/findings/store.ts'
import { outcomes } from '../../results/store/outcome.ts'
import { defaultRoot } from '../../results/store/run.ts'
import { wholeNumber } from './contenders.ts'
import { cpuSecondsOfTree } from './cpu-time.ts'

interface Options {
  readonly limit: number
  readonly real: boolean
  readonly harmful: boolean
  readonly release: string
  readonly projects?: string
}

const program = new Command('npm run bench:mutants --')
  .description('Runs a campaign for each mutant of calibration/mutants, until its first failure.')
  .argument('<mutants...>', `the sets ${sets.join(' and ')}, or names such as example-7`)
  .option('--limit <s>', 'for each mutant: CPU seconds in simulation, and seconds on real processes', wholeNumber, 120)
  .option('--real', 'use real processes', false)
  .option('--harmful', 'skip the mutants that are judged harmless', false)
  .option('--release <dir>', 'the checkout whose command line is measured', join(import.meta.dirname, '../..'))
  .option('--projects <dir>', 'keep the projects, their runs and their output there')
  .parse()
const options = program.opts<Options>()
const chosen = program.args.flatMap(mutantsNamed).filter(({ harmless }) => !(options.harmful && harmless))

using temporary = mkdtempDisposableSync(join(tmpdir(), 'faultline-bench-'))
const scratch = temporary.path
const failed: Mutant[] = []
console.log('| mutant | judged | failure | CPU s |\n|---|---|---|---|')
for (const mutant of chosen) if (await fails(mutant)) failed.push(mutant)
for (const [judgement, same] of Map.groupBy(chosen, judgementOf))
  console.log(`\n${judgement}: ${same.filter((each) => failed.includes(each)).length} of ${same.length} failed`)

function mutantsNamed(word: string): Mutant[] {
  const named = sets.flatMap((set) => mutantsOf(set).filter(({ name }) => word === set || word === name))
  return named.length > 0 ? named : program.error(`${word} is neither a set nor a mutant`)
}

function judgementOf({ harmless }: Mutant): string {
  return harmless ? 'harmless' : 'harmful'
}

async function fails(mutant: Mutant): Promise<boolean> {
  const { limit, real, release, projects = scratch } = options
  const cwd = resolve(projects, mutant.name)
  writeMutant(mutant, cwd)
  const words = real
    ? ['campaign', '--for', `${limit}s`, '--name', 'bench']
    : ['simulate', '--runs', '10000', '--jobs', '1']
  const child = execa(process.execPath, [resolve(release, 'controller/launch.js'), ...words, '--system', definition], {
    cwd,
    env: { XDG_CACHE_HOME: join(scratch, 'cache'), NO_COLOR: '1' },
    stdin: 'ignore',
    all: true,
    reject: false,
    forceKillAfterDelay: 60_000,
  })
  assert(child.pid, 'Node.js did not start')
  const cpuS = await cpuSecondsOfTree(child.pid, child, (spentS) => {
    const isOver = real ? finishedRuns(join(cwd, 'results/campaigns/bench')).some(blamesStore) : spentS > limit
    if (isOver && !child.nodeChildProcess.killed) child.kill('SIGINT')
  })
  const { all, exitCode } = await child
  writeFileSync(`${cwd}.log`, all)
  const finding = readFindings(join(cwd, defaultRoot)).find(blamesStore)
  const failure = finding?.signature ?? `none (exit code ${exitCode})`
  console.log(`| ${mutant.name} | ${judgementOf(mutant)} | ${failure} | ${Math.round(cpuS)} |`)
  return finding !== undefined
}

/** The runs of a campaign that still goes on. */
function finishedRuns(campaign: string): CampaignRun[] {
  const file = join(campaign, finishedFile)
  // The last line may be incomplete.
  return (existsSync(file) ? readFileSync(file, 'utf8').split('\n').slice(0, -1) : []).map((line) => JSON.parse(line))
}

/** Only a failure of the store counts, and no `harness` or `vacuous` run. */
function blamesStore({ outcome }: Pick<CampaignRun, 'outcome'>): boolean {
  return outcomes[outcome].exitCode === outcomes.illegal.exitCode
}
