/** Measures the audit of messages, in the runs of an ordinary campaign: `npm run bench:audit -- --help`. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Command } from 'commander'
import { seedText } from '../../controller/planning/inputs/seed.ts'
import { planOf } from '../../controller/planning/planner/planner.ts'
import { doRuns, doRunsHere } from '../../controller/run/parallel/do-runs.ts'
import type { Outcome } from '../../results/store/outcome.ts'
import { wholeNumber } from './contenders.ts'

interface Options {
  readonly system: string
  readonly set: readonly string[]
  readonly faults?: string
  readonly runs: number
  readonly firstSeed: number
  readonly real?: boolean
  readonly time?: number
  readonly clients?: number
  readonly all?: boolean
}

const program = new Command('npm run bench:audit --')
  .description(
    'Runs each bug until the audit of messages reports a violation, and prints the tested time. ' +
      'Without a bug, counts the violations and hints in all runs. The exit code is then 1 if there is a violation.',
  )
  .argument('[bugs...]', "values of the system's option bug")
  .option('--system <name>', 'a built-in system or a definition', 'raft-kv-blind')
  .option('--set <name=value...>', 'options of the system', [])
  .option('--faults <names>', 'default: those of a campaign')
  .option('--runs <n>', 'the most runs for each bug', wholeNumber, 35)
  .option('--first-seed <n>', 'first of the consecutive seeds', wholeNumber, 1)
  .option('--real', 'run real processes instead of the simulation')
  .option('--time <seconds>', 'length of the faults of a run (default: drawn)', wholeNumber)
  .option('--clients <n>', 'default: drawn', wholeNumber)
  .option('--all', 'go on after the first violation of a bug')
  .parse()
const options = program.opts<Options>()
const root = mkdtempSync(join(tmpdir(), 'faultline-audit-'))
try {
  for (const bug of program.args.length > 0 ? program.args : [undefined]) await measure(bug)
} finally {
  rmSync(root, { recursive: true, force: true })
}

async function measure(bug: string | undefined): Promise<void> {
  const mode = options.real ? 'real' : 'sim'
  const counts = new Map<string, number>()
  let [runs, seconds, isOver] = [0, 0, false]
  const printTotals = (): void => {
    const totals = [...counts].map(([fact, count]) => `${fact} ${count}`).join(', ')
    console.log(`${bug ?? 'no bug'}: ${runs} runs, ${Math.round(seconds)} s: ${totals}`)
  }
  await (options.real ? doRuns : doRunsHere)({
    mode,
    root,
    jobs: 1,
    signal: new AbortController().signal,
    next() {
      if (isOver || runs === options.runs) return undefined
      const seed = seedText({ number: options.firstSeed + runs++, isVaried: true })
      return { id: seed, mode, group: 'audit', plan: planFor(seed, bug) }
    },
    onFinished({ outcome, run }) {
      seconds += run.seconds
      const facts = factsOf(outcome)
      const isNew = facts.some((fact) => fact !== outcome.outcome && !counts.has(fact))
      for (const fact of facts) counts.set(fact, (counts.get(fact) ?? 0) + 1)
      const violation = violationsOf(outcome)[0]
      if (isNew || (violation && bug === undefined))
        console.log(
          `  ${run.id}, after ${Math.round(seconds)} s: ${facts.join(', ')}${violation ? `: ${violation.sentence}` : ''}`,
        )
      isOver = violation !== undefined && bug !== undefined && !options.all
      if (violation && bug === undefined) process.exitCode = 1
      if (runs % (options.real ? 5 : 100) === 0 && runs < options.runs) printTotals()
      if (run.dir !== undefined) rmSync(run.dir, { recursive: true, force: true })
    },
  })
  printTotals()
}

function planFor(seed: string, bug: string | undefined) {
  const { clients, faults, real, set, system, time } = options
  const asked = {
    seed,
    system,
    isSimulated: !real,
    isVaried: true,
    isAudited: true,
    systemOptions: { ...Object.fromEntries(set.map((each) => each.split('='))), ...(bug !== undefined && { bug }) },
    ...(faults !== undefined && { faults: faults.split(',') }),
    ...(clients !== undefined && { clients }),
    ...(time !== undefined && { durationMs: time * 1000 }),
  }
  return planOf(asked)
}

/** The outcome, the earliest broken rule, the hints, and whether rules were switched off. */
function factsOf(outcome: Outcome): string[] {
  const hints = outcome.readings?.filter(({ lines }) => lines.some(({ to }) => to !== undefined)) ?? []
  return [
    outcome.outcome,
    ...violationsOf(outcome)
      .slice(0, 1)
      .map(({ rule }) => `VIOLATION ${rule}`),
    ...hints.map(({ name }) => `hint ${name}`),
    ...(outcome.audited?.uncheckedRules.length ? ['some rules switched off'] : []),
    ...(outcome.audited?.understood ? [] : ['nothing understood']),
  ]
}

function violationsOf({ invariant, invariants = invariant ? [invariant] : [] }: Outcome) {
  return invariants.filter(({ lines }) => lines !== undefined)
}
