/** Pairs each acknowledged operation with its response, and with what the history shows of its effect. */
import type { Json, Matched } from 'porcupine-ts/formats'
import { resultOf } from '../../../../cluster/interfaces/operation.ts'
import type { Outline } from '../../../../workloads/clients/outlines.ts'
import type { Responses } from '../../../../workloads/clients/responses.ts'
import type { Workload } from '../../../../workloads/definition/workload.ts'

export interface Sample {
  readonly operation: Matched
  readonly f: string
  readonly node: string | undefined
  readonly outline: Outline
  readonly result: Json | undefined
  /** The definition takes the response for a change that took effect, and reads no data from it. */
  readonly claimsChange: boolean
  /** Another operation returned the value that only this change has written. */
  readonly isSeen: boolean
  /** The operations that completed before it suggest that its key was absent. */
  readonly wasAbsent: boolean
}

/** In order of completion. */
export function samplesOf(recorded: readonly Matched[], responses: Responses, { operations }: Workload): Sample[] {
  const seen = new Set([...Map.groupBy(recorded, ({ invocation }) => invocation.key).values()].flatMap(seenChanges))
  const presentKeys = new Set<string | undefined>()
  return recorded
    .toSorted((a, b) => (a.completion?.index ?? 0) - (b.completion?.index ?? 0))
    .flatMap((operation) => {
      const { completion } = operation
      const outline = completion && responses.outlineOf(completion)
      if (completion === undefined || outline === undefined) return []
      const { f, key, node, output, value } = completion
      const { readOnly, returns } = operations[f] ?? {}
      const result = resultOf(output)
      const claimsChange = !readOnly && (returns === undefined || result === true)
      const wasAbsent = !presentKeys.has(key)
      if (claimsChange ? value === undefined : result === null) presentKeys.delete(key)
      else if (claimsChange || readOnly) presentKeys.add(key)
      return {
        operation,
        f,
        node,
        outline,
        result,
        claimsChange,
        isSeen: claimsChange && seen.has(operation),
        wasAbsent,
      }
    })
}

/** A change writes the last part of its value, as in the pair of a compare-and-set. */
function seenChanges(ofKey: readonly Matched[]): Matched[] {
  const returned = new Set<string | undefined>()
  for (const { completion } of ofKey) for (const atom of atomsOf(completion?.output)) returned.add(atom)
  const writers = Map.groupBy(ofKey, ({ invocation }) => atomsOf(invocation.value).at(-1))
  return [...writers].flatMap(([atom, all]) => (all.length === 1 && returned.has(atom) ? all : []))
}

function atomsOf(value: Json | undefined): string[] {
  if (value === undefined || value === null) return []
  return typeof value === 'object' ? Object.values(value).flatMap(atomsOf) : String(value).trim().split(' ')
}
