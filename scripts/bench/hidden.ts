/**
 * Measures a search on the bugs of `calibration/hidden`: `npm run bench:hidden -- --help`. All bugs of a store are planted
 * together, and each is removed when it is found. The output names them only by number, so they stay hidden.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Argument, Command } from 'commander'
import { namesOf, plant, type Store, stores } from '../../calibration/hidden/plant.ts'
import { firstSeed, seedAfter } from '../../controller/planning/inputs/seed.ts'
import { blindCampaign } from './blind-campaign.ts'
import { wholeNumber } from './contenders.ts'
import type { Job, Result } from './library-campaign.ts'

const reportedMinutes = [1, 5, 20]

const program = new Command('npm run bench:hidden --')
  .description('Simulates each store with all its hidden bugs, and counts those that are found in the time.')
  .addArgument(new Argument('[stores...]', 'default: all').choices(stores))
  .option('--first-seed <seed>', 'first of the consecutive seeds', firstSeed)
  .option('--limit <s>', 'CPU seconds for each store', wholeNumber, 1200)
  .parse()
const options = program.opts<{ readonly firstSeed: string; readonly limit: number }>()
const parent = mkdtempSync(join(tmpdir(), 'faultline-hidden-'))
process.on('exit', () => rmSync(parent, { recursive: true }))

const chosen = stores.filter((store) => program.args.length === 0 || program.args.includes(store))
const timesS: number[] = []
for (const store of chosen) timesS.push(...(await search(store)))
const counts = reportedMinutes
  .filter((minutes) => 60 * minutes <= options.limit)
  .map((minutes) => `${timesS.filter((seconds) => seconds <= 60 * minutes).length} in ${minutes} min`)
console.log(`found of ${chosen.flatMap(namesOf).length}: ${counts.join(', ') || timesS.length}`)

/** Returns the CPU seconds until each find. After a find, its seed is repeated, because one bug may have hidden another. */
async function search(store: Store): Promise<number[]> {
  const found: number[] = []
  let left = namesOf(store)
  let [seed, spentS] = [options.firstSeed, 0]
  while (left.length > 0) {
    const results = await simulate(store, left, seed, { limitS: options.limit - spentS, atFailure: true })
    const last = results.at(-1)
    seed = seedAfter(seed, results.length - 1)
    if (last?.failure === undefined) break
    const bugs = await bugsShownBy(seed, store, left)
    const numbers = bugs.map((name) => `${store} ${namesOf(store).indexOf(name) + 1}`)
    console.log(`${numbers.join(', ') || 'no single bug'}: ${(spentS + last.seconds).toFixed(0)} s, seed ${seed}`)
    found.push(...bugs.map(() => spentS + last.seconds))
    left = left.filter((name) => !bugs.includes(name))
    spentS += (bugs.length === 0 ? last : results.at(-2))?.seconds ?? 0
    if (bugs.length === 0) seed = seedAfter(seed, 1)
  }
  const missed = left.map((name) => namesOf(store).indexOf(name) + 1)
  console.log(`${store}: missed ${missed.join(', ') || 'none'}, until seed ${seed}`)
  return found
}

/** The bugs with which this seed also fails if they are alone. This time does not count. */
async function bugsShownBy(seed: string, store: Store, candidates: readonly string[]): Promise<string[]> {
  const failureWith = async (names: readonly string[]): Promise<string | undefined> =>
    (await simulate(store, names, seed, { runs: 1 }))[0]?.failure
  const falseAlarm = await failureWith([])
  if (falseAlarm !== undefined) {
    console.log(`false alarm with seed ${seed} on the correct ${store}: ${falseAlarm}`)
    process.exitCode = 1
    return []
  }
  const shown: string[] = []
  for (const name of candidates) if (candidates.length === 1 || (await failureWith([name]))) shown.push(name)
  return shown
}

function simulate(store: Store, names: readonly string[], seed: string, end: Job['end']): Promise<Result[]> {
  return blindCampaign({ words: [`--system=${plant(store, names, parent)}`, `--first-seed=${seed}`], end })
}
