/**
 * The long form of the calibration suite: `npm run calibrate -- [--rounds N] [--first-seed N] [--jobs N] [--simulate]
 * [WORD…]`. Runs all cases whose options contain the words. A third of the runs share the machine with a busy loop on each core.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { availableParallelism, tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { Worker } from 'node:worker_threads'
import PQueue from 'p-queue'
import { outcomes } from '../results/store/outcome.ts'
import { type Case, cases } from './cases.ts'
import { type CaseResult, runCase } from './run-case.ts'

interface Run extends Case {
  readonly seed: number
  readonly isBusy: boolean
}

const { positionals: words, values } = parseArgs({
  allowPositionals: true,
  options: {
    rounds: { type: 'string', default: '2' },
    'first-seed': { type: 'string', default: '1' },
    simulate: { type: 'boolean', default: false },
    jobs: { type: 'string', default: '2' },
  },
})
const chosen = cases.filter(({ options }) => words.every((word) => options.includes(word)))
if (chosen.length === 0) throw new Error(`no case contains all of these words: ${words.join(' ')}`)
const runs: Run[] = Array.from({ length: Number(values.rounds) }, (_none, round) =>
  chosen.map((each, at) => ({
    ...each,
    seed: Number(values['first-seed']) + round,
    isBusy: !values.simulate && (at + round) % 3 === 2,
  })),
).flat()
const directory = mkdtempSync(join(tmpdir(), 'faultline-calibration-'))
const results: (Run & CaseResult)[] = []

await runAll(runs.filter(({ isBusy }) => !isBusy))
const loops = Array.from({ length: availableParallelism() }, () => new Worker('for (;;);', { eval: true }))
try {
  await runAll(runs.filter(({ isBusy }) => isBusy))
} finally {
  await Promise.all(loops.map((loop) => loop.terminate()))
}
printSummary()
const ran = results.filter(({ outcome }) => outcome !== 'skipped')
process.exitCode = ran.length === 0 || ran.some(({ mistake }) => mistake !== undefined) ? 1 : 0

async function runAll(all: readonly Run[]): Promise<void> {
  await new PQueue({ concurrency: Number(values.jobs) }).addAll(all.map((run) => () => runOne(run)))
}

async function runOne(run: Run): Promise<void> {
  const result = await runCase(run, run.seed, directory, values.simulate)
  const { cause, mistake, outcome, root } = result
  results.push({ ...run, ...result })
  const kind = `${run.isCorrect ? 'correct' : 'broken'}${run.isBusy ? ', busy' : ''}`
  console.log(`${outcome.padEnd(10)} ${kind.padEnd(13)} ${run.options} --seed ${run.seed}`)
  const isFinding = outcome !== 'skipped' && outcomes[outcome].exitCode === 1
  const isExpected = mistake === undefined && (run.isCorrect ? outcome === 'valid' : isFinding)
  if (isExpected) rmSync(root, { recursive: true })
  else console.log(`  ${mistake === undefined ? '' : `WRONG, ${mistake}. `}${cause}\n  ${root}`)
}

function printSummary(): void {
  console.log()
  for (const [isCorrect, ofKind] of Map.groupBy(results, (result) => result.isCorrect)) {
    const counts = [...Map.groupBy(ofKind, ({ outcome }) => outcome)].map(([name, all]) => `${all.length} ${name}`)
    const busy = ofKind.filter(({ isBusy }) => isBusy).length
    console.log(`${isCorrect ? 'correct' : 'broken'}: ${ofKind.length} runs, ${busy} busy: ${counts.join(', ')}`)
  }
  console.log(`${results.filter(({ mistake }) => mistake !== undefined).length} wrong`)
}
