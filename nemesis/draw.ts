/** Draws faults at fixed times. Each chosen fault occurs; some overlap, and some wait for an event. */

import type { Random } from '../cluster/base/random.ts'
import { drawTarget } from '../cluster/interfaces/fault.ts'
import type { PlannedFault, Trigger } from './plan/plan.ts'
import { type FaultNames, isMembership, parseFault } from './registry.ts'

export interface DrawFaultsOptions extends FaultNames {
  /** The chosen faults, as `NAME` or `NAME:TARGET`. Throws a `UsageError` for an unknown one. */
  readonly faults: readonly string[]
  readonly random: Random
  /** Targets that are never drawn, as `NAME:TARGET`. Default: none. */
  readonly without?: readonly string[]
  /** Length of the main phase. */
  readonly durationMs: number
  /** Number of nodes. */
  readonly nodes: number
  /** Whether faults may wait for an election. Default: true. */
  readonly reportsLeaders?: boolean | undefined
  /** A higher value draws more faults, and more of them overlap. Default: 1. */
  readonly intensity?: number
  /** Factor for the duration of each fault. Default: 1. */
  readonly lengthScale?: number
  /** Duration of every fault. Default: drawn. */
  readonly faultLengthMs?: number | undefined
  /** Time without faults after each one, for systems that need longer to recover. Default: drawn; some faults overlap. */
  readonly calmMs?: number | undefined
}

/** Time before the first fault, in which the system and its clients start to work. */
const quietStartMs = 1500
/** Time without faults at the end, in which clients can notice the damage that faults have left. */
const quietEndMs = 1000
/** A fault that waits for an event is planned such that it ends in time even if the event comes this late. */
const triggerSlackMs = 1500
/** Shorter faults are left out. */
const shortestMs = 200
/** Upper bound on the number of slots, for very long main phases. */
const maxFaults = 10_000
/** Probability that a change of members, except for the first, goes to an isolated leader. */
const isolatedShare = 0.4

/**
 * Divides the main phase into slots, each with one fault. Each slot has its own random stream, so only its time depends
 * on earlier slots. Targets contain their random numbers, so a fault can be removed from a plan without changing others.
 */
export function drawFaults(options: DrawFaultsOptions): PlannedFault[] {
  const { random, durationMs, faultLengthMs, lengthScale = 1 } = options
  const first = random.fork('order').shuffle([...new Set(options.faults)])
  const endMs = durationMs - quietEndMs
  const lengths = {
    ...lengthsFor((endMs - quietStartMs) / first.length, lengthScale),
    ...(faultLengthMs === undefined ? {} : { minMs: faultLengthMs, maxMs: faultLengthMs }),
  }
  const planned: PlannedFault[] = []
  let previous: Slot | undefined
  /** The choices that may still occur. */
  let open = first
  for (let at = 0; at < maxFaults && open.length > 0; at++) {
    const stream = random.fork(`fault/${at}`)
    const others = open.filter((name) => name !== previous?.choice)
    const choice = first[at] ?? stream.fork('fault').pick(others.length > 0 && stream.chance(0.7) ? others : open)
    const isRepeat = at >= first.length
    const slot = drawSlot(stream, { choice, isRepeat, previous, lengths, endMs }, options)
    if (slot === undefined) break
    const { name, fault, fixed } = parseFault(choice, options)
    // The first fault of each name must have an effect.
    const avoided = [
      ...(options.without ?? []),
      ...(isRepeat ? [] : (fault.rarePicks ?? []).map((pick) => `${name}:${pick}`)),
    ]
    // A target that the user has named replaces the drawn one, so nothing needs to be avoided.
    const picks = Object.entries(fault.picks).filter(([pick]) => fixed.pick ?? !avoided.includes(`${name}:${pick}`))
    const target = { ...drawTarget({ ...fault, picks: Object.fromEntries(picks) }, stream.fork('target')), ...fixed }
    const single = { id: `f${at + 1}`, fault: name, target, begin: slot.begin, forMs: slot.forMs }
    const mayIsolate = isRepeat && isMembership(choice, options) && first.includes('partition')
    planned.push(...(mayIsolate ? perhapsIsolated(single, stream.fork('isolation')) : [single]))
    if (fault.isOnce) open = open.filter((other) => other !== choice)
    previous = slot
  }
  return planned
}

/** The time of one fault. */
interface Slot {
  readonly choice: string
  readonly begin: Trigger
  /** When it begins, unless it waits for an event. */
  readonly beginMs: number
  readonly forMs: number
  /** When it and all earlier faults have probably ended. */
  readonly busyUntilMs: number
}

interface SlotOptions {
  readonly choice: string
  /** A fault of this name has a slot already. */
  readonly isRepeat: boolean
  readonly previous: Slot | undefined
  readonly lengths: Lengths
  readonly endMs: number
}

/** Returns `undefined` if the main phase has no room left. */
function drawSlot(
  random: Random,
  { choice, isRepeat, previous, lengths, endMs }: SlotOptions,
  { calmMs, intensity = 1, nodes, reportsLeaders = true }: DrawFaultsOptions,
): Slot | undefined {
  const gapMs = calmMs ?? Math.round(random.between(lengths.minGapMs, lengths.maxGapMs) / intensity)
  const overlaps = calmMs === undefined && choice !== previous?.choice && random.chance(Math.min(0.9, 0.3 * intensity))
  let beginMs = quietStartMs
  if (previous && overlaps) beginMs = previous.beginMs + Math.round(previous.forMs * (0.2 + 0.6 * random.fraction()))
  else if (previous) beginMs = previous.busyUntilMs + gapMs
  if (beginMs + shortestMs > endMs) return undefined
  const forMs = Math.min(random.between(lengths.minMs, lengths.maxMs), endMs - beginMs)
  const afterMs = random.between(0, 300)
  // The first fault of each name begins at a fixed time, because an event may never come.
  const mayWait = isRepeat && calmMs === undefined && reportsLeaders && nodes > 1
  const waits = mayWait && beginMs + triggerSlackMs + afterMs + forMs <= endMs && random.chance(0.3)
  return {
    choice,
    beginMs,
    forMs,
    begin: waits ? { on: 'leader-elected', notBeforeMs: previous?.beginMs ?? 0, afterMs } : { atMs: beginMs },
    busyUntilMs: Math.max(previous?.busyUntilMs ?? 0, beginMs + forMs + (waits ? afterMs : 0)),
  }
}

/** Some changes of members reach a leader that has just been isolated. An overlap by chance comes too late for that. */
function perhapsIsolated(change: PlannedFault, random: Random): PlannedFault[] {
  const { begin, forMs, id } = change
  if (!('atMs' in begin) || !random.chance(isolatedShare)) return [change]
  const composite = 'isolated-change'
  const target = { pick: 'isolate-leader', draw: change.target.draw }
  return [
    { id: `${id}.1`, composite, fault: 'partition', target, begin, forMs },
    { ...change, id: `${id}.2`, composite, begin: { atMs: begin.atMs + random.between(10, 120) } },
  ]
}

type Lengths = Readonly<Record<'minMs' | 'maxMs' | 'minGapMs' | 'maxGapMs', number>>

/**
 * Returns the duration of faults (1 to 4 s) and of the gaps between them (0.3 to 1.5 s). Both are shorter if the main
 * phase would otherwise have no room for one fault of each name.
 */
function lengthsFor(shareMs: number, scale: number): Lengths {
  const longestMs = Math.round(4000 * scale)
  const maxMs = Math.max(shortestMs, Math.min(longestMs, Math.floor(shareMs * 0.65)))
  const maxGapMs = Math.max(0, Math.min(1500, Math.floor(shareMs) - maxMs))
  return { minMs: Math.min(Math.round(1000 * scale), maxMs), maxMs, minGapMs: Math.min(300, maxGapMs), maxGapMs }
}
