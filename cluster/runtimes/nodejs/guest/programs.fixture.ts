/** Runs small programs on simulated machines, without a system around them. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { onTestFinished } from 'vitest'
import { seededRandom } from '../../../base/random.ts'
import { Disk } from '../machine/disk.ts'
import { FileTree } from '../machine/files.ts'
import { Network } from '../machine/network.ts'
import { realFiles } from './fs.ts'
import { Loop } from './loop.ts'
import type { Process, Program } from './process.ts'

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

export interface Started {
  readonly process: Process
  output: string
  exitCode?: number
}

export class Machines {
  readonly loop = new Loop()
  readonly #random
  readonly #files = new FileTree(realFiles)
  readonly #network: Network
  readonly #started: Started[] = []

  constructor(seed = '1') {
    this.#random = seededRandom(seed)
    this.#network = new Network({ clock: this.loop.clock, random: this.#random, world: {}, emit: () => undefined })
  }

  /** Starts a program on a new machine. Its name is its only argument. */
  start(script: string, more: Partial<Program> = {}): Started {
    const id = `n${this.#started.length + 1}`
    const { clock } = this.loop
    const disk = new Disk(clock, this.#random.fork(`${id} disk`))
    this.#files.addDirectories(`/faultline/${id}`)
    const process = this.loop.spawn({
      machine: { id, clock, disk, files: this.#files, network: this.#network, pass: () => undefined },
      program: { script, args: [id], env: {}, preloads: [], ...more },
      ...{ cwd: `/faultline/${id}`, pid: this.#started.length + 100, random: this.#random.fork(id) },
      onOutput: (_fd, bytes) => Object.assign(started, { output: started.output + Buffer.from(bytes) }),
      onExit: (exitCode) => Object.assign(started, { exitCode }),
    })
    const started: Started = { process, output: '' }
    this.#started.push(started)
    return started
  }

  /** Returns when all programs have exited, or after this many virtual seconds. */
  async run(limitS = 100_000): Promise<void> {
    let isLate = false
    const cancel = this.loop.clock.after(limitS * 1e6, () => {
      isLate = true
    })
    await this.loop.runUntil(() => isLate || this.#started.every(({ process }) => process.isDead))
    cancel()
  }
}

export async function simulated(main: Main, seed?: string): Promise<Started> {
  const machines = new Machines(seed)
  const started = machines.start(join(projectWith({ 'main.cjs': sourceOf(main) }), 'main.cjs'))
  await machines.run()
  return started
}
