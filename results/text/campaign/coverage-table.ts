/** The tables of what a campaign has tested, in `summary.md` and on its page. */

import { shownScenarioName } from '../../../nemesis/scenarios/names.ts'
import { scenarioSummary } from '../../../nemesis/scenarios/scenarios.ts'
import { coveragePointTitles, isOfRaft } from '../../analysis/coverage/count.ts'
import { type Coverage, type CoverageRow, missingRows } from '../../analysis/coverage/coverage.ts'
import type { CoveragePointRow } from '../../analysis/coverage/rows.ts'
import { type FailpointCounts, failpointCounts, type TestRow } from '../../analysis/coverage/suite-rows.ts'
import { timeSpentText } from '../../analysis/coverage/time-spent.ts'
import { count, plural } from '../../format/figures.ts'
import { outcomes } from '../../store/outcome.ts'

/** The parts of a campaign's summary that say what it has tested. */
export interface Tested {
  readonly coverage?: Coverage | undefined
  readonly situations?: readonly CoveragePointRow[] | undefined
  readonly tests?: readonly TestRow[] | undefined
  readonly tooFewResults?: string | undefined
  readonly exitCode?: number | undefined
  readonly findingSeconds?: number | undefined
}

export const tableHeads = ['tested', 'how often it took effect, or why it never did'] as const

/** The cells below `tableHeads`. Backticks enclose code. */
export type TableRow = readonly [what: string, text: string]

/** What took effect comes first, in one row for each kind. The others follow, in one row for each reason. */
export function tableRows(tested: Tested): TableRow[] {
  const { coverage, findingSeconds, situations: coveragePoints = [], tests = [] } = tested
  const rows = (coverage?.rows ?? []).filter(({ kind }) => kind !== 'scenario')
  const titled = titledRows(coveragePoints)
  const ofKind = (kind: CoverageRow['kind']): CoverageRow[] => rows.filter((row) => row.kind === kind)
  return [
    ...(coverage ? [['operations', `${count(coverage.operations)} checked`] as const] : []),
    ...reached('workloads', ofKind('workload')),
    ...reached('faults', ofKind('fault'), coverage && paceText(coverage)),
    ...(coverage?.examinations ? [['liveness checks', count(coverage.examinations)] as const] : []),
    ...reached(
      'faults in liveness checks',
      Object.entries(coverage?.checkFaults ?? {}).map(([name, times]) => ({ name, times })),
    ),
    ...timeRows(coverage?.real, findingSeconds),
    ...reached(
      'coverage points',
      titled.filter(({ isOnChecklist }) => !isOnChecklist),
    ),
    ...checklist(
      titled.filter(({ isOnChecklist }) => isOnChecklist),
      coverage?.diskSteps,
      failpointCounts(tests),
    ),
    ...byAdvice(
      'never',
      [...rows, ...titled].filter(({ times }) => times === 0),
    ),
    ...byAdvice(
      'cannot be observed',
      titled.filter(({ times }) => times === undefined),
    ),
  ]
}

export const scenarioHeads = ['scenario', 'what happens', 'played'] as const

/** The cells below `scenarioHeads`. Those that were played come first, and those that were left out last. */
export function scenarioRows({ coverage }: Tested): (readonly [name: string, text: string, played: string])[] {
  const rows = (coverage?.rows ?? []).filter(({ kind }) => kind === 'scenario')
  return rows
    .toSorted((a, b) => b.times - a.times || Number(a.isLeftOut ?? false) - Number(b.isLeftOut ?? false))
    .map(({ name, times, advice = '', unconfirmed }) => [
      shownScenarioName(name),
      scenarioSummary(name),
      times > 0
        ? plural(times, 'time') +
          (unconfirmed ? ` (${count(unconfirmed)} unconfirmed, as the audit was off or understood too little)` : '')
        : `never. ${advice}`.trim(),
    ])
}

/** `fields` has the field of a definition that each fault needs. */
export function fieldsText(fields: Readonly<Record<string, string>>): string {
  return Object.entries(fields)
    .map(([fault, field]) => `${fault} needs \`${field}\``)
    .join(', ')
}

/** Why a campaign has tested too little to pass; `undefined` if its runs had results, and all that the user has named took effect. */
export function missingText({ coverage, exitCode, tooFewResults }: Tested): string | undefined {
  // If a finding fails the campaign, the faults that it has cut off are no second reason.
  const hasFinding = exitCode === outcomes.illegal.exitCode
  const missing = (coverage ? missingRows(coverage) : []).filter(({ isCutOff }) => !(isCutOff && hasFinding))
  const named = ({ kind, name }: CoverageRow): string =>
    `the ${kind} ${kind === 'scenario' ? shownScenarioName(name) : name}`
  const clause = (rows: readonly CoverageRow[], what: string): string[] =>
    rows.length === 0 ? [] : [`${rows.map(named).join(' and ')} ${what}`]
  const clauses = [
    ...(tooFewResults === undefined ? [] : [tooFewResults]),
    ...clause(
      missing.filter((each) => !each.isInExaminations),
      'never took effect',
    ),
    ...clause(
      missing.filter((each) => each.isInExaminations),
      'had no effect outside of liveness checks, whose faults do not count',
    ),
  ]
  return clauses.join('; ') || undefined
}

interface Item {
  readonly name: string
  readonly times?: number
  readonly advice?: string
}

function titledRows(coveragePoints: readonly CoveragePointRow[]): (Item & { readonly isOnChecklist: boolean })[] {
  const isRaft = coveragePoints.some(({ name }) => isOfRaft(name))
  return coveragePoints.map((row) => ({
    ...row,
    name: coveragePointTitles[row.name],
    isOnChecklist: isRaft && (isOfRaft(row.name) || row.name === 'snapshot-installed'),
  }))
}

function reached(what: string, items: readonly Item[], more = ''): TableRow[] {
  const counts = items.flatMap(({ name, times = 0 }) => (times === 0 ? [] : `${name} ${count(times)}`))
  return counts.length === 0 ? [] : [[what, `${counts.join(', ')}${more}`]]
}

/** The hard cases of a Raft store, and the failpoints or disk steps of any store, each in its own row. */
function checklist(items: readonly Item[], steps: Coverage['diskSteps'], { met, struck }: FailpointCounts): TableRow[] {
  // The items that cannot be observed have their own row.
  const lines = items.flatMap(({ name, times }) =>
    times === undefined ? [] : `${times > 0 ? '✓' : '✕'} ${name} ${count(times)}`,
  )
  if (met > 0) lines.push(`${struck < met ? '✕' : '✓'} failpoints struck ${struck} of ${met}`)
  else if (steps) {
    const { seen, missed } = steps
    const example = missed.length > 0 ? `, but not \`${missed[0]}\`` : ''
    lines.push(`${missed.length > 0 ? '✕' : '✓'} disk steps hit ${seen - missed.length} of ${seen}${example}`)
  } else if (items.length > 0) lines.push('✕ disk steps hit 0, which needs the fault disk-step')
  return lines.map((line, at) => [at === 0 ? 'checklist' : '', line])
}

function timeRows(real: Coverage['real'], findingSeconds = 0): TableRow[] {
  return [
    ...(real?.spent ? [['time in real runs', timeSpentText(real.spent, real.seconds)] as const] : []),
    ...(findingSeconds > 0
      ? [['time for findings', `${count(findingSeconds)} s to shrink, retest and confirm them`] as const]
      : []),
  ]
}

function paceText({ real, sim }: Coverage): string {
  const paces = [
    ...(real ? [`${count(Math.round(real.faultsPerMinute))} a minute`] : []),
    ...(sim ? [`${count(Math.round(sim.faultsPerMinute))} a simulated minute`] : []),
  ]
  return paces.length === 0 ? '' : ` (${paces.join(', ')})`
}

function byAdvice(what: string, items: readonly Item[]): TableRow[] {
  const groups = Map.groupBy(items, ({ advice = '' }) => advice)
  return [...groups].map(([advice, group]) => [`${what}: ${namesOf(group)}`, advice])
}

function namesOf(items: readonly Item[]): string {
  return items.map(({ name }) => name).join(', ')
}
