/** Version 1 of the random settings and faults of a varied plan. Each decision has its own random stream. */

import { type Picker, type Random, seededRandom, stratifiedPicker } from '../../../../cluster/base/random.ts'
import type { Plan, PlannedFault } from '../../../../nemesis/plan/plan.ts'
import { type FaultNames, isExtra, isMembership, nameIn } from '../../../../nemesis/registry.ts'
import { drawBackgroundWeather } from '../draw/faults.ts'
import { drawScenarios } from '../draw/scenario-list.ts'
import { scenarioNames } from './faults.ts'
import { drawFaults } from './timed-faults.ts'

type Scalars = Readonly<Record<string, unknown>>

/** The values from which the settings of a run are drawn. A setting that is given has only one. */
export interface Ranges {
  readonly nodes: readonly number[]
  readonly workloads: readonly string[]
  readonly durationsMs: readonly number[]
  readonly clients: readonly number[]
  readonly opTimeoutsMs: readonly number[]
  systemOptions(pick: Picker): Scalars
  workloadOptions(workload: string): Readonly<Record<string, readonly unknown[]>>
}

export interface Settings {
  readonly nodes: number
  readonly workload: string
  readonly durationMs: number
  readonly clients: number
  readonly opTimeoutMs: number
  readonly systemOptions: Scalars
  readonly workloadOptions: Scalars
}

export function independentPicker(random: Random): Picker {
  return (label, values) => random.fork(label).pick(values)
}

export function pickerOf(seed: string): Picker {
  return stratifiedPicker(/^\d+$/.test(seed) ? Number(seed) : seededRandom(seed).uint32())
}

export function drawSettings(pick: Picker, ranges: Ranges): Settings {
  const workload = pick('workload', ranges.workloads)
  return {
    nodes: pick('nodes', ranges.nodes),
    workload,
    durationMs: pick('duration', ranges.durationsMs),
    clients: pick('clients', ranges.clients),
    opTimeoutMs: pick('op time-out', ranges.opTimeoutsMs),
    systemOptions: ranges.systemOptions(pick),
    workloadOptions: drawEach(pick, 'workload', ranges.workloadOptions(workload)),
  }
}

/** Draws one value for each name. */
export function drawEach(pick: Picker, label: string, values: Readonly<Record<string, readonly unknown[]>>): Scalars {
  return Object.fromEntries(Object.entries(values).map(([name, all]) => [name, pick(`${label} ${name}`, all)]))
}

export interface FaultRanges extends FaultNames {
  /** The faults that may be used, as `NAME` or `NAME:TARGET`. */
  readonly faults: readonly string[]
  /** Targets that are never drawn, as `NAME:TARGET`. */
  readonly without: readonly string[]
  /** Whether most runs have scenarios. The others have faults at fixed times, and acknowledge more writes. */
  readonly hasScenarios: boolean
  readonly pick: Picker
  readonly faultLengthMs?: number | undefined
  readonly calmMs?: number | undefined
  readonly reportsLeaders?: boolean | undefined
}

/** Draws the faults for a plan that has none. A correct system survives them, as all are healed at the end. */
export function drawNemesis(
  random: Random,
  { durationMs, system }: Plan,
  { hasScenarios, pick, ...ranges }: FaultRanges,
): Pick<Plan, 'faults' | 'scenarios'> {
  const { nodes, options } = system
  const common = { ...ranges, durationMs, nodes }
  if (hasScenarios && ranges.faults.length > 0 && pick('kind', [true, true, true, true, true, false])) {
    // Slow links and traced disks each cost much of the throughput, so each is left out of half of the runs.
    const faults = ranges.faults.filter(
      (name) => takesOut(name) || isExtra(name) || pick(isWeather(name) ? 'links' : 'machines', [true, false]),
    )
    const drawn = {
      ...common,
      faults: faults.length > 0 ? faults : ranges.faults,
      deck: scenarioNames,
      version: 1,
      slowShare: 0.6,
    }
    return { faults: [], scenarios: drawScenarios({ ...drawn, random: random.fork('scenarios') }) }
  }
  const drawnMix = drawFaultMix(random, ranges.faults)
  // The planner has already decided which runs change their members, so the subset keeps that fault.
  const mix = {
    ...drawnMix,
    faults: [...new Set([...drawnMix.faults, ...ranges.faults.filter((name) => isMembership(name, ranges))])],
  }
  const composites = mix.composites && !hasScenarios
  // Without a majority that serves meanwhile, dense faults would keep real nodes down for the whole run.
  const intensity = hasScenarios && nodes < 3 ? Math.min(mix.intensity, 0.3) : mix.intensity
  const schedule = drawFaults({ ...common, ...mix, composites, intensity, random: random.fork('schedule') })
  const background = mix.faults.includes('weather') ? drawBackgroundWeather(random.fork('climate'), durationMs) : []
  return { faults: [...background, ...(options.snapshotEvery === 0 ? schedule.map(withoutSnapshots) : schedule)] }
}

/** Draws the faults of a run, and how many there are. */
export function drawFaultMix(random: Random, possible: readonly string[]) {
  const chosen = possible.filter((name) => isChosen(random, name))
  // If the random subset is empty, one fault is used after all.
  const spare = chosen.length === 0 && possible.length > 0 ? [random.fork('one fault').pick(possible)] : []
  return {
    faults: [...chosen, ...spare],
    intensity: random.fork('intensity').pick([0.3, 0.6, 1, 1.5, 2.5, 4]),
    lengthScale: random.fork('length').pick([0.25, 0.5, 1, 1, 1.5]),
    composites: random.fork('composites').chance(0.5),
  }
}

function isChosen(random: Random, fault: string): boolean {
  return random.fork(`fault ${fault}`).chance(0.5)
}

function isWeather(choice: string): boolean {
  return nameIn(choice) === 'weather'
}

function takesOut(choice: string): boolean {
  return ['partition', 'kill', 'pause'].includes(nameIn(choice))
}

/** Whether a fault needs links between nodes or messages between them; a single node has neither. */
export function needsPeers(choice: string): boolean {
  const name = nameIn(choice)
  return name === 'partition' || name === 'weather' || name === 'crash-point'
}

/** For nodes that take no snapshots: replaces the crash points of snapshots with those of syncs. */
function withoutSnapshots(planned: PlannedFault): PlannedFault {
  const { fault, target } = planned
  if (fault !== 'crash-point') return planned
  return { ...planned, target: { ...target, pick: target.pick.replace('snapshot', 'sync') } }
}
