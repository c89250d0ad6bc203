/** Gets a process out of the callback in which it has died. JavaScript has no error that a program cannot catch. */
import { Disk } from '../machine/disk.ts'
import { openFiles } from './file-calls.ts'
import { exited, type Process } from './process.ts'
import { ownedByProcess } from './replace.ts'

const unwindingCalls = 100
const callsOf = ownedByProcess(() => ({ count: 0 }))

/**
 * Called before each file operation of a dead process. Usually it throws. A loop that repeats a failed save would catch that
 * for ever, so the process then gets a copy of the files, on which its save succeeds. No other process sees that copy.
 */
export function unwind(self: Process): void {
  const calls = ++callsOf(self).count
  if (calls < unwindingCalls) throw exited
  if (calls > unwindingCalls) return
  const { id, clock, files, network } = self.machine
  const { tree, copyOf } = files.copy()
  self.machine = { id, clock, network, files: tree, disk: new Disk(clock, self.random), pass: () => undefined }
  for (const [fd, file] of openFiles(self))
    if (typeof file.entry !== 'number') openFiles(self).set(fd, { ...file, entry: copyOf(file.entry) })
}
