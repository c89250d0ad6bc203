/**
 * Ends a run of tests with the reasons for skipped tests, the failures, the counts, and one line on what it left out.
 * `npm run summary` prints the same lines again.
 */
import { globSync, mkdirSync, writeFileSync } from 'node:fs'
import { MinimalReporter, type Reporter, type TestCase, type TestModule } from 'vitest/node'

/** Prints the failures, but not the counts of Vitest, which calls each test that a filter leaves out skipped. */
export class FailuresReporter extends MinimalReporter {
  override reportTestSummary(): void {}
}

/** `ignored` has the patterns of the files that are no tests of this project. */
export function summaryReporter(ignored: readonly string[]): Reporter {
  return {
    onTestRunEnd(modules, unhandledErrors) {
      const testsThat = (state: 'passed' | 'failed' | 'skipped'): TestCase[] =>
        modules.flatMap((module) => [...module.children.allTests(state)])
      const skipped = testsThat('skipped').filter((test) => filterOf(test) === undefined)
      const failures = [
        ...modules.flatMap(setupFailures),
        ...testsThat('failed').map((test) =>
          failureLine(`${test.module.relativeModuleId} > ${test.fullName}`, test.result().errors?.[0]),
        ),
        ...unhandledErrors.map((error) => failureLine('outside a test', error)),
      ]
      const otherFiles = globSync('**/*.test.ts', { exclude: ignored }).length - modules.length
      const text = [
        ...Array.from(Map.groupBy(skipped, reasonOf), ([reason, { length }]) => `skipped ${length}: ${reason}`),
        ...failures,
        `${testsThat('passed').length} passed, ${failures.length} failed, ${skipped.length} skipped`,
        ...leftOutLine(testsThat('skipped'), otherFiles),
      ].join('\n')
      console.log(text)
      mkdirSync('.cache', { recursive: true })
      writeFileSync('.cache/summary.txt', `${text}\n`)
    },
  }
}

/** A file that cannot be loaded, or whose hook throws, contains no failed test. */
function setupFailures(module: TestModule): string[] {
  const errors = [module, ...module.children.allSuites()].flatMap((suite) => suite.errors())
  return errors.map((error) => failureLine(module.relativeModuleId, error))
}

function failureLine(place: string, error: { readonly message: string } | undefined): string {
  return `failed: ${place}: ${error?.message.replaceAll(/\s+/g, ' ').slice(0, 500)}`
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
