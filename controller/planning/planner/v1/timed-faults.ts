/** Version 1 of faults at fixed times. Each chosen fault occurs; some overlap, and some wait for an event. */

import type { Random } from '../../../../cluster/base/random.ts'
import { drawTarget } from '../../../../cluster/interfaces/fault.ts'
import type { Target } from '../../../../cluster/interfaces/fault-target.ts'
import type { DrawFaultsOptions as CurrentOptions } from '../../../../nemesis/draw.ts'
import type { PlannedFault, Trigger } from '../../../../nemesis/plan/plan.ts'
import { isMembership, parseFault } from '../../../../nemesis/registry.ts'
import { compositesOf, type Part } from './composites.ts'

export interface DrawFaultsOptions extends CurrentOptions {
  /**
   * Also draw composites of the chosen faults, if there are at least three nodes. A chosen fault may then occur only as
   * a part of a composite, or not at all. Default: false.
   */
  readonly composites?: boolean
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
/** Probability that a slot holds a composite, if composites are drawn at all. */
const compositeShare = 0.35
/** Probability that a change of members, except for the first, goes to an isolated leader. */
const isolatedShare = 0.4

/**
 * Divides the main phase into slots, each with one fault or one composite. Each slot has its own random stream, so only
 * its time depends on earlier slots. Targets contain their random numbers, so a fault can be removed from a plan
 * without changing the others.
 */
export function drawFaults(options: DrawFaultsOptions): PlannedFault[] {
  const { random, durationMs, nodes, reportsLeaders = true } = options
  const { calmMs, faultLengthMs, intensity = 1, lengthScale = 1, without = [] } = options
  const names = [...new Set(options.faults)]
  const named = names.map((name) => parseFault(name, options))
  // Composites choose their own targets, so they cannot use a fault for which the user chose a target.
  const free = new Set(named.filter(({ fixed }) => Object.keys(fixed).length === 0).map(({ name }) => name))
  const usableComposites = options.composites && nodes >= 3 ? compositesOf(free) : []
  const endMs = durationMs - quietEndMs
  if (names.length === 0 || endMs - quietStartMs < shortestMs) return []
  const lengths = {
    ...lengthsFor((endMs - quietStartMs) / names.length, lengthScale),
    ...(faultLengthMs === undefined ? {} : { minMs: faultLengthMs, maxMs: faultLengthMs }),
  }
  const first = random.fork('order').shuffle(names)

  const planned: PlannedFault[] = []
  let previous = { fault: '', beginMs: 0, forMs: 0 }
  let busyUntilMs = quietStartMs
  let singles = 0
  /** The choices that may still occur. */
  let open = names
  for (let slot = 0; slot < maxFaults && open.length > 0; slot++) {
    const id = `f${slot + 1}`
    const stream = random.fork(`fault/${slot}`)
    const others = open.filter((name) => name !== previous.fault)
    const fault = first[singles] ?? stream.fork('fault').pick(others.length > 0 && stream.chance(0.7) ? others : open)
    const drawnMs = stream.between(lengths.minMs, lengths.maxMs)
    const gapMs = calmMs ?? Math.round(stream.between(lengths.minGapMs, lengths.maxGapMs) / intensity)
    const overlap = 0.2 + 0.6 * stream.fraction()
    const overlaps =
      slot > 0 && stream.chance(Math.min(0.9, 0.3 * intensity)) && fault !== previous.fault && calmMs === undefined
    const beginMs = overlaps
      ? previous.beginMs + Math.round(previous.forMs * overlap)
      : busyUntilMs + (slot === 0 ? 0 : gapMs)
    if (beginMs + shortestMs > endMs) break

    const compositeStream = stream.fork('composite')
    if (usableComposites.length > 0 && compositeStream.chance(compositeShare)) {
      const [name, composite] = compositeStream.pick(usableComposites)
      const parts = clipped(composite.plan(compositeStream, beginMs), endMs)
      for (const [at, part] of parts.entries()) planned.push({ id: `${id}.${at + 1}`, composite: name, ...part })
      const untilMs = Math.max(beginMs + shortestMs, ...parts.map(likelyEndMs))
      previous = { fault: name, beginMs, forMs: untilMs - beginMs }
      busyUntilMs = Math.max(busyUntilMs, untilMs)
      continue
    }

    const forMs = Math.min(drawnMs, endMs - beginMs)
    const afterMs = stream.between(0, 300)
    const latestEndMs = beginMs + triggerSlackMs + afterMs + forMs
    // The first fault of each name begins at a fixed time, because an event may never come.
    const waitsForEvent =
      calmMs === undefined &&
      reportsLeaders &&
      nodes > 1 &&
      singles >= first.length &&
      stream.chance(0.3) &&
      latestEndMs <= endMs
    const begin: Trigger = waitsForEvent
      ? { on: 'leader-elected', notBeforeMs: previous.beginMs, afterMs }
      : { atMs: beginMs }
    const choice = parseFault(fault, options)
    const targets = stream.fork('target')
    const { rarePicks = [] } = choice.fault
    const isUnwanted = ({ pick }: Target): boolean =>
      without.includes(`${choice.name}:${pick}`) || (singles < first.length && rarePicks.includes(pick))
    let drawn = drawTarget(choice.fault, targets)
    while (choice.fixed.pick === undefined && isUnwanted(drawn)) drawn = drawTarget(choice.fault, targets)
    const target = { ...drawn, ...choice.fixed }
    const single = { id, fault: choice.name, target, begin, forMs }
    const mayIsolate = singles >= first.length && isMembership(fault, options) && free.has('partition')
    planned.push(...(mayIsolate ? perhapsIsolated(single, stream.fork('isolation')) : [single]))
    singles++
    if (choice.fault.isOnce) open = open.filter((name) => name !== fault)
    previous = { fault, beginMs, forMs }
    busyUntilMs = Math.max(busyUntilMs, waitsForEvent ? latestEndMs - triggerSlackMs : beginMs + forMs)
  }
  return planned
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

/**
 * Returns the duration of faults (1 to 4 s) and of the gaps between them (0.3 to 1.5 s). Both are shorter if the main
 * phase would otherwise have no room for one fault of each name.
 */
function lengthsFor(
  shareMs: number,
  scale: number,
): { minMs: number; maxMs: number; minGapMs: number; maxGapMs: number } {
  const longestMs = Math.round(4000 * scale)
  const maxMs = Math.max(shortestMs, Math.min(longestMs, Math.floor(shareMs * 0.65)))
  const maxGapMs = Math.max(0, Math.min(1500, Math.floor(shareMs) - maxMs))
  return { minMs: Math.min(Math.round(1000 * scale), maxMs), maxMs, minGapMs: Math.min(300, maxGapMs), maxGapMs }
}

/**
 * Shortens or leaves out parts of a composite that would not end in time. A part that waits for an event is left out if
 * it would not end in time after a late event.
 */
function clipped(parts: readonly Part[], endMs: number): Part[] {
  return parts.flatMap((part) => {
    const { begin, forMs } = part
    if ('on' in begin) return likelyEndMs(part) + triggerSlackMs <= endMs ? [part] : []
    return begin.atMs < endMs ? [{ ...part, forMs: Math.min(forMs, endMs - begin.atMs) }] : []
  })
}

function likelyEndMs({ begin, forMs }: Part): number {
  return forMs + ('on' in begin ? begin.notBeforeMs + begin.afterMs : begin.atMs)
}
