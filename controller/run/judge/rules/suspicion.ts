import type { BrokenInvariant } from '../../../../cluster/interfaces/system.ts'

/** What looks like a violation. It is one unless it has an exemption. */
export interface Suspicion extends BrokenInvariant {
  /** How a correct system could have shown it, as a clause. */
  readonly exemption?: string | undefined
}
