/** The seed of the property tests, and of the commands in journeys. `.ci/run --all` sets the variable to a new one. */
export const testSeed = Number(process.env.FAULTLINE_TEST_SEED || 1)

if (!Number.isSafeInteger(testSeed)) {
  throw new Error(`FAULTLINE_TEST_SEED is ${process.env.FAULTLINE_TEST_SEED}, but must be a whole number`)
}
