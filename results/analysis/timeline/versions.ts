/** Which node ran which version of the system, and when. */
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import type { Upgrade } from '../../store/origin.ts'

/** Returns `undefined` if no node was upgraded until this time. */
export function upgradeOf(events: readonly SystemEvent[], untilUs = Number.POSITIVE_INFINITY): Upgrade | undefined {
  const upgrades = events.flatMap((event) => (event.type === 'node-upgraded' && event.timeUs <= untilUs ? event : []))
  const [first] = upgrades
  if (first === undefined) return undefined
  const nodes = new Set(events.flatMap((event) => (event.type === 'node-started' ? event.node : [])))
  return {
    from: first.from,
    to: first.to,
    upgraded: upgrades.map(({ node, timeUs }) => ({ node, timeUs })),
    notUpgraded: [...nodes].filter((node) => !upgrades.some((event) => event.node === node)).sort(),
  }
}

/** One period for each version that a node ran. Empty if no node was upgraded. */
export function versionPeriods(events: readonly SystemEvent[], endUs: number): VersionPeriod[] {
  const { from = '', to = '', notUpgraded = [], upgraded = [] } = upgradeOf(events) ?? {}
  return [
    ...upgraded.flatMap(({ node, timeUs }) => [
      { node, version: from, isSecond: false, fromUs: 0, toUs: timeUs },
      { node, version: to, isSecond: true, fromUs: timeUs, toUs: endUs },
    ]),
    ...notUpgraded.map((node) => ({ node, version: from, isSecond: false, fromUs: 0, toUs: endUs })),
  ].sort((a, b) => a.fromUs - b.fromUs || a.node.localeCompare(b.node))
}

export interface VersionPeriod {
  readonly node: string
  readonly version: string
  readonly isSecond: boolean
  readonly fromUs: number
  readonly toUs: number
}
