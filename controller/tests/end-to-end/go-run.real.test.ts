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
import { readFindings } from '../../../results/findings/store.ts'
import { defaultRoot } from '../../../results/store/run.ts'
import { typedIn } from '../../commands/investigate/bisect.fixture.ts'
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

  test('has its bug replayed, bisected, and measured with its old code after a fix', {
    timeout: 1_200_000,
  }, async () => {
    const { cwd, write } = project()
    const typed = async (commands: string, expected = 0): Promise<string> => {
      const { all, exitCode } = await typedIn(cwd, commands)
      expect(exitCode, all).toBe(expected)
      return all
    }
    const commit = (message: string) => typed(`git add cmd go.mod kv.yaml; git commit -qm ${message}`)
    await typed('git init -q; git config user.name test; git config user.email test@example.com')
    await commit('good')
    write('cmd/kvd/main.go', correct.replace('isLazy = false', 'isLazy = true'))
    await commit('bug')
    const settings = '--workload register --faults kill --time 4 --clients 2 --with rate=20 --with keys=8'
    await typed(`npx faultline simulate --system kv.yaml --plain ${settings} --first-seed v6-1 --runs 20 --jobs 1`, 1)
    const { signature } = readFindings(join(cwd, defaultRoot))[0] ?? expect.unreachable()
    expect(await typed(`npx faultline replay ${signature}`, 1)).toContain('identical')

    // The old code must not get this file, which would declare its constant a second time.
    write('cmd/kvd/fix.go', 'package main\n\nconst isLazy = false\n')
    write('cmd/kvd/main.go', correct.replace('const isLazy = false', ''))
    await commit('fix')
    const verified = await typed(`npx faultline verify ${signature}`)
    expect(verified).toMatch(/old code from the cache.*^fixed: .*before +failed in \d+ of/ms)

    await typed(`npx faultline save ${signature} .git/bisect.sh`)
    const bisected = await typed('for _ in bug good; do git checkout -q HEAD~; .git/bisect.sh || :; done')
    expect(bisected).toMatch(/^bad: .*^good: /ms)
  })
})
