/**
 * A transfer of leadership (Ongaro's thesis, 3.10). The leader refuses writes until the target has its whole log, and
 * then sends TimeoutNow. It gives up after an election timeout.
 */
import { call } from './http.ts'
import { electionMs, hasBug, me } from './settings.ts'
import { lastIndex, term } from './storage.ts'

/** `resigned`: the leader sent TimeoutNow, and stepped down. `unknown`: the target may still act on its TimeoutNow. */
export type TransferOutcome = 'resigned' | 'unknown' | 'failed'

interface Transfer {
  readonly term: number
  readonly target: string
  readonly timer: NodeJS.Timeout
  readonly listeners: ((outcome: TransferOutcome) => void)[]
  hasSentTimeoutNow: boolean
}

interface Follower {
  readonly peer: string
  readonly match: number
}

export let transfer: Transfer | undefined
/** The latest term in which this node sent TimeoutNow. */
let termOfTimeoutNow = 0

/** The node must lead, and have no other transfer. */
export function beginTransfer(target: Follower): Promise<TransferOutcome> {
  const timer = setTimeout(() => endTransfer('timeout'), electionMs)
  transfer = { term, target: target.peer, timer, listeners: [], hasSentTimeoutNow: false }
  console.log(`transferring term ${term} to ${target.peer}`)
  continueTransfer(target)
  return outcomeOf(transfer)
}

export function outcomeOf({ listeners }: Transfer): Promise<TransferOutcome> {
  return new Promise((resolve) => listeners.push(resolve))
}

/** Must be called after each reply of a follower. */
export function continueTransfer({ peer, match }: Follower): void {
  if (transfer?.term !== term || transfer.target !== peer || transfer.hasSentTimeoutNow || match < lastIndex()) return
  transfer.hasSentTimeoutNow = true
  termOfTimeoutNow = term
  void call(peer, '/timeout-now', { term, leaderId: me })
}

export function endTransfer(reason: 'timeout' | 'stepdown'): void {
  if (transfer === undefined) return
  const { timer, listeners, hasSentTimeoutNow } = transfer
  clearTimeout(timer)
  if (hasBug('transfer-never-expires') && reason === 'timeout') return
  if (hasBug('transfer-survives-stepdown') && reason === 'stepdown' && !hasSentTimeoutNow) return
  transfer = undefined
  const outcomeIfSent = reason === 'stepdown' ? 'resigned' : 'unknown'
  for (const listener of listeners) listener(hasSentTimeoutNow ? outcomeIfSent : 'failed')
}

/** Voters ignore the lease for the target. TimeoutNow may arrive at any later time, so the term has no more leases. */
export function isLeaseRevoked(): boolean {
  if (hasBug('lease-resumes-after-transfer')) return transfer !== undefined
  return termOfTimeoutNow === term
}
