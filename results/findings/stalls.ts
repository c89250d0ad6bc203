/**
 * Names a stall by who led and what did not work, so that the stalls of different bugs are different findings. Two general
 * names stand for all their kinds, so that one line of known issues can cover them.
 */
import type { Failure, StallKind } from '../store/outcome.ts'

/** The kinds of `SYSTEM/stuck`, with their titles. */
const failedRecoveries = {
  'stopped-after-disk-error': 'No recovery: nodes stopped serving after a disk error',
  'no-leader': 'No recovery: no node leads',
  'several-leaders': 'No recovery: several nodes lead',
  'leader-does-not-serve': 'No recovery, although a node leads',
  'no-service': 'No recovery: requests fail',
  'nodes-still-behind': 'No recovery: nodes stay behind',
  'unreadable-keys': 'No recovery: keys cannot be read',
  'hung-node': 'No recovery: a node hangs',
  'node-did-not-come-back': 'No recovery: a node did not come back',
}

/** The kinds of `SYSTEM/illegal/no-progress`. */
const stalledMajorities: Readonly<Record<`no-progress-${StallKind}`, string>> = {
  'no-progress-of-reads': 'No progress of reads',
  'no-progress-under-leader': 'No progress under a leader',
  'no-progress-in-partial-partition': 'No progress in a partial partition',
  'no-progress-without-leader': 'No progress without a leader',
  'no-progress-of-writes': 'No progress of writes',
}

export const stallTitles: ReadonlyMap<string, string> = new Map(
  Object.entries({ ...failedRecoveries, ...stalledMajorities }),
)

/** The last part of the signature of a failed recovery. Empty if its kind is unknown. */
export function recoveryWord({ name, origin }: Failure): string {
  const word = name.replaceAll(' ', '-')
  if (word !== 'no-service') return Object.hasOwn(failedRecoveries, word) ? word : ''
  const { facts = [] } = origin ?? {}
  if (facts.some(({ type }) => type === 'halted')) return 'stopped-after-disk-error'
  if (facts.some(({ type }) => type === 'claims')) return 'several-leaders'
  const { leaderlessUs, nodes = [] } = facts.find((fact) => fact.type === 'last-reports') ?? {}
  if (leaderlessUs !== undefined) return 'no-leader'
  const hasLeader = nodes.some(
    ({ isRoleOutdated, role, status = role, stopped }) => status?.role === 'leader' && !stopped && !isRoleOutdated,
  )
  return hasLeader ? 'leader-does-not-serve' : word
}

/** The outcome and the cause in the general name of a kind of stall; `undefined` for any other cause. */
export function generalStall(cause: string) {
  if (Object.hasOwn(failedRecoveries, cause)) return { outcome: 'stuck', cause: '' } as const
  return Object.hasOwn(stalledMajorities, cause) ? ({ outcome: 'illegal', cause: 'no-progress' } as const) : undefined
}
