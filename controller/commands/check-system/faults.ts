/** The part of `check-system` that cuts the links, restarts a node, and tries the faults of the definition. */

import type { Clock } from '../../../cluster/base/clock.ts'
import { tailOf } from '../../../cluster/processes/children.ts'
import type { Fault } from '../../../cluster/system/fault.ts'
import type { System } from '../../../cluster/system/system.ts'
import type { SystemEvent } from '../../../cluster/system/system-event.ts'
import type { SystemKind } from '../../../cluster/system/system-kind.ts'
import { nameIn } from '../../../nemesis/registry.ts'
import { tryFault } from '../../../nemesis/trial.ts'
import { isExcluded } from '../../planner/candidates.ts'
import { type CutCalls, cutMs } from '../../responses/experiments.ts'
import type { Subject } from '../../responses/healthy.ts'
import { callIsolated } from '../../responses/isolated.ts'
import { restartMs, say, until, untilRecovered } from './steps.ts'

const healMs = 10_000

export const noCutCommands = 'cannot partition the nodes: the definition has no `cut` and `heal` commands'
export const noKillCommands = 'cannot kill a node: the definition has no `kill` and `restart` commands'

/**
 * Whether the definition rules a fault out. Campaigns go beyond `defaults.faults`, so that list counts only for a store
 * that keeps its state in memory.
 */
export function isRuledOut(
  { audit, defaults, vary = {} }: Pick<SystemKind, 'audit' | 'defaults' | 'vary'>,
  fault: string,
): boolean {
  const losesState = audit && audit.durable === false && fault !== 'pause'
  const listed = vary.faults ?? (losesState ? defaults?.faults : undefined)
  if (defaults?.faults?.map(nameIn).includes(fault)) return false
  return isExcluded(vary, fault) || listed?.map(nameIn).includes(fault) === false
}

/**
 * Cuts all connections between nodes while clients repeat requests, and reports which of them carried data. Returns the
 * responses too.
 */
export async function cutLinks(
  system: System,
  events: readonly SystemEvent[],
  subject: Subject,
): Promise<CutCalls & { readonly areCut: boolean }> {
  const { links } = system.controls
  if (system.nodes.length === 1) return { areCut: true, healthy: [], isolated: [] }
  if (links === undefined) return { areCut: say(false, noCutCommands), healthy: [], isolated: [] }
  const calls = await callIsolated(system, subject)
  await until(() => events.filter(({ type }) => type === 'link-healed').length === system.links.length, healMs)
  return { areCut: tellUsedLinks(events), ...calls }
}

function tellUsedLinks(events: readonly SystemEvent[]): boolean {
  const used = events
    .filter((event) => event.type === 'link-healed')
    .filter(({ held, destroyed }) => held + destroyed > 0)
    .map(({ link }) => [link.from, link.to].sort().join(' and '))
  if (used.length > 0) return say(true, `connections can be cut: ${[...new Set(used)].join(', ')}`)
  return say(
    false,
    `no data passed between nodes in ${cutMs / 1000} s. Unless they communicate less often, they bypass faultline's proxies, and partitions have no effect. ` +
      'Give each node the `shown` addresses of the others, not their `listen` addresses',
  )
}

export async function restart(system: System, events: readonly SystemEvent[], node: string): Promise<boolean> {
  const { crash } = system.controls
  if (crash === undefined) return say(false, noKillCommands)
  const seen = events.length
  const startMs = performance.now()
  crash.kill(node)
  crash.restart(node)
  const isEnd = (event: SystemEvent): boolean =>
    event.type === 'node-ready' || event.type === 'harness' || (event.type === 'node-dead' && !event.wanted)
  await until(() => events.slice(seen).some(isEnd), restartMs)
  const took = `${((performance.now() - startMs) / 1000).toFixed(1)} s`
  const end = events.slice(seen).find(isEnd)
  if (end?.type === 'node-ready') return say(true, `${node} was killed, and was ready again after ${took}`)
  if (end?.type === 'harness') return say(false, end.what)
  const what = end?.type === 'node-dead' ? `exited during its restart (${end.how})` : 'did not become ready again'
  const log = system.logs()[node] ?? ''
  return say(false, `${node} was killed, and ${what} after ${took}. Its log ends with:\n${tailOf(log)}`)
}

/** Begins and ends each fault, on a system that has recovered. Returns whether all took effect, and the nodes came back. */
export async function tryFaults(faults: readonly Fault[], system: System, clock: Clock): Promise<boolean> {
  let doAllWork = true
  for (const fault of faults) {
    await untilRecovered(system)
    const { text, works } = await tryFault(fault, system, clock)
    doAllWork = say(works, text) && doAllWork
    await until(() => system.absentNodes?.().length === 0, restartMs)
    const absent = system.absentNodes?.() ?? []
    if (absent.length > 0) return say(false, `${absent.join(', ')} did not come back after the fault ${fault.name}`)
  }
  return doAllWork
}
