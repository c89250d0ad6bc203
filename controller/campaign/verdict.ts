/** Decides the exit code of a campaign, and says so if too few of its runs have a result. */
import type { Mode } from '../../cluster/interfaces/runtime.ts'
import { type Coverage, missingRows } from '../../results/analysis/coverage/coverage.ts'
import { inState, type TestRow, whyTooFewResults } from '../../results/analysis/coverage/suite-rows.ts'
import type { CampaignRun, Finding } from '../../results/findings/finding.ts'
import { unexplainedIn } from '../../results/findings/known-issues.ts'
import { count, plural } from '../../results/format/figures.ts'
import { exitCodeOf, isFailure, type OutcomeName, outcomes, worstOf } from '../../results/store/outcome.ts'

interface Judged {
  readonly modes: readonly Mode[]
  readonly runs: readonly CampaignRun[]
  readonly findings: readonly Finding[]
  readonly tests: readonly TestRow[]
  readonly coverage: Coverage | undefined
  /** The number of further simulated runs, all of them valid. */
  readonly onlyCounted: number
  /** The number of planned runs without a result. `Infinity` if only the time ends the campaign. */
  readonly left: number
  readonly isCutShort: boolean
  /** See `Policy`. */
  readonly passesByTests: boolean
  readonly isSimulationDropped: boolean
  /** The exit codes of problems outside of the runs. */
  readonly codes: readonly number[]
}

interface Verdict {
  readonly exitCode: number
  /** Why the runs prove too little, as a clause. */
  readonly tooFewResults?: string
}

/**
 * Some drawn faults have no effect by chance, so a tenth of the runs with drawn settings may be vacuous. The search of
 * `faultline test` is `brief`, and often has fewer than ten runs. Two of them may be vacuous, if as many have a result.
 */
type Settings = 'drawn' | 'brief' | 'named'

export function verdictOf(judged: Judged): Verdict {
  const { codes, coverage, isCutShort, passesByTests, left, modes, tests } = judged
  const parts = modes.map((mode) => verdictOfPart(mode, judged))
  const unreached = passesByTests ? whyTooFewResults(tests) : undefined
  const lacksRuns = isCutShort && (left > 0 || inState(tests, 'not run').length > 0)
  const lacksNamed = coverage !== undefined && missingRows(coverage).length > 0
  const ofGaps = lacksRuns || lacksNamed || unreached ? [outcomes.vacuous.exitCode] : []
  const tooFewResults = [...parts.map((part) => part.tooFewResults), unreached].filter(Boolean).join('; ')
  return {
    exitCode: worstOf([...codes, ...parts.map(({ exitCode }) => exitCode), ...ofGaps]),
    ...(tooFewResults !== '' && { tooFewResults }),
  }
}

/** The outcome of a run without the failures that known issues explain. */
export function outcomeBeside(run: CampaignRun, findings: readonly Finding[]): OutcomeName {
  if (run.failures.length === 0) return run.outcome
  return unexplainedIn(run, findings)[0]?.outcome ?? 'valid'
}

/** The worst exit code of these runs and `moreValid` others. No runs at all are vacuous. */
export function exitCodeOfRuns(settings: Settings, seen: readonly OutcomeName[], moreValid = 0): number {
  const isVacuous = vacuousText(settings, seen, { noun: 'run', moreValid }) !== undefined
  return exitCodeOf([...seen.filter((outcome) => outcome !== 'vacuous'), isVacuous ? 'vacuous' : 'valid'])
}

function verdictOfPart(mode: Mode, judged: Judged): Verdict {
  const { findings, isCutShort, passesByTests, left, onlyCounted, runs } = judged
  // The tests of a vacuous run get another one.
  const own = runs.filter((run) => run.mode === mode && (run.outcome !== 'vacuous' || !(run.tests || run.isRerun)))
  const unexplained = own.map((run) => outcomeBeside(run, findings))
  // The few runs before a refusal may be vacuous by chance.
  if (mode === 'sim' && judged.isSimulationDropped)
    return { exitCode: exitCodeOf(['valid', ...unexplained.filter(isFailure)]) }
  const settings = passesByTests ? 'brief' : mode === 'sim' || !Number.isFinite(left) ? 'drawn' : 'named'
  const moreValid = mode === 'sim' ? onlyCounted : 0
  const exitCode = exitCodeOfRuns(settings, unexplained, moreValid)
  // A part without runs may not have begun yet.
  if (own.length + moreValid === 0 && (isCutShort || runs.length + onlyCounted === 0)) return { exitCode }
  const seen = own.map(({ outcome }) => outcome)
  const tooFewResults = vacuousText(settings, seen, { noun: mode === 'sim' ? 'simulated run' : 'real run', moreValid })
  return { exitCode, ...(tooFewResults && { tooFewResults }) }
}

/** Why these runs prove too little, as a clause; `undefined` if enough of them have a result. */
function vacuousText(
  settings: Settings,
  seen: readonly OutcomeName[],
  { moreValid, noun }: { readonly noun: string; readonly moreValid: number },
): string | undefined {
  const finished = seen.length + moreValid
  if (finished === 0) return `no ${noun} finished`
  const vacuous = seen.filter((outcome) => outcome === 'vacuous').length
  const most = { named: 0, drawn: finished / 10, brief: Math.max(finished / 10, Math.min(2, finished / 2)) }
  if (vacuous <= most[settings]) return undefined
  const text = `${count(vacuous)} of ${plural(finished, noun)} ${vacuous === 1 ? 'was' : 'were'} vacuous`
  return settings === 'drawn' ? `${text}, which is more than a tenth` : text
}
