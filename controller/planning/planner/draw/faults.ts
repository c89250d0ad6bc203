/**
 * Draws what the nemesis does in a run: which of the usable faults, as scenarios or at fixed times. A campaign gives each
 * run a random subset, because many bugs show only while some other fault is absent (Groce et al., Swarm Testing, ISSTA
 * 2012). A correct system survives every subset, as all faults are healed at the end.
 */

import type { Picker, Random } from '../../../../cluster/base/random.ts'
import { setting, UsageError } from '../../../../cluster/base/usage.ts'
import { drawTarget } from '../../../../cluster/interfaces/fault.ts'
import { reportsLeaders } from '../../../../cluster/interfaces/system-kind.ts'
import { type DrawFaultsOptions, drawFaults } from '../../../../nemesis/draw.ts'
import { weather } from '../../../../nemesis/faults/link-faults.ts'
import { nodeNames, type Plan, type PlannedFault, withPlanning } from '../../../../nemesis/plan/plan.ts'
import { isExtra, isMembership, nameIn, parseFault } from '../../../../nemesis/registry.ts'
import { scenarioNamed } from '../../../../nemesis/scenarios/scenarios.ts'
import { allows } from '../../../../nemesis/scenarios/script.ts'
import { workloadFor } from '../../inputs/parts.ts'
import { leftOutOf, refuseUnsupported, supportOf, unsupportedTargets, type WhyNot } from '../../inputs/subject.ts'
import { addedChanges, choiceFor, isFault, refuseSmallCluster, wantedFaults } from '../ranges/needs.ts'
import type { Ranges, WantedFaults } from '../ranges/ranges.ts'
import { type DrawScenariosOptions, drawScenarios } from './scenario-list.ts'
import { type Draw, rarely } from './settings.ts'

/** The faults that a run could have, and what its cluster supports. */
interface FaultMenu {
  readonly wanted: ReturnType<typeof wantedFaults>
  readonly whyNot: WhyNot
}

interface NemesisOptions extends Omit<DrawScenariosOptions, 'slowShare'>, Pick<DrawFaultsOptions, 'reportsLeaders'> {
  readonly subset: WantedFaults['subset']
  /** Faults that change the cluster. With `fitting`, they are used in addition to the faults that fit. */
  readonly added: readonly string[]
  /** Faults that every subset keeps. */
  readonly needed: readonly string[]
  /** Faults that every subset keeps, and that overlap the steps of scenarios. */
  readonly overlapping: readonly string[]
  readonly pick: Picker
}

const requestFaults = ['weather:reordering', 'weather:duplicating']

/**
 * Length of the main phase for each kind of fault, if only some fit. Each kind then occurs several times, as some faults
 * hit nodes that another one has stopped, and have no effect.
 */
const msPerKind = 6_000

/** Adds the faults to a plan. Throws a `UsageError` if the run cannot have a fault that it must have. */
export function drawNemesis(ranges: Ranges, { hasChanges, pick, random }: Draw, plan: Plan): Plan {
  const { given, subject } = ranges
  const menu = checkedMenu(ranges, plan)
  const { wanted, whyNot } = menu
  const chosen = chooseFaults(ranges, menu, pick)
  const added = hasChanges ? addedChanges(ranges, wanted, whyNot) : []
  const options: NemesisOptions = {
    ...chosen,
    added,
    needed: [...wanted.needed, ...(wanted.kept ?? [])],
    subset: wanted.subset,
    requestFaults: requestFaultsOf(ranges, menu),
    without: unsupportedTargets(subject, [...chosen.faults, ...added], whyNot),
    known: subject.known,
    names: nodeNames(plan.system),
    nodes: plan.system.nodes,
    durationMs: plan.durationMs,
    only: ranges.onlyScenarios,
    own: ranges.subject.kind.scenarios,
    deck: ranges.deck,
    order: ranges.order,
    opener: ranges.opener,
    isDrill: ranges.isDrill,
    playsOnce: ranges.playsOnce,
    healthyWrites: ranges.healthyWrites,
    faultLengthMs: ranges.faultLengthMs,
    calmMs: ranges.calmMs,
    reportsLeaders: reportsLeaders(subject.kind),
    random,
    pick,
  }
  const draw = pick('scenarios', ranges.scenarios) ? drawAsScenarios : drawAtFixedTimes
  const nemesis = chosen.faults.length + added.length === 0 ? { faults: [] } : draw(options)
  // The sweep kills nodes.
  const maySweep = ranges.search !== undefined || supported(wanted.names, whyNot).includes('kill')
  const planning = {
    ...(given.faults === undefined && wanted.subset !== 'all' && { hasDrawnFaults: true }),
    ...leftOutOf(wanted.names, whyNot),
  }
  return {
    ...withPlanning(plan, planning),
    ...nemesis,
    ...(maySweep && pick('sweep', ranges.sweeps) && { sweep: true }),
  }
}

/** Throws a `UsageError` for an unknown fault, or for one that the run must have and the cluster does not support. */
function checkedMenu(ranges: Ranges, { system, workload }: Plan): FaultMenu {
  const { given, subject } = ranges
  const { kind, known } = subject
  const whyNot = supportOf(subject, system)
  const wanted = wantedFaults(ranges, workloadFor(kind, workload.name, subject.inline))
  for (const fault of [...wanted.names, ...wanted.needed]) parseFault(fault, { known, names: nodeNames(system) })
  // A run may leave out some faults of the definition's list, but not all, and none that the user has named.
  const isListed = wanted.subset === 'random' && !subject.bug && kind.vary?.faults !== undefined
  const needsAll = given.faults !== undefined || (isListed && supported(wanted.names, whyNot).length === 0)
  refuseUnsupported(needsAll ? wanted.names : wanted.needed, whyNot)
  refuseSmallCluster(ranges, system.nodes)
  return { wanted, whyNot }
}

/** A run has the wanted faults that are supported, now and then a rare one, and those of `--start-with`. */
function chooseFaults(
  { given, subject }: Ranges,
  { wanted, whyNot }: FaultMenu,
  pick: Picker,
): Pick<NemesisOptions, 'faults' | 'overlapping' | 'first'> {
  const { names, needed, rare = [] } = wanted
  const drawn = rarely(pick, 'rare fault', rare, 5)
  const overlapping = supported(
    rare.filter((name) => name === drawn || needed.includes(name)),
    whyNot,
  )
  const first = (given.startsWith ?? []).map((name) => (isFault(name, subject) ? choiceFor(name, names) : name))
  const faults = new Set([
    ...supported(names, whyNot),
    ...overlapping,
    ...first.filter((name) => isFault(name, subject)),
  ])
  return { faults: [...faults], overlapping, first }
}

/** Faults on whole requests are drawn only if neither the user nor the definition lists the faults. */
function requestFaultsOf({ given, subject: { kind } }: Ranges, { wanted, whyNot }: FaultMenu): string[] {
  const isOpen = wanted.subset === 'random' && (given.faults ?? kind.vary?.faults) === undefined
  return kind.hasRequestFaults && isOpen ? supported(requestFaults, whyNot) : []
}

function supported(faults: readonly string[], whyNot: WhyNot): string[] {
  return faults.filter((fault) => whyNot(fault) === undefined)
}

function drawAsScenarios(options: NemesisOptions): Pick<Plan, 'faults' | 'scenarios'> {
  const { added, durationMs, random, subset } = options
  const all = [...options.faults, ...added]
  const faults = subset === 'random' ? drawSubset({ ...options, faults: all }) : all
  const scenarios = drawScenarios({
    ...options,
    faults,
    slowShare: subset === 'random' ? 0.6 : 0.3,
    requestFaults: faults.includes('weather:slow') ? options.requestFaults : [],
    random: random.fork('scenarios'),
  })
  const needsRestart = scenarios.list.some(({ name }) => scenarioNamed(name, options.own).needsFinalRestart)
  return { faults: needsRestart ? [finalRestart(durationMs)] : [], scenarios }
}

function finalRestart(durationMs: number): PlannedFault {
  const begin = { atMs: Math.max(0, durationMs - 1) }
  return { id: 'f1', fault: 'kill', target: { pick: 'all', draw: 0 }, begin, forMs: 1 }
}

/** Slow links and traced disks each cost much of the throughput, so some runs with scenarios leave them out. */
function drawSubset(options: NemesisOptions): readonly string[] {
  const { faults, known, pick } = options
  // Races between changes of members need slow links. The scenarios for disks would take their time.
  const changesMembers = faults.some((fault) => isMembership(fault, { known }))
  const hasSlowLinks = pick('links', changesMembers ? [true, true, true, false] : [true, false])
  const hasMachineFaults = pick('machines', changesMembers ? [true, false, false, false] : [true, false])
  const kept = faults.filter(
    (fault) =>
      takesOut(fault) ||
      isExtra(fault) ||
      isKept(fault, options) ||
      (nameIn(fault) === 'weather' ? hasSlowLinks : hasMachineFaults),
  )
  return kept.length > 0 ? kept : faults
}

function isKept(fault: string, { needed, overlapping }: NemesisOptions): boolean {
  return overlapping.includes(fault) || needed.some((each) => allows([fault], each))
}

function takesOut(fault: string): boolean {
  return ['partition', 'kill', 'pause'].includes(nameIn(fault))
}

/** Throws a `UsageError` if the main phase is too short for faults that must all occur. */
function drawAtFixedTimes(options: NemesisOptions): Pick<Plan, 'faults'> {
  const { added, durationMs, random, subset } = options
  const all = [...options.faults, ...added]
  if (subset === 'random') return { faults: drawSwarm({ ...options, faults: all }) }
  const room = Math.max(2, Math.floor(durationMs / msPerKind))
  const faults = subset === 'all' ? all : [...random.fork('faults').shuffle(options.faults).slice(0, room), ...added]
  return { faults: drawEach({ ...options, faults, random: random.fork('schedule') }) }
}

/** Draws a schedule in which each of the faults occurs. */
function drawEach(options: DrawFaultsOptions): PlannedFault[] {
  const { calmMs = 0, durationMs, faultLengthMs = 2000, faults } = options
  const planned = drawFaults(options)
  const missing = faults.filter((name) => !planned.some(({ fault }) => fault === nameIn(name)))
  if (missing.length > 0)
    throw tooShortFor(missing, { durationMs, count: faults.length, eachMs: faultLengthMs + calmMs })
  return planned
}

/** The error for a main phase without room for the `missing` ones of `count` faults. */
export function tooShortFor(
  missing: readonly string[],
  { durationMs, count, eachMs }: { readonly durationMs: number; readonly count: number; readonly eachMs: number },
): UsageError {
  const neededS = Math.ceil(3 + (count * eachMs) / 1000)
  return new UsageError({
    given: `a main phase of ${durationMs / 1000} s, which is too short for ${missing.join(', ')}`,
    expected: `about ${neededS} s or more for ${count} faults`,
    type: [setting('time', neededS), ', or ', setting('faults', [])],
  })
}

/** Draws a schedule with a random subset of the faults, and with a random density. */
function drawSwarm(options: NemesisOptions): PlannedFault[] {
  const { durationMs, nodes, random } = options
  // The planner has already decided which runs change their members, so the subset keeps that fault.
  const chosen = options.faults.filter(
    (name) => isMembership(name, options) || isKept(name, options) || random.fork(`fault ${name}`).chance(0.5),
  )
  const faults = chosen.length > 0 ? chosen : [random.fork('one fault').pick(options.faults)]
  const schedule = drawFaults({
    ...options,
    faults,
    // Without a majority that serves meanwhile, dense faults would keep the nodes down for the whole run.
    intensity: nodes < 3 ? 0.3 : random.fork('intensity').pick([0.3, 0.6, 1, 1.5, 2.5, 4]),
    lengthScale: random.fork('length').pick([0.25, 0.5, 1, 1, 1.5]),
    random: random.fork('schedule'),
  })
  return [...(faults.includes('weather') ? drawBackgroundWeather(random.fork('climate'), durationMs) : []), ...schedule]
}

/** In some runs, a mild `weather` fault lasts for the whole main phase. */
export function drawBackgroundWeather(random: Random, durationMs: number): PlannedFault[] {
  if (!random.chance(0.4)) return []
  const target = {
    ...drawTarget(weather, random),
    pick: 'unsettled',
    at: 'all',
    draw: random.below(0x80000000) * 2 + 1,
  } as const
  return [{ id: 'f0', fault: 'weather', target, begin: { atMs: 0 }, forMs: durationMs }]
}
