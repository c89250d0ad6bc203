/** Compares a simulated run with its repetition. */
import type { SystemEvent } from '../../cluster/system/system-event.ts'
import type { LoadedRun } from '../../results/store/run.ts'
import { checkRules } from '../judge/rules/rules.ts'

/** The first difference of one kind. */
interface Difference {
  /** `op 17`, `evidence of fault 3`, `outcome`. */
  readonly what: string
  readonly recorded: string
  readonly now: string
}

type Simulated = Pick<LoadedRun, 'history' | 'events' | 'evidence' | 'outcome'>

/**
 * Compares a repeated simulated run with the recorded one. Returns the first difference of each kind, or an empty list if both runs are the same. Sentences do not count, as
 * versions word them differently. For a recorded run without an outcome, only events are compared.
 */
export function differences(recorded: Simulated, again: Simulated): Difference[] {
  const { outcome } = recorded
  // Earlier versions did not record odd member lists.
  const isOddList = ({ type }: SystemEvent): boolean => type === 'member-list'
  const events = recorded.events.some(isOddList) ? again.events : again.events.filter((event) => !isOddList(event))
  const judged =
    outcome === undefined
      ? []
      : [
          firstOf('evidence of fault', recorded.evidence, again.evidence),
          breaksNewRule(recorded, again) ? undefined : differing('outcome', outcome.outcome, again.outcome?.outcome),
        ]
  return [
    firstOf('op', recorded.history, again.history),
    firstOf('system event', recorded.events, events),
    ...judged,
  ].filter((difference) => difference !== undefined)
}

/** Whether the run is now `invariant` by a rule for events, which the version that recorded it did not check. */
function breaksNewRule(recorded: Simulated, { events, outcome }: Simulated): boolean {
  if (recorded.outcome?.invariant !== undefined || outcome?.outcome !== 'invariant') return false
  return checkRules(events, 'raft').broken.some(({ name }) => name === outcome.invariant?.name)
}

function firstOf(kind: string, recorded: readonly unknown[], now: readonly unknown[]): Difference | undefined {
  const length = Math.max(recorded.length, now.length)
  for (let at = 0; at < length; at++) {
    const difference = differing(`${kind} ${at}`, recorded[at], now[at])
    if (difference) return difference
  }
  return undefined
}

export function differing(
  what: string,
  recorded: unknown = 'nothing',
  now: unknown = 'nothing',
): Difference | undefined {
  if (JSON.stringify(recorded, withoutWording) === JSON.stringify(now, withoutWording)) return undefined
  return { what, recorded: textOf(recorded), now: textOf(now) }
}

/** Fields of evidence and events that hold sentences. */
const sentences = new Set(['text', 'effect', 'skipped', 'error', 'how', 'where'])

/** Facts about a death that earlier releases did not record, or only in its sentence. */
const laterFacts = new Set(['hadUnsyncedData', 'cause', 'crashPoint', 'exitCode', 'signal'])

/** For `JSON.stringify`: of a sentence, only its presence counts. */
function withoutWording(field: string, value: unknown): unknown {
  if (laterFacts.has(field)) return undefined
  return sentences.has(field) && typeof value === 'string' ? '' : value
}

function textOf(value: unknown): string {
  return typeof value === 'string' ? value : JSON.stringify(value)
}
