/**
 * What the failures of a store in Go show, through the command line.
 *
 * @module-tag slow
 */

import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test, vi } from 'vitest'
import { isInstalled } from '../../../cluster/definitions/check-definition.ts'
import { goMod, goProjectWith, hasGo } from '../../../cluster/definitions/project/go/go.fixture.ts'
import type { outcomeJson } from '../../../results/headline/outcome-file.ts'
import { launch } from '../fixtures/launch.ts'

const source = readFileSync(join(import.meta.dirname, '../fixtures/stores/flawed.go'), 'utf8')
const settings = '--system ./kv.yaml --workload register --faults none --time 3 --op-timeout 300ms --recovery 3s'

function project(flaw: string, buildFlags = '') {
  const cwd = goProjectWith({
    'go.mod': goMod(),
    'main.go': source,
    'kv.yaml': `nodes: 1
ports: { http: clients }
start: FLAW=${flaw} go run ${buildFlags} . {listen.http}
operations:
  read: { request: 'GET /{key}', value: value }
  write: { request: 'PUT /{key}/{value}' }
`,
  })
  const path = (name: string): string => join(cwd, 'results/runs/latest', name)
  const read = (name: string): string => readFileSync(path(name), 'utf8')
  return {
    cwd,
    path,
    read,
    outcome: (): ReturnType<typeof outcomeJson> => JSON.parse(read('outcome.json')),
    async typed(line: string) {
      const { exitCode, stderr, stdout } = await launch(line.split(' '), { cwd })
      return { exitCode, screen: stdout + stderr }
    },
  }
}

describe.skipIf(!hasGo).each([
  ['a real run', `run ${settings} --seed plain-1`],
  ['the simulation', `simulate ${settings} --seed plain-1`],
])('in %s (needs go)', { timeout: 600_000 }, (_, command) => {
  test('a deadlock shows its lock and the send of its holder, and no crash', async () => {
    const { outcome, read, typed } = project('deadlock')
    const { exitCode, screen } = await typed(command)
    expect(exitCode, screen).toBe(1)
    for (const shown of [screen, read('summary.md'), read('report.html')]) {
      expect(shown).toMatch(/goroutines of n1 (had )?waited for .*mu.*main\.go:36/)
      expect(shown).toMatch(/1 goroutine of n1 (had )?waited to send on a channel.*main\.go:49/)
    }
    expect(outcome().problems.map(({ type }) => type)).toEqual(['recovery'])
    expect(screen + read('logs/n1.log')).not.toMatch(/runtime\.|SIGQUIT: quit/)
  })

  test('a recovered panic is quoted with its own frame', async () => {
    const { screen } = await project('panic').typed(command)
    expect(screen).toMatch(/http: panic serving .*: too many writes, at main\.\(\*store\)\.count \(main\.go:51\)/)
    expect(screen).not.toContain('server.go')
  })

  test('a fatal panic is shown with its own frame', async () => {
    const { screen } = await project('crash').typed(command)
    expect(screen).toContain('panic: assignment to entry in nil map, at main.(*store).count.func1 (main.go:53)')
  })
})

describe.skipIf(!hasGo)('data races (needs go)', { timeout: 600_000 }, () => {
  test('a simulated pass says that it cannot see them', async () => {
    const { exitCode, screen } = await project('race').typed('test ./kv.yaml --faults none')
    expect(exitCode, screen).toBe(0)
    expect(screen).toContain('not covered The simulation cannot see data races')
  })

  test.skipIf(!isInstalled('gcc'))('one fails a real run, and its fix passes (needs gcc)', async () => {
    const { cwd, outcome, path, typed } = project('race', '-race')
    vi.stubEnv('CGO_ENABLED', '1')
    vi.stubEnv('CC', 'gcc')
    const { exitCode, screen } = await typed(`run ${settings} --seed plain-1`)
    expect(exitCode, screen).toBe(1)
    expect(outcome().outcome).toBe('data-race')
    expect(screen).toContain('Data race: main.(*store).get and main.(*store).report')
    expect(existsSync(path('logs/n1.stacks.txt'))).toBe(false)

    writeFileSync(join(cwd, 'main.go'), source.replace('s.reads++', 's.mu.Lock(); s.reads++; s.mu.Unlock()'))
    const fixed = await typed(`run ${settings} --seed plain-1`)
    expect(fixed.exitCode, fixed.screen).toBe(0)
  })
})
