/** docs/node-simulation.md, "Attach a debugger", with the bug of the README. */
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { attachDebugger } from '../fixtures/debugger.ts'
import { processesOf } from '../fixtures/launch.ts'
import { describeStore } from './fixtures/readme-store.ts'
import { Terminal } from './fixtures/terminal.ts'

test('a debugger stops just before the stale read', async (context) => {
  const user = await Terminal.inNewProject(context)
  await describeStore(user)
  const found = await user.type('npx faultline simulate --system ./raft.yaml --runs 1', 1)
  const [, key, node] = /Stale read on key (\w+)\..*? Afterwards.*? on (n\d) /.exec(found)!
  const inspect = user.page('docs/node-simulation.md').command('--inspect')
  const plainTicks = await cpuTicksUntil(user.type(inspect.replace(' --inspect', ''), 1), user)

  const replay = user.start(inspect)
  const ready = replay.printed(/ws:\/\/127\.0\.0\.1:\S+(?=\s)/)
  const ticksUntilReady = await cpuTicksUntil(ready, user)
  const editor = await attachDebugger((await ready)[0])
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

  // Unlike the time on the clock, CPU time hardly depends on the other work of the machine.
  const ratio = ticksUntilReady / plainTicks
  console.log(`The debugger was ready after ${ratio.toFixed(2)} times the CPU time of a plain replay.`)
  expect(ratio).toBeLessThan(3)
})

/** Samples the CPU time of each of the user's processes. A shell's `time` would miss those that no parent waits for. */
async function cpuTicksUntil(end: Promise<unknown>, { home }: Terminal): Promise<number> {
  const ticks = new Map<number, number>()
  const sample = () => {
    for (const pid of processesOf(home)) {
      try {
        const [user, system] = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1)!.split(' ').slice(11)
        ticks.set(pid, Number(user) + Number(system))
      } catch {
        // The process has just exited, and keeps its last sample.
      }
    }
  }
  const timer = setInterval(sample, 200)
  await end.finally(() => clearInterval(timer))
  sample()
  return [...ticks.values()].reduce((sum, each) => sum + each, 0)
}
