/** The third step of the planner: checks drawn settings and stored plans, and fills in the defaults of their options. */

import { optionsToStore, readOptions } from '../../../cluster/base/settings.ts'
import { withUpgradeSpecs } from '../../../cluster/base/upgrade.ts'
import { setting, UsageError } from '../../../cluster/base/usage.ts'
import { type Mode, onMachine } from '../../../cluster/interfaces/runtime.ts'
import { faultsOf, nodeNames, type Plan, planVersion, withRetries } from '../../../nemesis/plan/plan.ts'
import { faultIn, isExtra, nameIn } from '../../../nemesis/registry.ts'
import { optionsFor, workloadOptions } from '../../../workloads/definition/options.ts'
import { promisedIsolation } from './expected-isolation.ts'
import { withoutKind } from './fewer-faults.ts'
import { defaults, type PlanOptions } from './options.ts'
import { asWorkloadUsage, type Inline, systemNamed, usualWorkloads, workloadFor } from './parts.ts'
import { planFileCommand } from './repeat.ts'
import {
  checkWithout,
  inRuntime,
  isLackOfMachine,
  type Subject,
  subjectOf,
  supportOf,
  unsupportedText,
} from './subject.ts'

type Drawn = 'seed' | 'nodes' | 'workload' | 'clients' | 'durationMs' | 'opTimeoutMs' | 'sessionTtl'

export type Settings = Required<Pick<PlanOptions, Drawn>> &
  Pick<PlanOptions, 'availability' | 'prefersLeader' | 'recoveryMs' | 'systemOptions' | 'workloadOptions'>

/** Upper bound on the number of clients. More clients find no further bugs, but slow the tester down. */
const maxClients = 10_000

/** How a stored plan is going to be run. */
export interface PlanUse {
  readonly mode: Mode
  /** The objects from which it was made. */
  readonly inline?: Inline
  /** Kinds of faults that are removed from it. */
  readonly without?: readonly string[]
  /** Options of the system that replace those in it, as typed. */
  readonly set?: Readonly<Record<string, unknown>>
  /** The file that holds it, for the command that an error suggests. */
  readonly file?: string | undefined
}

/** A plan is correct, but this machine or runtime lacks one of its faults. */
export class UnsupportedPlan extends UsageError {}

/** Checks a plan of the right shape against its system, and fills in missing options. Throws a `UsageError`. */
export function validPlan(stored: Plan, use: PlanUse): Plan {
  const { mode, inline = {}, without = [] } = use
  const plan = without.reduce(withoutKind, stored)
  const { bug, name, nodes, options } = plan.system
  const { real, sim } = systemNamed(name, inline).runtimes
  // The run itself refuses a system that lacks the runtime.
  const isSimulated = mode === 'sim' ? sim !== undefined : real === undefined
  const subject = subjectOf({ system: name, ...(bug !== undefined && { bug }), isSimulated, inline })
  checkWithout(subject, without)
  // A simulation accepts the options of an upgrade, as the plan may be that of a real run.
  const checked = planWithoutFaults(
    { ...subject, mode: 'real' },
    {
      ...plan,
      nodes,
      systemOptions: options,
      workload: plan.workload.name,
      workloadOptions: plan.workload.options,
      sessionTtl: plan.retries?.sessionTtl ?? 0,
    },
  )
  checkTargets(subject, { ...plan, system: checked.system })
  const valid = { ...plan, system: checked.system, workload: checked.workload, ...inlineOf(inline) }
  checkSupport(subject, valid, use)
  return valid
}

/** Throws an `UnsupportedPlan` for a fault that the run can neither inject nor skip with a note. */
function checkSupport(subject: Subject, plan: Plan, { file, without = [] }: PlanUse): void {
  const { real, sim } = subject.kind.runtimes
  const whyNot = supportOf(subject, plan.system)
  const worksIn = (mode: Mode, fault: string): boolean => {
    const runtime = subject.kind.runtimes[mode]
    return (
      runtime !== undefined &&
      !onMachine({}, () => supportOf({ ...subject, ...inRuntime(mode, runtime) }, plan.system)(fault))
    )
  }
  // A simulation skips the faults of real processes. Built-in stores skip basic faults in both runtimes.
  const isBuiltIn = real !== undefined && sim !== undefined && !sim.isolation
  const isSkipped = (fault: string): boolean =>
    (subject.mode === 'sim' && worksIn('real', fault)) ||
    (isBuiltIn && !isExtra(fault) && !isLackOfMachine(fault, whyNot))
  const faults = new Set(faultsOf(plan).map(({ fault, target }) => `${fault}:${target.pick}`))
  const refused = [...faults].filter((fault) => whyNot(fault) !== undefined && !isSkipped(fault))
  const [first] = refused
  if (first === undefined) return
  const isLack = isLackOfMachine(first, whyNot)
  const needsSimulation = !isLack && refused.every((fault) => worksIn('sim', fault))
  const kinds = [...new Set([...without, ...refused.map(nameIn)])].join(',')
  const commandFor = (path: string): string =>
    needsSimulation ? planFileCommand('sim', path) : `${planFileCommand('real', path)} --without ${kinds}`
  throw new UnsupportedPlan({
    given: `a plan with ${unsupportedText(first, whyNot)}`,
    expected: `${isLack ? 'a machine that supports it, or ' : needsSimulation ? 'a simulation, or ' : ''}a plan without it`,
    type: file === undefined || plan.inline || subject.mode === 'sim' ? undefined : commandFor(file),
  })
}

/** Returns the plan with these settings and no faults. Throws a `UsageError` for an invalid setting. */
export function planWithoutFaults(subject: Subject, settings: Settings): Plan {
  const { seed, clients, durationMs, opTimeoutMs, sessionTtl, availability } = settings
  const { stored, values } = checkedSystem(subject, settings)
  if (clients > maxClients) {
    throw new UsageError({
      given: setting('clients', clients),
      expected: `at most ${maxClients} clients`,
      type: setting('clients', defaults.clients),
    })
  }
  if (sessionTtl > 0 && !subject.kind.sessions) {
    throw new UsageError({
      given: [setting('sessions', sessionTtl), ' with ', setting('system', subject.name)],
      expected: `a system with client sessions, such as ${defaults.system}`,
      type: ['the command without ', setting('sessions')],
    })
  }
  const plan: Plan = {
    plan: planVersion,
    seed,
    system: stored,
    workload: checkedWorkload(subject, settings, { ...stored, options: values }),
    clients,
    durationMs,
    opTimeoutMs,
    ...(availability !== undefined && { availability: availability === 'total' ? 1 : availability }),
    recoveryMs: settings.recoveryMs ?? subject.preset.recoveryMs ?? defaults.recoveryMs,
    faults: [],
    ...inlineOf(subject.inline),
  }
  // The check of availability needs requests at every node.
  const prefersLeader = (settings.prefersLeader ?? subject.preset.prefersLeader) && availability === undefined
  return withRetries(plan, { ...(sessionTtl > 0 && { sessionTtl }), ...(prefersLeader && { prefersLeader }) })
}

/** Returns the system as a plan stores it, with secrets by name, and the values of its options. */
export function checkedSystem(
  { bug, kind, mode, name, preset }: Subject,
  { nodes, systemOptions }: Pick<Settings, 'nodes' | 'systemOptions'>,
): { readonly stored: Plan['system']; readonly values: Plan['system']['options'] } {
  const { min, max } = kind.nodes
  if (!Number.isInteger(nodes) || nodes < min || nodes > max) {
    throw new UsageError({
      given: setting('nodes', nodes),
      expected: `${min === max ? min : `${min} to ${max}`} ${max === 1 ? 'node' : 'nodes'} for ${name}`,
      type: setting('nodes', Math.max(min, Math.min(kind.nodes.default, max))),
    })
  }
  const written = { ...preset.options, ...systemOptions }
  const specs = mode === 'sim' ? kind.options : withUpgradeSpecs(kind.options, written)
  const values = readOptions(specs, written, { owner: `system '${name}'`, flag: 'set' })
  const options = optionsToStore(specs, written, values)
  const firstNumber = kind.firstNumber?.(values) ?? 1
  return {
    stored: {
      name,
      nodes,
      ...(kind.names && { names: kind.names }),
      ...(firstNumber !== 1 && { firstNumber }),
      options,
      ...(bug && { bug: bug.name }),
    },
    values,
  }
}

function checkedWorkload(subject: Subject, settings: Settings, system: Plan['system']): Plan['workload'] {
  const { bug, inline, kind, preset } = subject
  const { workload: name, workloadOptions: given = {} } = settings
  if (kind.workloads?.includes(name) === false) {
    throw new UsageError({
      given: `the workload '${name}' for the system '${subject.name}'`,
      expected: `one of ${kind.workloads.join(', ')}`,
      type: setting('workload', kind.workloads.find((each) => each.endsWith(name)) ?? kind.workloads[0]),
    })
  }
  const workload = workloadFor(kind, name, inline)
  const usual = usualWorkloads(kind)
  const { workloadOptions: presetOptions = {} } = preset
  // Defaults with an option that only the system's default workload has were chosen for that workload.
  const isForOther =
    !bug &&
    name !== (preset.workload ?? usual[0]) &&
    Object.keys(presetOptions).some((option) => !Object.hasOwn(workload.options, option))
  const promised = given.isolation === undefined ? promisedIsolation(kind, system, workload) : {}
  const all = { ...kind.workloadDefaults?.[name], ...(isForOther ? {} : presetOptions), ...given, ...promised }
  const options = asWorkloadUsage(name, () =>
    workloadOptions(workload, optionsFor(workload, { operations: kind.operations, others: usual }, all)),
  )
  return { name, options, ...(workload.source !== undefined && { isOwn: true }) }
}

function checkTargets({ known }: Subject, plan: Plan): void {
  const names = nodeNames(plan.system)
  const areKnown = (nodes: unknown): boolean =>
    Array.isArray(nodes) && nodes.length > 0 && nodes.every((node) => names.includes(node))
  const steps = (plan.scenarios?.list ?? []).flatMap(({ id, steps }) =>
    steps.flatMap((step) => (step.step === 'begin' ? { ...step, id } : [])),
  )
  const tasks = [plan, ...plan.faults, ...(plan.scenarios?.list ?? [])].flatMap((each) => each.examination ?? [])
  const named = tasks.flatMap((task) =>
    'fault' in task && task.nodes
      ? { id: task.task, fault: task.fault, target: { pick: 'these', draw: 0, nodes: task.nodes } }
      : [],
  )
  for (const planned of [...plan.faults, ...steps, ...named]) {
    const { id, fault, target } = planned
    const { picks: weights, places, takesNodes } = faultIn(known, fault)
    const picks = Object.keys(weights)
    const namesNodes = target.pick === 'these' && takesNodes && !places && ('on' in planned || areKnown(target.nodes))
    if (picks.includes(target.pick) || namesNodes) continue
    throw new UsageError({
      given: `${id}: target '${target.pick}' of ${fault}`,
      expected: `one of ${picks.join(', ')}, or 'these' with \`nodes\` among ${names.join(', ')}`,
      type: `${picks[0]}`,
    })
  }
}

/** The field of a plan that names the parts which were objects. */
function inlineOf(objects: Inline): Pick<Plan, 'inline'> {
  const inline = (['system', 'workload', 'faults'] as const).filter((part) => objects[part] !== undefined)
  return inline.length === 0 ? {} : { inline }
}
