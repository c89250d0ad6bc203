/** Groups the failed runs of each known bug, and of each pair of bugs, as one campaign would. */
import type { CampaignRun } from '../../results/findings/finding.ts'
import { findingsOf } from '../../results/findings/findings.ts'

/** Each pair has bugs in two different parts of a node. */
const unrelated = [
  ['double-vote', 'leader-local-read'],
  ['ack-before-fsync', 'follower-local-read'],
  ['vote-no-log-check', 'slow-backtrack-no-snapshot'],
  ['expired-session-accepted', 'ack-before-commit'],
  ['commit-minority', 'no-noop-on-election'],
] as const

export function findingsTable(failed: ReadonlyMap<string, readonly CampaignRun[]>): string {
  const findingsIn = (bugs: readonly string[]): string[] => {
    const runs = bugs.flatMap((bug) => failed.get(bug) ?? [])
    const campaign = { name: 'bench', modes: ['sim'] as const, system: 'raft-kv-blind', runs, finished: runs.length }
    return findingsOf(campaign, []).map(({ signature, sightings }) => `${signature} (${sightings[0]?.hits})`)
  }
  const lineOf = (bugs: readonly string[]): string => `${bugs.join(' + ')}: ${findingsIn(bugs).join(', ')}`
  const shown = [...failed].flatMap(([bug, runs]) => (runs.length > 0 ? bug : []))
  const pairs = shown.flatMap((a, at) => shown.slice(at + 1).map((b) => [a, b]))
  const chosen = unrelated.filter((pair) => pair.every((bug) => shown.includes(bug)))
  const share = (sets: readonly (readonly string[])[]): string => {
    const surplus = sets.map((bugs) => Math.sign(findingsIn(bugs).length - bugs.length))
    const [fewer, same, more] = [-1, 0, 1].map((sign) => surplus.filter((each) => each === sign).length)
    return `${same} of ${sets.length} (${fewer} have fewer, ${more} have more)`
  }
  return [
    ...shown.map((bug) => lineOf([bug])),
    '',
    ...chosen.map(lineOf),
    '',
    `bugs with one finding: ${share(shown.map((bug) => [bug]))}`,
    `unrelated pairs with two findings: ${share(chosen)}`,
    `all pairs with two findings: ${share(pairs)}`,
  ].join('\n')
}
