import { expect, test } from 'vitest'
import { baselineNotes } from './baseline.ts'

test('without one leader, the advice names `leads` before shards and arbiters', () => {
  expect(baselineNotes({ hasOneLeader: false, behind: [], refusals: [] })).toEqual([
    expect.stringMatching(/Check `leads`.*`group`.*`servesClients`/),
  ])
})
