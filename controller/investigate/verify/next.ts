/** The one decision of `verify`: from the tries so far, the next step or the answer. */
import type { Mode } from '../../../cluster/interfaces/runtime.ts'
import type { Rate } from '../../../results/findings/finding.ts'
import type { TryCounts } from '../ledger/counts.ts'

export type Answer = 'fixed' | 'still failing' | 'undecided'

export type Step = 'stored plan' | 'current rate' | 'old rate' | 'new seeds' | 'other plans' | 'nearby plans'

export type Decision = { readonly step: Step } | Verdict

export type Verdict =
  { readonly answer: 'fixed' | 'still failing' } | { readonly answer: 'undecided'; readonly doubt: Doubt }

export type Doubt = 'other failure' | 'hiding edit' | 'not counted' | 'same code' | 'time'

export interface State extends TryCounts {
  readonly mode: Mode
  /** This command has repeated the plan of the reproducer as it is stored. */
  readonly hasBegun: boolean
  /** A try of this command had the named failure, or another one that is no known issue. */
  readonly hasFailed: boolean
  readonly hasOtherFailure: boolean
  /** The last tries of the reproducer in a row that could not have shown the failure. */
  readonly uncounted: number
  /** The tries that have measured the current code, and those of all unfixed code. Absent if that code cannot be measured. */
  readonly currentRate: Rate | undefined
  readonly oldRate: Rate | undefined
  /** The other stored plans and the nearby plans that have yet to run. */
  readonly otherPlansLeft: number
  readonly nearbyLeft: number
  /** An edit of the definition can hide the failure. */
  readonly isHidden: boolean
  /** The failure has occurred with this code and these options. */
  readonly isUnchanged: boolean
}

/** A rate is measured until it has so many hits or tries. Further hits would save fewer passes than they cost. */
export const enough = { real: { hits: 4, tries: 20 }, sim: { hits: 6, tries: 100 } }
const mostUncounted = { real: 5, sim: 20 }

export function next(state: State): Decision {
  const { mode } = state
  // The next fix must exclude the rate of this code, which a partial fix has lowered.
  if (state.hasFailed) return isThin(state.currentRate, mode) ? { step: 'current rate' } : { answer: 'still failing' }
  if (!state.hasBegun) return { step: 'stored plan' }
  if (state.isHidden) return { answer: 'undecided', doubt: 'hiding edit' }
  // An edit may only have changed the form of the bug, such as a wrong read into a crash.
  if (state.hasOtherFailure) return { answer: 'undecided', doubt: 'other failure' }
  if (state.uncounted >= mostUncounted[mode]) return { answer: 'undecided', doubt: 'not counted' }
  if (state.passes < state.needed) return { step: isThin(state.oldRate, mode) ? 'old rate' : 'new seeds' }
  if (state.otherPlansLeft > 0) return { step: 'other plans' }
  if (state.nearbyLeft > 0) return { step: 'nearby plans' }
  return state.isUnchanged ? { answer: 'undecided', doubt: 'same code' } : { answer: 'fixed' }
}

export function isThin(rate: Rate | undefined, mode: Mode): boolean {
  return rate !== undefined && rate.hits < enough[mode].hits && rate.tries < enough[mode].tries
}
