/**
 * `faultline test --watch`. Each test runs in a new process, because a process keeps the definition that it has loaded. A
 * change of a file interrupts that process as Ctrl-C would, so it stops its nodes and leaves its findings whole.
 */

import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { relative, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { styleText } from 'node:util'
import { packageRoot } from '../../../cluster/base/package-root.ts'
import { UsageError } from '../../../cluster/base/usage.ts'
import { readNotes } from '../../../cluster/definitions/project/files/output-notes.ts'
import { isDefinitionFile } from '../../../cluster/systems/load.ts'
import { visible } from '../../../results/format/html.ts'
import { outcomes } from '../../../results/store/outcome.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { withoutFaultless } from '../../planning/suite/suite.ts'
import { storeCodeOf } from '../../run/code-fingerprint.ts'
import { interruptSignal, isInterrupted, withDefaultSignals } from '../../terminal/interrupt.ts'
import { planOptionsFrom, type SetupOptions } from '../options.ts'
import { WatchedFiles } from './watched-files.ts'

/** Set for the process of one test. */
const watchedVariable = 'FAULTLINE_IS_WATCHED'
const pollMs = 250
/** A test needs a few seconds to stop. Its nodes die with it. */
const stopMs = 20_000

/** Returns the exit code of the last test, after Ctrl-C. */
export async function watch(system: string, root: string, flags: readonly string[]): Promise<number> {
  if (!isDefinitionFile(system))
    throw new UsageError({ given: `--watch with the built-in system ${system}`, expected: 'the file of a definition' })
  if (isInterrupted()) return outcomes.unknown.exitCode
  const { signal } = interruptSignal()
  const say = (text: string): void =>
    (flags.includes('--json') ? console.error : console.log)(`\n${styleText('dim', visible(text))}`)
  const files = new WatchedFiles(resolve(system))
  const close = await files.open(root)
  for (;;) {
    files.begin()
    const child = fork(fileURLToPath(new URL('controller/launch.js', packageRoot)), ['test', system, ...flags], {
      env: { ...process.env, [watchedVariable]: '1' },
    })
    child.on('message', (paths: string[]) => files.add(paths))
    const exited = once(child, 'exit').then(([code]): number => code ?? outcomes.unknown.exitCode)
    let path: string | undefined
    while (path === undefined && !signal.aborted) {
      await sleep(pollMs)
      const hasExited = child.exitCode !== null || child.signalCode !== null
      const isNewlyIdle = hasExited && files.phase !== 'idle'
      if (hasExited) files.phase = 'idle'
      path = files.changed()
      if (isNewlyIdle && path === undefined && !signal.aborted) say('Waiting for a change. Ctrl-C ends the command.')
    }
    const code = await stop(child, exited)
    // An editor or a build may write several files for one change.
    await sleep(pollMs)
    if (path === undefined || signal.aborted) return close().then(() => code)
    const note = readNotes().get(path)
    const what =
      note && !note.isDoubted ? 'was written during the test, which restarts in case you edited it' : 'has changed'
    say(`${relative('.', path)} ${what}.`)
  }
}

export function isWatched(): boolean {
  return process.env[watchedVariable] !== undefined
}

/** Sends the files of the store to the process that watches this test. That may build the store. */
export function tellWatcher(options: SetupOptions): void {
  delete process.env[watchedVariable]
  if (isInterrupted()) return
  // The next edit must not wait for this build.
  withDefaultSignals(() => {
    process.send?.(storeCodeOf(planOf(withoutFaultless(planOptionsFrom(options))).system)?.files ?? [])
  })
}

async function stop(child: ChildProcess, exited: Promise<number>): Promise<number> {
  child.kill('SIGTERM')
  const timer = setTimeout(() => child.kill('SIGKILL'), stopMs)
  return exited.finally(() => clearTimeout(timer))
}
