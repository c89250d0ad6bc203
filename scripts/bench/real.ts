/** Gives each built-in bug its own campaign on real processes, as a black box with the audit: `npm run bench:real -- --help`. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { Command } from 'commander'
import { execa } from 'execa'
import { bugs } from '../../cluster/systems/raft-kv.ts'
import { duration } from '../../controller/commands/options.ts'
import type { CampaignRun } from '../../results/findings/finding.ts'
import { blamesStore, finishedRuns } from './finished-runs.ts'

interface Options {
  readonly for: string
  readonly firstSeed: string
  readonly checkout: string
  readonly jobs?: string
}

const pollMs = 250

const program = new Command('npm run bench:real --')
  .description('Ends each campaign at its first failed run. It takes up to an hour, and needs an idle machine.')
  .argument('[bugs...]', 'default: all')
  .option('--for <duration>', 'the time limit of each campaign', '2m')
  .option('--first-seed <seed>', 'the first seed of each campaign', 'v5-1001')
  .option('--jobs <n>', 'the clusters that run at once (default: as many as the load allows)')
  .option('--checkout <folder>', 'the checkout of faultline to measure', join(import.meta.dirname, '../..'))
  .parse()
const options = program.opts<Options>()
const names = program.args.length > 0 ? program.args : Object.keys(bugs)
const unknown = names.find((name) => !Object.hasOwn(bugs, name))
if (unknown !== undefined) program.error(`${unknown} is no built-in bug. See cluster/raft-kv/known-bugs.md.`)

let found = 0
for (const name of names) {
  const { failed, runs, seconds } = await campaignWith(name)
  // The first run of a campaign may end after its limit.
  if (failed && 1000 * seconds <= duration(options.for)) found++
  const text = failed ? `${seconds} s: ${failed.signature}, in ${failed.id}` : `nothing in ${runs} runs`
  console.log(`${name}: ${text}`)
}
console.log(`found: ${found} of ${names.length}`)

async function campaignWith(bug: string): Promise<{ failed: CampaignRun | undefined; runs: number; seconds: number }> {
  const scratch = mkdtempSync(join(tmpdir(), 'bench-'))
  const finished = (): CampaignRun[] => finishedRuns(join(scratch, 'campaigns/bench'))
  const firstFailed = (): CampaignRun | undefined => finished().find(blamesStore)
  const startMs = performance.now()
  const campaign = execa(
    process.execPath,
    [
      ...[resolve(options.checkout, 'controller/launch.js'), 'campaign', '--system', 'raft-kv-blind', '--audit'],
      ...['--set', `bug=${bug}`, '--for', options.for, '--first-seed', options.firstSeed],
      ...(options.jobs === undefined ? [] : ['--jobs', options.jobs]),
      ...['--root', join(scratch, 'runs'), '--name', 'bench'],
    ],
    { reject: false, stdout: 'ignore', stderr: 'inherit', forceKillAfterDelay: false },
  )
  let foundMs: number | undefined
  const timer = setInterval(() => {
    if (foundMs !== undefined || firstFailed() === undefined) return
    foundMs = performance.now()
    campaign.kill('SIGINT')
  }, pollMs)
  await campaign
  clearInterval(timer)
  const seconds = Math.round(((foundMs ?? performance.now()) - startMs) / 1000)
  const result = { failed: firstFailed(), runs: finished().length, seconds }
  rmSync(scratch, { recursive: true })
  return result
}
