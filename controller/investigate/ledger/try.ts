/** A try: one run of a reproducer, and what it says about the named failure. */
import * as v from 'valibot'
import type { Kind } from '../../../results/findings/failures.ts'

export interface TriedKind extends Kind {
  /** A nearby plan has shown it, and it cannot be the named failure under another name. It does not affect the answer. */
  readonly isAside?: true
  /** A nearby plan has shown it, and it may be that. It prevents the answer `fixed`. */
  readonly isOtherForm?: true
}

/** What a run says about the named failure. */
export interface Judgement {
  /** `failed`: that failure occurred. `neither`: it did not, but the try could not have shown it. */
  readonly result: 'failed' | 'passed' | 'neither'
  /** Why the result is `neither`. */
  readonly reason?: string
  /** All kinds of failure of the run. The named one has the signature of its finding. */
  readonly failures: readonly TriedKind[]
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
  readonly type: 'try'
  /** `old`: the kept code, or the options from before a fix by option. `current`: the code at the time of the call. */
  readonly code: 'old' | 'current'
  /** The fingerprint of that code. Absent if it is unknown. */
  readonly codeFingerprint?: string | undefined
  /** The result of `idOf`, which is equal for all seeds of a plan. */
  readonly reproducer: string
  /** Empty if only totals were stored. */
  readonly seed: string
  /** Equal for the tries of one call. */
  readonly call: string
  /** `test`: an attempt to prove this fix. `rate`: the code was known to have the bug. `measure`: any other try. */
  readonly purpose: 'test' | 'rate' | 'measure'
  /** The try was no random draw from its reproducer. Its failures count, but it is no part of a rate, and no pass. */
  readonly isExact?: boolean
  /** The kinds of faults that took effect. Absent if they are unknown. */
  readonly effects?: readonly string[]
}

/** A try as the file has it. `events.ts` converts the marked ones from and to their own types. */
export interface StoredTry extends Try {
  readonly isUnfinished?: true
  readonly isProof?: true
}

const mark = v.exactOptional(v.literal(true))
const optionalString = v.exactOptional(v.string())

export const kindSchema = v.looseObject({
  signature: v.string(),
  isSymptom: mark,
  isAside: mark,
  isOtherForm: mark,
})

export const trySchema = v.object({
  type: v.literal('try'),
  result: v.picklist(['failed', 'passed', 'neither']),
  reason: optionalString,
  failures: v.array(kindSchema),
  isRelated: mark,
  form: optionalString,
  isCutShort: mark,
  waitMs: v.exactOptional(v.number()),
  isUnfinished: mark,
  code: v.picklist(['old', 'current']),
  codeFingerprint: optionalString,
  reproducer: v.string(),
  seed: v.string(),
  call: v.string(),
  purpose: v.picklist(['test', 'measure', 'rate']),
  isExact: v.exactOptional(v.boolean()),
  effects: v.exactOptional(v.array(v.string())),
  isProof: mark,
}) satisfies v.GenericSchema<unknown, StoredTry>
