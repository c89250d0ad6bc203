/** Runs the commands of a user that break and repair the nodes of a running cluster. */

import { mkdtempDisposableSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { quote } from 'shlex'
import { execa } from '../../base/lazy-packages.ts'
import { openedFile } from '../../base/open-file.ts'
import { fillEnvironment } from '../../base/placeholders.ts'
import { masked } from '../../base/secrets.ts'
import { UsageError } from '../../base/usage.ts'
import { orphanGuard } from './children.ts'
import { processTree, signalTo } from './process-tree.ts'
import { readable } from './program-output.ts'

/** Most containers and machines start within this time. */
const defaultLimitMs = 20_000

export interface Ended {
  readonly isOk: boolean
  /** The command, how it ended and, if it failed, the end of its output. */
  readonly text: string
  readonly output: string
  /** The program does not exist, or cannot be executed. */
  readonly isMissing?: boolean
}

/** A command that takes longer than `limitMs` is killed, with all that it has started. So is one that is aborted. */
export async function runCommand(
  command: readonly string[],
  directory: string,
  limitMs = defaultLimitMs,
  abort?: AbortSignal,
): Promise<Ended> {
  let filled: string[]
  try {
    filled = command.map(fillEnvironment)
  } catch (error) {
    if (!(error instanceof UsageError)) throw error
    return { isOk: false, text: `${shown(command)} was not run: ${error.message}`, output: '' }
  }
  const [file = '', ...words] = [...orphanGuard(), ...filled]
  // Not a pipe: a server that the command leaves in the background would keep it open, and die when it is closed.
  using outputDirectory = mkdtempDisposableSync(join(tmpdir(), 'faultline-command-'))
  const path = join(outputDirectory.path, 'output')
  using output = openedFile(path, 'a')
  // In its own session, so that its processes can be found, and Ctrl-C does not interrupt it.
  const stdio = ['ignore', output.fd as 9, output.fd as 9] as const // execa's types allow only low descriptors.
  const child = execa(file, words, { cwd: directory, detached: true, reject: false, stdio })
  // execa's `timeout` would kill the command first, and its children in other sessions could no longer be found.
  let isLate = false
  const kill = (): void => {
    for (const pid of processTree(child.pid === undefined ? [] : [child.pid])) signalTo(pid, 'SIGKILL')
  }
  const timer = setTimeout(() => {
    isLate = true
    kill()
  }, limitMs)
  abort?.addEventListener('abort', kill)
  const { exitCode, failed, originalMessage, signal } = await child
  clearTimeout(timer)
  abort?.removeEventListener('abort', kill)
  const text = masked(readFileSync(path, 'utf8'))
  const exited = exitCode === undefined ? `could not be run: ${originalMessage}` : `exited with code ${exitCode}`
  const ended = signal === undefined ? exited : `was killed by ${signal}`
  const how = isLate ? `did not exit within ${limitMs / 1000} s` : ended
  const why = failed && text.trim() !== '' ? `: ${text.trim().slice(-500)}` : ''
  const isMissing = !isLate && signal === undefined && [undefined, 126, 127].includes(exitCode)
  return { isOk: !failed, text: readable(`${shown(command)} ${how}${why}`), output: text, isMissing }
}

/** A command as one would type it. */
export function shown(command: readonly string[]): string {
  return command.map(quote).join(' ')
}
