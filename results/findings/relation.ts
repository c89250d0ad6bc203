import { causeOf, worstOutcomeOf } from './causes.ts'
import { failureNamed, type Layer, type Signature, signatureOf } from './signatures.ts'
import { generalStall } from './stalls.ts'

export type { Layer, Signature }

/** The layers whose failures can result from a failure of each layer, the deepest first. A crash is never a symptom. */
const effects: Readonly<Record<Layer, readonly Layer[]>> = {
  crash: ['recovery'],
  rule: ['write', 'anomaly', 'read', 'recovery'],
  write: ['read', 'recovery'],
  anomaly: ['read', 'recovery'],
  read: [],
  recovery: [],
  // Many races are harmless in the run that reports them, so another failure is no symptom of one.
  race: [],
}

/** A failure of a run, or only its signature. */
type Seen = string | { readonly signature: string }
/** A finding, or any other stored or typed name. It can be more general than that of a failure. */
export type Name = Seen

export function hasName(failure: Seen, ...names: readonly Name[]): boolean {
  return names.some((name) => isIn('own', failure, name))
}

export function isCovered(failure: Seen, ...names: readonly Name[]): boolean {
  return names.some((name) => isIn('covering', failure, name))
}

export function isSame(failure: Seen, ...names: readonly Name[]): boolean {
  return names.some((name) => isIn('same', failure, name))
}

/** Whether the first failure can lead to the second. */
export function explains(a: Signature, b: Signature): boolean {
  return a.system === b.system && a.layer !== undefined && b.layer !== undefined && effects[a.layer].includes(b.layer)
}

/** The names of a failure as keys (`causeOf`), the most exact first. Each list includes the one before. */
interface Names {
  /** Its cause, and the general name of a stall. */
  readonly own: readonly string[]
  /** A role that was not observed may be any. An issue about one observed role accepts no other. */
  readonly covering: readonly string[]
  /** One mistake, such as a local read, gives stale reads at followers and at old and new leaders. */
  readonly same: readonly string[]
}

export function namesOf(signature: string): Names {
  const failure = failureNamed({ signature })
  const keyOf = (cause: string): string => signatureOf({ ...failure, cause, outcome: worstOutcomeOf(failure) })
  const general = generalStall(failure.cause)
  const own = [keyOf(failure.cause), ...(general ? [signatureOf({ ...failure, ...general })] : [])]
  const covering = [...own, ...namesWithRole(failure.cause).map(keyOf)]
  return { own, covering, same: isStaleRead(failure) ? [...covering, ...staleReads.map(keyOf)] : covering }
}

function isIn(list: keyof Names, failure: Seen, name: Name): boolean {
  const textOf = (named: Name): string => (typeof named === 'string' ? named : named.signature)
  return namesOf(textOf(failure))[list].includes(causeOf(textOf(name)))
}

const staleReads = [
  'stale-read',
  'stale-read-from-follower',
  'stale-read-from-deposed-leader',
  'stale-read-from-new-leader',
]

export function isStaleRead(failure: Signature): boolean {
  return staleReads.includes(failure.cause) && worstOutcomeOf(failure) === 'illegal'
}

const possibleRoles = new Map([
  ['stale-read', ['stale-read-from-deposed-leader', 'stale-read-from-follower']],
  ['no-progress-of-writes', ['no-progress-under-leader']],
  ['no-service', ['leader-does-not-serve']],
])

/** For a cause that leaves a role open, its names with that role. Empty for all others. */
export function namesWithRole(cause: string): readonly string[] {
  return possibleRoles.get(cause) ?? []
}

/** Whether a failure says little about its bug. Chance decides whether clients see a lost write as such, or as a stale read. */
export function isVague({ layer }: Signature): boolean {
  return layer === 'write' || layer === 'read'
}

export function deepestFirst(a: Signature, b: Signature): number {
  const placeOf = ({ layer = 'recovery' }: Signature): number => Object.keys(effects).indexOf(layer)
  return placeOf(a) - placeOf(b)
}
