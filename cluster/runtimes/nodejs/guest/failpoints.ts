/** Shows each call on a node's own files to the nemesis, and carries out the strike that it chooses. */
import type { Failpoint } from '../../../interfaces/failpoints.ts'
import { Directory } from '../machine/files.ts'
import { exited, type Process } from './process.ts'
import { ownedByProcess } from './replace.ts'

/** Gives a call its effect, or fails it. Throws `exited` if the node dies there. */
export type Passage = <Result>(effect: () => Result) => Result

/** Meets the failpoints of one call of a program. That call may consist of several, as `writeFileSync` does. */
export type Meeting = (call: Failpoint['call'], path: string) => Passage

export const unharmed: Passage = (effect) => effect()

/** The meeting of the call that takes effect now. */
const present = ownedByProcess((): { meeting?: Meeting | undefined } => ({}))

/** Must be called while the program's frames are on the stack. */
export function meetingOf(self: Process, isBlocking: boolean): Meeting | undefined {
  const { disk, failpoints, files } = self.machine
  if (failpoints === undefined) return undefined
  const stack = failpoints.stack()
  return (call, path) => {
    const isOfDirectory = files.find(path) instanceof Directory
    const offer = failpoints.meet({ call, file: path, stack, isBlocking, isOfDirectory })
    if (offer === undefined) return unharmed
    const { strike, take } = offer
    if ('stalls' in strike && take()) failpoints.impair(strike)
    return (effect) => {
      const die = (moment: 'before' | 'after'): void => {
        if (!('dies' in strike) || strike.dies !== moment || !take()) return
        failpoints.die(strike.crashPoint)
        throw exited
      }
      die('before')
      // Only now, or another call in the background could take the error.
      if ('fails' in strike && take()) failpoints.impair(strike)
      // No other fault fails these two, so they do not ask the disk themselves.
      if (call === 'open' || call === 'remove') disk.check({ call, file: path })
      const result = effect()
      die('after')
      return result
    }
  }
}

/** Lets `atFailpoint` use the meeting while `run` gives a call its effect. */
export function during<Result>(self: Process, meeting: Meeting | undefined, run: () => Result): Result {
  const slot = present(self)
  slot.meeting = meeting
  try {
    return run()
  } finally {
    slot.meeting = undefined
  }
}

/** For the calls whose kind shows only when they take effect, such as an `open` that creates its file. */
export function atFailpoint<Result>(
  self: Process,
  call: 'open' | 'remove',
  path: string,
  effect: () => Result,
): Result {
  return (present(self).meeting?.(call, path) ?? unharmed)(effect)
}
