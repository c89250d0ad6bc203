/** Converts a line of `tries.jsonl`. The file is only appended to, so it can have lines of several releases. */
import { withoutOldFingerprints } from './fields.ts'

type Fields = Readonly<Record<string, unknown>>

/** The lines that stand for this one. Their fields are not checked yet. */
export function migratedLines(stored: Fields, hasVersion: boolean): Fields[] {
  if (hasVersion) return [withoutOldFingerprints(stored)]
  // Releases up to 0.7.0 wrote only tries. Those up to 0.4.0 had `others` instead of `code` and `failures`.
  const { others = [], isProof, ...line } = withoutOldFingerprints(stored)
  const failures = [line.result === 'failed' ? line.finding : [], others].flat().map((signature) => ({ signature }))
  const tried = { type: 'try', code: 'current', endedAt: '', failures, ...line }
  if (!isProof) return [tried]
  // These releases also marked the last try of a proof, instead of writing another line.
  const proof = { ...tried, seed: '', result: 'neither', failures: [], isExact: true, isProof }
  return line.seed === '' ? [proof] : [tried, proof]
}
