/** Decides how many clusters this machine runs at once, from the load that the running ones cause. */
import { availableParallelism, cpus, freemem } from 'node:os'

export interface Machine {
  readonly cores: number
  nowMs(): number
  /** A counter of the time in which processors were not idle. Waiting for the disk is not idle. */
  busyMs(): number
  freeBytes(): number
}

/**
 * The share of the processors that the clusters are planned to need. A further one costs much less than the average, because
 * busy processes handle more messages for each time that they are woken.
 */
const plannedShare = 1.35
/** Above this share, the load no longer shows what a cluster needs, so the limit does not rise. */
const busyShare = 0.92
/** On full cores, more clusters finish more runs, but fewer of their faults take effect. So less is planned for a while. */
const fullShare = 0.985
const keptShare = 0.85
const cautiousShare = 0.95
const cautiousMs = 600_000
/** The limit rises by the load of the last seconds, so that a short campaign soon fills the machine. It falls by that of a longer time. */
const memoryMs = { recent: 1_500, lasting: 10_000 }
/** The time at a new limit before it may change again. The start of a cluster needs more processor time than its main phase. */
const settleMs = { rise: 2_500, fall: 6_000 }
const mostPerCore = 6
/** The memory that must be free for each running cluster, and for at least two. Nodes that have just started still grow. */
const spareBytes = 2 ** 29
/** A run that takes this much longer than twice its main phase is waiting for its system. */
const overdueMs = 15_000

/** The use of the processors while clusters ran. Older use loses its weight. */
class Usage {
  readonly #memoryMs: number
  /** The busy time, and the time in which it accrued: on the clock, and summed over all clusters. */
  #busyMs = 0
  #passedMs = 0
  #clusterMs = 0

  constructor(memoryMs: number) {
    this.#memoryMs = memoryMs
  }

  add(since: { readonly passedMs: number; readonly busyMs: number; readonly clusters: number }): void {
    const kept = Math.exp(-since.passedMs / this.#memoryMs)
    this.#busyMs = kept * this.#busyMs + since.busyMs
    this.#passedMs = kept * this.#passedMs + since.passedMs
    this.#clusterMs = kept * this.#clusterMs + since.clusters * since.passedMs
  }

  get busyCores(): number {
    return this.#busyMs / Math.max(1, this.#passedMs)
  }

  /** How many clusters fit on so many cores. The load of other programs is charged to the clusters. */
  fitting(cores: number): number {
    return Math.floor((cores * this.#clusterMs) / Math.max(1, this.#busyMs))
  }
}

export class Load {
  readonly #machine: Machine
  /** The time at which each running cluster is overdue. */
  readonly #clusters = new Set<{ readonly overdueAtMs: number }>()
  readonly #recent = new Usage(memoryMs.recent)
  readonly #lasting = new Usage(memoryMs.lasting)
  #limit = 1
  #last: { readonly nowMs: number; readonly busyMs: number } | undefined
  /** How long clusters have run since the limit changed, and how long as many as it allows. */
  #sinceChangeMs = 0
  #atLimitMs = 0
  #cautiousUntilMs = -Infinity

  constructor(machine = thisMachine) {
    this.#machine = machine
  }

  get running(): number {
    return this.#clusters.size
  }

  /** Counts a cluster with a main phase of this length, until the returned function is called. */
  count(mainMs: number): () => void {
    this.#measure()
    const cluster = { overdueAtMs: this.#machine.nowMs() + 2 * mainMs + overdueMs }
    this.#clusters.add(cluster)
    return () => {
      this.#measure()
      this.#clusters.delete(cluster)
    }
  }

  /**
   * The limit settles where the clusters and other programs together fill the machine. A cluster that waits out a stall
   * needs little time, so one other may run beside it even on a full machine.
   */
  limit(): number {
    this.#measure()
    const limit = Math.max(1, this.#nextLimit())
    if (limit !== this.#limit) [this.#sinceChangeMs, this.#atLimitMs] = [0, 0]
    this.#limit = limit
    const nowMs = this.#machine.nowMs()
    const isWaiting = this.running === 1 && [...this.#clusters].every(({ overdueAtMs }) => nowMs > overdueAtMs)
    return Math.max(limit, isWaiting ? 2 : 1)
  }

  #nextLimit(): number {
    const { cores } = this.#machine
    const limit = this.#limit
    const nowMs = this.#machine.nowMs()
    const used = this.#lasting.busyCores / cores
    if (used > fullShare && this.#sinceChangeMs >= settleMs.fall) {
      this.#cautiousUntilMs = nowMs + cautiousMs
      return Math.floor(keptShare * Math.min(limit, this.running))
    }
    const isBusy = used > busyShare || this.#recent.busyCores > fullShare * cores
    if (isBusy || this.#atLimitMs < settleMs.rise) return limit
    if (this.#machine.freeBytes() <= spareBytes * Math.max(2, limit)) return limit
    const share = nowMs < this.#cautiousUntilMs ? cautiousShare : plannedShare
    // The limit rises in steps, because the cost of a cluster varies with its plan.
    const highest = Math.min(limit + Math.ceil(limit / 3), mostPerCore * cores)
    return Math.max(limit, Math.min(this.#recent.fitting(share * cores), highest))
  }

  #measure(): void {
    const now = { nowMs: this.#machine.nowMs(), busyMs: this.#machine.busyMs() }
    const last = this.#last ?? now
    this.#last = now
    if (this.running === 0) return
    const passedMs = now.nowMs - last.nowMs
    for (const usage of [this.#recent, this.#lasting])
      usage.add({ passedMs, busyMs: now.busyMs - last.busyMs, clusters: this.running })
    this.#sinceChangeMs += passedMs
    if (this.running >= this.#limit) this.#atLimitMs += passedMs
  }
}

/** A container may see more processors than it can use. Their load counts too, which errs toward fewer clusters. */
const thisMachine: Machine = {
  cores: availableParallelism(),
  nowMs: () => performance.now(),
  busyMs: () => cpus().reduce((sum, { times }) => sum + performance.now() - times.idle, 0),
  freeBytes: freemem,
}
