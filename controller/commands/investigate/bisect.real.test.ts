import { mkdtempSync, realpathSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { preparedBisection, typedIn } from './bisect.fixture.ts'

test("the commands of a finding's page find its commit, and change no results", {
  tags: ['slow'],
  timeout: 600_000,
}, async () => {
  const cwd = realpathSync(mkdtempSync(join(tmpdir(), "faultline bisect's-")))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  const { commands, ids } = await preparedBisection(cwd, { commits: 7, firstBad: 2, broken: 3, rate: 1 })
  const results = async () => (await typedIn(cwd, 'find results -type f -exec cksum {} +')).stdout
  const before = await results()
  const { all } = await typedIn(cwd, commands)
  expect(all).toContain(`${ids[2]} is the first bad commit`)
  expect(all).toMatch(/^skip: .*SyntaxError/ms)
  expect(await results()).toBe(before)

  const exitCodeOf = async (command: string) => (await typedIn(cwd, command)).exitCode
  expect(await exitCodeOf('sh bisect.sh false'), 'a failed build').toBe(125)
  expect(await exitCodeOf('sh bisect.sh rm journal.yaml'), 'no definition').toBe(125)
  expect(await exitCodeOf('sed s/bisect-step/removed/ bisect.sh | sh'), 'no faultline').toBe(255)
})
