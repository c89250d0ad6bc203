/** Calls for the liveness checks of a plan once its faults have ended, and keeps a planned `wipe` for the next one. */
import type { Clock } from '../cluster/base/clock.ts'
import type { NodeId, System } from '../cluster/interfaces/system.ts'
import type { Entry } from './fault-entry.ts'
import { isOfLivenessCheck, type LivenessCheck } from './plan/liveness-check.ts'

/** What the faults since the last liveness check have left for the next one. */
export interface Aftermath {
  /** The nodes that they have hit. */
  readonly faulted: readonly NodeId[]
  readonly wipe?: DueWipe | undefined
}

/** A planned `wipe` that waits for the next liveness check. */
export interface DueWipe {
  /** No request may reach the cluster between the node's death and its return. */
  readonly isIdle: boolean
  /** Kills the node. It restarts when the fault ends. */
  begin(): { readonly node: NodeId; end(): void } | undefined
}

export interface DueLivenessChecksOptions {
  readonly system: System
  readonly clock: Clock
  /** All faults of the run so far. */
  readonly entries: readonly Entry[]
  readonly checkLiveness: ((livenessCheck: LivenessCheck, aftermath: Aftermath) => void) | undefined
  /** Whether the plan still runs, and neither a fault nor a liveness check is active. */
  readonly mayCheckLiveness: () => boolean
  /** Begins a wipe, and returns the function that ends it. */
  readonly begin: (wipe: Entry) => () => void
}

export class DueLivenessChecks {
  readonly #options: DueLivenessChecksOptions
  /** The liveness check that waits for the end of all faults, and the time of the last one. */
  #due: LivenessCheck | undefined
  #livenessCheckUs = 0
  #wipe: Entry | undefined

  constructor(options: DueLivenessChecksOptions) {
    this.#options = options
  }

  get hasWipe(): boolean {
    return this.#wipe !== undefined
  }

  /** A wipe needs a cluster without other faults, so the next liveness check begins it. */
  postpone(wipe: Entry): void {
    wipe.state = 'triggered'
    this.#wipe = wipe
  }

  /** Must be called when a fault with planned times has ended. Its liveness check waits for the end of all others. */
  checkIfDue({ planned }: Entry): void {
    this.#due = planned.examination ?? this.#due ?? (this.#wipe && [])
    if (this.#due !== undefined && this.#options.mayCheckLiveness()) this.checkLiveness(this.#due)
  }

  checkLiveness(livenessCheck: LivenessCheck): void {
    const { clock, entries, checkLiveness, system } = this.#options
    const hit = entries.filter((entry) => (entry.beganUs ?? -1) >= this.#livenessCheckUs && !isOfLivenessCheck(entry))
    // A fault that hits most nodes does not single one out.
    const faulted = hit.flatMap(({ resolved: { nodes = [] } = {} }) =>
      2 * nodes.length < system.nodes.length ? nodes : [],
    )
    this.#due = undefined
    this.#livenessCheckUs = clock.monotonicUs()
    const due = this.#wipe
    const wipe = due && { isIdle: due.planned.target.pick === 'idle', begin: () => this.#beginWipe(due) }
    checkLiveness?.(livenessCheck, { faulted, wipe })
  }

  #beginWipe(entry: Entry): ReturnType<DueWipe['begin']> {
    this.#wipe = undefined
    const end = this.#options.begin(entry)
    const [node] = entry.resolved?.nodes ?? []
    return node === undefined ? undefined : { node, end }
  }
}
