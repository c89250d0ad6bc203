/** What the steps of `check-system` share: printing a result, and waiting for the system. */

import { setTimeout as sleep } from 'node:timers/promises'
import pc from 'picocolors'
import { masked } from '../../../cluster/base/secrets.ts'
import type { System } from '../../../cluster/system/system.ts'

export const restartMs = 30_000

/** Prints a line, and returns `works`. */
export function say(works: boolean, text: string): boolean {
  console.log(`${works ? pc.green('✔') : pc.yellow('✘')} ${masked(text)}`)
  return works
}

export async function untilRecovered(system: System): Promise<void> {
  await until(() => system.absentNodes?.().length === 0 && system.hasOneLeader?.() !== false, restartMs)
}

export async function until(isTrue: () => boolean, limitMs: number): Promise<boolean> {
  const endMs = performance.now() + limitMs
  while (!isTrue()) {
    if (performance.now() > endMs) return false
    await sleep(20)
  }
  return true
}
