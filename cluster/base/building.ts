/** Tells the terminal of a build, which blocks the thread and can take minutes. */
import { channel } from 'node:diagnostics_channel'

/** Gets 1 when a step of a build begins, and -1 when it ends. */
export const buildChannel = channel('faultline:build')

export function whileBuilding<Result>(build: () => Result): Result {
  buildChannel.publish(1)
  try {
    return build()
  } finally {
    buildChannel.publish(-1)
  }
}
