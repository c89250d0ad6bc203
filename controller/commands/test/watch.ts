/**
 * `faultline test --watch`. Each call runs in a new process, because a process keeps the definition that it has loaded. A
 * change of a file interrupts that process as Ctrl-C would, so it stops its nodes and leaves its findings whole.
 */
import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { type FSWatcher, watch as watchPath } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import pc from 'picocolors'
import { packageRoot } from '../../../cluster/base/package-root.ts'
import { UsageError } from '../../../cluster/base/usage.ts'
import { listProjectFiles, realPathOf } from '../../../cluster/definitions/project/list-files.ts'
import { hashOf } from '../../../cluster/runtimes/code/code-files.ts'
import { projectOf } from '../../../cluster/runtimes/code/folders.ts'
import { buildOutput, isWrittenByHand } from '../../../cluster/runtimes/code/project-code.ts'
import { isDefinitionFile } from '../../../cluster/systems/load.ts'
import { visible } from '../../../results/format/html.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { storeCodeOf } from '../../run/code-fingerprint.ts'
import { interruptSignal } from '../../terminal/interrupt.ts'
import { planOptionsFrom, type SetupOptions } from '../options.ts'

/** Set for the process of one call. */
const isWatched = 'FAULTLINE_IS_WATCHED'
/** An editor or a build may write several files for one change. */
const settleMs = 200
/** A call needs a few seconds to stop. Its nodes die with it. */
const stopMs = 20_000

/** The programs that the nodes run, which may be compiled or outside the project, and all other files of the store. */
interface StoreFiles {
  readonly programs: readonly string[]
  readonly files: readonly string[]
}

/** Returns the exit code of the last call, after Ctrl-C. */
export async function watch(system: string, flags: readonly string[]): Promise<number> {
  if (!isDefinitionFile(system))
    throw new UsageError({ given: `--watch with the built-in system ${system}`, expected: 'the file of a definition' })
  const { signal } = interruptSignal()
  const stopped = once(signal, 'abort').then(() => undefined)
  const say = (text: string): void => (flags.includes('--json') ? console.error : console.log)(pc.dim(visible(text)))
  const files = new WatchedFiles(resolve(system))
  try {
    for (;;) {
      const changed = files.nextChange()
      const child = fork(fileURLToPath(new URL('controller/launch.js', packageRoot)), ['test', system, ...flags], {
        env: { ...process.env, [isWatched]: '1' },
      })
      child.on('message', (store: StoreFiles) => files.add(store))
      const exited = once(child, 'exit').then(([code]): number => code ?? 2)
      const first = await Promise.race([exited, changed, stopped])
      if (typeof first === 'number' && !signal.aborted) say('\nWaiting for a change. Ctrl-C ends the command.')
      const path = await Promise.race([changed, stopped])
      const code = await stop(child, exited)
      if (path === undefined || signal.aborted) return code
      await sleep(settleMs)
      say(`\n${relative('.', path)} has changed.`)
    }
  } finally {
    files.close()
  }
}

/** Sends the files of the store to the process that watches this call. That may build the store. */
export function tellWatcher(options: SetupOptions): void {
  if (process.env[isWatched] === undefined) return
  delete process.env[isWatched]
  const { files = [], programs = [] } = storeCodeOf(planOf(planOptionsFrom(options)).system) ?? {}
  process.send?.({ files, programs } satisfies StoreFiles)
}

async function stop(child: ChildProcess, exited: Promise<number>): Promise<number> {
  child.kill('SIGTERM')
  const timer = setTimeout(() => child.kill('SIGKILL'), stopMs)
  return exited.finally(() => clearTimeout(timer))
}

/** Watches sources, configuration and programs. Nodes write other files into the project, and a build writes its output. */
class WatchedFiles {
  readonly #definition: string
  readonly #project: string
  readonly #watchers = new Map<string, FSWatcher>()
  readonly #hashes = new Map<string, string>()
  readonly #programs = new Set<string>()
  /** The call may still be building the store. */
  #isStarting = true
  #onChange: (path: string) => void = () => undefined

  constructor(definition: string) {
    this.#definition = realPathOf(definition)
    this.#project = projectOf(dirname(this.#definition))
  }

  /** Takes the files as they are now, and resolves with the first one that changes. */
  nextChange(): Promise<string> {
    const known = [...this.#hashes.keys(), this.#definition, ...listProjectFiles(this.#project).keys()]
    this.#hashes.clear()
    this.#isStarting = true
    for (const path of known) this.#note(path)
    return new Promise((done) => {
      this.#onChange = done
    })
  }

  add({ files, programs }: StoreFiles): void {
    for (const path of programs) this.#programs.add(path)
    for (const path of files) if (!this.#hashes.has(path) || this.#isBuilt(path)) this.#note(path)
    this.#isStarting = false
  }

  close(): void {
    for (const watcher of this.#watchers.values()) watcher.close()
  }

  #note(path: string): void {
    if (!this.#counts(path)) return
    this.#hashes.set(path, contentOf(path))
    const folder = dirname(path)
    this.#watchers.get(folder) ?? this.#watchFolder(folder)
  }

  /** Many editors replace a file, which ends a watcher of the file itself. */
  #watchFolder(folder: string): void {
    try {
      const watcher = watchPath(folder, (_event, name) => this.#look(join(folder, name ?? '')))
      this.#watchers.set(
        folder,
        watcher.on('error', () => this.#watchers.delete(folder)),
      )
    } catch (error) {
      if (!(error instanceof Error && 'code' in error && error.code === 'ENOENT')) throw error
    }
  }

  #look(path: string): void {
    if (!this.#counts(path) || (this.#isStarting && this.#isBuilt(path))) return
    if (contentOf(path) !== (this.#hashes.get(path) ?? '')) this.#onChange(path)
  }

  #counts(path: string): boolean {
    return path === this.#definition || this.#programs.has(path) || isWrittenByHand(path)
  }

  #isBuilt(path: string): boolean {
    return buildOutput.test(relative(this.#project, path)) || (!isWrittenByHand(path) && path !== this.#definition)
  }
}

/** Empty for a file that is missing. */
function contentOf(path: string): string {
  try {
    return hashOf(path, String(performance.now()))
  } catch {
    return ''
  }
}
