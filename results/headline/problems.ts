/** The list of all kinds of failure of a run. The terminal, the page and the summaries show the same entries. */

import { count, moment } from '../format/figures.ts'
import type { Outcome } from '../store/outcome.ts'
import type { Problem } from '../store/problems.ts'
import { exampleWithOutput, headlineOf, nameOf, outcomeTitles, ruleTitle } from './headline.ts'

export interface ListedProblem extends Pick<Problem, 'outcome' | 'type' | 'name' | 'count' | 'isAfterFault'> {
  /** The name, with the damage if that was counted. */
  readonly title: string
  /** It may differ from `count`, as one response can show several lost writes. */
  readonly damage?: string
  /** When the first occurrence was found. Absent if it has no time. */
  readonly firstUs?: number
  /** One occurrence, in whole sentences. Further lines are the output of a program. */
  readonly example: string
}

/** The ranked problems of a run with their titles and examples. */
export function listedProblems(judged: Outcome | undefined): ListedProblem[] {
  const problems = judged === undefined ? [] : judged.problems
  return problems.map((problem) => {
    const isShared =
      problem.rule !== undefined && problems.some((other) => other !== problem && other.name === problem.name)
    const title = `${problemTitle(problem)}${isShared ? `, rule ${problem.rule}` : ''}`
    const { outcome, type, name, count: all, isAfterFault, timesUs } = problem
    const [firstUs] = timesUs
    return {
      outcome,
      type,
      name,
      title,
      count: all,
      ...(problem.anomaly?.damage !== undefined && { damage: problem.anomaly.damage }),
      ...(firstUs !== undefined && { firstUs }),
      ...(isAfterFault !== undefined && { isAfterFault }),
      example: exampleWithOutput(headlineOf(problem)),
    }
  })
}

/** The key of an anomaly is left out, as it is only that of the example. */
export function problemTitle(problem: Problem): string {
  const { anomaly, name, type } = problem
  if (anomaly !== undefined && anomaly.damage === undefined) return nameOf(name)
  if (type === 'crash' && name !== problem.outcome) return `${outcomeTitles[problem.outcome]}: ${name}`
  return type === 'rule' ? ruleTitle(name) : headlineOf(problem).title
}

export interface ProblemEntry {
  readonly title: string
  /** `12 times, first at 0.643 s, before any fault`. Empty if the problem has no time. */
  readonly when: string
  /** Empty if the headline of the report has the example. */
  readonly lines: readonly string[]
}

export const problemsHeading = 'All failures of this run'

/** The entries of the list. There are none if the headline, whose outcome is `outcome`, says it all. */
export function problemEntries(problems: readonly ListedProblem[], outcome: string | undefined): ProblemEntry[] {
  const entries = problems.map((problem, place) => ({
    title: problem.title,
    when: whenOf(problem),
    lines: place === 0 && problem.outcome === outcome ? [] : problem.example.split('\n'),
  }))
  return entries.some(({ lines }) => lines.length > 0) || problems.some(({ count: all }) => all > 1) ? entries : []
}

/** The list as plain text. */
export function problemLines(problems: readonly ListedProblem[], outcome: string | undefined): string[] {
  const entries = problemEntries(problems, outcome).flatMap(({ title, when, lines }) => [
    `  ${title}${when === '' ? '' : ` (${when})`}`,
    ...lines.map((line) => `    ${line}`),
  ])
  return entries.length === 0 ? [] : [`${problemsHeading}:`, ...entries]
}

function whenOf({ count: all, damage, firstUs, isAfterFault }: ListedProblem): string {
  return [
    all > 1 && damage === undefined ? `${count(all)} times` : [],
    firstUs === undefined
      ? []
      : `${all > 1 ? 'first ' : ''}${firstUs < 0 ? 'before the clients began' : `at ${moment(firstUs)}`}`,
    isAfterFault === undefined ? [] : isAfterFault ? 'after a fault had begun' : 'before any fault',
  ]
    .flat()
    .join(', ')
}
