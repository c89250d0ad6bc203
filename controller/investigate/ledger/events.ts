/** The events that the ledger has for one finding, and the form in which `tries.jsonl` stores them. */
import type { Kind } from '../../../results/findings/failures.ts'
import type { StoredTry, Try } from './try.ts'

export type LedgerEvent = Try | Sighting | Unfinished | Proof

/** A stored run or a campaign had these failures. It is derived from the finding, and has no line in the file. */
export interface Sighting extends Pick<Try, 'call' | 'code'> {
  readonly type: 'sighting'
  readonly failures: readonly Kind[]
}

/** The time limit or Ctrl-C has ended a try that may have been about to fail. */
export interface Unfinished extends Origin {
  readonly type: 'unfinished'
}

/** The call has answered `fixed`, so the next call starts another count. */
export interface Proof extends Origin {
  readonly type: 'proof'
}

type Origin = Pick<Try, 'call' | 'code' | 'codeFingerprint' | 'reproducer'>

/** The file has a proof or an unfinished try as a marked try without a result. */
export function toStored(event: Try | Unfinished | Proof): StoredTry {
  if (event.type === 'try') return event
  const { call, code, codeFingerprint, reproducer } = event
  const [type, seed, purpose, result, isExact] = ['try', '', 'test', 'neither', true] as const
  return event.type === 'proof'
    ? { type, reproducer, seed, call, codeFingerprint, code, purpose, result, failures: [], isExact, isProof: true }
    : {
        type,
        result,
        failures: [],
        isUnfinished: true,
        codeFingerprint,
        code,
        reproducer,
        seed,
        call,
        purpose,
        isExact,
      }
}

export function fromStored({ isProof, isUnfinished, ...tried }: StoredTry): LedgerEvent {
  const { call, code, codeFingerprint, reproducer } = tried
  const origin = { call, code, codeFingerprint, reproducer }
  if (isUnfinished) return { type: 'unfinished', ...origin }
  return isProof ? { type: 'proof', ...origin } : tried
}
