/**
 * Divides the `long` tests into shares, of which `.ci/run` runs one. A share is a tag such as `share-3`, so
 * `npx vitest run --tags-filter=share-3` repeats it.
 */
import { createHash } from 'node:crypto'

/** Raise it if CI comes close to its time limit. */
const shareCount = 24

export const shares: readonly string[] = Array.from({ length: shareCount }, (_none, at) => `share-${at + 1}`)

/** The share of the first long test of some costly files, chosen so that all shares take about equally long. */
const firstShares: Readonly<Record<string, number>> = {
  'calibration/calibration.real.test.ts': 7,
  'calibration/runaway/store.real.test.ts': 14,
  'controller/investigate/verify/many-bugs.real.test.ts': 5,
  'controller/run/simulate/simulate.real.test.ts': 12,
  'controller/tests/end-to-end/log-definitions.real.test.ts': 7,
}

/**
 * The share of a file's long test, by its position among those. The tests of a file have similar costs, so they go to
 * consecutive shares. The name of the file decides where they begin.
 */
export function shareOfTest(file: string, position: number): string {
  const first = firstShares[file]
  return shareAt((first === undefined ? numberOf(file) : first - 1) + position)
}

/** A shallow clone cannot count its commits, so the hash of the commit decides. */
export function shareOfCommit(commit: string): string {
  return shareAt(numberOf(commit))
}

function shareAt(number: number): string {
  return `share-${(number % shareCount) + 1}`
}

function numberOf(text: string): number {
  return createHash('sha256').update(text).digest().readUInt32BE()
}
