/**
 * Keeps the proof and the picture of an anomaly in agreement with its sentence.
 *
 * A core is illegal, but its states need not be those of the history. After `cas nil 1`, `write 5` and a read of nil,
 * the first and the last operation are a core. Its proof would expect 1, although 5 had replaced that value.
 */

import type { Json } from '../../base/data/json.ts'
import { type Focus, focusIn } from '../../base/focus.ts'
import type { Model } from '../../base/model.ts'
import type { Operation } from '../../base/operation.ts'
import { weakened } from '../../explain/minimize.ts'
import type { Diagnosis } from '../diagnose.ts'
import { type ProofLine, proofOf, valueText } from './proof.ts'

export type Diagnosed<Op> = Pick<Diagnosis<Op>, 'core' | 'start' | 'shown' | 'mentioned' | 'focus' | 'failedIds'>

/** A proof that refuses the wrong operation for the reason of the sentence, by places in `shown`. */
export function focusedProof<S, I, O>(
  model: Model<S, I, O>,
  { core, start, shown, mentioned, focus }: Diagnosed<Operation<I, O>>,
): ProofLine[] | undefined {
  // No state explains such a value, and the core lacks the writes that say what was expected instead.
  if (focus?.flaw === 'unexpected') return undefined
  const places = focusIn(shown, focus)
  const agrees = (proof: ProofLine[] | undefined) => proof && (places === undefined || orderFor(proof, places))
  const ofCore = proofOf(model, core, shown)
  // A core from the middle of a history does not begin in the initial state.
  if (agrees(ofCore) && (start === 'given' || ofCore?.[0]?.kind === 'placed')) return ofCore
  if (focus?.source === undefined) return undefined
  // The sentence says why no other operation can have brought an outdated value back.
  const operations = (focus.flaw === 'outdated' ? mentioned : shown).map((each) => weakened(model, each))
  const starts = model.shrinking?.(operations)?.anyStart(operations) ?? [model]
  const proofs = starts.map((each) => proofOf(each, operations, shown))
  return proofs.includes(undefined) ? undefined : proofs.find(agrees)
}

/** The first order of a proof that places the source, and then refuses the wrong operation. That is its last line. */
export function orderFor(proof: readonly ProofLine[], { wrong, source, flaw }: Focus<number>): ProofLine[] | undefined {
  let placed: ProofLine[] = []
  let previous = 0
  for (const line of proof) {
    // A smaller depth begins the next choice, which replaces the last one of that depth.
    if (line.depth < previous) placed = placed.filter(({ depth }) => depth <= line.depth).slice(0, -1)
    previous = line.depth
    if (line.kind === 'placed') placed.push(line)
    if (line.kind !== 'refused' || line.op !== wrong) continue
    const ofSource = placed.find(({ op }) => op === source)
    const isHeld = ofSource !== undefined && (flaw !== 'outdated' || ofSource.holds === placed.at(-1)?.holds)
    if (source === undefined || isHeld) return [...placed, line]
  }
  return undefined
}

/** The mark of the wrong operation in a picture. `refusal` is what the proof says about it. */
export function markOf({ flaw, value = null, found, key }: Focus<number>, refusal: string | undefined): string {
  const where = key ? ` in key ${key}` : ''
  const named = (each: Json) => (each === null ? 'the delete' : valueText(each)) + where
  switch (flaw) {
    case 'outdated':
      if (refusal !== undefined) return refusal
      return found === undefined ? `ignores ${named(value)}` : `expected ${valueText(value)}, got ${valueText(found)}`
    case 'missing':
      return `lacks ${named(value)}`
    case 'repeated':
      return `repeats ${named(value)}`
    case 'misplaced':
      return `has ${named(value)} out of order`
    case 'unexpected':
      return `must not show ${named(value)}`
    default:
      return refusal ?? 'wrong result'
  }
}
