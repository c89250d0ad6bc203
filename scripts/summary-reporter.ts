/**
 * Prints the skipped tests by reason and file. Also writes them to a file, which `npm run summary` prints. That file
 * ends with the failed tests, and with a line that says how many passed and failed.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import type { Reporter, TestCase } from 'vitest/node'

const slow = 'slow; npm run check runs them'

export const summaryReporter: Reporter = {
  onTestRunEnd(modules) {
    const testsThat = (state: 'passed' | 'failed' | 'skipped') =>
      modules.flatMap((module) => [...module.children.allTests(state)])
    // A test file that could not be loaded contains no failed test, but counts as a failure.
    const broken = modules.filter((module) => module.errors().length > 0)
    const skipped = testsThat('skipped')
    const listed = skippedLines(skipped)
    if (skipped.length > 0) console.log(`\n${listed.join('\n')}`)
    const lines = [
      ...listed,
      // A log that is cut to its end still names the failures.
      ...broken.map((module) => `failed to load ${module.moduleId}: ${module.errors()[0]?.message}`),
      ...testsThat('failed').map(failureLine),
      `${testsThat('passed').length} passed, ${testsThat('failed').length + broken.length} failed`,
    ]
    mkdirSync('.cache', { recursive: true })
    writeFileSync('.cache/summary.txt', `${lines.join('\n')}\n`)
  },
}

function failureLine(test: TestCase): string {
  const message = test.result().errors?.[0]?.message.replaceAll(/\s+/g, ' ').slice(0, 500)
  return `failed: ${test.module.relativeModuleId} > ${test.fullName}: ${message}`
}

/** The slow tests come first, so that the reasons that a reader can act on stay on the screen. */
function skippedLines(skipped: readonly TestCase[]): string[] {
  const groups = [...Map.groupBy(skipped, reasonOf)].sort(([a], [b]) => Number(b === slow) - Number(a === slow))
  return [
    `${skipped.length} ${skipped.length === 1 ? 'test was' : 'tests were'} skipped${skipped.length > 0 ? ':' : ''}`,
    ...groups.flatMap(([reason, tests]) => [
      `  ${tests.length}: ${reason}`,
      ...[...Map.groupBy(tests, ({ module }) => module.relativeModuleId)]
        .sort(([a], [b]) => a.localeCompare(b))
        .map(([file, { length }]) => `    ${length} in ${file}`),
    ]),
  ]
}

/** The reason is a filter, the argument of `skip`, or is in parentheses in the title. */
function reasonOf(test: TestCase): string {
  const { tagsFilter, testNamePattern } = test.project.config
  if (tagsFilter?.some((filter) => !matches(test, filter))) return slow
  if (testNamePattern?.test(test.fullName.replaceAll(' > ', ' ')) === false)
    return 'the title does not match the filter'
  const result = test.result()
  const note = result.state === 'skipped' ? result.note : undefined
  return note ?? /\(((?:skipped|needs)\b[^)]*)\)/.exec(test.fullName)?.[1] ?? 'no reason given'
}

/** Understands the filters of `npm test` and CI, such as `!long||share-3`. */
function matches({ tags }: TestCase, filter: string): boolean {
  return filter.split('||').some((term) => (term.startsWith('!') ? !tags.includes(term.slice(1)) : tags.includes(term)))
}
