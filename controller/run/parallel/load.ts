/** Estimates how many clusters this machine can run at once, from the load that the running ones cause. */
import { availableParallelism, cpus, freemem } from 'node:os'

export interface Machine {
  readonly cores: number
  nowMs(): number
  /** A counter of the time in which processors were not idle. Waiting for the disk is not idle. */
  busyMs(): number
  freeBytes(): number
}

/** The share of the processors that the clusters are planned to need. A further one costs less than the average. */
const plannedShare = 1.05
/** On full cores, more clusters finish more runs, but fewer of their faults take effect. So less is planned for a while. */
const fullShare = 0.93
const cautiousShare = 0.85
const cautiousMs = 600_000
/** The start of a cluster needs more processor time than its main phase, and a new limit must show both. */
const settleMs = 6_000
/** Older load loses its weight over this time. */
const memoryMs = 30_000
const mostPerCore = 3
const spareBytes = 2 ** 30

export class Load {
  readonly #machine: Machine
  #running = 0
  #limit = 1
  #last: { readonly nowMs: number; readonly busyMs: number } | undefined
  /** The recent busy time, and the time in which it accrued: on the clock, and summed over all clusters. */
  #busyMs = 0
  #passedMs = 0
  #clusterMs = 0
  /** How long clusters have run since the limit changed, and how long as many as it allows. */
  #sinceChangeMs = 0
  #atLimitMs = 0
  #cautiousUntilMs = -Infinity

  constructor(machine = thisMachine) {
    this.#machine = machine
  }

  get running(): number {
    return this.#running
  }

  /** Counts a cluster that starts (1) or has stopped (-1). */
  count(change: 1 | -1): void {
    this.#measure()
    this.#running += change
  }

  /** The load of other programs is charged to the clusters, so the limit settles where both together fill the machine. */
  limit(): number {
    this.#measure()
    if (this.#sinceChangeMs < settleMs) return this.#limit
    const { cores } = this.#machine
    const nowMs = this.#machine.nowMs()
    if (this.#busyMs > fullShare * cores * this.#passedMs) this.#cautiousUntilMs = nowMs + cautiousMs
    const share = nowMs < this.#cautiousUntilMs ? cautiousShare : plannedShare
    const fitting = Math.floor((share * cores * this.#clusterMs) / Math.max(1, this.#busyMs))
    const mayRise = this.#atLimitMs >= settleMs && this.#machine.freeBytes() > spareBytes
    // It rises in steps, because the cost of a cluster varies with its plan.
    const highest = mayRise ? this.#limit + Math.ceil(this.#limit / 2) : this.#limit
    const limit = Math.max(1, Math.min(fitting, highest, mostPerCore * cores))
    if (limit !== this.#limit) [this.#sinceChangeMs, this.#atLimitMs] = [0, 0]
    this.#limit = limit
    return limit
  }

  #measure(): void {
    const now = { nowMs: this.#machine.nowMs(), busyMs: this.#machine.busyMs() }
    const last = this.#last ?? now
    this.#last = now
    if (this.#running === 0) return
    const passedMs = now.nowMs - last.nowMs
    const kept = Math.exp(-passedMs / memoryMs)
    this.#busyMs = kept * this.#busyMs + now.busyMs - last.busyMs
    this.#passedMs = kept * this.#passedMs + passedMs
    this.#clusterMs = kept * this.#clusterMs + this.#running * passedMs
    this.#sinceChangeMs += passedMs
    if (this.#running >= this.#limit) this.#atLimitMs += passedMs
  }
}

/** A container may see more processors than it can use. Their load counts too, which errs toward fewer clusters. */
const thisMachine: Machine = {
  cores: availableParallelism(),
  nowMs: () => performance.now(),
  busyMs: () => cpus().reduce((sum, { times }) => sum + performance.now() - times.idle, 0),
  freeBytes: freemem,
}
