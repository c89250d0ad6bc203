/** The part of `check-system` that cuts the links, restarts a node, and tries the faults of the definition. */

import type { Clock } from '../../../cluster/base/clock.ts'
import { obstacleToProcesses } from '../../../cluster/base/platform.ts'
import type { Fault } from '../../../cluster/interfaces/fault.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import type { SystemKind } from '../../../cluster/interfaces/system-kind.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { nameIn } from '../../../nemesis/registry.ts'
import { tryFault } from '../../../nemesis/trial.ts'
import type { PlanOptions } from '../../planning/inputs/options.ts'
import { partsOf } from '../../planning/inputs/parts.ts'
import { subjectOf } from '../../planning/inputs/subject.ts'
import { faultCandidates, isExcluded } from '../../planning/planner/ranges/candidates.ts'
import { lostStateAdvice } from '../../run/lost-state.ts'
import { type CutCalls, cutMs } from '../../run/responses/experiments.ts'
import type { Subject } from '../../run/responses/healthy.ts'
import { callIsolated } from '../../run/responses/isolated.ts'
import type { Checklist } from './checklist.ts'
import { type Testbed, until } from './testbed.ts'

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

/** Says which faults of a campaign end a process, if the definition does not claim to survive that. */
export function adviseExclusions(checklist: Checklist, plan: Plan, given: Omit<PlanOptions, 'seed'>): void {
  const isSimulated = obstacleToProcesses() !== undefined
  const [parts, subject] = [partsOf(plan), subjectOf({ ...given, isSimulated })]
  const { usual } = faultCandidates(subject, parts.workload, { preset: subject.preset, vary: parts.system.vary ?? {} })
  for (const text of lostStateAdvice(parts, usual)) checklist.advise(text)
}

/**
 * Cuts all connections between nodes while clients repeat requests, and reports which of them carried data. Returns the
 * responses too.
 */
export async function cutLinks(
  { checklist, events, system }: Pick<Testbed, 'checklist' | 'events' | 'system'>,
  subject: Subject,
): Promise<CutCalls> {
  const calls = await callIsolated(system, subject)
  if (system.nodes.length === 1) return calls
  if (system.controls.links === undefined) {
    checklist.advise(noCutCommands)
    return calls
  }
  await until(() => events.filter(({ type }) => type === 'link-healed').length === system.links.length, healMs)
  tellUsedLinks(checklist, events)
  return calls
}

function tellUsedLinks(checklist: Checklist, events: readonly SystemEvent[]): void {
  const used = events
    .filter((event) => event.type === 'link-healed')
    .filter(({ held, destroyed }) => held + destroyed > 0)
    .map(({ link }) => [link.from, link.to].sort().join(' and '))
  if (used.length > 0) return checklist.pass(`connections can be cut: ${[...new Set(used)].join(', ')}`)
  checklist.advise(
    `no data passed between nodes in ${cutMs / 1000} s. Unless they communicate less often, they bypass faultline's proxies, and partitions have no effect. ` +
      'Give each node the `shown` addresses of the others, not their `listen` addresses',
  )
}

/** Kills the first node, and starts it again. */
export async function restart(testbed: Testbed): Promise<void> {
  const { checklist, events, system } = testbed
  const { crash } = system.controls
  const [node = ''] = system.nodes
  if (crash === undefined) return checklist.advise(noKillCommands)
  const seen = events.length
  const startMs = performance.now()
  crash.kill(node)
  crash.restart(node)
  const isReady = (): boolean => events.slice(seen).some((event) => event.type === 'node-ready' && event.node === node)
  if (!(await testbed.comesBack('kill', () => (isReady() ? [] : [node])))) return
  checklist.pass(`${node} was killed, and was ready again after ${((performance.now() - startMs) / 1000).toFixed(1)} s`)
  await testbed.recovers('kill')
}

/** Begins and ends each fault, until one leaves the cluster broken. */
export async function tryFaults(testbed: Testbed, faults: readonly Fault[], clock: Clock): Promise<void> {
  const { checklist, system } = testbed
  for (const [at, fault] of faults.entries()) {
    await testbed.awaitLeader()
    if (testbed.reportNodes(faults[at - 1]?.name) || testbed.isBroken) {
      const names = faults.slice(at).map(({ name }) => name)
      return checklist.note(`these faults were not tried, as the cluster has not recovered: ${names.join(', ')}`)
    }
    const { result, text } = await tryFault(fault, system, clock)
    if (result === 'effect') checklist.pass(text)
    else if (testbed.judge.hasFailed) checklist.note(text)
    // The trial has no clients, and a fault may need their requests to take effect.
    else if (result === 'no effect') checklist.advise(text)
    else checklist.fail(text)
    await testbed.recovers(fault.name)
  }
}
