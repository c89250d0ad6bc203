/** Applies the events of a run to what the audit knows. Events may be ahead of the messages, so only their times count. */
import type { AuditSettings } from '../../interfaces/audit-settings.ts'
import type { NodeId } from '../../interfaces/system.ts'
import { isWipe, type SystemEvent } from '../../interfaces/system-event.ts'
import type { FailedAssumption } from './assumptions/assumptions.ts'
import { type Cluster, pushRecent } from './cluster.ts'

export class Events {
  readonly #cluster: Cluster
  readonly #settings: AuditSettings
  readonly #onWipe: (node: NodeId) => void
  /** The wipes and the changes of the members that the messages have not reached yet. */
  readonly #ahead: SystemEvent[] = []

  constructor(cluster: Cluster, settings: AuditSettings, onWipe: (node: NodeId) => void) {
    this.#cluster = cluster
    this.#settings = settings
    this.#onWipe = onWipe
  }

  observe(event: SystemEvent): void {
    const cluster = this.#cluster
    const { assumptions } = cluster
    const from = (why: string): FailedAssumption => ({ why, fromUs: event.timeUs })
    if (event.type === 'node-started') pushRecent(cluster.node(event.node).startsUs, event.timeUs, 16)
    if (event.type === 'node-dead' || event.type === 'node-paused' || event.type === 'link-cut')
      cluster.firstFaultUs = Math.min(cluster.firstFaultUs, event.timeUs)
    if (event.type === 'node-dead' && this.#settings.durable === false)
      assumptions.end('storage', from(`${event.node} lost its state, which it keeps only in memory`))
    if (event.type === 'node-paused') cluster.node(event.node).pausedUntilUs = Number.POSITIVE_INFINITY
    if (event.type === 'node-resumed' || event.type === 'node-dead')
      cluster.node(event.node).pausedUntilUs = event.timeUs
    if (event.type === 'disk-broken') cluster.node(event.node).slowDiskUntilUs = Number.POSITIVE_INFINITY
    if (event.type === 'disk-healed') cluster.node(event.node).slowDiskUntilUs = event.timeUs
    if (event.type === 'disk-broken' && event.how !== 'slow') {
      if (event.how === 'flip' || event.how === 'truncate')
        assumptions.end('storage', from(`a fault damaged a file of ${event.node}`))
      else assumptions.end('disks', from(`the disk of ${event.node} failed`))
    }
    if (event.type === 'member' || isWipe(event)) this.#ahead.push(event)
  }

  /** Must be called before a message is sent or delivered at this time. */
  reach(timeUs: number): void {
    const cluster = this.#cluster
    cluster.members.nowUs = timeUs
    for (let event = this.#ahead[0]; event && event.timeUs <= timeUs; event = this.#ahead[0]) {
      this.#ahead.shift()
      if (event.type === 'member') cluster.members.observe(event)
      if (!isWipe(event)) continue
      cluster.wipe(event.node, event.timeUs)
      this.#onWipe(event.node)
    }
  }
}
