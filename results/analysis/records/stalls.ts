/** Finds the period in which a failure lacked progress, and the nodes that should have made it. */
import { hasFailed } from '../../../nemesis/plan/liveness-check.ts'
import { lastChanges } from '../timeline/isolations.ts'
import type { Period } from '../timeline/timeline.ts'
import type { Records } from './records.ts'

export interface Stall extends Period {
  /** The nodes that were running and connected. */
  readonly nodes: readonly string[]
  /** The nodes that were behind or hung. Empty if all of `nodes` failed to serve. */
  readonly lagging: readonly string[]
}

/** Returns `undefined` for a failure that is no stall. */
export function stallOf(records: Records): Stall | undefined {
  const { type, kind, livenessResults = [], recovery, faults, lastUs } = records
  if (kind === 'no progress') {
    const absence = livenessResults.flatMap(({ absences }) => absences).find(hasFailed)
    return absence && { fromUs: absence.fromUs, toUs: absence.toUs, nodes: absence.nodes, lagging: [] }
  }
  if (kind === 'idle lag') {
    const idle = livenessResults.find(({ idle }) => idle?.toUs === records.timesUs[0])?.idle
    const nodes = idle && runningAt(idle.toUs, records)
    return (
      nodes && {
        fromUs: idle.fromUs,
        toUs: idle.toUs,
        nodes,
        lagging: nodes.filter((node) => idle.lagging?.includes(node)),
      }
    )
  }
  if (type !== 'recovery') return undefined
  const nodes = runningAt(lastUs, records)
  const healedUs = Math.max(0, ...faults.map(({ endedUs = 0 }) => endedUs))
  // The wait for the recovery leaves no operation and no event. Without final reads, only the messages show its end.
  const flows = records.traffic?.flows() ?? []
  const sentUs = Math.max(...flows.map(({ seconds }) => seconds.at(-1)?.lastUs ?? 0))
  if (records.hasNeverServed) return { fromUs: 0, toUs: Math.max(sentUs, lastUs), nodes, lagging: [] }
  if (recovery === undefined) return undefined
  const toUs = sentUs - lastUs > (recovery.boundMs * 1000) / 2 ? sentUs : lastUs
  const period = { fromUs: Math.max(healedUs, toUs - recovery.boundMs * 1000), toUs }
  if (recovery.servedMs === undefined) return { ...period, nodes, lagging: [] }
  const behind = nodes.filter((node) => recovery.lagging?.includes(node))
  const lagging = [...new Set([...behind, ...(recovery.hung?.nodes ?? [])])]
  return lagging.length === 0 ? undefined : { ...period, nodes, lagging }
}

function runningAt(timeUs: number, records: Records): string[] {
  const removed = lastChanges(records, timeUs).flatMap(({ node, what }) => (what === 'removed' ? node : []))
  const down = records.down.flatMap(({ node, fromUs, toUs }) => (fromUs < timeUs && timeUs <= toUs ? node : []))
  return records.nodes.filter((node) => !removed.includes(node) && !down.includes(node))
}
