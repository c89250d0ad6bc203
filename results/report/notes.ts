/** The notes that a report shows. Earlier releases stored some that say nothing or mislead; these are left out. */
import { unservedNote } from '../../nemesis/baseline.ts'
import type { LoadedRun } from '../store/run.ts'
import { moment } from './figures.ts'
import { reworded } from './older-wording.ts'

/** Most faults last seconds, so a shorter delay of the tester hides hardly any anomaly. */
export const noticeableLagMs = 250

/** Whether the setup failed before the first operation. Figures about the history then say nothing. */
export function hasNotBegun(outcome: LoadedRun['outcome']): boolean {
  return outcome?.outcome === 'harness' && outcome.counts.ok + outcome.counts.fail + outcome.counts.info === 0
}

export function notesOf({ outcome, notes }: Pick<LoadedRun, 'outcome' | 'notes'>): string[] {
  const stored = (outcome?.notes ?? []).flatMap((note) => {
    const [, lagMs] = /^the tester's (?:event loop ran up to|own event loop was late by) (\d+) ms/.exec(note) ?? []
    if (lagMs !== undefined && (Number(lagMs) < noticeableLagMs || outcome?.verdict === 'illegal')) return []
    if (hasNotBegun(outcome) && (lagMs !== undefined || note.startsWith('only 0 of 0 '))) return []
    const [, node, error = ''] =
      /^no op at (\S+) succeeded; the last error was: (.*)\. Is the address/s.exec(note) ?? []
    return node === undefined ? reworded(note) : unservedNote(node, [error])
  })
  const rewinds = outcome?.rewinds ?? []
  const last = rewinds.findLastIndex(({ hits, tries }) => hits < tries)
  const inevitable = rewinds
    .slice(last + 1, last + 2)
    .map(({ atUs, tries }) =>
      last < 0
        ? 'The operations and faults of this plan always lead to this failure.'
        : `At ${moment(atUs)}, the failure had become inevitable: all of ${tries} runs that were equal up to then failed again.`,
    )
  return [...new Set([...stored, ...notes, ...inevitable])]
}
