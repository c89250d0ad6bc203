import { randomUUID } from 'node:crypto'
import { expect, onTestFinished, test } from 'vitest'
import { type Access, Claim } from './queue.ts'

test('a build waits for the runs before it, and later runs do not overtake it', () => {
  const project = randomUUID()
  const claims = (['read', 'read', 'build', 'read', 'build'] satisfies Access[]).map((each) => new Claim(project, each))
  onTestFinished(() => {
    for (const claim of claims) claim.release()
  })
  const granted = () => claims.map((claim) => claim.obstacle() === undefined)
  expect(granted()).toEqual([true, true, false, false, false])
  for (const claim of claims.splice(0, 2)) claim.release()
  expect(granted()).toEqual([true, false, false])
  claims[0]?.reduceTo('read')
  expect(granted()).toEqual([true, true, false])
  // A blocked thread cannot wait for its own runs.
  expect(claims[2]?.obstacleOfBlocked()).toBeUndefined()
})
