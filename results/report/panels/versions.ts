/** Which node ran which version of the system, and when. */
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import type { Upgrade } from '../../store/origin.ts'
import { duration, moment } from '../wording/figures.ts'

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

/** `from A to B: n2 at 1.5 s, n1 at 4.0 s; n3 stayed on A` */
export function upgradeText({ from, notUpgraded, to, upgraded }: Upgrade): string {
  const times = upgraded.map(({ node, timeUs }) => `${node} at ${moment(timeUs)}`).join(', ')
  return `from ${from} to ${to}: ${times}${notUpgraded.length === 0 ? '' : `; ${notUpgraded.join(', ')} stayed on ${from}`}`
}

/** Says which versions the nodes ran at this time. */
export function versionsText({ from, notUpgraded, to, upgraded }: Upgrade, timeUs: number): string {
  const nodes = upgraded.map((each) => `${each.node} ${duration(timeUs - each.timeUs)} earlier`).join(', ')
  const state =
    notUpgraded.length === 0 ? 'all nodes had' : `${notUpgraded.join(', ')} still ran ${from}, and the others had`
  return `${state} been upgraded to ${to} (${nodes})`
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
