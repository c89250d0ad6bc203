/**
 * Writes the result of `npm test` to a file, which `npm run summary` prints: the skipped tests by reason and file, and in
 * the last line how many passed and failed.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import type { Reporter, TestCase } from 'vitest/node'
import { isComplete } from './case-count.ts'

export const summaryReporter: Reporter = {
  onTestRunEnd(modules) {
    const testsThat = (state: 'passed' | 'failed' | 'skipped') =>
      modules.flatMap((module) => [...module.children.allTests(state)])
    // A test file that could not be loaded contains no failed test, but counts as a failure.
    const broken = modules.filter((module) => module.errors().length > 0)
    const skipped = testsThat('skipped')
    const lines = [
      ...broken.map((module) => `failed to load ${module.moduleId}: ${module.errors()[0]?.message}`),
      `${skipped.length} tests were skipped${skipped.length > 0 ? ':' : ''}`,
      ...[...Map.groupBy(skipped, reasonOf)].flatMap(([reason, tests]) => [
        `  ${tests.length}: ${reason}`,
        ...[...Map.groupBy(tests, ({ module }) => module.relativeModuleId)].map(
          ([file, { length }]) => `    ${length} in ${file}`,
        ),
      ]),
      `${testsThat('passed').length} passed, ${testsThat('failed').length + broken.length} failed`,
    ]
    mkdirSync('.cache', { recursive: true })
    writeFileSync('.cache/summary.txt', `${lines.join('\n')}\n`)
  },
}

/** The reason is the argument of `skip`, the tag `slow`, or is in parentheses in the title. */
function reasonOf(test: TestCase): string {
  const result = test.result()
  const note = result.state === 'skipped' ? result.note : undefined
  if (!isComplete && test.tags.includes('slow')) return 'slow; npm run check runs it'
  return note ?? /\(((?:skipped|needs)\b[^)]*)\)/.exec(test.fullName)?.[1] ?? 'no reason given'
}
