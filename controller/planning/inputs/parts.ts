/** Resolves the names in a plan to the system, workload and faults of a run. The later stages look nothing up by name. */
import { existsSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { DefinitionError } from '../../../cluster/base/definition-error.ts'
import { obstacleToNodeSimulation, obstacleToProcesses } from '../../../cluster/base/platform.ts'
import { isObject } from '../../../cluster/base/schema.ts'
import { masked, maskInheritedSecrets } from '../../../cluster/base/secrets.ts'
import { lookUp, UsageError } from '../../../cluster/base/usage.ts'
import { collectingWarnings, warn } from '../../../cluster/base/warnings.ts'
import { realPathOf } from '../../../cluster/definitions/project/files/list-files.ts'
import type { Fault } from '../../../cluster/interfaces/fault.ts'
import { type Mode, type Refusal, SimulationRefused } from '../../../cluster/interfaces/runtime.ts'
import type { SystemKind } from '../../../cluster/interfaces/system-kind.ts'
import { runningCluster } from '../../../cluster/runtimes/already-running/cluster.ts'
import { isCluster } from '../../../cluster/runtimes/already-running/definition.ts'
import { maelstromSystem } from '../../../cluster/runtimes/maelstrom/system.ts'
import { withSimulation } from '../../../cluster/runtimes/nodejs/runtime.ts'
import { thirdPartySystem } from '../../../cluster/runtimes/third-party/system.ts'
import { systems } from '../../../cluster/systems/index.ts'
import {
  defaultExportOf,
  fieldsOfDefinition,
  isDefinitionFile,
  loadDefinition,
  withSecrets,
} from '../../../cluster/systems/load.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { faultsWith } from '../../../nemesis/registry.ts'
import { readScenario } from '../../../nemesis/scenarios/own-scenarios.ts'
import type { OwnScenarios } from '../../../nemesis/scenarios/scenarios.ts'
import type { Scenario } from '../../../nemesis/scenarios/script.ts'
import { quoted } from '../../../results/format/shell.ts'
import { readWorkload } from '../../../workloads/definition/read-workload.ts'
import type { Workload } from '../../../workloads/definition/workload.ts'
import { usualWorkloadsFor, workloadNamed, workloads } from '../../../workloads/index.ts'
import { refuseCodeInRun } from './code-in-runs.ts'
import { maskSecretsInFields, withMaskedStarts } from './definition-secrets.ts'
import { type FieldHashes, hashesOf } from './field-hashes.ts'
import { filesFrom, type OwnFile, observingReads, ownFilesOf } from './own-files.ts'
import { withUserModules } from './user-modules.ts'

export interface Parts {
  readonly system: SystemPart
  readonly workload: Workload
  /** All faults that the plan may name. */
  readonly faults: Readonly<Record<string, Fault>>
}

export interface SystemPart extends SystemKind {
  /** The workloads that its definition lists. */
  readonly listed?: readonly Workload[]
  readonly scenarios?: OwnScenarios
  /** Absent unless its definition is a file. */
  readonly fieldHashes?: FieldHashes
  readonly ownFiles?: readonly OwnFile[]
}

/** The parts that a program has passed to `run` as objects. They come before others of the same name. */
export type Inline = Partial<Parts>

/** The name of a system that is an object. */
export const inlineSystem = 'inline'

/** Throws a `UsageError` for an unknown name, a file with a mistake, or an object that is missing. */
export function partsOf(plan: Plan, inline: Inline = {}): Parts {
  requireObjects(plan, inline)
  const system = systemNamed(plan.system.name, inline)
  maskInheritedSecrets() // A definition, or the caller of the library, may have set more.
  return { system, workload: workloadFor(system, plan.workload.name, inline), faults: faultsFor(system, inline) }
}

/** Loads the definition of the system only if the workload is listed there. */
export function workloadOf(plan: Plan): Workload {
  const { system, workload, inline = [] } = plan
  if (inline.includes('workload') || (workload.isOwn && inline.includes('system') && !isDefinitionFile(workload.name)))
    requireObjects(plan)
  if (isDefinitionFile(workload.name)) return workloadIn(workload.name)
  return workload.isOwn ? workloadFor(systemNamed(system.name), workload.name) : workloadNamed(workload.name)
}

/** Throws a `UsageError` if the plan was made from objects that are not given. */
export function requireObjects({ inline: needed = [] }: Plan, inline: Inline = {}, file = 'RUN/plan.json'): void {
  const missing = needed.filter((part) => inline[part] === undefined)
  if (missing.length === 0) return
  throw new UsageError({
    given: `a plan that was created from objects, without its ${missing.join(' and ')}`,
    expected: 'the same objects in a call of `run`. Commands can repeat a run only if it was given names and files',
    type: `await run({ plan: ${JSON.stringify(file)}, ${needed.join(', ')} })`,
  })
}

const loaded = new Map<string, SystemPart>()

/** Throws a `UsageError` for an unknown name or a file with a mistake. */
export function systemNamed(name: string, inline: Inline = {}): SystemPart {
  if (inline.system !== undefined) return inline.system
  if (!isDefinitionFile(name)) return withSecrets(lookUp<SystemKind>('system', systems, name))
  const path = resolve(name)
  if (!loaded.has(path)) refuseCodeInRun(name)
  const system =
    loaded.get(path) ??
    loadSystem(name, () => {
      const load = () => [loadDefinition(name), fieldsOfDefinition(name)] as const
      const [definition, fields] = withUserModules(() => observingReads(load))
      maskSecretsInFields(fields)
      const system = systemOfDefinition(definition, dirname(path))
      return { ...system, fieldHashes: hashesOf(fields), ownFiles: ownFilesOf(fields, path) }
    })
  loaded.set(path, system)
  return system
}

/** What runs and findings store about a definition, so that `verify` can name its edits. */
export function definitionOf(kind: SystemPart, workload = ''): FieldHashes | undefined {
  const files = ownFilesIn(kind, workload).map(({ hash, name }) => [name, hash])
  return files.length === 0 ? kind.fieldHashes : { ...kind.fieldHashes, ...Object.fromEntries(files) }
}

/** The own files of a definition, and those of a workload that is given as a file. */
export function ownFilesIn({ ownFiles = [] }: SystemPart, workload: string): OwnFile[] {
  const path = realPathOf(resolve(workload))
  const isOther = isDefinitionFile(workload) && !ownFiles.some((each) => each.path === path)
  return [...ownFiles, ...(isOther ? filesFrom([path], dirname(path)) : [])]
}

/** Gives the warnings of `load`, and keeps them with the system, because its later runs do not load it again. */
export function loadSystem(name: string, load: () => SystemPart): SystemPart {
  const warnings: string[] = []
  try {
    const system = collectingWarnings(warnings, () => asUsage(name, load))
    return { ...system, definitionWarnings: () => [...warnings, ...(system.definitionWarnings?.() ?? [])] }
  } finally {
    warnings.forEach(warn)
  }
}

/** The paths of its workloads and scenarios start in `directory`. */
export function systemOfDefinition(definition: ReturnType<typeof loadDefinition>, directory: string): SystemPart {
  if (definition.protocol === 'maelstrom') return withSecrets(maelstromSystem(withMaskedStarts(definition)))
  const listed = (definition.workloads ?? []).map((each, at) =>
    typeof each === 'string' ? workloadIn(resolve(directory, each)) : checkedWorkload(each, `workloads[${at}]`),
  )
  const repeated = listed.find(({ name }, at) => listed.findIndex((other) => other.name === name) < at)
  if (repeated) throw new DefinitionError(`two of its workloads have the name '${repeated.name}'`)
  const plain = withSecrets(
    isCluster(definition) ? runningCluster(definition) : withSimulation(thirdPartySystem(withMaskedStarts(definition))),
  )
  const { scenarios } = definition
  const kind = { ...plain, ...(scenarios && { scenarios: scenariosIn(scenarios, directory, plain) }) }
  // A definition that extends a built-in one inherits its default workload, which must not hide the listed ones.
  const [first] = listed
  const named = kind.defaults?.workload
  if (
    first === undefined ||
    named === undefined ||
    isDefinitionFile(named) ||
    listed.some(({ name }) => name === named)
  )
    return { ...kind, listed }
  return { ...kind, listed, defaults: { ...kind.defaults, workload: first.name } }
}

/** Each entry is a scenario, or the path of a file that exports one. Throws a `UsageError` for a mistake. */
function scenariosIn(entries: readonly unknown[], directory: string, kind: SystemKind): OwnScenarios {
  const load = (path: string): unknown => {
    if (!existsSync(path)) throw new DefinitionError(`there is no file ${path}`)
    refuseCodeInRun(path)
    return withUserModules(() => observingReads(() => defaultExportOf(path, 'defineScenario')))
  }
  const scenarios: Record<string, Scenario> = {}
  for (const [at, entry] of entries.entries()) {
    try {
      const given = typeof entry === 'string' ? load(resolve(directory, entry)) : entry
      const [name, scenario] = readScenario(given, faultsFor(kind), scenarios)
      scenarios[name] = scenario
    } catch (cause) {
      if (!(cause instanceof DefinitionError)) throw cause
      const given = `${typeof entry === 'string' ? `the scenario ${entry}` : `scenarios[${at}]`}: ${cause.message}`
      throw new UsageError({ given, expected: 'a scenario as described in docs/scenarios.md' }, { cause })
    }
  }
  return scenarios
}

/** Finds a workload for a system: an object, a file, one that its definition lists, or a built-in one. */
export function workloadFor({ listed = [] }: SystemPart, name: string, inline: Inline = {}): Workload {
  if (inline.workload?.name === name) return inline.workload
  if (isDefinitionFile(name)) return workloadIn(name)
  return lookUp<Workload>(
    'workload',
    { ...workloads, ...Object.fromEntries(listed.map((own) => [own.name, own])) },
    name,
  )
}

/** The names of the workloads that a system runs if none is chosen. The first one is its default. */
export function usualWorkloads({ listed = [], operations, usualWorkloads }: SystemPart): readonly string[] {
  return listed.length > 0 ? listed.map(({ name }) => name) : (usualWorkloads ?? usualWorkloadsFor(operations))
}

/** The workloads that have all these options. If there are none, all of them, so that a check names the option. */
export function workloadsWithOptions(
  kind: SystemPart,
  names: readonly string[],
  options: object = {},
): readonly string[] {
  const fit = names.filter((name) => Object.keys(options).every((option) => option in workloadFor(kind, name).options))
  return fit.length > 0 ? fit : names
}

/** Checks a user's workload and guards its code. Returns a built-in one as it is. `place` says where it was given. */
export function checkedWorkload(value: unknown, place: string): Workload {
  const builtIn = Object.values<Workload>(workloads).find((each) => each === value)
  const name = isObject(value) && typeof value.name === 'string' ? value.name : place
  return builtIn ?? asWorkloadUsage(name, () => readWorkload(value, name))
}

const loadedWorkloads = new Map<string, Workload>()

function workloadIn(file: string): Workload {
  const path = resolve(file)
  if (!loadedWorkloads.has(path)) refuseCodeInRun(file)
  const workload =
    loadedWorkloads.get(path) ??
    asWorkloadUsage(file, () => {
      if (!existsSync(path)) throw new DefinitionError(`there is no file ${path}`)
      return readWorkload(
        withUserModules(() => observingReads(() => defaultExportOf(path, 'defineWorkload'))),
        file,
      )
    })
  loadedWorkloads.set(path, workload)
  return workload
}

/** Turns a mistake in a user's workload into a `UsageError`. */
export function asWorkloadUsage<Result>(name: string, read: () => Result): Result {
  try {
    return read()
  } catch (cause) {
    if (!(cause instanceof DefinitionError)) throw cause
    const expected = 'a workload as described in docs/library.md'
    throw new UsageError({ given: `the workload ${name}: ${cause.message}`, expected }, { cause })
  }
}

export function faultsFor(system: SystemKind, inline: Inline = {}): Parts['faults'] {
  return faultsWith(system, Object.values(inline.faults ?? {}))
}

/** Throws a `UsageError` if the system has no runtime for this mode. */
export function runtimeOf<Of extends Mode>(
  name: string,
  { runtimes }: SystemKind,
  mode: Of,
): NonNullable<SystemKind['runtimes'][Of]> {
  const runtime = runtimes[mode]
  if (runtime !== undefined) return runtime
  throw new UsageError(
    mode === 'sim'
      ? {
          given: `a simulation of ${name}`,
          expected:
            'a built-in store, or a definition whose nodes start with `node` or `go run`; other systems run only on real processes',
          type: realRunAdvice(name),
        }
      : {
          given: `a run of ${name} on real processes`,
          expected: 'a simulation, as this system has no other runtime',
          type: `npx faultline simulate --system ${quoted(name)}`,
        },
  )
}

/** The system cannot be simulated, but it may run on real processes. */
export class NotSimulated extends UsageError {
  readonly refusal: Refusal

  constructor(name: string, why: string, facts: Omit<Refusal, 'why'> = {}) {
    super({
      given: `a simulation of ${name}, but ${why}`,
      expected: facts.isOfPlatform
        ? 'a platform that the simulation supports'
        : 'programs within the limits of docs/node-simulation.md or docs/go-simulation.md',
      type: facts.remedy ?? realRunAdvice(name),
    })
    this.refusal = { ...facts, why }
  }
}

/** Turns the refusal of a simulated runtime into a `UsageError`, and returns other errors as they are. */
export function asSimulationUsage(name: string, error: unknown): unknown {
  if (!(error instanceof SimulationRefused)) return error
  const { why, remedy } = error.refusal
  return new NotSimulated(name, masked(why), { ...error.refusal, remedy: remedy && masked(remedy) })
}

/** Throws a `UsageError` on a machine that cannot test real processes. */
export function requireLinux(): void {
  const obstacle = obstacleToProcesses()
  if (obstacle === undefined) return
  const simulated = obstacleToNodeSimulation()
    ? 'the built-in stores'
    : 'stores in Node.js or Go, and the built-in ones'
  throw new UsageError({
    given: `a real run, but ${obstacle.why}`,
    expected: `Linux; here, \`simulate\` can test ${simulated}`,
    type: obstacle.remedy,
  })
}

function realRunAdvice(name: string): string {
  const obstacle = obstacleToProcesses()
  return obstacle ? `for real processes, ${obstacle.remedy}` : `npx faultline run --system ${quoted(name)}`
}

/** Turns a mistake in a definition into a `UsageError` that names its file. */
export function asUsage<Result>(name: string, run: () => Result): Result {
  try {
    return run()
  } catch (cause) {
    if (!(cause instanceof DefinitionError)) throw cause
    const given = `the system ${name}: ${cause.message}`
    if (isDefinitionFile(name) && !existsSync(name))
      throw new UsageError({ given, expected: 'the path of a definition, or the name of a built-in system' }, { cause })
    const usage =
      isDefinitionFile(name) || name === inlineSystem
        ? { given, expected: 'a definition as described in docs/definitions.md and docs/fields.md' }
        : { given, expected: 'a system that can be started on this machine', type: 'npx faultline list systems' }
    throw new UsageError(usage, { cause })
  }
}
