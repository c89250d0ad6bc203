/**
 * The faults of running clusters that have not ended. Each is written down before it begins, with the command that ends
 * it, so that it ends even if the tester or its machine dies.
 */

import { spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { existsSync, fsyncSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { makeDirectory } from '../../base/make-directory.ts'
import { openedFile } from '../../base/open-file.ts'
import { UsageError } from '../../base/usage.ts'
import { userDirectory } from '../../base/user-directories.ts'
import { fieldsOf } from '../../machine/processes/process-tree.ts'
import { type Ended, runCommand, shown } from '../../machine/processes/run-command.ts'

export interface OpenFault {
  /** `the cut from a to b`. */
  readonly what: string
  /** The command that ends it, and its working directory. */
  readonly end: readonly string[]
  readonly directory: string
  /** The addresses of the cluster. A record without them is ended by its own command, which is never corrected. */
  readonly nodes?: Readonly<Record<string, string>>
}

/** Attempts to end a fault, and the pause between them. */
const defaultAttempts = 3
const pauseMs = 1000

/** How the name of a file ends while a process ends its fault. */
const claimed = '.ending'
const pollMs = 100

/** A command that breaks a node may still take effect this long after its tester has died. */
const lateMs = 2000

/** Where the tester keeps what it must not forget between runs. */
export function stateDirectory(name: string): string {
  const directory = userDirectory('XDG_STATE_HOME')
  if (directory !== undefined) return join(directory, name)
  throw new UsageError({
    given: 'a user without a home directory',
    expected: 'a directory that keeps the records of unrepaired faults',
    type: 'export XDG_STATE_HOME=/ABSOLUTE/PATH',
  })
}

/** Returns a function that must be called when the fault has ended. */
export function writeDown(fault: OpenFault): () => void {
  makeDirectory(stateDirectory('faults'))
  const path = join(stateDirectory('faults'), `${processName(process.pid)} ${randomUUID()}.json`)
  writeFileSync(path, JSON.stringify(fault), { flag: 'wx', mode: 0o600, flush: true })
  using directory = openedFile(stateDirectory('faults'))
  fsyncSync(directory.fd)
  return () => rmSync(path, { force: true })
}

export async function endFault({ end, directory }: OpenFault, attempts = defaultAttempts): Promise<Ended> {
  for (let attempt = 1; ; attempt++) {
    const ended = await runCommand(end, directory)
    if (ended.isOk || attempt === attempts) return ended
    await sleep(pauseMs)
  }
}

/**
 * Ends all faults whose tester has ended, and tells of each. Returns how many could not be ended. `corrected` may replace
 * a command that was wrong.
 */
export async function endLeftFaults(
  tell: (text: string) => void,
  corrected = (fault: OpenFault): OpenFault => fault,
): Promise<number> {
  const directory = stateDirectory('faults')
  if (!existsSync(directory)) return 0
  // The process that watched an earlier run may still be ending its faults.
  while (readdirSync(directory).some((name) => name.endsWith(claimed) && isAlive(name.split(' ')[0] ?? ''))) {
    await sleep(pollMs)
  }
  const records = readdirSync(directory, { withFileTypes: true }).filter((entry) => entry.isFile())
  const results = await Promise.all(
    records.map(async ({ name }) => {
      const [tester = '', id = name] = name.split(' ')
      if (isAlive(tester)) return true
      const [stored, path] = [join(directory, name), join(directory, `${processName(process.pid)} ${id}${claimed}`)]
      try {
        renameSync(stored, path)
      } catch {
        return true // Another process ends it.
      }
      const fault = parseRecord(readFileSync(path, 'utf8'))
      if (fault === undefined) {
        rmSync(path)
        tell(`removed the incomplete record ${shown([stored])}. A fault begins only after its record is complete`)
        return true
      }
      await sleep(lateMs)
      const { isOk, text } = await endFault(corrected(fault))
      if (isOk) rmSync(path)
      else renameSync(path, stored)
      tell(
        isOk
          ? `healed ${fault.what} from an earlier run`
          : `${fault.what} could not be healed: ${text}. If it is no longer active, run: ${shown(['rm', stored])}`,
      )
      return isOk
    }),
  )
  return results.filter((isOk) => !isOk).length
}

let isWatched = false

/** Starts a process that ends the faults if this one dies. */
export function watchForEnd(): void {
  if (isWatched) return
  isWatched = true
  const watcher = fileURLToPath(new URL('./watcher.ts', import.meta.url))
  spawn(process.execPath, [watcher, String(processName(process.pid))], { detached: true, stdio: 'ignore' }).unref()
}

/** Returns `undefined` for a record that is empty or truncated, because its tester died or its disk was full. */
function parseRecord(text: string): OpenFault | undefined {
  try {
    const fault: OpenFault = JSON.parse(text) // Written by `writeDown`.
    return Array.isArray(fault.end) && typeof fault.directory === 'string' ? fault : undefined
  } catch {
    return undefined
  }
}

/** The number of a process with the time of its start, as numbers are used again; `undefined` if it has ended. */
export function processName(pid: number): string | undefined {
  const fields = fieldsOf(pid)
  return fields === undefined || fields[0] === 'Z' ? undefined : `${pid}-${fields[19]}`
}

export function isAlive(name: string): boolean {
  return processName(Number.parseInt(name, 10)) === name
}
