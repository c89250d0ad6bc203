/**
 * `start: go run …` through the command line.
 *
 * @module-tag slow
 */
import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { goMod, goProjectWith, hasGo } from '../../../cluster/definitions/project/go/go.fixture.ts'
import { launch } from '../fixtures/launch.ts'

const fixture = (name: string): string => readFileSync(join(import.meta.dirname, '../fixtures/stores', name), 'utf8')
const correct = fixture('journal.go')
const definition = fixture('journal.yaml').replace('node journal.mjs', 'go run ./cmd/kvd')

function project() {
  const cwd = goProjectWith({ 'go.mod': goMod(), 'cmd/kvd/main.go': correct, 'kv.yaml': definition })
  return {
    cwd,
    write: (name: string, text: string) => writeFileSync(join(cwd, name), text),
    typed: (line: string) => launch(line.split(' '), { cwd }),
  }
}

describe.skipIf(!hasGo)('a store in Go (needs go)', () => {
  test('runs on real processes, is upgraded to another package, and shows a compile error', async () => {
    const { cwd, typed, write } = project()
    write('kv.yaml', `${definition}upgrade:\n  start: go run cmd/kvd/main.go {port.http} {dir}\n`)
    const run = 'run --system ./kv.yaml --seed plain-1 --time 4 --calm 1 --fault-length 1 --faults upgrade --root runs'
    const { exitCode, stderr, stdout } = await typed(run)
    expect(exitCode, stdout + stderr).toBe(0)
    expect(readFileSync(join(cwd, 'runs/latest/logs/n1.log'), 'utf8')).toMatch(/^\$ \S+\/kvd .*^\$ \S+\/main /ms)
    write('cmd/kvd/main.go', `${correct}var _ = vote\n`)
    expect(await typed(run)).toMatchObject({ exitCode: 254, stderr: expect.stringContaining('undefined: vote') })
  })

  test('gets `go run` from init, and as the remedy for its binary', async () => {
    const { cwd, typed, write } = project()
    await typed('init new.yaml')
    expect(readFileSync(join(cwd, 'new.yaml'), 'utf8')).toContain('\nstart: go run ./cmd/kvd --name {id}')
    execFileSync('go', ['build', './cmd/kvd'], { cwd })
    write('kv.yaml', definition.replace('go run ./cmd/kvd', './kvd'))
    expect((await typed('simulate --system ./kv.yaml')).stderr).toContain('`start: go run ./cmd/kvd …`')
  })
})
