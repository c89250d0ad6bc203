/** The experiments that show what a failure needs. `results/text/run/experiments.ts` writes the sentences. */
import type { PayloadKind } from '../../cluster/interfaces/payloads.ts'

/** How an experiment differs from the reproducer. Faults are named as in plans, such as `power`. */
export type Variation =
  | { readonly type: 'no-faults' }
  | { readonly type: 'without'; readonly fault: string }
  | { readonly type: 'instead'; readonly fault: string; readonly replacement: string }
  /** Without `letters`, the clients write numbers. */
  | { readonly type: 'without-payloads'; readonly kind: PayloadKind }

export type Experiment = Variation & {
  /** The tries that showed the failure, of those that showed it or passed. */
  readonly hits: number
  readonly tries: number
  /** The reproducer fails too often to pass this many tries by chance (p < 0.05). */
  readonly isNeeded?: boolean
  /** Where one hit is kept: the name of a real run, or the file of a simulated plan in the reproducer's directory. */
  readonly keptIn?: string
}

/** The rates and experiments of a plan when its run became a reproducer. Its finding has the current rates. */
export interface ReproducerFacts {
  /** Of new tries of the plan. */
  readonly hits: number
  readonly tries: number
  readonly experiments: readonly Experiment[]
  readonly branch?: BranchFacts
  /** The signatures of the failures in these rates, and of the search's other failures. Absent if unknown. */
  readonly counted?: readonly string[]
  readonly others?: readonly string[]
  /** The tries were real, and all had the seed of the plan. */
  readonly keepsSeed?: boolean
  /** The tries that had any failure. Absent if unknown. */
  readonly failedTries?: readonly FailedTry[]
}

export interface FailedTry {
  readonly seed: string
  readonly failures: readonly { readonly signature: string; readonly isSymptom?: true }[]
  /** The try counts among the hits. */
  readonly isHit?: true
  /** The signature under which that hit has shown the bug. Absent if unknown. */
  readonly form?: string
  /** Its main phase ended early, so it may lack later failures. */
  readonly isCutShort?: true
  /** How long a real try of a stall has waited in vain. */
  readonly waitMs?: number
}

/** How often a simulated plan fails if only its last branch gets new seeds. */
export interface BranchFacts {
  readonly rate: { readonly hits: number; readonly tries: number }
  /** A hash of the run before that branch. The rate says nothing about code that gives another hash. */
  readonly fingerprint: string
}
