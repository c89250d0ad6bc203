/**
 * Locks with leases. The check uses only acknowledged grants, and only the time in which a client certainly held its lock.
 * So an indeterminate op, a late response or a paused client cannot blame a correct system.
 */
import * as v from 'valibot'
import {
  defineWorkload,
  type Op,
  type RunFacts,
  seconds,
  type Violation,
  type WorkloadVerdict,
} from '../definition/api.ts'

const token = 'true, false, or a fencing token: a positive integer, as a string if it is large'
const operations = {
  acquire: {
    takes: v.object({ owner: v.string(), leaseMs: v.number() }),
    returns: v.nullable(
      v.union(
        [
          v.boolean(),
          v.pipe(v.number(), v.safeInteger(token), v.minValue(1, token)),
          v.pipe(v.string(), v.regex(/^[1-9]\d*$/, token)),
        ],
        token,
      ),
      false,
    ),
  },
  /** Returns true only if this owner still held the lock. */
  release: { takes: v.object({ owner: v.string() }), returns: v.nullable(v.boolean()) },
}

type LockOp = Op<typeof operations>
type Grant = Extract<LockOp, { f: 'acquire'; type: 'ok' }>

/** A lease certainly lasts this share of its length. The margin allows for clocks that drift. */
const certainShare = 0.9

export const lock = defineWorkload({
  name: 'lock',
  summary: 'acquire and release locks with leases; a lock has one holder at a time',
  operations,
  options: {
    locks: { summary: 'number of locks', default: 2, min: 1 },
    leaseMs: { summary: 'length of a lease', default: 2000, min: 1 },
    stalls: {
      summary: 'share of holders that pause until their lease has expired',
      default: 0.04,
      max: 1,
      whole: false,
    },
    fencing: { summary: 'acquire returns fencing tokens, which must increase', default: false },
    earlyExpiry: { summary: 'a lease may expire early; always so under the fault clock', default: false },
  },
  *client({ client, options: { leaseMs, locks, stalls }, random, send, sleep, unique }) {
    const [key, owner] = [`lock${random.below(locks)}`, `c${client}-${unique()}`]
    const { result, type } = yield* send.acquire(key, { owner, leaseMs }, { at: random.pick(['leader', 'any']) })
    if (type === 'fail' || result === false) return
    // The release after a stall must not free the lock of the next holder.
    if (type === 'ok') yield* sleep(leaseMs * (random.chance(stalls) ? 1.25 : random.fraction() / 10))
    yield* send.release(key, { owner })
  },
  guarantee: ({ earlyExpiry, fencing }, run) =>
    'each lock had one holder at a time' +
    (mayExpireEarly(earlyExpiry, run) ? ' (leases were allowed to expire early)' : '') +
    (fencing ? ', and fencing tokens increased' : ''),
  check(history, { earlyExpiry, fencing }, run): WorkloadVerdict {
    const locks = [...Map.groupBy(history, ({ key }) => key).values()].map((ofLock) =>
      holdsOf(ofLock, mayExpireEarly(earlyExpiry, run)),
    )
    for (const holds of locks) {
      const violation = twoHolders(holds) ?? (fencing ? staleToken(holds) : undefined)
      if (violation) return violation
    }
    if (locks.every((holds) => holds.length < 2)) return 'undecided: no lock was granted twice'
    if (fencing && locks.flat().some(({ grant }) => grant.result === true)) {
      return 'undecided: acquire returned true instead of a fencing token'
    }
    if (!history.some(({ f, result }) => f === 'acquire' && result === false)) {
      return 'undecided: no client asked for a lock that was held'
    }
    const isHeld = locks.flat().some(({ grant, untilUs }) => untilUs > grant.endUs)
    return isHeld ? undefined : 'undecided: no client certainly held a lock. Does release return true if it still did?'
  },
  trial: (key) => [
    { request: { f: 'acquire', key, value: { owner: 'trial', leaseMs: 2000 } } },
    { request: { f: 'release', key, value: { owner: 'trial' } } },
  ],
  scratch: (key, number) => ({ changes: [{ f: 'acquire', key, value: { owner: `probe-${number}`, leaseMs: 2000 } }] }),
})

/** A correct system may measure a lease by a clock that a fault has changed. */
function mayExpireEarly(isAllowed: boolean, { faults }: RunFacts): boolean {
  return isAllowed || (faults?.includes('clock') ?? true)
}

/** The system granted the lock at some moment of `grant`, and must not grant it again before `untilUs`. */
interface Hold {
  readonly grant: Grant
  readonly release: LockOp | undefined
  readonly untilUs: number
}

/** The holds of one lock, in the order of their responses. */
function holdsOf(history: readonly LockOp[], mayBeEarly: boolean): Hold[] {
  const releases = new Map(history.filter(({ f }) => f === 'release').map((op) => [op.value.owner, op]))
  const grants = history.filter((op): op is Grant => op.f === 'acquire' && op.type === 'ok' && op.result !== false)
  return grants
    .sort((a, b) => a.endIndex - b.endIndex)
    .map((grant) => {
      const release = releases.get(grant.value.owner)
      const releasedUs = release?.startUs ?? Infinity
      // The lease cannot have begun before the request was sent.
      const expiresUs = grant.startUs + (mayBeEarly ? 0 : certainShare * grant.value.leaseMs * 1000)
      // If the system confirms the release, the lease had not expired, by whichever clock.
      return { grant, release, untilUs: release?.result === true ? releasedUs : Math.min(releasedUs, expiresUs) }
    })
}

/** Two holds conflict if each was granted before the other one can have ended. */
function twoHolders(holds: readonly Hold[]): Violation | undefined {
  let lasting: Hold[] = []
  for (const second of holds) {
    lasting = lasting.filter(({ untilUs }) => second.grant.endUs < untilUs)
    const first = lasting.find(({ grant }) => grant.endUs < second.untilUs)
    lasting.push(second)
    if (first === undefined) continue
    const { grant, release } = first
    const proof =
      release?.result === true
        ? `${release.node} confirmed that c${grant.client} still held it at ${seconds(release.startUs)}`
        : `c${grant.client} had not released it, and its lease of ${grant.value.leaseMs} ms had not expired`
    const text = `${grant.key} had two holders at once. ${granted(grant)}. ${granted(second.grant)}. ${proof}.`
    const releases = [first, second].flatMap((hold) => (hold.release?.result === true ? hold.release : []))
    return {
      kind: 'two holders',
      text,
      operations: [grant, second.grant, ...releases],
      focus: { wrong: second.grant, source: grant },
    }
  }
  return undefined
}

/** Each token must be new, and greater than all that were returned before its request was sent. */
function staleToken(holds: readonly Hold[]): Violation | undefined {
  const tokens = holds.flatMap(({ grant }) => (grant.result === true ? [] : { grant, token: BigInt(grant.result) }))
  // A stable sort keeps equal tokens in the order of their responses.
  tokens.sort((a, b) => Number(b.token - a.token))
  let earliest: (typeof tokens)[number] | undefined
  for (const [at, later] of tokens.entries()) {
    const isRepeated = tokens[at - 1]?.token === later.token
    const earlier = isRepeated ? tokens[at - 1] : earliest
    if (earlier && (isRepeated || earlier.grant.endIndex < later.grant.index)) {
      const text =
        `the fencing tokens of ${later.grant.key} did not increase. ${granted(earlier.grant)} with token ` +
        `${earlier.token}. Then ${granted(later.grant)} with token ${later.token}.`
      return {
        kind: 'stale fencing token',
        text,
        operations: [earlier.grant, later.grant],
        focus: { wrong: later.grant, source: earlier.grant },
      }
    }
    if (later.grant.endIndex < (earliest?.grant.endIndex ?? Infinity)) earliest = later
  }
  return undefined
}

function granted({ client, endUs, node }: Grant): string {
  return `${node} granted it to c${client} at ${seconds(endUs)}`
}
