/** The README's way from a simulated failure to a proved fix, with its definition, its commands and the guide's fix. */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, onTestFinished, test } from 'vitest'
import { readFindings } from '../../../results/findings/store.ts'
import { shellCommands } from '../../../scripts/shell-commands.ts'
import { killAll, launch } from '../../tests/fixtures/launch.ts'

const root = join(import.meta.dirname, '../../..')
const readme = readFileSync(join(root, 'README.md'), 'utf8')
const ownStore = readme.slice(readme.indexOf('## Find a bug in your own store'))
const guide = readFileSync(join(root, 'docs/reproducing.md'), 'utf8')

/** Small runs with the one fault that the bug needs, so that the search takes seconds instead of minutes. */
const narrowed = `vary: { nodes: [3], timeLimitS: [5], faults: ['partition:isolate-leader'], workloadOptions: { rate: [5], keys: [1] } }`
/** `shrink` and `verify` end by themselves long before this limit, so the speed of the machine does not matter. */
const unhurried = ['--for', '10m', '--jobs', '1']

test('README: simulate finds the bug, shrink reduces it, replay repeats it, and verify proves the fix', {
  tags: ['slow'],
  timeout: 1_200_000,
}, async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'faultline-readme-'))
  onTestFinished(() => {
    killAll(cwd)
    rmSync(cwd, { recursive: true })
  })
  cpSync(join(root, 'docs/example/raft.mjs'), join(cwd, 'raft.mjs'))
  writeFileSync(join(cwd, 'my-store.yaml'), `${/```yaml\n(.*?)```/s.exec(readme)?.[1]}${narrowed}\n`)
  const expectOutput = async (name: string, more: readonly string[], code: number, output: RegExp): Promise<void> => {
    const words = commandOf(ownStore, `npx faultline ${name} `).split(' ').slice(2)
    const { exitCode, stderr, stdout } = await launch([...words, ...more], { cwd })
    expect([exitCode, stdout], stderr).toEqual([code, expect.stringMatching(output)])
  }
  const reproducer = () => readFindings(join(cwd, 'results/runs'))[0]?.example

  await expectOutput('simulate', ['--jobs', '1'], 1, /^new +my-store\/illegal\/stale-read-from-deposed-leader /m)
  const found = reproducer()
  await expectOutput('shrink', unhurried, 0, /^ +cause +needs a partition/m)
  expect(reproducer()).toMatchObject({ isShrunk: true, size: { faults: 1 } })
  expect(reproducer()?.size?.operations).toBeLessThan(found?.size?.operations ?? 0)
  await expectOutput('replay', [], 1, /^identical: .*\nillegal: Stale read/m)

  await execa(commandOf(guide, 'sed ').replace('my-store/', ''), { cwd, shell: true })
  await expectOutput('verify', unhurried, 0, /^fixed: my-store\/illegal\/stale-read-from-deposed-leader$/m)
})

/** The first command of a page that begins like this. */
function commandOf(page: string, beginning: string): string {
  const found = shellCommands(page).find(({ command }) => command.startsWith(beginning))
  if (found === undefined) throw new Error(`the page has no command that begins with "${beginning}"`)
  return found.command
}
