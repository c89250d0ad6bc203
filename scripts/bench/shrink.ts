/**
 * Measures the search for reproducers on blind simulated failures: `npm run bench:shrink -- --help`. The search runs as
 * on real processes. Its clock advances by the simulated time of each try, plus the time to start and stop real nodes.
 */
import { Command } from 'commander'
import { bugs } from '../../cluster/systems/raft-kv.ts'
import { simulatedRuns } from '../../controller/campaign/schedule/planned-runs.ts'
import { shrink } from '../../controller/investigate/shrink/shrink.ts'
import { asIfReal } from '../../controller/investigate/trials.fixture.ts'
import { showing, tryPlans } from '../../controller/investigate/try-plans.ts'
import { firstSeed, withSeed } from '../../controller/planning/inputs/seed.ts'
import { type FinishedRun, simulate } from '../../controller/run/parallel/finished-run.ts'
import { soughtOf } from '../../results/findings/wanted.ts'
import { experimentSentences } from '../../results/text/run/experiments.ts'
import { wholeNumber } from './contenders.ts'

const usualBugs = [
  ...['rpc-failure-counts-as-vote', 'append-no-prev-check', 'vote-no-log-check', 'leader-local-read', 'double-vote'],
  ...['vote-length-only', 'commit-minority', 'ack-before-fsync', 'commit-beyond-verified', 'no-noop-on-election'],
]
const mostSeeds = 100

const program = new Command('npm run bench:shrink --')
  .description('Shrinks the first illegal runs of `simulate --system raft-kv-blind` with the time of real runs.')
  .argument('[bugs...]', 'names of known bugs', usualBugs)
  .option('--failures <n>', 'failures of each bug', wholeNumber, 2)
  .option('--first-seed <seed>', 'first of the consecutive seeds', firstSeed)
  .option('--seconds <n>', 'time of each search', wholeNumber, 300)
  .option('--tries <n>', 'new tries of each result', wholeNumber, 10)
  .option('--no-scenarios', 'inject the faults at fixed times')
  .option('--verbose', 'print each try')
  .parse()
const options = program.opts<{
  failures: number
  firstSeed: string
  seconds: number
  tries: number
  scenarios: boolean
  verbose?: true
}>()
const names: readonly string[] = program.processedArgs[0]
const unknown = names.find((name) => !Object.hasOwn(bugs, name))
if (unknown !== undefined) program.error(`${unknown} is no known bug. For their names, run: npx faultline list`)

const trials = asIfReal((finished) => options.verbose && console.error(tryText(finished)))
const rows: Row[] = []
console.log('| bug | seed | faults before | after | scenarios | search | fails | seconds per failure | cause |')
console.log('|---|---|---|---|---|---|---|---|---|')
for (const bug of names) for await (const failed of failuresOfBug(bug)) rows.push(await measure(bug, failed))
const small = rows.filter(({ isSmall }) => isSmall)
const hits = rows.reduce((sum, row) => sum + row.hits, 0)
console.log(`
${small.length} of ${rows.length} failures shrank to at most two scenarios, or six timed faults in a run.
All results fail in ${hits} of ${rows.length * options.tries} tries, and ${rows.filter((row) => row.hits >= 0.8 * options.tries).length} of them in at least 80 %.
Medians: ${median(rows.map((row) => row.before))} faults before, ${median(rows.map((row) => row.faults))} after, ${median(rows.map((row) => row.seconds))} s per failure.`)

interface Row {
  readonly isSmall: boolean
  readonly before: number
  readonly faults: number
  readonly hits: number
  readonly seconds: number
}

async function* failuresOfBug(bug: string): AsyncIterable<FinishedRun> {
  const asked = { system: 'raft-kv-blind', systemOptions: { bug }, seed: options.firstSeed }
  const seeds = simulatedRuns({ ...asked, ...(!options.scenarios && { hasScenarios: false }) }, mostSeeds)
  for (let at = 0, found = 0; at < mostSeeds && found < options.failures; at++) {
    const finished = await simulate(seeds.at(at))
    if (finished.run.outcome !== 'illegal') continue
    found++
    yield finished
  }
}

async function measure(bug: string, failed: FinishedRun): Promise<Row> {
  const [failure] = failed.run.failures
  if (failure === undefined) throw new Error('an illegal run has a failure')
  const sought = soughtOf(failure)
  const startMs = trials.nowMs()
  const { hit = failed, experiments } = await shrink(failed, sought, {
    trials,
    forMs: options.seconds * 1000,
  })
  const endMs = trials.nowMs()
  const plans = Array.from({ length: options.tries }, (_none, at) => withSeed(hit.plan, `bench ${at}`))
  const { length: hits } = (await tryPlans(plans, trials, { isHit: showing(sought.finding) })).hits
  const seconds = Math.round((trials.nowMs() - endMs) / 1000 / hits)
  const [before, faults] = [failed.outcome.faults.begun, hit.outcome.faults.begun]
  const list = hit.plan.scenarios?.list ?? []
  const cells = [
    ...[bug, failed.plan.seed, before, faults, list.length > 2 ? list.length : list.map(({ name }) => name).join(', ')],
    ...[`${Math.round((endMs - startMs) / 1000)} s`, `${hits} of ${options.tries}`, seconds],
    experimentSentences(experiments).join('. '),
  ]
  console.log(`| ${cells.join(' | ')} |`)
  return {
    isSmall: hit !== failed && (list.length > 0 ? list.length <= 2 : faults <= 6),
    before,
    faults,
    hits,
    seconds,
  }
}

function tryText({ outcome, plan, run }: FinishedRun): string {
  const scenarios = plan.scenarios?.list.map(({ name, steps }) => `${name} (${steps.length})`).slice(0, 3) ?? []
  const failures = run.failures.map(({ signature }) => signature.split('/').slice(1).join('/'))
  const ran = `${outcome.faults.begun} faults in ${run.seconds.toFixed(1)} of ${plan.durationMs / 1000} s`
  return `  ${[...scenarios, `${plan.faults.length} timed`].join(', ')}: ${ran}, ${failures.join(' and ') || run.outcome}`
}

function median(values: readonly number[]): number | undefined {
  return values.toSorted((a, b) => a - b)[values.length >> 1]
}
