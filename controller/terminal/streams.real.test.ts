import { execa } from 'execa'
import { expect, test } from 'vitest'

const slow = { tags: ['slow'] }
const urlOf = (file: string): string => JSON.stringify(new URL(file, import.meta.url))

function runScript(code: string) {
  const options = { env: { GITHUB_ACTIONS: 'true' }, reject: false }
  return execa(process.execPath, ['--no-warnings', '--input-type=module', '--eval', code], options)
}

test('only the annotations of faultline are workflow commands', slow, async () => {
  const { stdout, stderr } = await runScript(`
    import { annotate } from ${urlOf('display.ts')}
    import ${urlOf('safe-output.ts')}
    const log = 'a ##[warning]b\\n ::stop-commands::c'
    console.log(log)
    annotate('error', 'node-crash', log)
    console.info(log)
    console.warn(log)`)
  const escaped = 'a ##\\u005bwarning]b\n :\\u003astop-commands::c'
  expect(stdout).toBe(`${escaped}\n::error title=node-crash::a ##\\u005bwarning]b%0A ::stop-commands::c\n${escaped}`)
  expect(stderr).toBe(escaped)
})

test.for([
  ['', 'exitAfterOutput(7)'],
  ['blockOnOutput()', 'process.exit(7)'],
])('output that does not fit into a pipe is whole after %s %s', slow, async ([before, after]) => {
  const { exitCode, stdout, stderr } = await runScript(`
    import { blockOnOutput, exitAfterOutput } from ${urlOf('streams.ts')}
    setInterval(() => {}, 1000)
    ${before}
    for (const stream of [process.stdout, process.stderr]) stream.write('a'.repeat(4e6))
    ${after}`)
  expect([exitCode, stdout.length, stderr.length]).toEqual([7, 4e6, 4e6])
})

test('a blocked command has a heartbeat, and SIGTERM ends its wait', slow, async () => {
  const child = runScript(`
    import { startHeartbeat } from ${urlOf('heartbeat.ts')}
    import { interruptSignal, withDefaultSignals } from ${urlOf('interrupt.ts')}
    interruptSignal()
    withDefaultSignals(() => {
      startHeartbeat('stderr', 10)
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 60_000)
    })`)
  child.stderr.once('data', () => child.kill('SIGTERM'))
  expect(await child).toMatchObject({
    signal: 'SIGTERM',
    stdout: '',
    stderr: expect.stringMatching(/^still working after \d+ s/),
  })
})

test('the heartbeat names a build', slow, async () => {
  const child = runScript(`
    import { startHeartbeat } from ${urlOf('heartbeat.ts')}
    import { whileBuilding } from ${urlOf('../../cluster/base/building.ts')}
    whileBuilding(() => {
      startHeartbeat('stderr', 10)
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 60_000)
    })`)
  child.stderr.once('data', () => child.kill('SIGTERM'))
  expect((await child).stderr).toMatch(/^still building the store after \d+ s/)
})

test('a command that waits for the user has no heartbeat', slow, async () => {
  const ended = await runScript(`
    import { startHeartbeat, withoutHeartbeat } from ${urlOf('heartbeat.ts')}
    withoutHeartbeat(new Promise(() => setTimeout(() => {}, 300)))
    startHeartbeat('stdout', 10)`)
  expect(ended).toMatchObject({ exitCode: 0, stdout: '' })
})
