/** @module-tag slow */
/** Small Go programs must print the same on Linux and in the simulation. */
import { spawnSync } from 'node:child_process'
import { describe, expect, test } from 'vitest'
import { nativeProgramOf } from '../../../definitions/project/go/native.ts'
import { projectWith } from '../../../definitions/project/project.fixture.ts'
import { Machines } from '../guest/machines.ts'
import { hasGo, probes, startGo } from './go.fixture.ts'

const names = [
  ...['synced writes', 'syncs and renames', 'error texts', 'seek', 'directories', 'metadata', 'page size'],
  ...['locks', 'mappings', 'HTTP client', 'socket options', 'ends of connections', 'backpressure', 'names'],
  ...['Unix sockets', 'wall clock', 'timers', 'polling', 'signals', 'memory', 'stack', 'arguments and environment'],
  ...['time zone', 'build tags', 'panic'],
]
const env = { LONG: 'v'.repeat(50_000), GREETING: 'grüß dich', TZ: 'America/New_York', GOMAXPROCS: '4' }

/** The report of a panic has addresses after its first line. */
const withoutStack = (output: string): string => output.replace(/^(panic: .*\n)[\s\S]*/m, '$1')

describe.skipIf(!hasGo)('a Go program sees Linux (needs go)', () => {
  test.each(names)('%s', async (name) => {
    const args = [name, 'a'.repeat(50_000), '']
    const real = spawnSync(nativeProgramOf(probes), args, { cwd: projectWith({}), env, encoding: 'utf8' })
    expect(real.stdout).not.toBe('')
    expect(real.status === 2).toBe(name === 'panic')
    for (const seed of ['1', '2']) {
      const machines = new Machines(seed)
      const started = startGo(machines, probes, args, env)
      await machines.run(600)
      expect(withoutStack(started.output)).toBe(withoutStack(real.stdout + real.stderr))
      expect(started.exitCode ?? started.signal).toBe(real.status ?? real.signal)
    }
  })
})
