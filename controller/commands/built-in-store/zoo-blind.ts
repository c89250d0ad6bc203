/**
 * `faultline zoo --blind`: runs the campaign that any user would run against `raft-kv-blind`, and measures how long it
 * takes to find each bug. The planner sees a bug only as the value of an option.
 */

import { outcomeWord, plural } from '../../../results/format/figures.ts'
import { headlineOf } from '../../../results/headline/headline.ts'
import { brokenRules } from '../../../results/store/failure.ts'
import { type Outcome, outcomes } from '../../../results/store/outcome.ts'
import { campaignRuns, simulatedRuns } from '../../campaign/schedule/planned-runs.ts'
import { doPlanned, doRunsHere } from '../../run/parallel/do-runs.ts'
import type { FinishedRun } from '../../run/parallel/finished-run.ts'
import { keepBusy } from '../../run/parallel/keep-busy.ts'
import type { PlannedRuns } from '../../run/parallel/planned-run.ts'

export interface BlindOptions {
  /** The time that each bug gets: simulated, and on real processes. */
  readonly simulatedFor: number
  readonly realFor: number
  readonly firstSeed: string
  /** Also audits the messages between the nodes. */
  readonly audit?: boolean
  /** The number of bugs that are searched at once on real processes. Default: 1. */
  readonly jobs?: number
  readonly root: string
  readonly signal: AbortSignal
}

interface Search {
  readonly runs: number
  readonly seconds: number
  readonly finding?: Outcome
}

const notRun: Search = { runs: 0, seconds: 0 }

/** `bugs` maps each name to the value of the option `bug`. Returns the rows of a table. */
export async function blindRows(bugs: ReadonlyMap<string, string>, options: BlindOptions): Promise<string[][]> {
  const { audit, firstSeed, jobs = 1, realFor, signal, simulatedFor } = options
  const commonOf = (bug: string) => ({
    system: 'raft-kv-blind',
    systemOptions: { bug },
    ...(audit && { isAudited: true }),
  })
  const rows: [name: string, simulated: Search, real: Search][] = []
  // All simulations come first, because they would delay the clients of a real run.
  for (const [name, bug] of bugs) {
    const seeds = simulatedRuns({ ...commonOf(bug), seed: firstSeed }, Number.POSITIVE_INFINITY)
    const simulated = await search(seeds, simulatedFor, options)
    if (signal.aborted) break
    if (simulatedFor > 0) console.log(`${name}: in simulation ${textOf(simulated) || 'not run'}`)
    rows.push([name, simulated, notRun])
  }
  const left = realFor > 0 ? [...rows] : []
  const searchReal = async (row: (typeof rows)[number]): Promise<void> => {
    const common = commonOf(bugs.get(row[0]) ?? '')
    const real = await search(campaignRuns({ campaign: 1, runs: [], open: { firstSeed, common } }), realFor, options)
    if (signal.aborted) return
    console.log(`${row[0]}: on real processes ${textOf(real) || 'not run'}`)
    row[2] = real
  }
  await keepBusy(
    () => jobs,
    () => {
      const row = signal.aborted ? undefined : left.shift()
      return row && searchReal(row)
    },
  )
  const total = (column: 1 | 2): string =>
    rows.every((row) => row[column].runs === 0)
      ? ''
      : `${rows.filter((row) => row[column].finding).length} of ${rows.length}`
  return [...rows.map(([name, ...both]) => [`\`${name}\``, ...both.map(textOf)]), ['**found**', total(1), total(2)]]
}

/** Runs one seed after the other until the first finding. A run that ends after the time is over does not count. */
async function search(planned: PlannedRuns, forMs: number, { root, signal }: BlindOptions): Promise<Search> {
  const { mode } = planned
  let found = notRun
  let isOver = forMs === 0
  const onFinished = ({ outcome, run }: FinishedRun): void => {
    if (mode === 'real')
      console.log(`  ${run.id}: ${outcomeWord(outcome.outcome)}: ${headlineOf(outcome).title} (${run.dir})`)
    const seconds = found.seconds + run.seconds
    const isLate = seconds * 1000 > forMs
    const isFinding = outcomes[outcome.outcome].exitCode === 1
    if (!isLate) found = { runs: found.runs + 1, seconds, ...(isFinding && { finding: outcome }) }
    isOver = isLate || isFinding
  }
  await doPlanned(planned, { root, signal, jobs: 1, isOver: () => isOver, onFinished }, doRunsHere)
  return found
}

/** `35 s: stale read`, or `nothing in 36 runs`. */
function textOf({ finding, runs, seconds }: Search): string {
  if (finding !== undefined)
    return `${Math.round(seconds)} s: ${finding.failures[0]?.anomaly?.class ?? brokenRules(finding)[0]?.name ?? finding.outcome}`
  return runs === 0 ? '' : `nothing in ${plural(runs, 'run')}`
}
