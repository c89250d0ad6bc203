/** Spreads the ops of a workload over all nodes, for the check of availability. */
import type { Generator } from './generator.ts'

/**
 * Sends the ops for a leader to each node in turn. Clients would otherwise leave a node that fails, and an isolated node
 * would hardly get a request. An op for which the workload has chosen a node keeps that node.
 */
export function atEveryNode(inner: Generator): Generator {
  const self: Generator = {
    next(context) {
      const next = inner.next(context)
      if (next.type === 'done') return next
      const rest = next.next === inner ? self : atEveryNode(next.next)
      if (next.type === 'pending' || next.op.destination.at === 'any') return { ...next, next: rest }
      const destination = { at: 'any', draw: context.client + context.count } as const
      return { type: 'op', op: { ...next.op, destination }, next: rest }
    },
    update(event) {
      const updated = inner.update(event)
      return updated === inner ? self : atEveryNode(updated)
    },
  }
  return self
}
