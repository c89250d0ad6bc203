import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { eventually, killAll, launch, processesOf } from '../tests/fixtures/launch.ts'
import type { RunResult } from './run.ts'

const folders: string[] = []
afterAll(() => {
  for (const folder of folders) {
    killAll(folder)
    rmSync(folder, { recursive: true })
  }
})

function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'faultline-library-'))
  folders.push(folder)
  return folder
}

const stored = (dir: string, file: string) => JSON.parse(readFileSync(join(dir, file), 'utf8'))

test.concurrent('a program does several runs, prints nothing, and exits by itself', { tags: ['long'] }, async () => {
  const cwd = newFolder()
  const launcher = join(import.meta.dirname, 'fixtures/script.ts')
  const { exitCode, stderr, stdout } = await launch(['--its-own-flag'], { cwd, launcher })
  expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: '' })
  const { listened, results }: { listened: string[]; results: RunResult[] } = JSON.parse(stdout)
  expect(listened).toEqual([])
  const outcomes = results.map(({ outcome }) => outcome)
  expect(outcomes, results.map(({ text }) => text).join('\n')).toEqual([
    'valid',
    'valid',
    'harness',
    'vacuous',
    'vacuous',
    'harness',
  ])
  await eventually('all processes have exited', () => processesOf(cwd).length === 0)

  const [byName, byObject, mistaken] = results as [RunResult, RunResult, RunResult]
  expect(byName).toMatchObject({ ...stored(byName.dir, 'summary.json'), workload: 'inventory' })
  expect(byName.repeat).toMatch(/^npx faultline run --system /)
  expect(stored(byName.dir, 'environment.json').command).toBe('a program that called run')
  expect(mistaken.cause).toMatch(/TypeError: a mistake \(.*script\.ts:\d+\)/)
  expect(byObject.repeat).toMatch(/^await run\(\{ plan: "results\/runs\/.*\/plan.json", workload \}\)$/)
  for (const words of [
    ['replay', byObject.dir],
    ['shrink', byObject.dir],
    ['run', '--plan', `${byObject.dir}/plan.json`],
  ]) {
    const refused = await launch(words, { cwd })
    expect(refused.exitCode).toBe(254)
    expect(refused.stderr).toContain(`await run({ plan: "${byObject.dir}/plan.json", workload })`)
  }
})

test.concurrent('commands load the file of a workload, and a report needs no code', { tags: ['long'] }, async () => {
  const cwd = newFolder()
  const typed = (line: string, ...words: string[]) => launch([...line.split(' '), ...words], { cwd })
  const file = './my notes.ts'
  writeFileSync(join(cwd, file), `export { default } from '${join(import.meta.dirname, 'fixtures/notes.ts')}'`)
  const simulate =
    'simulate --system single-copy --faults none --time 1 --runs 1 --first-seed v6-1 --with isFussy=true --workload'
  expect(await typed(simulate, file)).toMatchObject({ exitCode: 1, stdout: expect.stringContaining('illegal/fuss') })
  const dir = join(cwd, 'results/runs/latest')
  expect(stored(dir, 'summary.json')).toMatchObject({ workload: file, name: expect.stringContaining('-my_notes-') })
  expect((await typed('replay')).stdout).toContain('identical')
  expect(await typed('check latest')).toMatchObject({ exitCode: 1, stdout: expect.stringContaining('A client wrote.') })

  const source = join(import.meta.dirname, 'fixtures/notes.ts')
  writeFileSync(join(cwd, file), `import notes from '${source}'\nexport default { ...notes, check: () => absent }`)
  expect(await typed('check latest')).toMatchObject({
    exitCode: 254,
    stderr: expect.stringContaining('ReferenceError'),
  })
  writeFileSync(join(cwd, file), "throw new Error('it was loaded')")
  rmSync(join(dir, 'outcome.json')) // As if the tester had been killed.
  expect(await typed('report')).toMatchObject({ stderr: '' })
  expect(stored(dir, 'summary.json').outcome).toBe('vacuous')
})
