import type { Output } from 'porcupine-ts/cli'
import { checkFiles } from './check.ts'
import * as runs from './check-runs.ts'

/** Runs `faultline check` in this process. `require` would bypass the test runner, and load each module a second time. */
export function check(given: readonly string[], output: Output): Promise<number> {
  return checkFiles(given, output, () => runs)
}
