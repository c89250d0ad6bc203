/** A try: one run of a reproducer, and what it says about the named failure. */
import * as v from 'valibot'
import type { Options } from '../../../cluster/base/settings.ts'
import type { Kind } from '../../../results/findings/failures.ts'

/** What a run says about the named failure. */
export interface Judgement {
  /** `failed`: that failure occurred. `neither`: it did not, but the try could not have shown it. */
  readonly result: 'failed' | 'passed' | 'neither'
  /** Why the result is `neither`. */
  readonly reason?: string
  /** All kinds of failure of the run. The named one has the signature of its finding. */
  readonly failures: readonly Kind[]
  /** One of the others may be the same bug in another form. */
  readonly isRelated?: true
  /** The signature of that form. Absent if it is unknown. */
  readonly form?: string
  /** The main phase ended early, so the run may lack later failures. */
  readonly isCutShort?: true
  /** Only for a stall on real processes. See `waitIn`. */
  readonly waitMs?: number
}

export interface Try extends Judgement {
  /** `old`: the kept code. `current`: the code when the command ran. */
  readonly code: 'old' | 'current'
  /** The fingerprint of that code. Absent if it is unknown. */
  readonly codeFingerprint?: string | undefined
  /** The options that differ from those of the reproducer. */
  readonly set?: Options
  /** Empty if only totals were stored. */
  readonly seed: string
  /** Identifies the command that has run the try. */
  readonly call: string
  /**
   * `test`: an attempt to confirm a fix. `rate`: the code was known to have the bug. `measure`: the code or the options
   * from before the fix, or a replay with code that may have it.
   */
  readonly purpose: 'test' | 'rate' | 'measure'
  /** The try was no random draw from its reproducer. Its failures count, but it is no part of a rate, and no pass. */
  readonly isExact?: boolean
  /** The kinds of faults that took effect. Absent if they are unknown. */
  readonly effects?: readonly string[]
  /** The length of its run. A simulation has simulated seconds. */
  readonly seconds?: number
  /** The last campaign that had seen the finding. */
  readonly lastSeenIn?: string | undefined
  /** The time limit or Ctrl-C has ended a try that may have been about to fail. It has no result. */
  readonly isUnfinished?: true
  /** The line is no run. It says that `verify` has answered `fixed`. */
  readonly isProof?: true
}

const mark = v.exactOptional(v.literal(true))
const optionalString = v.exactOptional(v.string())

export const kindSchema = v.looseObject({ signature: v.string(), isSymptom: mark })

export const trySchema = v.object({
  result: v.picklist(['failed', 'passed', 'neither']),
  reason: optionalString,
  failures: v.array(kindSchema),
  isRelated: mark,
  form: optionalString,
  isCutShort: mark,
  waitMs: v.exactOptional(v.number()),
  code: v.picklist(['old', 'current']),
  codeFingerprint: optionalString,
  set: v.exactOptional(v.record(v.string(), v.union([v.string(), v.number(), v.boolean()]))),
  seed: v.string(),
  call: v.string(),
  purpose: v.picklist(['test', 'measure', 'rate']),
  isExact: v.exactOptional(v.boolean()),
  effects: v.exactOptional(v.array(v.string())),
  seconds: v.exactOptional(v.number()),
  lastSeenIn: optionalString,
  isUnfinished: mark,
  isProof: mark,
}) satisfies v.GenericSchema<unknown, Try>

export function isFailed({ result }: Judgement): boolean {
  return result === 'failed'
}

/** Whether the try has shown the bug in any form. */
export function isHit(tried: Judgement): boolean {
  return isFailed(tried) || tried.isRelated === true
}
