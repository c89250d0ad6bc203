/** Says why the time limit or a long wait has left a verification undecided. */
import { failoverBoundMs } from '../../../nemesis/liveness/bound.ts'
import { count } from '../../../results/format/figures.ts'
import { isTooShort, longestServedMs, ratedTries } from '../ledger/comparison.ts'
import { isUnfinished } from '../ledger/counting.ts'
import { isStall } from '../stalls.ts'
import type { Reproducer } from './reproducer.ts'
import type { Verification } from './verify.ts'

/** Returns `undefined` if neither has. The first sentence says what to do. */
export function stallAdvice({ finding, plan }: Reproducer, verification: Verification): string[] | undefined {
  const { before, mode, old, rate, tries } = verification
  if (verification.count.some(isUnfinished)) {
    const why = isStall(finding)
      ? `it may have stalled. A stall can take ${seconds(failoverBoundMs(plan.recoveryMs))} to show`
      : 'it looked like this failure. Only a whole try can tell'
    return [
      'Repeat the command with a longer --for.',
      `The call ended during a try, and ${why}.`,
      'The count of passes begins again.',
    ]
  }
  const servedMs = longestServedMs(tries)
  const isOutwaited = ratedTries(before, verification.plan.id, mode).some((each) => isTooShort(each, servedMs))
  if (!isOutwaited || rate.hits >= 2) return undefined
  return [
    old === undefined
      ? 'Run this command once on the code that has the bug. Its tries now wait longer.'
      : 'Repeat the command. It measures the old code with longer waits.',
    `A try was served only after ${seconds(servedMs)}. The tries that measured the stall gave up sooner, so they do not count.`,
  ]
}

function seconds(ms: number): string {
  return `${count(Math.round(ms / 1000))} s`
}
