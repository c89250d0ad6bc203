/**
 * Audits the traces of Raft nodes: finds the first invariant that broke. The events may come from a running simulation
 * or from files. Those of each node must be in order; between nodes, their times need only be roughly right.
 */

import type { AuditResult, BrokenInvariant } from '../../interfaces/system.ts'
import { factsOf } from '../../messages/audit/rules/rules.ts'
import { AuditedCluster } from './cluster.ts'
import type { TracedEvent } from './events.ts'
import { electedWithoutMajority, type InvariantName, invariants } from './invariants.ts'
import { Readings } from './readings.ts'
import { mergedTraces } from './trace.ts'

const checks = Object.entries(invariants) as [InvariantName, (typeof invariants)[InvariantName]][]

export class Audit {
  readonly #cluster = new AuditedCluster()
  readonly #readings = new Readings()
  /** The member ids of the nodes that have joined, and the other way round. */
  readonly #members = new Map<string, string>()
  readonly #nodes = new Map<string, string>()
  #broken: BrokenInvariant | undefined

  observe(traced: TracedEvent): void {
    const { timeUs, node: id, event } = traced
    if (event.type === 'start' && event.member !== undefined) {
      this.#members.set(id, event.member)
      this.#nodes.set(event.member, id)
    }
    // What follows the first break may only be a consequence. Late votes still count for earlier elections.
    if (this.#broken && event.type !== 'vote' && event.type !== 'vote-received') return
    const node = this.#cluster.node(this.#members.get(id) ?? id)
    this.#readings.observe(this.#cluster, node, traced)
    for (const [name, check] of checks) {
      const broken = check(this.#cluster, node, event)
      if (broken) this.#broken ??= { name, node: id, timeUs, ...factsOf(broken) }
    }
    this.#cluster.observe(timeUs, node, event)
  }

  /** `startUs` becomes time 0. */
  result(startUs = 0): AuditResult {
    const invariant = this.#firstBroken()
    const readings = this.#readings.all(this.#cluster)
    const fromStart = <T extends { readonly timeUs: number }>(item: T): T => ({
      ...item,
      timeUs: item.timeUs - startUs,
    })
    return {
      ...(invariant ? { invariant: fromStart(invariant) } : {}),
      ...(readings.length > 0
        ? { readings: readings.map((reading) => ({ ...reading, lines: reading.lines.map(fromStart) })) }
        : {}),
    }
  }

  #firstBroken(): BrokenInvariant | undefined {
    for (const election of this.#cluster.elections.values()) {
      const broken = electedWithoutMajority(this.#cluster, election)
      // An election without a majority comes before its consequences.
      const node = this.#nodes.get(election.node) ?? election.node
      if (broken) return { name: 'election-safety', node, timeUs: election.timeUs, ...broken }
    }
    return this.#broken
  }
}

/** Audits the traces that nodes have written to `directory`. `startUs` becomes time 0. */
export function auditTraces(directory: string, startUs?: number): AuditResult {
  return auditOf(mergedTraces(directory)).result(startUs)
}

/** Audits events that are ordered by time. */
export function auditOf(events: Iterable<TracedEvent>): Audit {
  const audit = new Audit()
  for (const traced of events) audit.observe(traced)
  return audit
}
