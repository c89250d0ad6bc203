/** Seeds of versions 2 to 6 give the plans of their first release, which computed the stored hashes. Never edit them. */
import { readFileSync } from 'node:fs'
import { beforeAll, expect, test } from 'vitest'
import { assumeMachine } from '../../../cluster/interfaces/runtime.ts'
import { emptyTally } from '../../../results/analysis/coverage/tally.ts'
import { Steering } from '../../campaign/schedule/steering.ts'
import { enterReleasedPaths, hashOf, hashOfPlans, hashOfSteeredPlans, type OptionNames } from './v1/fixtures/pinned.ts'

interface Pinned {
  readonly optionNames: OptionNames
  /** `--seed` or `--first-seed` ends each command. */
  readonly seeds: Readonly<Record<string, readonly string[]>>
  /** By system, and then by command. */
  readonly hashes: Readonly<Record<string, Readonly<Record<string, string>>>>
  /** The plans of campaigns whose runs are steered, by command. */
  readonly steered?: Readonly<Record<string, string>>
}

beforeAll(() => assumeMachine({}))
beforeAll(enterReleasedPaths)

const releases = [
  'cef6248',
  '0.3.0',
  '934e25d',
  '0.4.0',
  'd69619b',
  '0.5.0',
  '70bc53e',
  '72fc4df',
  '977253b',
  '0.8.0',
  'a018906',
]

for (const release of releases) {
  const {
    hashes,
    optionNames,
    seeds,
    steered = {},
  }: Pinned = JSON.parse(
    readFileSync(new URL(`../../tests/fixtures/released/plans-${release}.json`, import.meta.url), 'utf8'),
  )
  for (const [system, expected] of Object.entries(hashes)) {
    test(`the plans of ${system} are those of ${release}`, {
      tags: ['cef6248', '0.3.0'].includes(release) && system.endsWith('raft.yaml') ? [] : ['slow'],
    }, () => {
      const now = Object.keys(expected).map((command) => {
        const words = command.split(' ')
        const lines = seeds[words.at(-1)!]!.map((seed) => [...words, seed, '--system', system])
        return [command, hashOfPlans(lines, optionNames)]
      })
      expect(Object.fromEntries(now)).toEqual(expected)
    })
  }
  for (const [command, expected] of Object.entries(steered)) {
    test(`${command} steers its runs as ${release} did`, { tags: ['slow'] }, () => {
      expect(hashOfSteeredPlans(command.split(' '), optionNames)).toBe(expected)
    })
  }
}

test('a campaign steers its runs as cef6248 did, so never to a later fault or scenario', () => {
  const steering = new Steering()
  const system = 'controller/fixtures/stores/open-raft.yaml'
  const steered = Array.from({ length: 12 }, (_none, runs) =>
    steering.steered({ system, seed: `v2-${runs}` }, { ...emptyTally, runs }),
  )
  expect(hashOf(steered)).toBe('e17f90c92d57')
})
