/** README, "From the installation to a confirmed fix". */
import { expect, test } from 'vitest'
import { describeStore, fixStore, servedPage, shrink, verified } from './fixtures/readme-store.ts'
import { Terminal } from './fixtures/terminal.ts'

const finding = 'raft/illegal/stale-read-from-deposed-leader'
/** A rate of 3 in 5 needs 42 passes. The rest is for 30 nearby plans, the stored runs and the old code. */
const mostTries = 100

test('the bug is found, shrunk and fixed', async (context) => {
  const user = await Terminal.inNewProject(context)
  const commands = Array.from((await describeStore(user)).commands(), ({ command }) => command)
  const names = commands.map((command) => command.replace('npx faultline ', '').split(' ')[0])
  expect(names).toEqual(['npm', 'npm', 'npm', 'cp', 'test', 'serve', 'sed', 'test', 'verify'])
  const [first, serve, again, verify] = commands.filter((command) => command.startsWith('npx '))
  const stored = (path: string) => JSON.parse(user.read(`results/runs/${path}.json`))

  // With two jobs, the machine would decide which of two runs fails first.
  expect(await user.type(`${first} --jobs 1`, 1)).toMatch(new RegExp(`^new +${finding} `, 'm'))
  expect(await servedPage(user, serve!)).toContain('Stale read')
  // Otherwise `verify` would measure the old code in a share of its time, and its tries would depend on the machine.
  const [{ faults }, { counts }] = [stored('latest/evidence'), stored('latest/outcome')]
  await shrink(user, `npx faultline shrink ${finding}`)
  const { size } = stored('findings').findings[0].example
  // `test` has stored the failed test alone, which may need each of its faults.
  expect(size.faults).toBeLessThanOrEqual(faults.length)
  expect(size.operations).toBeLessThan(counts.ok + counts.fail + counts.info)
  expect(await user.type(`npx faultline replay ${finding}`, 1)).toMatch(/^identical: .*\nillegal: Stale read/m)
  await fixStore(user)
  // The only journey with a whole passing suite.
  const passed = await user.type(again!)
  expect(passed).toMatch(
    /^Passed: \d\d of \d\d tests reached their aims in \d+ runs\. \d+ of \d+ failpoints got \d+ strikes\. [\d,]+ operations succeeded, with \d,\d{3} in one run\. \d+ other tests turned out not to apply\.$/m,
  )
  // The last check prints only what fails.
  expect(passed).toMatch(/^No run has failed\. Checking all of \S+\n\nPassed/m)
  expect(passed).toContain(`${finding} passes now`)
  expect(await verified(user, verify!, mostTries)).toMatch(new RegExp(`^fixed:? +${finding}`, 'm'))
})
