/** What a campaign has tested: sets what it could have run against what really ran, and says why something never did. */
import { nameIn } from '../../../nemesis/registry.ts'
import { shownScenarioName } from '../../../nemesis/scenarios/names.ts'
import { plural } from '../../format/figures.ts'
import { type Count, type KnownScenarios, sumOf, type Tally } from './tally.ts'
import type { TimeSpent } from './time-spent.ts'
import { deadTriggers, isUnreadable } from './triggers.ts'

export type Kind = 'workload' | 'fault' | 'scenario'

/** A workload, fault or scenario, and what a campaign intends for it. */
export interface CoverageItem {
  readonly kind: Kind
  /** A fault that the user has named may have a target, as in `disk:slow`. */
  readonly name: string
  /** A fault that the user has written. A built-in fault may have the same name. */
  readonly isOwn?: true
  /** The targets of a fault that count for it. Default: all. */
  readonly picks?: readonly string[]
  /** Why the campaign does not draw it, and how to get it. Absent if the campaign draws it. */
  readonly leftOut?: string
  /** The definition excludes it, or the system and its setup cannot have it. */
  readonly unavailable?: 'excluded' | 'unsupported'
  /** The field of the definition that would enable it. */
  readonly field?: string
  /** The user has named it, so the campaign passes only if it took effect. */
  readonly isRequired?: true
}

export interface CoverageRow extends Omit<CoverageItem, 'picks' | 'leftOut'> {
  /** How often it took effect. A workload counts once for each run that has a verdict. */
  readonly times: number
  /** See `Count`. */
  readonly unconfirmed?: number
  /** The campaign does not draw it, so more time would not help. */
  readonly isLeftOut?: true
  /** A fault of its kind took effect in a liveness check, but none that counts. Reports count both. */
  readonly isInExaminations?: true
  /** No run has tried it, and failures may have ended the runs too early for it. */
  readonly isCutOff?: true
  /** The item never took effect, and a power cut has hit a node without data. */
  readonly hasNoData?: true
  /** Why it never did, and what would help. Backticks enclose code. */
  readonly advice?: string
}

/** The planned runs and the effective faults of one part of a campaign. */
export interface Pace {
  /** Both are absent if they were not counted. */
  readonly runs?: number
  readonly operations?: number
  /** Without those of liveness checks. */
  readonly faults: number
  readonly amounts?: Tally['amounts']
  /** Simulated time, or the time in which at least one cluster ran. */
  readonly seconds: number
  readonly faultsPerMinute: number
  /** The sum over all real runs. Absent if it was not measured. */
  readonly spent?: TimeSpent
}

export interface Coverage {
  /** The successful operations that were checked. */
  readonly operations: number
  /** Absent if there were none. */
  readonly examinations?: number
  /** The faults that took effect in liveness checks, by kind. `rows` does not count them. */
  readonly checkFaults?: Tally['checkFaults']
  readonly real?: Pace
  readonly sim?: Pace
  readonly rows: readonly CoverageRow[]
  /** Every run had a single node. */
  readonly isSingleNode?: true
  /** The rules that the audit of messages has checked in any run. Absent if no run was audited. */
  readonly checkedRules?: readonly string[]
  /** The number of rules that the audit had when the campaign ran. */
  readonly ruleCount?: number
  /** The number of distinct disk steps, and those at which no node died. Absent if no run saw one. */
  readonly diskSteps?: { readonly seen: number; readonly missed: readonly string[] }
  /** Power cuts took effect, but none could undo the creation, rename or removal of a file. */
  readonly hasKeptNames?: true
  /** Power cuts took effect. */
  readonly hasPowerCuts?: true
  readonly hasSparedFiles?: Tally['hasSparedFiles']
}

const unreadable =
  'No message between the nodes could be read as Raft, so none can be held. The notes of a run say why.'
const cutOff = 'It never took full effect. A failure can cut it short, so fix the findings first.'
const neverCaught =
  'No such message was ever caught. Either the store sends none with these settings, or `audit.fields` must describe it.'

/** If several items have one name, the campaign draws it as soon as one of them says so. */
export function coverageRows(items: readonly CoverageItem[], tally: Tally, known: KnownScenarios): CoverageRow[] {
  const groups = Map.groupBy([...items, ...unplanned(items, tally)], ({ kind, name }) => `${kind} ${name}`)
  const rows = [...groups.values()].flatMap((group) => {
    const item = group.find(({ isRequired }) => isRequired) ?? group.find(({ leftOut }) => !leftOut) ?? group.at(-1)
    if (item === undefined) return []
    const count = countOf(item, tally)
    const row = rowOf(item, count)
    const isCutOff = tally.hasFailure && item.kind !== 'workload' && count.tries === 0 && !row.isLeftOut
    return withLivenessChecks(isCutOff ? { ...row, isCutOff, advice: cutOff } : row, tally)
  })
  // The rest is about the built-in fault `hold`.
  if (items.some(({ isOwn, name }) => isOwn && nameIn(name) === 'hold')) return rows
  if (isUnreadable(tally))
    return rows.map((row) =>
      row.times === 0 && needsHold(row, known) ? { ...row, isLeftOut: true, advice: unreadable } : row,
    )
  const dead = deadTriggers(tally).filter((name) => !groups.has(`fault ${name}`))
  return [...rows, ...dead.map((name): CoverageRow => ({ kind: 'fault', name, times: 0, advice: neverCaught }))]
}

function needsHold({ kind, name }: CoverageRow, known: KnownScenarios): boolean {
  return kind === 'fault' ? nameIn(name) === 'hold' : kind === 'scenario' && !!known[name]?.needs.includes('hold')
}

export function countOf({ kind, name, picks }: CoverageItem, tally: Tally): Count {
  if (kind !== 'fault')
    return sumOf(Object.entries(tally[`${kind}s`]).flatMap(([key, count]) => (key === name ? count : [])))
  const isMeant = (key: string): boolean =>
    picks === undefined ? nameIn(key) === nameIn(name) : picks.some((pick) => key === `${nameIn(name)}:${pick}`)
  return sumOf(Object.entries(tally.faults).flatMap(([key, count]) => (isMeant(key) ? count : [])))
}

export function paceOf(tally: Tally, seconds: number): Pace {
  const faults = sumOf(Object.values(tally.faults)).effects
  return {
    runs: tally.runs,
    operations: tally.operations,
    faults,
    ...(tally.amounts && { amounts: tally.amounts }),
    seconds,
    faultsPerMinute: seconds === 0 ? 0 : Math.round((faults / seconds) * 600) / 10,
  }
}

export function diskCoverage(
  tally: Tally,
): Pick<Coverage, 'diskSteps' | 'hasKeptNames' | 'hasPowerCuts' | 'hasSparedFiles'> {
  const hasEffect = (name: string, picks?: readonly string[]): boolean =>
    countOf({ kind: 'fault', name, ...(picks && { picks }) }, tally).effects > 0
  const isCut = hasEffect('power') || hasEffect('disk-step', ['power'])
  const cuts: Pick<Coverage, 'hasKeptNames' | 'hasPowerCuts' | 'hasSparedFiles'> = {
    ...(isCut && { hasPowerCuts: true }),
    ...(isCut && !hasEffect('disk-step', ['names']) && { hasKeptNames: true }),
    ...(tally.hasSparedFiles && { hasSparedFiles: true }),
  }
  if (tally.diskSteps === undefined) return cuts
  const { hit, seen } = tally.diskSteps
  return { ...cuts, diskSteps: { seen: seen.length, missed: seen.filter((step) => !hit.includes(step)) } }
}

/** What the user has named, and never took effect. */
export function missingRows({ rows }: Coverage): CoverageRow[] {
  return rows.filter(({ isRequired, times }) => isRequired && times === 0)
}

function rowOf(item: CoverageItem, count: Count): CoverageRow {
  const { kind, name, field, isOwn, isRequired } = item
  const unavailable = count.isNeedless ? 'unsupported' : count.tries === 0 && item.unavailable
  return {
    kind,
    name,
    ...(isOwn && { isOwn }),
    ...(field !== undefined && { field }),
    times: count.effects,
    ...(count.unconfirmed && { unconfirmed: count.unconfirmed }),
    ...(isRequired && !count.isNeedless && { isRequired }),
    ...(item.leftOut !== undefined && count.tries === 0 && { isLeftOut: true }),
    ...(count.effects === 0 && count.hasNoData && { hasNoData: true }),
    ...(count.effects === 0 && { advice: adviceFor(item, count), ...(unavailable && { unavailable }) }),
  }
}

function withLivenessChecks(row: CoverageRow, { examinationFaults: checkFaultKinds = [] }: Tally): CoverageRow {
  const { advice, isLeftOut, kind, name, times } = row
  if (kind !== 'fault' || times > 0 || isLeftOut || !checkFaultKinds.includes(nameIn(name))) return row
  return { ...row, isInExaminations: true, advice: `${advice} The faults of liveness checks do not count.` }
}

function adviceFor(
  { isRequired, kind, leftOut, name }: CoverageItem,
  { isNeedless, isTooLate, tries, why }: Count,
): string {
  if (isNeedless) return 'The nodes sent each other no messages.'
  if (tries === 0) return leftOut ?? 'No run got to it. Use more runs or a longer `--time`.'
  const tried = `No effect in ${plural(tries, kind === 'workload' ? 'run' : 'attempt')}${why ? `: ${why}` : ''}.`
  if (isTooLate) return `${tried} Raise the timeout of the calls between the nodes.`
  if (kind === 'workload') return `${tried} Try \`run --workload ${name} --faults none\`.`
  if (kind === 'fault') return `${tried} The report of \`run --faults ${name}\` lists each attempt.`
  const next = isRequired
    ? 'Try a longer `--time`'
    : `Try \`run --scenario ${shownScenarioName(name)}\` with a longer \`--time\``
  return `${tried} ${next}, unless the system never fails over.`
}

/** The runs of a resumed campaign may have had more. */
function unplanned(items: readonly CoverageItem[], tally: Tally): CoverageItem[] {
  const seen = [
    ...Object.keys(tally.workloads).map((name) => ({ kind: 'workload' as const, name })),
    ...Object.keys(tally.faults).map((key) => ({ kind: 'fault' as const, name: nameIn(key) })),
    ...Object.keys(tally.scenarios).map((name) => ({ kind: 'scenario' as const, name })),
  ]
  const isPlanned = ({ kind, name }: CoverageItem): boolean =>
    items.some((item) => item.kind === kind && (kind === 'fault' ? nameIn(item.name) : item.name) === name)
  return seen.filter((each) => !isPlanned(each)).sort((a, b) => a.name.localeCompare(b.name))
}
