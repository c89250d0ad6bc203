/** Decides what it means that a node has exited without being killed. Real and simulated processes share these rules. */

import { type Death, isDefect, isListed, isProgramError } from '../interfaces/crashes.ts'
import type { Exit } from '../machine/processes/children.ts'
import type { StopSignal } from '../machine/processes/process-tree.ts'
import type { LastWords } from './last-words.ts'

export type NodeDeath = Omit<Death, 'type' | 'node' | 'timeUs'>

/** How a node is asked to shut down, and the time after which it is killed. */
export interface StopOptions {
  readonly stopSignal?: StopSignal | undefined
  readonly stopTimeoutMs?: number | undefined
}

export interface Stop {
  readonly signal: StopSignal
  readonly limitMs: number
}

export interface Circumstances {
  /** Present if the node was asked to shut down. */
  readonly stop: Stop | undefined
  readonly hasBadDisk: boolean
  /** Whether a third-party node has not been ready since its wipe. Many programs exit if they cannot reach a member. */
  readonly isJoining: boolean
  /** See `SystemDefinition`. */
  readonly expectedCrashes: readonly string[] | undefined
  lastWords(): LastWords | undefined
}

/** The time after which a node that has failed to join, or has crashed as expected, is started again. */
export const restartDelayUs = 1_000_000

export function stopOf({ stopSignal = 'SIGTERM', stopTimeoutMs = 10_000 }: StopOptions): Stop {
  return { signal: stopSignal, limitMs: stopTimeoutMs }
}

/** The death of a node that was killed because it did not shut down in time. */
export function lateStop({ limitMs, signal }: Stop): NodeDeath {
  const how = `killed, as it had not exited ${limitMs / 1000} s after ${signal}`
  return { wanted: true, how, cause: 'stop', stop: 'killed' }
}

/** A node that was asked to shut down may exit with any code, but it must not panic. */
export function deathAfter(exit: Exit, circumstances: Circumstances): NodeDeath {
  const { expectedCrashes = [], hasBadDisk, isJoining, lastWords, stop } = circumstances
  const asCrash = (death: Omit<NodeDeath, 'wanted'>): NodeDeath => {
    const isExpected = isListed(death, expectedCrashes)
    return { ...death, wanted: isExpected, ...(isExpected && { isExpected }) }
  }
  if (stop) {
    const how = exit.how === stop.signal ? exit.how : `${exit.how} after ${stop.signal}`
    const stopped = { ...exit, wanted: true, how, cause: 'stop', stop: 'exited' } as const
    const crashed = { ...stopped, ...lastWords() }
    return hasBadDisk || !isProgramError(crashed) ? stopped : asCrash(crashed)
  }
  if (hasBadDisk) return { ...exit, wanted: true, how: `disk: ${exit.how}`, cause: 'disk' }
  const death = { ...exit, ...lastWords(), cause: 'itself' } as const
  if (!isJoining || isDefect(death)) return asCrash(death)
  return { ...death, wanted: true, how: `${death.how} before it had joined`, wasJoining: true }
}
