/** The names of scenarios that need special care: aliases, and the tests without faults. */

/** Plans store the name on the right. Flags and options accept both names. */
const aliases: Readonly<Record<string, string>> = {
  'lagging-majority': 'laggard',
  'leader-without-quorum': 'holdout',
  'shrink-to-one-voter': 'dwindle',
}

/** The name under which plans store a scenario. */
export function storedScenarioName(name: string): string {
  return (Object.hasOwn(aliases, name) && aliases[name]) || name
}

/** The name that people are shown for a stored one. */
export function shownScenarioName(stored: string): string {
  return Object.keys(aliases).find((alias) => aliases[alias] === stored) ?? stored
}

export const longRunName = 'long-run'
export const stableLeaderName = 'stable-leader'

/** `faultline test` takes the names of these tests in `--scenario`, but no other run can play them. */
export function isFaultless(name: string): boolean {
  return name === longRunName || name === stableLeaderName
}
