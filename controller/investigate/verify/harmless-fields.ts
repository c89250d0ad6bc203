/**
 * The edits of a definition that cannot hide a failure. Any other edit can, so a new field needs no entry here, and
 * prevents `fixed` until it gets one.
 */
import { faultsOf, type Plan } from '../../../nemesis/plan/plan.ts'
import type { Layer } from '../../../results/findings/relation.ts'
import type { FieldHashes } from '../../planning/inputs/field-hashes.ts'

/** A name also covers the fields below it. */
const always = [
  // These fields only describe the system or the machine.
  ...['$schema', 'summary', 'version', 'install', 'needs', 'packages', 'parallel', 'isolationLevels'],
  // These fields make and configure the nodes, so a fix can be there.
  ...['build', 'start', 'files', 'lists', 'options', 'projectFiles', 'allowOutside', 'directory', 'ports', 'hostname'],
  ...['startsInOrder', 'steps', 'prepare', 'upgrade', 'members.start', 'members.files'],
  // These fields only choose new plans. The plan of the reproducer is already stored.
  ...['defaults', 'vary', 'workload', 'nodes', 'minNodes'],
  // A try shows a crash that is now tolerated, and a rule that is now skipped.
  ...['expectedCrashes', 'audit.skip'],
]

/** These fields say what the responses to clients mean, and when a cluster must serve. Crashes and broken rules do not depend on them. */
const ofClients = ['surelyFailed', 'clientErrors', 'isolation', 'promises', 'applied']
/** These fields read the messages between nodes. Clients see a wrong response without them. */
const ofMessages = ['protocol', 'audit', 'messages']
/** These fields limit the start of a node and its work in the simulation, which only crashes and stalls exceed. */
const limits = ['startTimeoutMs', 'workBudget']

const byLayer: Readonly<Record<Layer, readonly string[]>> = {
  crash: [...ofClients, ...ofMessages],
  // The nodes break a rule in how they elect and replicate, and a try must still show that the rule was audited.
  rule: [...ofClients, ...limits, 'ready', 'operations.read'],
  write: [...ofMessages, ...limits, 'ready', 'applied', 'clientErrors'],
  read: [...ofMessages, ...limits, 'ready', 'applied', 'clientErrors'],
  anomaly: [...ofMessages, ...limits],
  recovery: ['workBudget'],
  race: [...ofClients, ...ofMessages, ...limits],
}

/** A definition that gains one of these fields only lets a run see or do more. */
const newFields = ['leads', 'applied', 'members', 'moveLeader', 'protocol']
/** So does one that gains one of these, or an entry of it. */
const newEntries = ['operations', 'logEvents', 'messages', 'leads.term', 'faults']

interface Failed {
  readonly layer: Layer
  readonly plan: Plan
  /** The definition with which the failure occurred. */
  readonly before: FieldHashes
}

/** `field` is a path such as `start` or `promises.progress`. */
export function isHarmless(field: string, { before, layer, plan }: Failed): boolean {
  const [top = '', entry] = field.split('.')
  const isIn = (names: readonly string[]): boolean => names.includes(field) || names.includes(top)
  const isNew = (path: string): boolean => !Object.keys(before).some((old) => `${old}.`.startsWith(`${path}.`))
  // Without `-race`, no try can show a data race.
  if (layer === 'race' && isIn(['build', 'start'])) return false
  if (isIn(always) || isIn(byLayer[layer])) return true
  if (top === 'payloads') return plan.acceptedPayloads === undefined
  // The hash of a list in code depends on the path of the project. Each of its faults has its own hash.
  if (field === 'faults') return true
  // A new fault replaces a built-in one of its name.
  if (top === 'faults' && faultsOf(plan).some(({ fault }) => fault === entry)) return false
  return (isIn(newFields) && isNew(top)) || (isIn(newEntries) && isNew(field))
}
