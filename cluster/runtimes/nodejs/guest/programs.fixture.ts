/** Runs small programs on simulated machines. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { onTestFinished } from 'vitest'
import { Machines, type Started } from './machines.fixture.ts'

export type Require = NodeJS.Process['getBuiltinModule']

/** Its source becomes a program, so it can use nothing from the file around it. */
export type Main = (require: Require) => unknown

export const sourceOf = (main: Main): string => `(${main})(require)`

/** Returns a directory with these files, which is removed after the test. */
export function projectWith(files: Readonly<Record<string, string>>): string {
  const directory = mkdtempSync(join(tmpdir(), 'faultline-guest-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true })
    writeFileSync(join(directory, name), text)
  }
  return directory
}

export async function simulated(main: Main, seed?: string): Promise<Started> {
  const machines = new Machines(seed)
  const started = machines.start(join(projectWith({ 'main.cjs': sourceOf(main) }), 'main.cjs'))
  await machines.run()
  return started
}

/** The outputs of two machines that run the same files. The first file is the script. */
export async function onTwo(files: Record<string, string>, machines = new Machines()): Promise<string[]> {
  const script = join(projectWith(files), Object.keys(files)[0] ?? '')
  const started = [machines.start(script), machines.start(script)]
  await machines.run()
  return started.map(({ output }) => output.trim())
}
