/** The result and duration of each test of the last run. `npm run summary` prints their summary again. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

export type TestResult = { readonly name: string; readonly durationMs: number } & (
  | { readonly state: 'passed' }
  | { readonly state: 'failed' | 'skipped'; readonly reason: string }
)

export interface FileResult {
  readonly file: string
  /** With its loading and its hooks. Tests may overlap, so this is not the sum of their durations. */
  readonly durationMs: number
  /** Without the tests that a filter has left out. */
  readonly tests: readonly TestResult[]
}

/** Has one line for each file of tests. */
export const resultsFile = '.cache/tests.jsonl'

const slowestCount = 10

export function storeResults(results: readonly FileResult[]): void {
  mkdirSync(dirname(resultsFile), { recursive: true })
  writeFileSync(resultsFile, results.map((each) => `${JSON.stringify(each)}\n`).join(''))
}

export function readResults(clone = '.'): FileResult[] {
  const lines = readFileSync(join(clone, resultsFile), 'utf8').split('\n').slice(0, -1)
  return lines.map((line) => JSON.parse(line))
}

/** The slowest files, the reasons for skipped tests, the failures and the counts. */
export function summaryLines(results: readonly FileResult[]): string[] {
  const slowest = results.toSorted((a, b) => b.durationMs - a.durationMs).slice(0, slowestCount)
  const tests = results.flatMap(({ file, tests }) => tests.map((test) => ({ ...test, file })))
  const passed = tests.filter(({ state }) => state === 'passed')
  const failures = tests.flatMap((test) =>
    test.state === 'failed' ? `${test.file} > ${test.name}: ${test.reason}` : [],
  )
  const skipReasons = tests.flatMap((test) => (test.state === 'skipped' ? test.reason : []))
  return [
    `The slowest files (${resultsFile} has the duration of each test):`,
    ...slowest.map(({ durationMs, file }) => `${(durationMs / 1000).toFixed(1).padStart(8)} s  ${file}`),
    ...Array.from(Map.groupBy(skipReasons, String), ([reason, { length }]) => `skipped ${length}: ${reason}`),
    ...failures.map((failure) => `failed: ${failure}`),
    `${passed.length} passed, ${failures.length} failed, ${skipReasons.length} skipped`,
  ]
}

if (import.meta.main) console.log(summaryLines(readResults()).join('\n'))
