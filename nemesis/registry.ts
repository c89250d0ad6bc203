/** The built-in faults, and how a user chooses among these and their own. */

import { lookUp, setting, UsageError } from '../cluster/base/usage.ts'
import {
  type Control,
  controlsOf,
  type Fault,
  type FaultTraits,
  needOf,
  nodePicks,
  type OwnFault,
} from '../cluster/interfaces/fault.ts'
import type { Place, Target } from '../cluster/interfaces/fault-target.ts'
import { type ClusterSettings, type Runtime, whyUnmet } from '../cluster/interfaces/runtime.ts'
import type { NodeId } from '../cluster/interfaces/system.ts'
import type { SystemKind } from '../cluster/interfaces/system-kind.ts'
import { diskStep } from './disk-steps/fault.ts'
import { membership, moveLeader, wipe } from './faults/change-faults.ts'
import { disk } from './faults/disk-fault.ts'
import { hold } from './faults/hold-fault.ts'
import { partition, weather } from './faults/link-faults.ts'
import { clock, crashPoint, kill, pause, power } from './faults/node-faults.ts'
import { restart, upgrade } from './faults/restart-faults.ts'

/** Each built-in fault is registered here, and nowhere else. An own fault of the same name replaces it. */
export const builtInFaults = byName([
  partition,
  kill,
  pause,
  power,
  weather,
  clock,
  disk,
  crashPoint,
  diskStep,
  restart,
  upgrade,
  membership,
  moveLeader,
  wipe,
  hold,
])

/** The steps of scenarios name these faults, so an own fault cannot take their names. */
export const basicFaults = { partition, kill, pause, power, weather, clock, disk, 'crash-point': crashPoint }

/** Varied plans that change the cluster draw these, if they draw `kill`. */
export const restartFaults = { restart, upgrade }

/** These faults change a cluster as an operator does. Only some varied plans draw them. */
export const changes = { membership, 'move-leader': moveLeader, wipe }

/** What the fault of this name declares. An own fault declares nothing, also if it has replaced a built-in one. */
export function traitsOf(name: string, isOwn = false): FaultTraits {
  return (!isOwn && Object.hasOwn(builtInFaults, name) && builtInFaults[name]) || {}
}

/** Whether the built-in fault of this name uses this control. */
export function usesControl(name: string, control: Control): boolean {
  return Object.values(builtInFaults).some((fault) => fault.name === name && controlsOf(fault).includes(control))
}

/** What a planned fault does to disks: it slows them down, fails or stalls their operations, or corrupts their files. */
export function diskHarmOf({
  fault: name,
  target,
}: {
  readonly fault: string
  readonly target: Target
}): 'delay' | 'errors' | 'corruption' | undefined {
  const fault = usesControl(name, 'disk') ? builtInFaults[name] : undefined
  const action = fault && 'action' in fault ? fault.action(target) : undefined
  if (action?.control !== 'disk') return undefined
  if (typeof action.damage === 'string') return 'corruption'
  return 'slowUs' in action.damage ? 'delay' : 'errors'
}

/** Returns why a runtime cannot inject a built-in fault, given as `NAME` or `NAME:TARGET`, or `undefined` if it can. */
export function whyNotInjected(choice: string, runtime: Runtime, cluster: ClusterSettings): string | undefined {
  const [name = '', pick] = choice.split(':')
  const fault = Object.hasOwn(builtInFaults, name) ? builtInFaults[name] : undefined
  const need = fault && needOf(fault, pick)
  return need && whyUnmet(need, runtime, cluster)
}

/** The faults that a run of this system may use. Throws a `UsageError` if a name is taken, or a fault cannot run there. */
export function faultsWith(system: SystemKind, more: readonly Fault[] = []): Readonly<Record<string, Fault>> {
  const own = [...(system.faults ?? []), ...more].filter((fault) => 'code' in fault)
  for (const { code, name } of own) {
    const given = `the fault ${name} (${code.file})`
    if (Object.hasOwn(basicFaults, name)) throw new UsageError({ given, expected: 'a name that no built-in fault has' })
    if ((system.faults ?? []).filter((other) => other.name === name).length > 1)
      throw new UsageError({ given, expected: 'a name that no other fault of the definition has' })
    if (system.runtimes.real?.startsNodes !== false || code.commands !== undefined) continue
    throw new UsageError({
      given: `${given} for a running cluster`,
      expected: 'only commands in begin, end and evidence, so that `faultline heal` can undo it if faultline is killed',
    })
  }
  return { ...builtInFaults, ...Object.fromEntries(own.map((fault) => [fault.name, fault])) }
}

/** What the names in a choice of faults refer to. */
export interface FaultNames {
  /** Default: the built-in faults. */
  readonly known?: Readonly<Record<string, Fault>> | undefined
  /** The names of the nodes. Default: `n1` to `n9`. */
  readonly names?: readonly NodeId[] | undefined
}

/** A fault as the user chose it: `partition`, `partition:isolate-leader`, `kill:n2`, `disk:slow:follower`. */
export interface FaultChoice {
  readonly name: string
  readonly fault: Fault
  /** The part of the target that is chosen. The other parts are drawn each time. */
  readonly fixed: Partial<Pick<Target, 'pick' | 'at' | 'nodes'>>
}

const usualNames = Array.from({ length: 9 }, (_none, at) => `n${at + 1}`)

/** Parses `NAME`, `NAME:TARGET` or `NAME:TARGET:PLACE`. Throws a `UsageError` for an unknown fault, target or node. */
export function parseFault(text: string, { known = builtInFaults, names = usualNames }: FaultNames = {}): FaultChoice {
  const [name = '', ...words] = text.split(':')
  const fault = faultIn(known, name)
  const picks = Object.keys(fault.picks)
  const nodes = fault.takesNodes ? names : []
  const at = fault.takesNodes && fault.places ? chosenPlaces : []
  const pick = picks.find((each) => each === words[0])
  const [place, ...more] = words.slice(pick === undefined ? 0 : 1)
  if ('code' in fault) checkTargets(fault, pick === undefined && place === undefined ? picks : [], names)
  if (place === undefined) return { name, fault, fixed: pick === undefined ? {} : { pick } }
  const role = at.find((each) => each === place)
  if (more.length === 0 && fault.places && (role || nodes.includes(place)))
    return { name, fault, fixed: { ...(pick && { pick }), ...(role ? { at: role } : { nodes: [place] }) } }
  if (words.length === 1 && nodes.includes(place)) return { name, fault, fixed: { pick: 'these', nodes: [place] } }
  const where = [...at, ...nodes].join(', ')
  const also = where === '' ? '' : fault.places ? `, or by one of ${where}, or by both` : `, or by one of ${where}`
  throw new UsageError({
    given: `fault '${text}'`,
    expected: `${name}: followed by one of ${picks.join(', ')}${also}`,
    type: setting('faults', [`${name}:${picks[0]}`]),
  })
}

/** Throws a `UsageError` for an unknown name. */
export function faultIn(known: Readonly<Record<string, Fault>>, name: string): Fault {
  return lookUp('fault', known, name, (similar) => setting('faults', [similar]))
}

/** The name in `NAME:TARGET`. */
export function nameIn(choice: string): string {
  return choice.split(':', 1)[0] ?? ''
}

/** Whether a choice names none of the basic faults. Such faults overlap the steps of scenarios. */
export function isExtra(choice: string): boolean {
  return !Object.hasOwn(basicFaults, nameIn(choice))
}

/** The built-in faults that only cut or slow links. Nodes that send each other no messages cannot notice them. */
export const linkFaults: readonly string[] = Object.values(builtInFaults)
  .filter((fault) => controlsOf(fault).every((control) => control === 'links' || control === 'weather'))
  .map(({ name }) => name)

/** Whether a choice names the built-in fault `membership`. */
export function isMembership(choice: string, { known = builtInFaults }: FaultNames): boolean {
  return known[nameIn(choice)] === membership
}

function byName(faults: readonly Fault[]): Readonly<Record<string, Fault>> {
  return Object.fromEntries(faults.map((fault) => [fault.name, fault]))
}

const chosenPlaces: readonly Place[] = ['leader', 'follower', 'one']

function checkTargets({ code, name }: OwnFault, targets: readonly string[], names: readonly NodeId[]): void {
  const allowed = [...nodePicks, ...names]
  const wrong = targets.find((target) => !allowed.includes(target))
  if (wrong === undefined) return
  throw new UsageError({
    given: `the target '${wrong}' of the fault ${name} (${code.file})`,
    expected: `one of ${allowed.join(', ')}`,
  })
}
