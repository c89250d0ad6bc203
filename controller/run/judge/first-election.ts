/** Explains a cluster whose nodes started, but never served, if their messages show why. */
import { TrialError } from '../../../cluster/definitions/clients/trial.ts'
import { originOf } from '../../../results/analysis/origin/origin.ts'
import { noElectionTitle } from '../../../results/headline/words.ts'
import type { Failure, Reason } from '../../../results/store/outcome.ts'
import type { Facts } from './facts.ts'
import { failedRecovery } from './reasons.ts'

/** A correct store on a slow machine may split its votes for some seconds. */
const stuckFromMs = 60_000

/** Replaces the error of the trial if the nodes answered each other's requests for votes in vain. */
export function withFailedElections(reason: Reason, { conditions, result }: Facts): Reason | Failure {
  const { limitMs } = result.startError instanceof TrialError ? result.startError : {}
  const { leaderlessVotingMs = 0 } = conditions.rules?.messages ?? {}
  if (reason.setupError?.kind !== 'trial' || limitMs === undefined || leaderlessVotingMs < limitMs / 2) return reason
  if (limitMs < stuckFromMs) return { ...reason, title: noElectionTitle(limitMs) }
  return failedRecovery('no leader', { boundMs: limitMs, behind: [] }, [])
}

/** A wrong definition also fails the trial. Its nodes then work, and their messages would only distract. */
export function originOfFailedTrial({ conditions, outside }: Facts): Pick<Reason, 'origin'> {
  const origin = originOf({ type: 'recovery', timesUs: [] }, { ...outside, ...conditions.inside })
  const { standstill } = origin.clues ?? {}
  const isStalled =
    standstill?.type === 'loop' ? standstill.isRaft : standstill?.type === 'replication' && standstill.isStuck
  return isStalled ? { origin } : {}
}
