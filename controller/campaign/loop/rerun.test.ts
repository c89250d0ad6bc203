import { expect, test } from 'vitest'
import { progressText } from './rerun.ts'

test.each([
  [0, 'the first is still running'],
  [2, '2 runs finished'],
])('after %i reruns, the progress line does not read as their total', (finished, state) => {
  expect(progressText(finished)).toBe(`rerunning the plans that failed before: ${state}`)
})
