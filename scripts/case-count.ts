/**
 * The number of random cases that a property test draws: all of them in `npm run check`, which sets
 * FAULTLINE_CASES=all, and an eighth in `npm test`. Some tests expect a minimum number of cases with a certain
 * property. They pass this minimum through `caseCount` too.
 */
export function caseCount(all: number): number {
  return process.env.FAULTLINE_CASES === 'all' ? all : Math.ceil(all / 8)
}
