/** Counts the runs of a campaign in which the audit of messages did not check some rules. */
import { plural } from '../../format/figures.ts'
import type { AuditLimit } from '../../store/outcome.ts'

/** Only a blind spot that lasted for whole runs has `why` and `advice`. */
export interface BlindSpotRow extends Partial<AuditLimit> {
  /** The note of one such run. */
  readonly note: string
  readonly runs: number
}

const maxRows = 8

export class BlindSpotTally {
  /** By their note without its numbers, as it may name a node. */
  readonly #rows = new Map<string, BlindSpotRow>()

  add(notes: readonly string[] = [], limits: readonly AuditLimit[] = []): void {
    for (const [key, note] of new Map(notes.map((each) => [each.replace(/\d+/g, ''), each]))) {
      const own = limits.find((limit) => limit.note === note) ?? { note }
      const known = this.#rows.get(key) ?? { ...own, runs: 0 }
      // The choice of the note must not depend on the order of the runs.
      this.#rows.set(key, { ...(note < known.note ? own : known), runs: known.runs + 1 })
    }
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
