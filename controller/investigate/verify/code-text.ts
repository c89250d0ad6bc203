/** Words what the fingerprints of the code say about a call of `verify`. */
import { plural } from '../../../results/format/figures.ts'
import { drawnFrom, isFailed, isOfTest, triesIn } from '../ledger/counting.ts'
import type { State } from './next.ts'

const unknown = 'only the passes of this call count'

/** The line before the first try. Empty if the code is known, and has been edited since the failure. */
export function codeWarning(state: State): string {
  if (isUnedited(state))
    return 'The code and the options are the same as in the failure. If you have made a fix, check that the nodes run it.'
  return isUnknown(state) ? `Edits of this store's code cannot be detected, so ${unknown}.` : ''
}

/** The row `code` of the answer. */
export function codeText(state: State): string {
  const { now, outdated, plan } = state
  if (isUnedited(state)) return 'the same as in the failure, and so are the options'
  if (now.some(isFailed)) return ''
  if (isUnknown(state)) return `unknown, so ${unknown}`
  const lost = drawnFrom(outdated, plan.id).filter(({ result }) => result === 'passed')
  if (lost.length === 0) return ''
  const why = lost.some(({ codeFingerprint }) => codeFingerprint) ? 'edited' : 'perhaps edited'
  return `${why} after ${plural(lost.length, 'pass', 'passes')}, so the count has begun again`
}

/** Whether the failure has occurred before with this code and these options. */
export function isUnedited({ before, codeFingerprint, failedCode }: State): boolean {
  const tested = triesIn(before).filter((each) => each.code === 'current' && each.purpose === 'test' && isFailed(each))
  const failed = [failedCode, ...tested.map((each) => each.codeFingerprint)]
  return codeFingerprint !== undefined && failed.includes(codeFingerprint)
}

/** A saved reproducer never uses the passes of other calls. */
function isUnknown({ codeFingerprint, isFromFile }: State): boolean {
  return codeFingerprint === undefined && !isFromFile
}

/** Present if this call has seen the failure, and the last answer before it was `fixed`. */
export function returnedText({ call, events, now }: State): string | undefined {
  const earlier = events.filter((each) => each.code === 'current' && isOfTest(each) && each.call !== call)
  const last = earlier.findLast((each) => each.type === 'proof' || isFailed(each))
  const failed = triesIn(now).find(isFailed)
  if (failed === undefined || last?.type !== 'proof') return undefined
  const [proved, present] = [last.codeFingerprint, failed.codeFingerprint]
  if (proved === undefined || present === undefined)
    return 'An earlier call answered `fixed`. Its proof was wrong, or an edit has brought the failure back.'
  return proved === present
    ? 'An earlier call answered `fixed` for the same code, so its proof was wrong.'
    : 'An earlier call answered `fixed` for other code. An edit since then may have brought the failure back.'
}
