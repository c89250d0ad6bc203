/** Explains a cluster whose nodes started, but never served, if their messages show why. */
import { TrialError } from '../../../cluster/definitions/clients/trial.ts'
import { originOf } from '../../../results/analysis/origin/origin.ts'
import { type Explanation, explain } from '../../../results/headline/why.ts'
import { occurrences, type Problem, type Reason } from '../../../results/store/problems.ts'
import type { Facts } from './facts.ts'

/** A correct store on a slow machine may split its votes for some seconds. */
const stuckFromMs = 60_000

/** Replaces the error of the trial if the nodes answered each other's requests for votes in vain. */
export function withFailedElections(reason: Reason, { conditions, result }: Facts): Reason | Problem {
  const { limitMs } = result.startError instanceof TrialError ? result.startError : {}
  const { leaderlessVotingMs = 0 } = conditions.rules?.messages ?? {}
  if (reason.setupError?.kind !== 'trial' || limitMs === undefined || leaderlessVotingMs < limitMs / 2) return reason
  const title = `No election succeeded in ${limitMs / 1000} s`
  if (limitMs < stuckFromMs) return { ...reason, title }
  const cause = `the nodes kept asking for votes after their start, and none sent an append or a heartbeat`
  return { outcome: 'stuck', type: 'recovery', name: 'no leader', title, cause, ...occurrences([]) }
}

/** A wrong definition also fails the trial. Its nodes then work, and their messages would only distract. */
export function explainFailedTrial({ conditions, outside }: Facts): Explanation {
  const origin = originOf({ type: 'recovery', timesUs: [] }, { ...outside, ...conditions.inside })
  const { standstill } = origin.clues ?? {}
  const isStalled =
    standstill?.type === 'loop' ? standstill.isRaft : standstill?.type === 'replication' && standstill.isStuck
  return isStalled ? explain({ type: 'recovery', origin }) : {}
}
