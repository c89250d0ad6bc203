/** docs/node-simulation.md, "Attach a debugger", with the bug of the README. */
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { simulatingMajors } from '../../../scripts/node-versions.ts'
import { attachDebugger } from '../fixtures/debugger.ts'
import { processesOf } from '../fixtures/launch.ts'
import { describeStore } from './fixtures/readme-store.ts'
import { Terminal } from './fixtures/terminal.ts'

test.for(simulatingMajors)('on Node.js %i, a debugger stops just before the stale read', async (major, context) => {
  const user = await Terminal.inNewProject(context, major)
  const loop = await describeStore(user)
  const found = await user.type(`${loop.command('simulate')} --runs 1`, 1)
  const [, key, node] = /Stale read on key (\w+)\..*? Afterwards .*? on (n\d) /.exec(found)!
  const inspect = user.page('docs/node-simulation.md').command('--inspect')
  await user.type(`${inspect.replace(' --inspect', '')} || cat /proc/$$/stat >plain.stat`)

  const replay = user.start(inspect)
  const [address] = await replay.printed(/ws:\/\/127\.0\.0\.1:\S+(?=\s)/)
  const ticksUntilReady = cpuTicks(processesOf(user.home).map((pid) => readFileSync(`/proc/${pid}/stat`, 'utf8')))
  const editor = await attachDebugger(address)
  const frame = await editor.paused()
  expect(frame.url).toContain(`${user.cwd}/raft.mjs`)
  expect(await frame.evaluate('({ id, role })')).toEqual({ id: node, role: 'leader' })

  const wrongLine = user.read('raft.mjs').split("command.f === 'read'")[0]!.split('\n').length
  await editor.setBreakpoint(frame.url, wrongLine)
  await editor.resume()
  expect(await (await editor.paused()).evaluate('[id, command]'), 'the next request').toEqual([
    node,
    { f: 'read', key },
  ])
  await editor.detach()
  expect(await replay.exited).toEqual({ exitCode: 1, output: expect.stringMatching(/^identical: /m) })

  // Unlike the time on the clock, CPU time does not depend on the other work of the machine.
  const ratio = ticksUntilReady / cpuTicks([user.read('plain.stat')])
  console.log(`The debugger was ready after ${ratio.toFixed(2)} times the CPU time of a plain replay.`)
  expect(ratio).toBeLessThan(3)
})

/** Adds up the CPU time in these files `/proc/PID/stat`, including that of children which have exited. */
function cpuTicks(stats: readonly string[]): number {
  const times = stats.flatMap((stat) => stat.split(') ').at(-1)!.split(' ').slice(11, 15))
  return times.reduce((sum, ticks) => sum + Number(ticks), 0)
}
