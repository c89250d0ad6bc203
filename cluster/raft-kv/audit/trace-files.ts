/** Reads the traces and logs that a user passes to the audit, and accounts for each of their lines. */
import { readFileSync } from 'node:fs'
import { basename } from 'node:path'
import type { TracedEvent } from './events.ts'
import { eventsOfLog, type LineReader } from './log-lines.ts'
import { mergedTraces, type Omission, parseTrace } from './trace.ts'

export interface AuditedFiles {
  /** In the order of their times. */
  readonly events: readonly TracedEvent[]
  /** One sentence for each file and each reason why some of its lines or fields were not read. */
  readonly notes: readonly string[]
  /** Whether events of a node are missing, so that an audit without a violation proves nothing. */
  readonly lacksEvents: boolean
}

/** The traces that the nodes of a run have written to `directory`. */
export function readTraces(directory: string): AuditedFiles {
  const omissions = new Omissions()
  const events = [...mergedTraces(directory, (omission) => omissions.add(omission))]
  return { events, notes: omissions.notes(), lacksEvents: omissions.hasEvent }
}

/** Each file is a trace, or a log that `eventsOfLog` understands with the patterns `own`. */
export function readTraceFiles(files: readonly string[], own: readonly LineReader[] = []): AuditedFiles {
  const read = files.map((file) => readFile(file, own))
  return {
    events: read.flatMap(({ events }) => events).sort((a, b) => a.timeUs - b.timeUs),
    notes: read.flatMap(({ notes }) => notes),
    lacksEvents: read.some(({ lacksEvents }) => lacksEvents),
  }
}

function readFile(file: string, own: readonly LineReader[]): AuditedFiles {
  const text = new TextDecoder().decode(readFileSync(file)).replace(/\r+\n?/g, '\n')
  const omissions = new Omissions()
  const traced = parseTrace(text, file, (omission) => omissions.add(omission))
  if (traced.length > 0) return { events: traced, notes: omissions.notes(), lacksEvents: omissions.hasEvent }
  const events = eventsOfLog(text, basename(file, '.log'), own)
  const lines = text.split('\n').filter((line) => line.trim() !== '')
  if (events.length > 0) {
    const matched = new Set(events.map(({ line }) => line))
    const others = lines.filter((line) => !matched.has(line.trim())).length
    const note = `${file}: skipped ${others} of ${lines.length} lines, which are no events of Raft.`
    return { events, notes: others === 0 ? [] : [note], lacksEvents: false }
  }
  if (lines.length === 0) return { events, notes: [`${file} is empty.`], lacksEvents: true }
  // A log may have a few invalid bytes, but not in each line.
  if (lines.every((line) => /[\0\ufffd]/.test(line)))
    return { events, notes: [`${file} is not UTF-8; save it as UTF-8.`], lacksEvents: true }
  if (omissions.hasEvent) return { events, notes: omissions.notes(), lacksEvents: true }
  if (/"timeUs"/.test(text)) {
    return { events, notes: [`${file} has no event. Write each event as one line of JSON.`], lacksEvents: true }
  }
  // A follower may log nothing that the patterns look for.
  const isFollower = own.length > 0 || /entering follower state/.test(text)
  return { events, notes: [`${file}: no line is an event of Raft.`], lacksEvents: !isFollower }
}

class Omissions {
  hasEvent = false
  readonly #byReason = new Map<string, { readonly first: Omission; count: number }>()

  add(omission: Omission): void {
    const id = `${omission.file}\n${omission.what}`
    const known = this.#byReason.getOrInsert(id, { first: omission, count: 0 })
    known.count++
    this.hasEvent ||= omission.isEvent
  }

  notes(): readonly string[] {
    return Array.from(this.#byReason.values(), ({ first: { file, what, line }, count }) => {
      return `${file}: skipped ${what} (line ${line}${count > 1 ? ` and ${count - 1} more` : ''}).`
    })
  }
}
