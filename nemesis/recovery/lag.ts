/** A reason why a cluster has not caught up. */
import type { NodeId } from '../../cluster/interfaces/system.ts'
import type { Recovery } from '../plan/plan.ts'

export interface Lag {
  /** Absent if the reason is about the whole cluster. */
  readonly node?: NodeId
  readonly text: string
}

/** The reasons as results store them. */
export function lagFields(lags: readonly Lag[]): Pick<Recovery, 'behind' | 'lagging'> {
  const behind = lags.map(({ node, text }) => (node === undefined ? text : `${node}: ${text}`))
  const lagging = lags.flatMap(({ node }) => node ?? [])
  return { behind, ...(lagging.length > 0 && { lagging }) }
}
