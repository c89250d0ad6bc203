/**
 * Names the cause of a failure. Which faults an origin lists is mostly chance, so the names are coarser than the origins:
 * they tell a write that went missing from a read that the wrong node served.
 */

import { isKind, type KnownKind } from '../store/anomaly-kinds.ts'
import { type Failure, idOfName, isMembershipRule, word } from '../store/failure.ts'
import { isOnlyStale, type Loss, type Origin, type OriginKind, type Outdated } from '../store/origin.ts'
import type { Layer } from './relation.ts'
import { anomalyWord } from './signatures.ts'
import { recoveryWord } from './stalls.ts'

export interface Cause {
  /** The last part of a signature; empty if the outcome says all. */
  readonly name: string
  readonly layer: Layer
  /** The evidence also fits this shallower layer. */
  readonly mayBe?: Layer
  /** The evidence also fits the cause with this name. */
  readonly alias?: string
  /** A read lacked a value only because its node was behind, so no write went missing. */
  readonly isTransient?: boolean
}

const staleReads: readonly KnownKind[] = ['stale read', 'non-monotonic read', 'diverging reads']
/** Chance decides which of these a missing write gives: it depends on the operations that follow. */
const missingWrites: readonly KnownKind[] = [
  'lost acknowledged write',
  'lost update',
  'split-brain CAS',
  'replicas that differ',
]
const lossKinds: readonly OriginKind[] = ['two-leaders', 'outdated-node', 'power-cut', 'election', 'restart']

export function causeOfFailure(failure: Failure): Cause {
  const { anomaly, name, origin, outcome, stall, type } = failure
  if (type === 'recovery') return { name: recoveryWord(failure), layer: type }
  if (stall !== undefined) return { name: `no-progress-${stall}`, layer: 'anomaly' }
  // A crash of which nothing is known is named after its outcome.
  if (type === 'crash') return { name: name === outcome ? '' : idOfName(name), layer: type }
  if (type === 'race') return { name: idOfName(name), layer: type }
  // A change of members is a write too, which a system may lose like any other.
  if (type === 'rule' && name !== outcome)
    return { name: word(name), layer: type, ...(isMembershipRule(name) && { mayBe: 'write' }) }
  const own = anomaly?.class === undefined ? '' : anomalyWord(anomaly.class)
  // The anomalies of transactions stay apart, because isolation levels allow some and forbid others.
  const isOfKeys = origin !== undefined && !anomaly?.core.some(({ transaction }) => transaction)
  if (!isOfKeys) return { name: own, layer: 'anomaly' }
  if (isKind(name, ...staleReads) || isOnlyStale(origin))
    return causeOfStaleRead(failure, origin) ?? { name: own, layer: 'read' }
  const [first] = origin.facts
  const isOutdatedRead = first?.type === 'outdated' && first.response.isRead
  if (isKind(name, 'no order') && lossKinds.includes(origin.kind) && !isOutdatedRead) return missingWrite(origin)
  // A stale read can give these too. Diverged replicas give phantoms, as a write that failed on one succeeds on another.
  const isWrongRead =
    isKind(name, 'no order') ||
    (isKind(name, 'phantom') && origin.kind !== 'other-key') ||
    (isKind(name, 'lost update') && anomaly?.core.some(({ f }) => f === 'read'))
  if (isWrongRead) return { name: own, layer: 'read' }
  return isKind(name, ...missingWrites) ? missingWrite(origin) : { name: own, layer: 'anomaly' }
}

/** The shallower layer that all these occurrences of a cause fit. */
export function mayAllBe([first, ...others]: readonly Pick<Cause, 'mayBe'>[]): Layer | undefined {
  return others.every(({ mayBe }) => mayBe === first?.mayBe) ? first?.mayBe : undefined
}

function missingWrite({ kind, facts }: Origin): Cause {
  const losses = facts.filter((fact) => fact.type === 'loss')
  const isUnconfirmed = losses.some((loss) => loss.isUnconfirmed)
  const cause: Cause = { name: 'missing-write', layer: 'write', ...(isUnconfirmed && { mayBe: 'read' }) }
  if (kind !== 'power-cut') return cause
  return {
    ...cause,
    name: 'missing-write-after-power-cut',
    ...(losses.some(isAmbiguousLoss) && { alias: cause.name }),
  }
}

/** A missing write is named after any power cut since it was last seen. An election before that cut may have lost it too. */
export function isAmbiguousLoss({ elections, outages }: Loss): boolean {
  const cut = outages.find(({ hadUnsyncedData }) => hadUnsyncedData)
  return cut !== undefined && elections.some(({ timeUs }) => timeUs < cut.timeUs)
}

function causeOfStaleRead({ isAfterFault }: Failure, origin: Origin): Cause | undefined {
  const { facts, kind } = origin
  const [first] = facts
  const shownBy = facts.find((fact) => fact.type === 'returned')?.shown.node
  // If replicas have diverged, a value returns with the next leader. A new leader that was behind shows it itself.
  const isTransient = first?.type === 'near' ? shownBy === first.response.node : shownBy !== undefined
  const from = (role: string | undefined): Cause => ({
    name: role === undefined ? 'stale-read' : `stale-read-from-${role}`,
    layer: 'read',
    ...(isTransient && { isTransient }),
  })
  if (first?.type === 'outdated' && first.response.isRead) return from(roleIn(first))
  if (kind === 'new-leader') return from(kind)
  if (facts.some(({ type }) => type === 'follower')) return from('follower')
  // The origin is that of one example. A power cut does not explain stale reads that began before it.
  return kind === 'power-cut' && isAfterFault !== false ? missingWrite(origin) : undefined
}

/** Between two polls, a leader may have heard of its successor and followed it. It cannot have while it was cut off. */
function roleIn({ cut, isLeader, isRoleUnknown, wasLeader }: Outdated): 'deposed-leader' | 'follower' | undefined {
  if (isRoleUnknown) return undefined
  if (!isLeader && !wasLeader) return 'follower'
  return isLeader || (cut !== undefined && cut.healedUs === undefined) ? 'deposed-leader' : undefined
}
