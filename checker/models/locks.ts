/**
 * A mutex has at most one owner, which cannot acquire it again. If a history names the owners, only the owner can
 * release the mutex. Otherwise any release frees it, as in the `mutex` of Knossos. The output `false` means that an
 * attempt was refused.
 */

import {
  answerText,
  callText,
  type Item,
  isItem,
  keyOf,
  type ObjectModel,
  type RecordedOp,
  throwUnexpected,
  throwUnknownFunction,
  UnreadableOp,
} from '../base/object-model.ts'
import { isPending, type Operation } from '../base/operation.ts'

export interface MutexInput {
  readonly f: 'acquire' | 'release'
  readonly key?: string
  /** `undefined` if the history does not name owners. */
  readonly owner?: Item
}

/** The owner of a lock; `null` if the lock is free, `true` if the owner is unknown. */
type Holder = Item | null

const functions = ['acquire', 'release']

export const mutex: ObjectModel<Holder, MutexInput, boolean> = {
  summary: 'a mutex: acquire, release (value: the owner, if there are several; false: it was refused)',
  functions,
  init: () => null,
  key: ({ key }) => key,
  step(holder, input, output) {
    const isPossible = canTake(holder, input)
    if (output !== undefined && output !== isPossible) return []
    if (!isPossible) return [holder]
    return [input.f === 'acquire' ? (input.owner ?? true) : null]
  },
  readOnly: (_input, output) => output === false,
  // A lock whose owner is unknown allows all that a lock with any owner allows.
  shrinking: () => ({ anyStart: () => [mutex, { ...mutex, init: () => true }], moves: () => [] }),
  describeOperation: describeLock,
  describeState: describeHolder,
  contradiction: acquiredTwice,
  explain: heldTwice,
  codec: {
    input: lockInput,
    output({ f }, output) {
      if (output === null || typeof output === 'boolean') return output !== false
      if (f !== 'acquire' || typeof output !== 'number') return throwUnexpected('true, false or null', f, output)
      throw new UnreadableOp(
        `acquire needs true, false or null, not ${output}; if this is a fencing token, pass --model fenced-lock`,
      )
    },
  },
}

export interface FencedState {
  readonly holder: Holder
  /** The last token, or its smallest possible value if the answer with the token is missing. */
  readonly token: number
}

/** The token of an acquire, `true` for a release, or `false` if the operation was refused. */
export type FencedOutput = number | boolean

/**
 * A lock that returns a fencing token with each acquisition. Tokens are increasing whole numbers, so that the protected
 * resource can reject requests of an earlier owner (Kleppmann 2016, "How to do distributed locking").
 */
export const fencedLock: ObjectModel<FencedState, MutexInput, FencedOutput> = {
  summary: 'a lock with fencing tokens: acquire (returns an increasing token), release (false: refused)',
  functions,
  init: () => ({ holder: null, token: Number.MIN_SAFE_INTEGER }),
  key: ({ key }) => key,
  step(state, input, output) {
    const { holder, token } = state
    const isPossible = canTake(holder, input)
    if (output !== undefined && (output !== false) !== isPossible) return []
    if (!isPossible) return [state]
    if (input.f === 'release') return [{ holder: null, token }]
    // For an unknown token, the smallest one is assumed. Every order that is legal with another token is legal with it.
    const next = typeof output === 'number' ? output : token + 1
    return next > token ? [{ holder: input.owner ?? true, token: next }] : []
  },
  readOnly: (_input, output) => output === false,
  // Tokens only increase.
  lost: ({ token }, { f }, output) => f === 'acquire' && typeof output === 'number' && output <= token,
  shrinking: () => ({
    anyStart: () => [fencedLock, { ...fencedLock, init: () => ({ ...fencedLock.init(), holder: true }) }],
    moves: () => [],
  }),
  describeOperation: describeLock,
  describeState: ({ holder, token }) => {
    const last = token === Number.MIN_SAFE_INTEGER ? 'no token yet' : `token ${token}`
    return `${describeHolder(holder)}, ${last}`
  },
  contradiction: acquiredTwice,
  explain: heldTwice,
  codec: {
    input: lockInput,
    output(input, output) {
      if (output === false) return false
      if (input.f === 'release')
        return output === true || output === null || throwUnexpected('true or false', input.f, output)
      return typeof output === 'number' && Number.isSafeInteger(output)
        ? output
        : throwUnexpected('a whole number, its token, or false', input.f, output)
    },
  },
}

/** Whether this operation can acquire or release a lock with this holder. */
function canTake(holder: Holder, { f, owner }: MutexInput): boolean {
  if (f === 'acquire') return holder === null
  return holder !== null && (holder === true || owner === undefined || owner === holder)
}

function describeHolder(holder: Holder): string {
  if (holder === null) return 'free'
  return holder === true ? 'held' : `held by ${holder}`
}

type LockOperation = Operation<MutexInput, boolean | number>

/**
 * Two successful acquisitions of one lock, without any release that can have taken effect between them: each release
 * returned before the first one was called, or was called after the second one returned.
 */
function acquiredTwice<Op extends LockOperation>(operations: readonly Op[]): readonly Op[] | undefined {
  const acquired = operations
    .filter((each) => each.input.f === 'acquire' && each.output !== false && !isPending(each))
    .toSorted((a, b) => a.return - b.return)
  const releases = operations.filter(({ input, output }) => input.f === 'release' && output !== false)
  const second = acquired.findIndex((later, place) => {
    const first = acquired[place - 1]
    if (first === undefined || first.input.key !== later.input.key) return false
    const start = Math.min(first.call, later.call)
    return !releases.some(({ call, return: end }) => call <= later.return && end >= start)
  })
  return second === -1 ? undefined : acquired.slice(second - 1, second + 1)
}

/** Explains a core of two acquisitions. */
function heldTwice(
  core: readonly Operation<MutexInput, boolean | number>[],
  at: (time: number) => string,
): string | undefined {
  const [first, second, ...others] = core.toSorted((a, b) => a.return - b.return)
  const isAcquired = [first, second].every(
    (each) => each?.input.f === 'acquire' && each.output !== false && !isPending(each),
  )
  if (first === undefined || second === undefined || others.length > 0 || !isAcquired) return undefined
  const lock = first.input.key === undefined ? 'the lock' : `the lock ${first.input.key}`
  return (
    `c${first.process} acquired ${lock} ${at(first.return)}, and c${second.process} acquired it ${at(second.return)}, ` +
    'but nothing released it in between: it was held twice.'
  )
}

/** The owner is the value of the operation or, without a value, the client, if the history names clients. */
function lockInput(op: RecordedOp): MutexInput {
  const { f, value, client } = op
  if (f !== 'acquire' && f !== 'release') return throwUnknownFunction(f, functions)
  if (value !== undefined && value !== null && !isItem(value)) return throwUnexpected('an owner as its value', f, value)
  // As in the state, `true` stands for an unknown owner.
  const owner = value === true ? undefined : (value ?? client)
  return { f, ...keyOf(op), ...(owner === undefined ? {} : { owner }) }
}

function describeLock(input: MutexInput, output: boolean | number | undefined): string {
  return `${callText(input)}${input.owner === undefined ? '' : ` by ${input.owner}`}${answerText(output)}`
}
