import { describe, expect, it } from 'vitest'
import { caseCount } from '../../../scripts/case-count.ts'
import { runSchedule } from './fixtures/world.ts'
import { type Rules, rules } from './rules.ts'

describe('random schedules', () => {
  it('keep all safety properties, and the cluster makes progress once healed', () => {
    for (let seed = 0; seed < caseCount(1200); seed++) runSchedule(seed, rules)
  })

  it('end in the same state for the same seed', () => {
    for (let seed = 0; seed < 20; seed++) expect(runSchedule(seed, rules)).toEqual(runSchedule(seed, rules))
  })

  // Shows that the checks can fail: some schedule must detect each of these wrong rules.
  it.each<[string, Partial<Rules>]>([
    ['a quorum of less than half', { quorum: (voters) => Math.max(1, Math.floor(voters / 2)) }],
    ['votes without a comparison of the logs', { grantsVote: () => true }],
    ['two votes a term', { mayVoteFor: () => true }],
    ['a vote that is not persisted', { mustPersist: () => false }],
    ['entries accepted without a check of the previous one', { matchesPrev: () => true }],
    ['a commit beyond the verified entries', { followerCommit: (leaderCommit) => leaderCommit }],
    ['reads without a quorum', { readNeedsQuorum: () => false }],
    ["reads before a commit in the leader's own term", { mayRead: () => true }],
    ['failed requests counted as votes', { countsAsGrant: (answer) => answer !== 'refused' }],
  ])('detect %s', (_, wrong) => {
    const search = () => {
      for (let seed = 0; seed < 1200; seed++) runSchedule(seed, { ...rules, ...wrong })
    }
    expect(search).toThrow()
  })
})

describe('random schedules with changes of the members and transfers', { tags: ['slow'] }, () => {
  it('keep all safety properties. Once healed, all members make progress, and removed nodes do not disturb them', () => {
    for (let seed = 0; seed < caseCount(500); seed++) runSchedule(seed, rules, 'changes')
  })

  it.each<[string, Partial<Rules>]>([
    ['a change before a commit in the own term', { mayChangeInTerm: () => true }],
    ['overlapping changes', { previousChangeIsDone: () => true }],
    ['members that are missing in a snapshot', { isInSnapshot: ({ isSelf, isLoaded }) => isSelf || !isLoaded }],
    ['a removed leader that counts itself', { leaderCountsItself: () => true }],
    ['a leader that never campaigns after appending its removal', { mayCampaign: ({ isVoter }) => isVoter }],
    ['learners that are never promoted', { isCaughtUp: () => false }],
  ])('detect %s', (_, wrong) => {
    const search = () => {
      for (let seed = 0; seed < 500; seed++) runSchedule(seed, { ...rules, ...wrong }, 'changes')
    }
    expect(search).toThrow()
  })
})
