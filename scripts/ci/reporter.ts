/** Ends a run of Vitest: stores its results, and prints their summary and one line on what the run left out. */
import { MinimalReporter, type Reporter, type TestCase, type TestModule } from 'vitest/node'
import { type FileResult, storeResults, summaryLines, type TestResult } from './results.ts'

declare module 'vitest' {
  interface TaskMeta {
    /** The results of another run of Vitest that this test has made. */
    innerResults?: readonly FileResult[]
  }
}

/** Prints the failures, but not the counts of Vitest, which calls each test that a filter leaves out skipped. */
export class FailuresReporter extends MinimalReporter {
  override reportTestSummary(): void {}
}

/** `fileCount` is the number of test files in the project. */
export function summaryReporter(fileCount: number): Reporter {
  return {
    onTestRunEnd(modules, unhandledErrors) {
      const outside = { file: 'outside a test', durationMs: 0, tests: unhandledErrors.map(errorResult) }
      const results = [...modules.flatMap(resultsOf), ...(unhandledErrors.length > 0 ? [outside] : [])]
      storeResults(results)
      const notRun = modules.flatMap((module) => [...module.children.allTests('skipped')])
      console.log([...summaryLines(results), ...leftOutLine(notRun, fileCount - modules.length)].join('\n'))
    },
  }
}

function resultsOf(module: TestModule): FileResult[] {
  const tests = [...module.children.allTests()].filter((test) => filterOf(test) === undefined)
  // A file that cannot be loaded, or whose hook throws, contains no failed test.
  const errors = [module, ...module.children.allSuites()].flatMap((suite) => suite.errors())
  const { collectDuration, duration } = module.diagnostic()
  const own = {
    file: module.relativeModuleId,
    durationMs: Math.round(collectDuration + duration),
    tests: [...tests.map(testResult), ...errors.map(errorResult)],
  }
  return [own, ...tests.flatMap((test) => test.meta().innerResults ?? [])]
}

function testResult(test: TestCase): TestResult {
  const { errors, state } = test.result()
  const measured = { name: test.fullName, durationMs: Math.round(test.diagnostic()?.duration ?? 0) }
  if (state === 'passed') return { ...measured, state }
  if (state === 'failed') return { ...errorResult(errors[0]), ...measured }
  if (state === 'pending') return { ...measured, state: 'failed', reason: 'its worker exited before it had ended' }
  return { ...measured, state: 'skipped', reason: reasonOf(test) }
}

function errorResult(error: { readonly message: string } | undefined): TestResult {
  const reason = error?.message.replaceAll(/\s+/g, ' ').slice(0, 500) ?? ''
  return { name: 'set-up', durationMs: 0, state: 'failed', reason }
}

function leftOutLine(notRun: readonly TestCase[], otherFiles: number): string[] {
  const parts = [...Map.groupBy(notRun, filterOf)]
    .filter(([filter]) => filter !== undefined)
    .map(([filter, { length }]) => `${length} ${filter} tests`)
  if (otherFiles > 0) parts.push(`all tests of ${otherFiles} other files`)
  return parts.length === 0 ? [] : [`Left out: ${parts.join(', ')}. \`.ci/run --all\` runs them.`]
}

/** The tag for which the command line has left a test out, or `unselected` for another filter. */
function filterOf({ fullName, project, tags }: TestCase): string | undefined {
  const { tagsFilter = [], testNamePattern } = project.config
  const isSelected =
    tagsFilter.every((filter) => filter.startsWith('!') || tags.includes(filter)) &&
    testNamePattern?.test(fullName.replaceAll(' > ', ' ')) !== false
  return isSelected ? tags.find((tag) => tagsFilter.includes(`!${tag}`)) : 'unselected'
}

/** The reason is the argument of `skip`, or is in parentheses in the title. */
function reasonOf(test: TestCase): string {
  const result = test.result()
  const note = result.state === 'skipped' ? result.note : undefined
  return note ?? /\(((?:skipped|needs)\b[^)]*)\)/.exec(test.fullName)?.[1] ?? `in ${test.module.relativeModuleId}`
}
