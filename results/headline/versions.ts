import { duration, moment } from '../format/figures.ts'
import type { Upgrade } from '../store/origin.ts'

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
