/**
 * Writes runs as JUnit XML, which every build server reads. Only `valid` passes. `harness` is an error, as the test
 * could not be completed. All other outcomes are failures, also `unknown`, `vacuous` and no outcome: they prove
 * little, so the build must not be green. A planned run that never started is skipped, with the reason.
 */

import { visible } from '../../format/html.ts'
import { type OutcomeName, outcomes } from '../../store/outcome.ts'

export interface Case {
  readonly name: string
  /** Dotted name by which build servers group test cases: `faultline.register`. */
  readonly group: string
  /** `none`: the run ended without an outcome. `not-run`: it never started. */
  readonly outcome: OutcomeName | 'none' | 'not-run'
  readonly title: string
  readonly seconds?: number
  /** Further lines for a failure or an error, such as the command that repeats the run. */
  readonly details?: readonly string[]
}

export interface Suite {
  readonly name: string
  /** ISO 8601. */
  readonly timestamp?: string
  readonly properties?: readonly (readonly [name: string, value: string])[]
  readonly cases: readonly Case[]
  /** Lines that limit what its passed cases mean. */
  readonly output?: readonly string[]
}

export function junitXml(name: string, suites: readonly Suite[]): string {
  const all = suites.flatMap(({ cases }) => cases)
  const lines = suites.flatMap((suite) => [
    `  <testsuite name="${attribute(suite.name)}" ${totals(suite.cases)} skipped="${countOf(suite.cases, 'skipped')}"${suite.timestamp === undefined ? '' : ` timestamp="${attribute(suite.timestamp)}"`}>`,
    ...propertiesOf(suite),
    ...suite.cases.flatMap(caseLines),
    ...outputOf(suite),
    '  </testsuite>',
  ])
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    `<testsuites name="${attribute(name)}" ${totals(all)}>`,
    ...lines,
    '</testsuites>',
    '',
  ].join('\n')
}

/** The JUnit result of an outcome. */
export function resultOf(outcome: Case['outcome']): 'passed' | 'failure' | 'error' | 'skipped' {
  if (outcome === 'not-run') return 'skipped'
  if (outcome === 'none') return 'failure'
  switch (outcomes[outcome].exitCode) {
    case 0:
      return 'passed'
    case 3:
      return 'error'
    default:
      return 'failure'
  }
}

function caseLines({ name, group, outcome, title, seconds = 0, details = [] }: Case): string[] {
  const open = `    <testcase name="${attribute(name)}" classname="${attribute(group)}" time="${seconds.toFixed(3)}"`
  const result = resultOf(outcome)
  if (result === 'passed') return [`${open}/>`]
  const message = `message="${attribute(title)}"`
  if (result === 'skipped') return [`${open}>`, `      <skipped ${message}/>`, '    </testcase>']
  const type = outcome === 'none' ? 'no outcome' : outcome
  const text = [title, ...details].map(content).join('\n')
  return [`${open}>`, `      <${result} type="${type}" ${message}>${text}</${result}>`, '    </testcase>']
}

function propertiesOf({ properties = [] }: Suite): string[] {
  if (properties.length === 0) return []
  const lines = properties.map(
    ([name, value]) => `      <property name="${attribute(name)}" value="${attribute(value)}"/>`,
  )
  return ['    <properties>', ...lines, '    </properties>']
}

function outputOf({ output = [] }: Suite): string[] {
  return output.length === 0 ? [] : [`    <system-out>${output.map(content).join('\n')}</system-out>`]
}

function totals(cases: readonly Case[]): string {
  const time = cases.reduce((sum, { seconds = 0 }) => sum + seconds, 0)
  return `tests="${cases.length}" failures="${countOf(cases, 'failure')}" errors="${countOf(cases, 'error')}" time="${time.toFixed(3)}"`
}

function countOf(cases: readonly Case[], result: ReturnType<typeof resultOf>): number {
  return cases.filter(({ outcome }) => resultOf(outcome) === result).length
}

function attribute(text: string): string {
  return content(text).replaceAll('"', '&quot;').replaceAll("'", '&#39;')
}

/** Escapes text for XML. Characters that XML 1.0 cannot contain, such as most control characters, are replaced. */
function content(text: string): string {
  return visible(text.toWellFormed())
    .replace(/[\ufffe\uffff]/g, '\ufffd')
    .replaceAll('&', '&amp;')
    .replaceAll('<', '&lt;')
    .replaceAll('>', '&gt;')
}
