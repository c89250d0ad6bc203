/** The README's test command, as an ordinary user who has only Node.js. */
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { onBareMachine } from './fixtures/bare-machine.ts'
import { inCopy, takeResults } from './fixtures/clone.ts'
import { asUser } from './fixtures/ordinary-user.ts'

test('npm test passes with only Node.js, and ends with its slowest files, its counts and what it left out', async (context) => {
  // The source stays as it is, because a test counts its lines.
  const user = await inCopy(context)
  const prefix = onBareMachine({ folder: join(user.home, 'bare'), nodeFolder: user.nodeFolder, asUser })
  const { exitCode, output } = await user.start('npm test', { prefix, env: { npm_config_offline: 'true' } }).exited
  const passed = takeResults(context, user).flatMap(({ tests }) => tests.filter(({ state }) => state === 'passed'))
  expect(exitCode, output).toBe(0)
  expect(output).toMatch(/\nThe slowest files .*(\n +[\d.]+ s {2}\S+\.test\.ts){10}\n/)
  expect(output).toMatch(/\n\d{4,} passed, 0 failed.*\nLeft out: .*$/)
  expect(output).toContain(`\n${passed.length} passed`)
})
