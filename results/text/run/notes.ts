/** The notes that a report shows. */

import type { LoadedRun } from '../../store/run.ts'

export function notesOf({ outcome, notes }: Pick<LoadedRun, 'outcome' | 'notes'>): string[] {
  return [...new Set([...(outcome?.notes ?? []), ...notes])]
}

export function noteLine(note: string, setupWarnings: readonly string[]): string {
  return `${setupWarnings.includes(note) ? 'warning' : 'note'}: ${note}`
}

export function noteLines(notes: readonly string[], setupWarnings: readonly string[] = []): string[] {
  return notes.map((note) => noteLine(note, setupWarnings))
}
