/** docs/reproducing.md: from a campaign on real processes to a regression test. */
// Its commands take about 15 minutes.
// @module-tag long
import { expect, test } from 'vitest'
import { Terminal } from './fixtures/terminal.ts'

test('each command of the guide exits as the page says', async (context) => {
  const user = await Terminal.inNewProject(context, 24)
  let output = ''
  for (const { command, exitCode } of user.page('docs/reproducing.md').commands()) {
    output += await user.type(command.replaceAll(' docs/', ' node_modules/faultline/docs/'), exitCode)
  }
  expect(output).toMatch(/^new +raft\/illegal\/stale-read.*^still failing.*^fixed: .*^INVARIANT: /ms)
})
