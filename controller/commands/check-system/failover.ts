/** The part of `check-system` that measures how long a failover takes, and recommends settings that fit. */

import type { RunSettings } from '../../../cluster/base/settings.ts'
import { advice } from '../../../cluster/definitions/clients/advice.ts'
import type { Reply, Request } from '../../../cluster/interfaces/operation.ts'
import { type NodeId, servingNodesOf } from '../../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import { promisedProgress, type SystemKind } from '../../../cluster/interfaces/system-kind.ts'
import { defaults, type PlanOptions } from '../../planning/inputs/options.ts'
import type { Checklist } from './checklist.ts'
import { isRuledOut } from './faults.ts'
import { type Outage, seconds, type Testbed } from './testbed.ts'

export interface Failover {
  /** The longest of the measured times. */
  readonly ms: number
  /** Whether the healthy cluster accepted changes at only one node. */
  readonly hasOneWriter: boolean
}

/** A way to take a node out of its cluster. */
interface Removal {
  readonly fault: 'pause' | 'kill'
  readonly state: string
  begin(node: NodeId): void
  end(node: NodeId): void
}

/** No other node accepted a change while this one was away. */
interface NoFailover extends Outage {
  readonly node: NodeId
  readonly removal: Removal
  /** The nodes that `check-system` had restarted before. */
  readonly restarted: readonly NodeId[]
  /** Whether one did after the paused node was killed. */
  readonly isCuredByKill: boolean
}

/** Election timeouts are random, so one measurement says little. */
const tries = 3
/** The default faults last 1 to 4 s, and several of them outlast a failover below this time. */
const slowFailoverMs = 3000
const slowRestartMs = 2000

/**
 * The wait for a system that does not promise a failover. Most elect their first leader as slowly as later ones, so the
 * time of their start shows how long to wait.
 */
export function failoverLimitMs(startMs: number, { faultLengthMs = 0 }: RunSettings): number {
  return Math.max(10_000, Math.min(4 * startMs, 60_000), 2 * faultLengthMs)
}

/**
 * Pauses the leader, and waits until another node accepts a change. A pause closes no connection, so the other nodes have
 * to wait for their timeouts. If the leader is unknown, each node is paused in turn. If the election waits for the paused
 * node, the leader is killed instead. Returns `undefined` without a failover.
 */
export async function measureFailover(testbed: Testbed): Promise<Failover | undefined> {
  const { checklist, kind, system } = testbed
  if (kind.lacks?.includes('failover')) return void checklist.note('the system has no failover')
  if (isPromised(testbed) && system.nodes.length < 3)
    return void checklist.note('the failover was not tried, as a majority of fewer than 3 nodes needs all of them')
  const [removal, fallback] = removalsOf(testbed)
  let result = removal && (await measureWith(testbed, removal, fallback))
  if (result && 'node' in result && result.isCuredByKill && fallback) {
    const paused = result
    result = await measureWith(testbed, fallback)
    // Otherwise the kill did not help, and the failover is merely slower than the wait.
    if (result && 'ms' in result && result.ms < limitMsOf(testbed)) {
      const cause = `One did once ${paused.node} was killed. Elections may wait for every node, without a timeout`
      checklist.advise(`${outageText(testbed, paused)}. ${cause}`)
    }
  }
  if (result === undefined) return undefined
  if ('node' in result) return void reportNoFailover(testbed, result)
  checklist.pass(`a failover took up to ${(result.ms / 1000).toFixed(1)} s, in ${result.tries} tries`)
  return result
}

/** Whether the definition promises that any majority of the nodes serves. */
function isPromised({ events, kind }: Testbed): boolean {
  const groups = events.flatMap(
    (each) => (each.type === 'trace' && each.event.type === 'role' && each.event.group) || [],
  )
  // Each shard has its own majority, and may have too few nodes for a failover.
  return new Set(groups).size <= 1 && Boolean(promisedProgress(kind))
}

function limitMsOf(testbed: Testbed): number {
  return isPromised(testbed) ? testbed.limits.failureMs : testbed.limits.adviceMs
}

/** The removals that the definition allows, the preferred one first. */
function removalsOf({ kind, system }: Testbed): Removal[] {
  const { crash, pause } = system.controls
  if (pause === undefined) return []
  const all: (Removal | undefined)[] = [
    { fault: 'pause', state: 'paused', begin: (node) => pause.pause(node), end: (node) => pause.resume(node) },
    crash && { fault: 'kill', state: 'down', begin: (node) => crash.kill(node), end: (node) => crash.restart(node) },
  ]
  return all.filter((each) => each !== undefined).filter(({ fault }) => !isRuledOut(kind, fault))
}

/** Stops at the first try without a failover, after it has tried `fallback` on the same node. */
async function measureWith(
  testbed: Testbed,
  removal: Removal,
  fallback?: Removal,
): Promise<(Failover & { readonly tries: number }) | NoFailover | undefined> {
  const { change, limits, system } = testbed
  const serving = servingNodesOf(system)
  const timesMs: number[] = []
  let hasOneWriter = false
  for (let round = 0, rounds = tries; round < rounds; round++) {
    if (change === undefined || testbed.isBroken) return undefined
    const writers = await writersOf(testbed, change)
    hasOneWriter ||= writers.length === 1
    const leader = writers.length === 1 ? writers[0] : system.leader?.(round)
    if (leader === undefined) rounds = system.nodes.length
    const node = leader ?? system.nodes[round % system.nodes.length] ?? ''
    const others = serving.filter((each) => each !== node)
    if (others.length === 0) return undefined
    const restarted = testbed.restartedNodes()
    const awaited = isPromised(testbed) ? `a failover, while ${node} is ${removal.state}` : undefined
    const startMs = performance.now()
    removal.begin(node)
    const outage = await testbed.awaitService(others, limitMsOf(testbed), awaited)
    timesMs.push(performance.now() - startMs)
    const last = outage && fallback && !testbed.isBroken ? fallback : removal
    if (last !== removal) last.begin(node)
    const killMs = isPromised(testbed) ? limits.adviceMs : limits.adviceMs / 2
    const isCuredByKill = last !== removal && (await testbed.awaitService(others, killMs)) === undefined
    last.end(node)
    if (testbed.reportNodes(last.fault)) return undefined
    // The check has failed already, and a recovery could take as long again.
    if (!(outage && awaited && !isCuredByKill)) await testbed.recovers(last.fault)
    if (outage) return { ...outage, node, removal, restarted, isCuredByKill }
    // A node may need time to rejoin. Until then, the next try would leave no majority.
    if (writers.length > 1 && writers.includes(node)) await testbed.awaitService([node], limits.adviceMs)
  }
  return { ms: Math.max(...timesMs), hasOneWriter, tries: timesMs.length }
}

/** The nodes that accept the change now. They get it in turn, because concurrent transactions may abort each other. */
async function writersOf({ limits, system }: Testbed, change: Request): Promise<NodeId[]> {
  const writers: NodeId[] = []
  for (const node of servingNodesOf(system)) {
    const connection = system.connect(node)
    const reply = await new Promise<Reply>((resolve) => connection.call(change, limits.requestMs, resolve))
    connection.close()
    if (reply.type === 'ok') writers.push(node)
  }
  return writers
}

function reportNoFailover(testbed: Testbed, found: NoFailover): void {
  const { checklist, kind, limits } = testbed
  const what = `no failover: ${outageText(testbed, found)}`
  if (found.restarted.length > 0) {
    const caveat = `check-system had restarted ${found.restarted.join(', ')}, which may not have rejoined the cluster`
    const text = `${what}${found.errors}\n  ${caveat}${testbed.prepareHint()}`
    if (!isPromised(testbed)) return checklist.advise(text)
    testbed.giveUp()
    return checklist.fail(text)
  }
  if (!isPromised(testbed)) {
    const longer = advice.defaults(kind, { faultLengthMs: 2000 * Math.ceil(limits.adviceMs / 1000) })
    return checklist.advise(`${what}. A failover may take longer. ${longer}`)
  }
  const promise = kind.promises?.progress ? 'promises.progress' : 'protocol: raft'
  checklist.failStore(
    `${what}${found.errors}\n  The store may tolerate no failure, although \`${promise}\` promises that a majority serves.` +
      `\n  A failover may take longer. ${advice.defaults(kind, { recoveryMs: Math.ceil(limits.failureMs / 2) })}` +
      `\n  Or the store is not meant to fail over. ${advice.noProgress(kind)}`,
  )
  testbed.giveUp()
}

function outageText(testbed: Testbed, { node, removal }: NoFailover): string {
  return `while ${node} was ${removal.state} for ${seconds(limitMsOf(testbed))}, no other node accepted a change`
}

/** The time that the last killed node needed to become ready again. Zero if no node was restarted. */
export function restartMsIn(events: readonly SystemEvent[]): number {
  const dead = events.findLast(({ type }) => type === 'node-dead')
  const ready = events.findLast(({ type }) => type === 'node-ready')
  return dead && ready ? Math.max(0, ready.timeUs - dead.timeUs) / 1000 : 0
}

type Pace = Pick<RunSettings, 'faultLengthMs' | 'calmMs' | 'recoveryMs' | 'timeLimitS' | 'prefersLeader'>

/**
 * The settings that must change, compared with those of the definition. A fault should outlast a failover, so that the new
 * leader serves requests while the old one is still away. After it, the cluster needs time to restart a node or to elect
 * again.
 */
export function fittingPace(failover: Failover | undefined, restartMs: number, preset: RunSettings): Pace {
  const isSlow = failover !== undefined && failover.ms > Math.max(slowFailoverMs, preset.faultLengthMs ?? 0)
  const failoverS = isSlow ? Math.ceil(failover.ms / 1000) : 0
  const restartS = restartMs > Math.max(slowRestartMs, preset.calmMs ?? 0) ? Math.ceil(restartMs / 1000) : 0
  if (failoverS + restartS === 0) return {}
  const calmS = Math.max(failoverS, restartS)
  const timeLimitS = isSlow ? 4 * (2 * failoverS + calmS) : 6 * (3 + calmS)
  const recoveryMs = 6000 * failoverS
  return {
    ...(isSlow && { faultLengthMs: 2000 * failoverS }),
    ...(calmS * 1000 > (preset.calmMs ?? 0) && { calmMs: calmS * 1000 }),
    ...(recoveryMs > (preset.recoveryMs ?? defaults.recoveryMs) && { recoveryMs }),
    ...(timeLimitS > (preset.timeLimitS ?? defaults.durationMs / 1000) && { timeLimitS }),
    ...(isSlow && failover.hasOneWriter && !preset.prefersLeader && { prefersLeader: true }),
  }
}

/** Prints the settings as a line for YAML or TypeScript, and returns them as options of a run. */
export function recommend(
  checklist: Checklist,
  pace: Pace,
  kind: Pick<SystemKind, 'written'> = {},
): Partial<PlanOptions> {
  if (Object.keys(pace).length > 0) {
    const problem = pace.faultLengthMs
      ? 'faults would end before a failover'
      : 'faults would begin before a restart ends'
    checklist.advise(`${problem}. ${advice.defaults(kind, pace)}`)
  }
  const { timeLimitS, ...others } = pace
  return { ...others, ...(timeLimitS !== undefined && { durationMs: timeLimitS * 1000 }) }
}
