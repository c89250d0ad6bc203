/** The store of the README in a campaign on real processes, with the commands that the manual shows for its finding. */
// Its commands take about 15 minutes.
// @module-tag long
import { expect, test } from 'vitest'
import { describeStore, fixStore } from './fixtures/readme-store.ts'
import { Terminal } from './fixtures/terminal.ts'

test('a finding of a campaign is shrunk, fixed and kept as a regression test', async (context) => {
  const user = await Terminal.inNewProject(context)
  await describeStore(user)
  const [findings, verifying] = [user.page('docs/findings.md'), user.page('docs/verify.md')]
  const verify = verifying.command('verify raft/')

  const found = await user.type('npx faultline campaign --system ./raft.yaml --for 6m', 1)
  expect(found).toMatch(/^new +raft\/illegal\/stale-read/m)
  expect(await user.type(findings.command('faultline findings'))).toContain('raft/illegal/stale-read')
  await user.type(findings.command('faultline report'), 1)
  await user.type(findings.command('faultline shrink'))
  await user.type(findings.command('faultline issue'))
  expect(await user.type(verify, 1)).toMatch(/^still failing/m)
  await fixStore(user)
  expect(await user.type(verify)).toMatch(/^fixed: /m)
  const regression = verifying.section('## Keep a regression test').commands()
  expect(regression.map(({ command }) => command.split(' ')[2])).toEqual(['save', 'verify'])
  for (const { command } of regression) await user.type(command)
})

test('the audit names the rule that a wrong vote breaks', async (context) => {
  const user = await Terminal.inNewProject(context)
  await describeStore(user)
  await fixStore(user)
  const example = user.page('docs/screens.md').section('## A broken rule of Raft')
  await user.type(example.command('sed '))
  expect(await user.type(example.command('faultline simulate'), 1)).toMatch(/^INVARIANT: /m)
})
