/** The runner of all tests. It gives each `long` test the tag of its share, before Vitest applies `--tags-filter`. */
import { type RunnerTestFile, type TestContext, TestRunner } from 'vitest'
import { shareOfTest } from './shares.ts'

export default class ShareRunner extends TestRunner {
  readonly #longTests = new WeakMap<RunnerTestFile, number>()

  /** Vitest calls this once for each test, when the file defines it. */
  override extendTaskContext(context: TestContext): TestContext {
    const { file, tags } = context.task
    if (tags?.includes('long')) {
      const position = this.#longTests.get(file) ?? 0
      this.#longTests.set(file, position + 1)
      tags.push(shareOfTest(file.name, position))
    }
    return super.extendTaskContext(context)
  }
}
