/**
 * Chooses the example of each anomaly. The checker takes the first illegal key, whose damage may show long after its cause.
 * The fewer faults precede an example, the fewer can be blamed wrongly. So the example is the earliest occurrence, unless
 * several faults could have caused it and a later one leaves fewer.
 */

import { originOf } from '../../../results/analysis/origin/origin.ts'
import type { RunRecords } from '../../../results/analysis/records/records.ts'
import { causeOfFailure } from '../../../results/findings/origins.ts'
import { namesWithRole } from '../../../results/findings/relation.ts'
import { type AnomalyFailure, withFaults } from '../../../results/store/failure.ts'
import { suspectedFaults } from '../../../results/store/origin.ts'
import type { Anomaly } from '../../../results/store/outcome.ts'
import type { Occurrence, Verdict } from './key-value.ts'

/** The cause of so many of the earliest occurrences is looked for, and of as many that span the fewest faults. */
const mostCompared = 4

export function withClearestExamples({ occurrencesOf, ...verdict }: Verdict, observed: RunRecords): Verdict {
  if (occurrencesOf === undefined || observed.events.length === 0) return verdict
  const failures = (verdict.failures ?? []).map((each) => withClearestExample(each, occurrencesOf(each), observed))
  return { ...verdict, failures }
}

interface Reading {
  /** The name of its finding. */
  readonly cause: string
  /** The reading blames a read at an outdated node whose role was not observed. */
  readonly lacksRole: boolean
  readonly suspects: number
  readonly timeUs: number
}

/**
 * Stored findings and known issues depend on the name of the cause, so the new example must have the same one. It may add
 * the role of its node, if that was not observed in the given example.
 */
function withClearestExample(
  failure: AnomalyFailure,
  others: readonly Occurrence[],
  observed: RunRecords,
): AnomalyFailure {
  const { anomaly: given } = failure
  if (others.length === 0) return failure
  const read = (anomaly: Anomaly): Reading => readingOf({ ...failure, anomaly }, observed)
  const own = read(given)
  const fits = ({ cause }: Reading): boolean =>
    cause === own.cause || (own.lacksRole && namesWithRole(own.cause).includes(cause))
  const { mentioned: _mentioned, focus: _focus, ...ofKind } = given
  const [best] = worthComparing(others, observed)
    .filter(({ timeUs }) => own.lacksRole || own.suspects > 1 || timeUs < own.timeUs)
    .map((each) => ({ ...each, ...read({ ...ofKind, core: each.operations }) }))
    .filter((each) => fits(each) && (each.cause !== own.cause || clearestFirst(each, own) < 0))
    .sort((a, b) => Number(a.cause === own.cause) - Number(b.cause === own.cause) || clearestFirst(a, b))
  const anomaly = best?.diagnose()
  const isAlike = anomaly?.class === given.class && anomaly !== undefined && (anomaly.confirmed || !given.confirmed)
  return isAlike && fits(read(anomaly)) ? { ...failure, anomaly } : failure
}

function clearestFirst(a: Reading, b: Reading): number {
  return a.suspects - b.suspects || a.timeUs - b.timeUs
}

function readingOf(failure: AnomalyFailure, observed: RunRecords): Reading {
  const origin = originOf(failure, observed)
  const loss = origin.facts.find((fact) => fact.type === 'loss')
  const { core, mentioned } = failure.anomaly
  const shown = core.filter((_each, at) => mentioned?.includes(at) ?? true)
  const cause = causeOfFailure({ ...withFaults(failure, observed.faults), origin }).name
  return {
    cause,
    lacksRole: origin.kind === 'outdated-node' && namesWithRole(cause).length > 0,
    suspects: Math.max(1, loss ? suspectedFaults(loss) : 0),
    timeUs: Math.max(...shown.map(({ callUs, returnUs = callUs }) => returnUs)),
  }
}

function worthComparing(all: readonly Occurrence[], { faults }: RunRecords): Occurrence[] {
  const spanned = ({ operations, timeUs }: Occurrence): number => {
    const fromUs = Math.min(...operations.map(({ callUs }) => callUs))
    return faults.filter(({ beganUs = Infinity }) => fromUs <= beganUs && beganUs <= timeUs).length
  }
  const shortest = all.map((each) => ({ each, faults: spanned(each) })).sort((a, b) => a.faults - b.faults)
  return [...new Set([...all.slice(0, mostCompared), ...shortest.slice(0, mostCompared).map(({ each }) => each)])]
}
