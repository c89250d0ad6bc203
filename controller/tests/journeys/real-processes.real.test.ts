/** The store of the README, from a single failed run to `fixed`, on real processes only. */
// Its commands take five minutes on an idle machine.
// @module-tag long
import { expect, test } from 'vitest'
import { describeStore, fixStore, shrink, verified } from './fixtures/readme-store.ts'
import { Terminal } from './fixtures/terminal.ts'

/** A rate of 2 in 5 needs 24 passes. The rest is for up to 16 nearby plans, and for tries whose fault had no effect. */
const mostTries = 50

test('real processes find the bug and confirm the fix', async (context) => {
  const user = await Terminal.inNewProject(context)
  await describeStore(user)
  expect(await user.type('npx faultline check-system ./raft.yaml')).toContain('✔ a failover took')
  // A campaign takes six minutes. This scenario reads from the deposed leader, which shows the bug at once.
  const sleeper = '--scenario sleeper --time 10 --with rate=10 --clients 3'
  expect(await user.type(`npx faultline run --system ./raft.yaml ${sleeper}`, 1)).toMatch(/^ILLEGAL: /m)
  await shrink(user, 'npx faultline shrink --for 90s --jobs 2')
  await fixStore(user)
  expect(await verified(user, 'npx faultline verify raft/illegal/stale-read --for 3m --jobs 2', mostTries)).toMatch(
    /^fixed: raft\/illegal\/stale-read/m,
  )
})
