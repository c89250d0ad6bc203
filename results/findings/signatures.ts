/** The parts of the names of findings. */
import { parse } from 'node:path'
import type { BrokenInvariant } from '../../cluster/system/system.ts'
import type { Outcome } from '../store/outcome.ts'

type Broken = Pick<BrokenInvariant, 'name' | 'isFromEvents'>

interface Facts extends Pick<Outcome, 'outcome' | 'anomaly'> {
  readonly invariant?: Broken
  readonly invariants?: readonly Broken[]
}

/** Kinds of anomalies that have the signature of another kind, because chance decides which of the two a bug shows. */
const sameCause: Readonly<Record<string, string>> = {
  // It is a stale read whose newer value was seen by another operation.
  'non-monotonic read': 'stale read',
  // A missing entry counts as lost if the final polls happen to miss it too.
  'skipped entry': 'lost write',
}

/**
 * The signature that releases up to 0.2.0 gave to a run: system, outcome, and the first broken invariant, or else the kind
 * of anomaly. Their findings and known issues have these names. They knew only the invariants of an audit.
 */
export function formerSignatureOf(system: string, { outcome, invariant, invariants = [], anomaly }: Facts): string {
  const audited = [invariant, ...invariants].find((each) => outcome === 'invariant' || !each?.isFromEvents)
  const kind = audited?.name ?? anomaly?.class
  return [systemWord(system), word(outcome), ...(kind === undefined ? [] : [anomalyWord(kind)])].join('/')
}

export function anomalyWord(kind: string): string {
  return word(sameCause[kind] ?? kind)
}

/** The first part of the signatures of a system. A system may be given as the path of its definition. */
export function systemWord(system: string): string {
  return word(parse(system).name)
}

export function word(text: string): string {
  return text.toLowerCase().replace(/[^a-z0-9]+/g, '-')
}
