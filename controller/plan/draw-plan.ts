/**
 * Draws the plan of a run, real or simulated. Given options take precedence over the settings of the bug or system, and those over the
 * defaults.
 */

import { seededRandom } from '../../cluster/random.ts'
import { type KnownBug, optionsToStore, readOptions } from '../../cluster/settings.ts'
import type { UnsupportedFaults } from '../../cluster/system-kind.ts'
import { bugs } from '../../cluster/systems/raft-kv.ts'
import { withUpgradeSpecs } from '../../cluster/upgrade.ts'
import { lookUp, UsageError } from '../../cluster/usage.ts'
import { type DrawFaultsOptions, drawFaults } from '../../nemesis/draw.ts'
import { nodeNames, type Plan, planVersion } from '../../nemesis/plan.ts'
import { faults, nameIn, parseFault } from '../../nemesis/registry.ts'
import { drawScenarios } from '../../nemesis/scenarios.ts'
import { optionsFor, workloadOptions } from '../../workloads/definition/options.ts'
import { drawnChanges, withUnsupportedChanges } from './changes.ts'
import { promisedIsolation } from './expected-isolation.ts'
import {
  asWorkloadUsage,
  faultsFor,
  type Inline,
  requireLinux,
  systemNamed,
  usualWorkloads,
  workloadFor,
} from './parts.ts'
import { refuseRestarts } from './restarts.ts'

/** All options but the seed have defaults. */
export interface PlanOptions {
  readonly seed: string
  /** The plan is for the simulation, which supports all faults. Default: false. */
  readonly isSimulated?: boolean
  readonly system?: string
  readonly bug?: string
  readonly nodes?: number
  readonly workload?: string
  readonly faults?: readonly string[]
  readonly clients?: number
  readonly durationMs?: number
  readonly faultLengthMs?: number
  readonly calmMs?: number
  readonly opTimeoutMs?: number
  readonly recoveryMs?: number
  /** The clients retry in sessions, which expire after this many log entries; 0 for none. Default: 0, or that of the bug. */
  readonly sessionTtl?: number
  /** The share of requests that must succeed, from 0 to 1; `total` is 1. Default: failed requests are no finding. */
  readonly availability?: number | 'total'
  readonly systemOptions?: Readonly<Record<string, unknown>>
  readonly workloadOptions?: Readonly<Record<string, unknown>>
  /** Whether the faults are scenarios, which react to the system. Default: false, and they have fixed times. */
  readonly hasScenarios?: boolean
  /** Whether the faults that are left open include those that change the cluster, such as `membership`. Default: false. */
  readonly hasChanges?: boolean
  /** Whether the seed also draws the settings that are left open: see `vary-plan.ts`. Default: false. */
  readonly isVaried?: boolean
  /** The objects behind `system`, `workload` and `faults`. Default: none, and all names are looked up. */
  readonly inline?: Inline
}

export const defaults = {
  system: 'raft-kv',
  workload: 'register',
  /** For systems that are not part of this project. The others get all faults. */
  faults: ['partition', 'kill', 'pause'],
  clients: 10,
  durationMs: 30_000,
  opTimeoutMs: 1_000,
  recoveryMs: 15_000,
} as const

/**
 * Length of the main phase for each kind of fault that is drawn. So each occurs several times: some hit nodes that
 * another fault has stopped, and have no effect.
 */
const msPerKind = 6_000

/** Upper bound on the number of clients. More clients find no further bugs, but slow the tester down. */
const maxClients = 10_000

/** Throws a `UsageError` for invalid options. Equal options give equal plans. */
export function drawPlan(options: PlanOptions): Plan {
  if (!options.isSimulated) requireLinux()
  const bug: KnownBug | undefined = options.bug === undefined ? undefined : lookUp('bug', bugs, options.bug)
  const systemName = options.system ?? defaults.system
  const system = systemNamed(systemName, options.inline)
  const reproduction = bug?.reproduction ?? system.defaults
  if (bug && !system.supportsBugs) {
    throw new UsageError({
      given: `--bug ${options.bug} with --system ${systemName}`,
      expected: 'a system that supports bugs, such as raft-kv',
      type: `--bug ${options.bug}`,
    })
  }
  const nodes = options.nodes ?? reproduction?.nodes ?? system.nodes.default
  const { min, max } = system.nodes
  if (!Number.isInteger(nodes) || nodes < min || nodes > max) {
    throw new UsageError({
      given: `--nodes ${nodes}`,
      expected: `${min === max ? min : `${min} to ${max}`} ${max === 1 ? 'node' : 'nodes'} for ${systemName}`,
      type: `--nodes ${system.nodes.default}`,
    })
  }
  const clients = options.clients ?? defaults.clients
  if (clients > maxClients) {
    throw new UsageError({
      given: `--clients ${clients}`,
      expected: `at most ${maxClients} clients`,
      type: `--clients ${defaults.clients}`,
    })
  }
  const sessionTtl = options.sessionTtl ?? bug?.sessionTtl ?? 0
  if (sessionTtl > 0 && !system.hasSessions) {
    throw new UsageError({
      given: `--sessions ${sessionTtl} with --system ${systemName}`,
      expected: 'a system with client sessions: raft-kv or raft-kv-blind',
      type: 'the command without --sessions',
    })
  }
  const usual = usualWorkloads(system)
  const workloadName = options.workload ?? reproduction?.workload ?? usual[0] ?? defaults.workload
  if (system.workloads?.includes(workloadName) === false) {
    throw new UsageError({
      given: `the workload '${workloadName}' for the system '${systemName}'`,
      expected: `one of ${system.workloads.join(', ')}`,
      type: `--workload ${system.workloads.find((name) => name.endsWith(workloadName)) ?? system.workloads[0]}`,
    })
  }
  const workload = workloadFor(system, workloadName, options.inline)
  const written = { ...reproduction?.options, ...options.systemOptions }
  const specs = options.isSimulated ? system.options : withUpgradeSpecs(system.options, written)
  const givenOptions = readOptions(specs, written, { owner: `system '${systemName}'`, flag: '--set' })
  const promised =
    options.workloadOptions?.isolation === undefined
      ? promisedIsolation(system, { name: systemName, nodes, options: givenOptions }, workload)
      : {}
  const preset = reproduction?.workloadOptions ?? {}
  // Defaults with an option that only the system's default workload has were chosen for that workload.
  const isForOther =
    !bug &&
    workloadName !== (reproduction?.workload ?? usual[0]) &&
    Object.keys(preset).some((name) => !Object.hasOwn(workload.options, name))
  const workloadGiven = {
    ...system.workloadDefaults?.[workloadName],
    ...(isForOther ? {} : preset),
    ...options.workloadOptions,
    ...promised,
  }
  const faultNaming = {
    known: faultsFor(system, options.inline),
    names: nodeNames({ ...system, nodes, options: givenOptions }),
  }
  const changing = { kind: system, nodes, known: faultNaming.known }
  const unsupported = withUnsupportedChanges(
    options.isSimulated ? {} : system.withoutFaults?.(givenOptions, nodes),
    changing,
  )
  const chosenFaults =
    options.faults ?? reproduction?.faults ?? workload.faults ?? (system.simulatedLinks ? undefined : defaults.faults)
  const setting = {
    ...faultNaming,
    kind: system,
    system: { nodes, options: givenOptions },
    isSimulated: options.isSimulated,
  }
  const added = options.hasChanges && !options.faults ? drawnChanges(changing) : []
  const usualFaults = chosenFaults ?? Object.keys(faults)
  const wantedFaults = [...usualFaults, ...added.filter((name) => !usualFaults.includes(name))]
  for (const name of wantedFaults) parseFault(name, faultNaming)
  refuseRestarts(wantedFaults, setting)
  if (options.faults) refuseUnsupported(options.faults, unsupported)
  const supportedFaults = wantedFaults.filter((name) => whyUnsupported(name, unsupported) === undefined)
  const durationMs =
    options.durationMs ?? (reproduction?.timeLimitS ? reproduction.timeLimitS * 1000 : defaults.durationMs)
  const breaking = supportedFaults.filter((name) => !added.includes(name))
  const faultNames = chosenFaults ? supportedFaults : [...someFaults(breaking, options.seed, durationMs), ...added]
  const availability = options.availability === 'total' ? 1 : options.availability
  const only = options.faults ? undefined : bug?.scenarios
  const drawn = {
    ...faultNaming,
    faults: faultNames,
    random: seededRandom(options.seed).fork('nemesis'),
    durationMs,
    faultLengthMs: options.faultLengthMs ?? reproduction?.faultLengthMs,
    calmMs: options.calmMs ?? reproduction?.calmMs,
    nodes,
    reportsLeaders: system.reportsLeaders,
    without: Object.keys(unsupported),
  }
  return {
    plan: planVersion,
    seed: options.seed,
    system: {
      name: systemName,
      nodes,
      ...(system.names && { names: system.names }),
      options: options.isSimulated ? givenOptions : optionsToStore(specs, written, givenOptions),
      ...(options.bug === undefined ? {} : { bug: options.bug }),
    },
    workload: {
      name: workloadName,
      options: asWorkloadUsage(workloadName, () =>
        workloadOptions(
          workload,
          optionsFor(workload, { operations: system.operations, others: usual }, workloadGiven),
        ),
      ),
      ...(workload.source !== undefined && { isOwn: true }),
    },
    clients,
    durationMs,
    opTimeoutMs: options.opTimeoutMs ?? reproduction?.opTimeoutMs ?? defaults.opTimeoutMs,
    ...(sessionTtl > 0 && { sessionTtl }),
    ...(availability !== undefined && { availability }),
    recoveryMs: options.recoveryMs ?? reproduction?.recoveryMs ?? defaults.recoveryMs,
    ...((options.hasScenarios || only) && faultNames.length > 0
      ? { faults: [], scenarios: drawScenarios({ ...drawn, faults: supportedFaults, only, slowShare: 0.3 }) }
      : { faults: plannedFaults(drawn) }),
    ...leftOutOf(wantedFaults, unsupported),
    ...inlineOf(options.inline),
  }
}

/** The field of a plan that names the parts which were objects. */
export function inlineOf(objects: Inline = {}): Pick<Plan, 'inline'> {
  const inline = (['system', 'workload', 'faults'] as const).filter((part) => objects[part] !== undefined)
  return inline.length === 0 ? {} : { inline }
}

/** The field of a plan that names the wanted faults which the system does not support. */
export function leftOutOf(wanted: readonly string[], unsupported: UnsupportedFaults): Pick<Plan, 'leftOut'> {
  const leftOut = wanted.flatMap((name) => {
    const reason = whyUnsupported(name, unsupported)
    return reason === undefined ? [] : [[name, reason]]
  })
  return leftOut.length === 0 ? {} : { leftOut: Object.fromEntries(leftOut) }
}

/** `fault` is `NAME`, `NAME:TARGET` or `NAME:TARGET:PLACE`. */
export function whyUnsupported(fault: string, unsupported: UnsupportedFaults): string | undefined {
  return unsupported[fault.split(':', 2).join(':')] ?? unsupported[nameIn(fault)]
}

/** Throws a `UsageError` for a fault that the system does not support. */
export function refuseUnsupported(faults: readonly string[], unsupported: UnsupportedFaults): void {
  for (const fault of faults) {
    const reason = whyUnsupported(fault, unsupported)
    if (reason === undefined) continue
    const isSupported = (each: string) => whyUnsupported(each, unsupported) === undefined
    const supported = faults.some(isSupported) ? faults.filter(isSupported) : defaults.faults.filter(isSupported)
    throw new UsageError({
      given: `the fault ${fault}, which this system does not support: ${reason}`,
      expected: 'faults that the system supports',
      type: `--faults ${supported.join(',') || 'none'}`,
    })
  }
}

/** Draws a part of the faults, which depends on the seed, unless the main phase has room for all. */
function someFaults(names: readonly string[], seed: string, durationMs: number): readonly string[] {
  const room = Math.max(2, Math.floor(durationMs / msPerKind))
  return names.length <= room ? names : seededRandom(seed).fork('faults').shuffle(names).slice(0, room)
}

/** Draws the faults. Throws a `UsageError` if the main phase is too short for one of them, which would then not occur. */
function plannedFaults(options: DrawFaultsOptions): Plan['faults'] {
  const { calmMs = 0, durationMs, faultLengthMs = 2000, faults: names } = options
  const planned = drawFaults(options)
  const missing = names.filter((name) => !planned.some(({ fault }) => fault === name.split(':', 1)[0]))
  if (missing.length === 0) return planned
  const neededS = Math.ceil(3 + (names.length * (faultLengthMs + calmMs)) / 1000)
  throw new UsageError({
    given: `a main phase of ${durationMs / 1000} s, which is too short for ${missing.join(', ')}`,
    expected: `about ${neededS} s or more for ${names.length} faults`,
    type: `--time ${neededS}, or --faults none`,
  })
}
