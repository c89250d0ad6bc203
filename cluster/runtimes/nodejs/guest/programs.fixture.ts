/** Runs small programs on simulated machines. */
import { join } from 'node:path'
import { projectWith } from '../../../definitions/project/project.fixture.ts'
import { Machines, type Started } from './machines.ts'

export { projectWith }

export type Require = NodeJS.Process['getBuiltinModule']

/** Its source becomes a program, so it can use nothing from the file around it. */
export type Main = (require: Require) => unknown

export const sourceOf = (main: Main): string => `(${main})(require)`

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
