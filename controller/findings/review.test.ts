import { expect, test } from 'vitest'
import type { Finding } from '../../results/findings/finding.ts'
import type { OutcomeName } from '../../results/store/outcome.ts'
import { trialsWith } from '../batch/trials.fixture.ts'
import { reviewFindings } from '../campaign/examples.ts'
import { planOf } from '../planner/planner.ts'

const sighting = { campaign: 'tonight', status: 'not seen', hits: 0, runs: 9, groups: {}, bugs: {} } as const
const plan = planOf({ isVaried: false, seed: '1', isSimulated: true })
const stuck: Finding = {
  signature: 'raft-kv/stuck',
  outcome: 'stuck',
  sightings: [sighting],
  example: { mode: 'sim', cause: 'it got stuck', plan, rate: { hits: 10, tries: 20 } },
}

test.each<[string, OutcomeName, string]>([
  ['gone if its example always passes', 'valid', 'gone'],
  ['known if its example fails again', 'stuck', 'known'],
  ['neither if its example fails in another way', 'node-crash', 'not seen'],
])('a finding that was not seen is %s', async (_title, name, status) => {
  const trials = trialsWith(() => name)
  const exampleOf = () => Promise.reject(new Error('it has an example'))
  const [reviewed] = await reviewFindings([stuck], { trials, exampleOf, bug: undefined, forMs: 60_000 })
  expect(reviewed?.sightings.at(-1)?.status).toBe(status)
})

test.each([
  ['again if Ctrl-C interrupted the search for its example', 0, 'new'],
  ['only once otherwise', 20, 'old'],
])('a known finding is shrunk %s', async (_title, tries, run) => {
  const known = {
    ...stuck,
    sightings: [{ ...sighting, status: 'known', hits: 1 } as const],
    example: { ...stuck.example, run: 'old', rate: { hits: 0, tries } },
  }
  const exampleOf = () => Promise.resolve({ ...stuck.example, run: 'new' })
  const trials = trialsWith(() => expect.fail('it was seen'))
  const [reviewed] = await reviewFindings([known], { trials, exampleOf, bug: undefined, forMs: 0 })
  expect(reviewed?.example.run).toBe(run)
})
