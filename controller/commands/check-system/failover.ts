/** The part of `check-system` that measures how long a failover takes, and recommends settings that fit. */

import { setTimeout as sleep } from 'node:timers/promises'
import type { RunSettings } from '../../../cluster/base/settings.ts'
import type { Reply, Request } from '../../../cluster/system/operation.ts'
import { type NodeId, type System, servingNodesOf } from '../../../cluster/system/system.ts'
import type { SystemEvent } from '../../../cluster/system/system-event.ts'
import { defaults, type PlanOptions } from '../../plan/options.ts'
import { say, untilRecovered } from './steps.ts'

export interface FailoverOptions {
  readonly system: System
  /** A request that only a working cluster serves. */
  readonly change: Request
  readonly timeoutMs: number
  /** How long to wait for each failover. */
  readonly limitMs: number
  /** The faults that must not be used. */
  readonly ruledOut?: readonly string[]
}

export interface Failover {
  /** The longest of the measured times. */
  readonly ms: number
  /** Whether the healthy cluster accepted changes at only one node. */
  readonly hasOneWriter: boolean
}

/** A way to take a node out of its cluster. */
interface Outage {
  begin(node: NodeId): void
  end(node: NodeId): void | Promise<void>
  readonly state: string
}

/** Election timeouts are random, so one measurement says little. */
const tries = 3
const retryMs = 100
/** The default faults last 1 to 4 s, and several of them outlast a failover below this time. */
const slowFailoverMs = 3000
const slowRestartMs = 2000

/**
 * Some systems never fail over, so the wait must end. Most elect their first leader as slowly as later ones, so the time
 * of their start shows how long to wait.
 */
export function failoverLimitMs(startMs: number, { faultLengthMs = 0 }: RunSettings): number {
  return Math.max(10_000, Math.min(4 * startMs, 60_000), 2 * faultLengthMs)
}

/**
 * Pauses the leader, and waits until another node accepts a change. A pause closes no connection, so the other nodes have
 * to wait for their timeouts. If the leader is unknown, each node is paused in turn. If the election waits for the paused
 * node, the leader is killed instead. Returns `undefined` without a failover.
 */
export async function measureFailover(options: FailoverOptions): Promise<Failover | undefined> {
  const { ruledOut = [], system } = options
  const { crash, pause } = system.controls
  if (pause === undefined) return undefined
  const pausing: Outage = { state: 'paused', begin: (node) => pause.pause(node), end: (node) => pause.resume(node) }
  const killing: Outage | undefined = crash && {
    state: 'down',
    begin: (node) => crash.kill(node),
    end(node) {
      crash.restart(node)
      return untilRecovered(system)
    },
  }
  const fallback = ruledOut.includes('kill') ? undefined : killing
  return ruledOut.includes('pause')
    ? fallback && measureWith(options, fallback)
    : measureWith(options, pausing, fallback)
}

/** `fallback` takes the place of `outage` if it brings about the failover that `outage` has not. */
async function measureWith(options: FailoverOptions, outage: Outage, fallback?: Outage): Promise<Failover | undefined> {
  const { limitMs, system } = options
  const serving = servingNodesOf(system)
  const limit = `${Math.round(limitMs / 1000)} s`
  const timesMs: number[] = []
  let hasOneWriter = false
  for (let round = 0, rounds = tries; round < rounds; round++) {
    if (!(await isServed(options, serving))) {
      say(false, `the failover time is unknown, because no node accepted a change for ${limit}, without any fault`)
      return undefined
    }
    const accepted = await Promise.all(serving.map((node) => accepts(options, node)))
    const writers = serving.filter((_node, at) => accepted[at])
    hasOneWriter ||= writers.length === 1
    const leader = writers.length === 1 ? writers[0] : system.leader?.(round)
    if (leader === undefined) rounds = system.nodes.length
    const node = leader ?? system.nodes[round % system.nodes.length] ?? ''
    const others = serving.filter((each) => each !== node)
    if (others.length === 0) return undefined
    const startMs = performance.now()
    outage.begin(node)
    if (await isServed(options, others)) {
      timesMs.push(performance.now() - startMs)
      await outage.end(node)
      continue
    }
    fallback?.begin(node)
    const helps = fallback && (await isServed({ ...options, limitMs: limitMs / 2 }, others))
    await (fallback ?? outage).end(node)
    const what = `while ${node} was ${outage.state} for ${limit}, no other node accepted a change`
    if (helps) {
      say(false, `${what}. One did once ${node} was killed. Elections may wait for every node, without a timeout`)
      return measureWith(options, fallback)
    }
    const advice = `If a failover takes longer, write \`defaults: { faultLengthMs: ${2 * Math.round(limitMs / 1000) * 1000} }\` and check again`
    say(false, `no failover: ${what}. ${advice}`)
    return undefined
  }
  const ms = Math.max(...timesMs)
  say(true, `a failover took up to ${(ms / 1000).toFixed(1)} s, in ${timesMs.length} tries`)
  return { ms, hasOneWriter }
}

/** Repeats the change at each node, until one accepts it or the time is up. */
async function isServed(options: FailoverOptions, nodes: readonly NodeId[]): Promise<boolean> {
  const endMs = performance.now() + options.limitMs
  let isOver = false
  const tryAt = async (node: NodeId): Promise<boolean> => {
    for (; !isOver && performance.now() < endMs; await sleep(retryMs)) if (await accepts(options, node)) return true
    return false
  }
  const result = await Promise.race(nodes.map(tryAt))
  isOver = true
  return result
}

async function accepts({ change, system, timeoutMs }: FailoverOptions, node: NodeId): Promise<boolean> {
  const connection = system.connect(node)
  const reply = await new Promise<Reply>((resolve) => connection.call(change, timeoutMs, resolve))
  connection.close()
  return reply.type === 'ok'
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
export function recommend(pace: Pace): Partial<PlanOptions> {
  const fields = Object.entries(pace).map(([name, value]) => `${name}: ${value}`)
  if (fields.length > 0) {
    const problem = pace.faultLengthMs
      ? 'faults would end before a failover'
      : 'faults would begin before a restart ends'
    say(false, `${problem}. Add these settings to the definition:\n  defaults: { ${fields.join(', ')} }`)
  }
  const { timeLimitS, ...others } = pace
  return { ...others, ...(timeLimitS !== undefined && { durationMs: timeLimitS * 1000 }) }
}
