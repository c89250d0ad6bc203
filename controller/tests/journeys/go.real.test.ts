/** docs/go-simulation.md: from the deadlock of the example to a passing suite. */
import { mkdirSync } from 'node:fs'
import { delimiter, dirname } from 'node:path'
import { expect, test } from 'vitest'
import { which } from 'zx'
import { giveToUser } from './fixtures/ordinary-user.ts'
import { Terminal } from './fixtures/terminal.ts'

const go = which.sync('go', { nothrow: true })

/** It outlasts the user's home, because a build of the standard library takes about a minute. */
const cache = `/tmp/faultline-journeys-go-cache-${process.getuid?.()}`

test('the deadlock of a Go store is found, repeated and fixed (needs go)', { skip: go === null }, async (context) => {
  const user = await Terminal.inNewProject(context)
  mkdirSync(cache, { recursive: true })
  await giveToUser(cache)
  const env = { PATH: [user.nodeFolder, dirname(go!), '/usr/bin', '/bin'].join(delimiter), GOCACHE: cache }
  const page = user.page('docs/go-simulation.md')
  /** Returns the output of the last command. */
  const follow = async (heading: string): Promise<string> => {
    let output = ''
    for (const { command, exitCode } of page.section(heading).commands())
      output = await user.type(command, exitCode, { env })
    return output
  }

  await follow('## Describe the store')
  expect(user.read('my-store/kv.yaml')).toContain(page.blocks('yaml')[0])
  const failed = await follow('## Find the bug')
  expect(failed).toMatch(/^Running \d+ tests in simulation/m)
  expect(failed).toMatch(/^new +kv\/stuck\//m)
  expect(failed).toMatch(/waited for `(n\.)?mu`/)
  expect(failed).toMatch(/waited to send on a channel.*main\.\(\*node\)\.commit/)
  expect(await follow('## Repeat it')).toMatch(/^identical: /m)
  const passed = await follow('## Fix it')
  expect(passed).toMatch(/^Passed: \d\d of \d\d tests reached their aims/m)
  expect(passed).toMatch(/kv\/stuck\/\S+ passes now/)
})
