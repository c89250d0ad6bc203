/** The subject of a plan: a system in one of its runtimes, perhaps with a known bug. Decides which faults it supports. */

import { type KnownBug, type RunSettings, readOptions } from '../../../cluster/base/settings.ts'
import { lookUp, setting, UsageError } from '../../../cluster/base/usage.ts'
import { controlsOf, type Fault } from '../../../cluster/interfaces/fault.ts'
import { type ClusterSettings, type Mode, onMachine, type Runtime } from '../../../cluster/interfaces/runtime.ts'
import type { SystemKind } from '../../../cluster/interfaces/system-kind.ts'
import { portableFormats } from '../../../cluster/messages/decode-file.ts'
import { hold } from '../../../nemesis/faults/hold-fault.ts'
import { builtInFaults, nameIn, whyNotInjected } from '../../../nemesis/registry.ts'
import { longChecks } from './fewer-faults.ts'
import { defaults, type PlanOptions } from './options.ts'
import { faultsFor, type Inline, requireLinux, runtimeOf, type SystemPart, systemNamed } from './parts.ts'

export interface Subject {
  readonly name: string
  readonly kind: SystemPart
  readonly mode: Mode
  /** Why its runtime cannot inject a built-in fault, given as `NAME` or `NAME:TARGET`. */
  whyNotInjected(fault: string, cluster: ClusterSettings): string | undefined
  readonly bug: (KnownBug & { readonly name: string }) | undefined
  /** The settings that the bug or else the system asks for. */
  readonly preset: RunSettings
  /** All faults that its plans may name. */
  readonly known: Readonly<Record<string, Fault>>
  readonly inline: Inline
}

/** Throws a `UsageError` for an unknown system or bug, or for a system without such a runtime. */
export function subjectOf(options: Pick<PlanOptions, 'system' | 'bug' | 'isSimulated' | 'inline'>): Subject {
  const { system: name = defaults.system, inline = {} } = options
  const mode = options.isSimulated ? 'sim' : 'real'
  if (mode === 'real') requireLinux()
  const kind = systemNamed(name, inline)
  const runtime = runtimeOf(name, kind, mode)
  if (options.bug !== undefined && kind.bugs === undefined) {
    const hasOption = Object.hasOwn(kind.options, 'bug')
    throw new UsageError({
      given: [setting('bug', options.bug), ' with ', setting('system', name)],
      expected: `a system that supports bugs, such as ${defaults.system}`,
      type: hasOption
        ? [setting('system', name), ' ', setting('set', { name: 'bug', value: options.bug })]
        : setting('bug', options.bug),
    })
  }
  const bug =
    options.bug === undefined ? undefined : { ...lookUp('bug', kind.bugs ?? {}, options.bug), name: options.bug }
  const preset = bug?.reproduction ?? kind.defaults ?? {}
  return { name, kind, ...inRuntime(mode, runtime), bug, preset, known: faultsFor(kind, inline), inline }
}

/** The part of a subject that depends on its runtime. */
export function inRuntime(mode: Mode, runtime: Runtime): Pick<Subject, 'mode' | 'whyNotInjected'> {
  return { mode, whyNotInjected: (fault, cluster) => whyNotInjected(fault, runtime, cluster) }
}

/** Returns why a fault, given as `NAME`, `NAME:TARGET` or `NAME:TARGET:PLACE`, does not work; `undefined` if it does. */
export type WhyNot = (fault: string) => string | undefined

export function supportOf(subject: Subject, cluster: ClusterSettings): WhyNot {
  const { kind, known, mode } = subject
  const whyNot: WhyNot = (choice) => subject.whyNotInjected(choice.split(':', 2).join(':'), cluster)
  return (choice) => {
    const name = nameIn(choice)
    // An own fault may have replaced the built-in one of its name.
    if (known[name] !== builtInFaults[name]) return mode === 'sim' ? whyNotSimulated(known[name], kind) : undefined
    const fault = known[name]
    if (fault && controlsOf(fault).includes('holds'))
      return whyNoHold(kind, mode) ?? whyNot('weather') ?? whyNot(choice)
    const { minNodes = 1 } = fault ?? {}
    return whyNot(choice) ?? (cluster.nodes < minNodes ? `it needs at least ${minNodes} nodes` : undefined)
  }
}

function whyNotSimulated(fault: Fault | undefined, { runtimes }: SystemPart): string | undefined {
  if (!runtimes.sim?.runsCode) return 'its code needs real processes'
  return fault && 'code' in fault && fault.code.runsCommands
    ? 'it runs a command, and only requests are simulated'
    : undefined
}

/** A hold needs links that can delay messages, and must be able to read them there. */
function whyNoHold({ isUnrecorded, messageFormats, protocol }: SystemPart, mode: Mode): string | undefined {
  if (protocol !== 'raft') return 'faultline understands only the messages of a system with `protocol: raft`'
  if (isUnrecorded) return 'the definition has `recordMessages: false`'
  const isUnreachable = mode === 'real' && messageFormats?.decode && !portableFormats(messageFormats).decode
  return isUnreachable ? 'the proxies can call `decode` only if a definition in YAML names its file' : undefined
}

/** Whether a fault is unsupported only because a trial has failed on this machine. */
export function isLackOfMachine(fault: string, whyNot: WhyNot): boolean {
  return whyNot(fault) !== undefined && onMachine({}, () => whyNot(fault)) === undefined
}

/** Names an unsupported fault, the party that lacks it, and the reason. */
export function unsupportedText(fault: string, whyNot: WhyNot): string {
  if (whyNot(fault) === leftOutOnRequest) return `the fault ${fault}, but ${leftOutOnRequest}`
  // The trial of `clock` needs both a C compiler and a program that uses the C library.
  const machine = nameIn(fault) === 'clock' ? 'system or machine' : 'machine'
  return `the fault ${fault}, which this ${isLackOfMachine(fault, whyNot) ? machine : 'system'} does not support: ${whyNot(fault)}`
}

export const leftOutOnRequest = 'the run was asked to do without it'

/** Throws a `UsageError` unless each name in `--without` is a built-in kind of fault, a target of `hold`, or `long-checks`. */
export function checkWithout({ known }: Pick<Subject, 'known'>, names: readonly string[]): void {
  const builtIn = Object.fromEntries(Object.entries(known).filter(([name, fault]) => fault === builtInFaults[name]))
  const triggers = Object.fromEntries(Object.keys(builtIn.hold?.picks ?? {}).map((pick) => [`hold:${pick}`, hold]))
  for (const name of names.filter((each) => each !== longChecks))
    lookUp('fault', { ...builtIn, ...triggers }, name, (similar) => setting('without', [similar]))
}

/** Throws a `UsageError` if one of the faults is not supported. */
export function refuseUnsupported(faults: readonly string[], whyNot: WhyNot): void {
  const refused = faults.find((fault) => whyNot(fault) !== undefined)
  if (refused === undefined) return
  const isSupported = (fault: string): boolean => whyNot(fault) === undefined
  const supported = (faults.some(isSupported) ? faults : defaults.faults).filter(isSupported)
  throw new UsageError({
    given: unsupportedText(refused, whyNot),
    expected: isLackOfMachine(refused, whyNot) ? 'faults that work on this machine' : 'faults that the system supports',
    type: setting('faults', supported),
  })
}

/** The field of a plan that names the wanted faults which are not supported. */
export function leftOutOf(wanted: readonly string[], whyNot: WhyNot): { leftOut?: Record<string, string> } {
  const leftOut = wanted.flatMap((name) => {
    const reason = whyNot(name)
    return reason === undefined ? [] : [[name, reason]]
  })
  return leftOut.length === 0 ? {} : { leftOut: Object.fromEntries(leftOut) }
}

/** The targets of these faults that are not supported, as `NAME:TARGET`. */
export function unsupportedTargets({ known }: Subject, faults: readonly string[], whyNot: WhyNot): string[] {
  const names = [...new Set(faults.map(nameIn))]
  const targets = names.flatMap((name) => Object.keys(known[name]?.picks ?? {}).map((pick) => `${name}:${pick}`))
  return targets.filter((target) => whyNot(target) !== undefined)
}

/** The cluster to ask about before the size and the options of a run are drawn. */
export function largestCluster({ nodes, options }: SystemKind): ClusterSettings {
  return { nodes: nodes.max, options: readOptions(options, {}) }
}

/** Such a simulation costs far more for each request than that of the built-in store. */
export function simulatesPrograms({ kind, mode }: Subject): boolean {
  return mode === 'sim' && kind.isBlackBox
}
