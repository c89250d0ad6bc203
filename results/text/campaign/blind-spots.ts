/** Counts the runs of a campaign in which the audit of messages did not check some rules. */
import { plural } from '../../format/figures.ts'
import type { AuditLimit } from '../../store/outcome.ts'

export interface BlindSpotRow extends AuditLimit {
  readonly runs: number
}

const maxRows = 8

export class BlindSpotTally {
  readonly #rows = new Map<string, BlindSpotRow>()

  add(limits: readonly AuditLimit[] = []): void {
    for (const [note, limit] of new Map(limits.map((each) => [each.note, each])))
      this.#rows.set(note, { ...limit, runs: (this.#rows.get(note)?.runs ?? 0) + 1 })
  }

  /** The most frequent ones. */
  rows(): BlindSpotRow[] {
    return [...this.#rows.values()].sort((a, b) => b.runs - a.runs || (a.note < b.note ? -1 : 1)).slice(0, maxRows)
  }
}

export function blindSpotLines(rows: readonly BlindSpotRow[] = []): string[] {
  return rows.map(lineOf)
}

/** Leaves the names of the rules to the report, if the reason is known without its note. */
export function briefBlindSpotLines(rows: readonly BlindSpotRow[] = []): string[] {
  return rows.map(({ advice, note, runs, why }) => {
    const brief = `the audit of messages was limited, because ${why}${advice ? `. ${advice}` : ''}`
    return lineOf({ note: why === undefined ? note : brief, runs })
  })
}

function lineOf({ note, runs }: BlindSpotRow): string {
  return `In ${plural(runs, 'run')}, ${note}.`
}
