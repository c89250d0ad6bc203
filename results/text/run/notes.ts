/** The notes that a report shows. */

import { moment } from '../../format/figures.ts'
import type { LoadedRun } from '../../store/run.ts'

export function notesOf({ outcome, notes }: Pick<LoadedRun, 'outcome' | 'notes'>): string[] {
  const rewinds = outcome?.rewinds ?? []
  const last = rewinds.findLastIndex(({ hits, tries }) => hits < tries)
  const inevitable = rewinds
    .slice(last + 1, last + 2)
    .map(({ atUs, tries }) =>
      last < 0
        ? 'The operations and faults of this plan always lead to this failure.'
        : `At ${moment(atUs)}, the failure had become inevitable: all of ${tries} runs that were equal up to then failed again.`,
    )
  return [...new Set([...(outcome?.notes ?? []), ...notes, ...inevitable])]
}

export function noteLine(note: string, setupWarnings: readonly string[]): string {
  return `${setupWarnings.includes(note) ? 'warning' : 'note'}: ${note}`
}

export function noteLines(notes: readonly string[], setupWarnings: readonly string[] = []): string[] {
  return notes.map((note) => noteLine(note, setupWarnings))
}
