/** The held-out bugs of one store, as edits of its source. */
import type { Edit } from '../edits.ts'

export interface BugSet {
  /** The store's folder in `calibration`. */
  readonly original: string
  /** Correct changes, which give the store the design in which the bugs occurred. */
  readonly design: readonly Edit[]
  /** The edit that makes the store accept a name for its option `bug`. */
  readonly declaration: (name: string) => Edit
  readonly bugs: readonly Bug[]
}

export interface Bug {
  readonly name: string
  readonly mistake: string
  /** Why a tester can see it. */
  readonly harm: string
  /** Issues and pull requests on GitHub. Not all of them are confirmed by the maintainers. */
  readonly source: string
  /** They change the store's behaviour only if the option `bug` has this name. */
  readonly edits: readonly Edit[]
}
