/**
 * The number of random cases that a property test draws: all of them in `.ci/run`, which sets
 * FAULTLINE_CASES=all, and an eighth in `npm test`. Some tests expect a minimum number of cases with a certain
 * property. They pass this minimum through `caseCount` too.
 */
export function caseCount(all: number): number {
  return process.env.FAULTLINE_CASES === 'all' ? all : Math.ceil(all / 8)
}

/** The options for a row of a long table of costly tests. `npm test` runs every eighth row, and `.ci/run --all` all rows. */
export function sampled(row: number): { tags: string[] } {
  return { tags: row % 8 === 0 ? [] : ['slow'] }
}
