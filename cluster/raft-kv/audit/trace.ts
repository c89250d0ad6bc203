/**
 * Traces: the changes inside a Raft node that the audit checks, as our nodes and other systems write them. A trace has one event a line, as JSON, with the time on a clock
 * that all nodes share and the name of the node: `{"timeUs":1200,"node":"n1","type":"apply","index":7}`. Terms and
 * indexes are those of the Raft paper. `docs/audit.md` describes the format for other systems.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { fileLines } from '../../base/file-pieces.ts'
import { traceSuffix } from '../../interfaces/program/program.ts'
import type { RaftEvent, TracedEvent } from './events.ts'
import { eventsOfLog, type LineReader } from './log-lines.ts'

/** The events of all nodes whose traces are in `directory`, in the order of their times. */
export function readTraces(directory: string): readonly TracedEvent[] {
  return [...mergedTraces(directory)]
}

/** Like `readTraces`, but keeps only the next event of each node, as the traces of a long run take gigabytes. */
export function* mergedTraces(directory: string): Generator<TracedEvent> {
  const traces = readdirSync(directory)
    .filter((file) => file.endsWith(traceSuffix))
    .map((file) => join(directory, file))
    .map((path) => eventsIn(fileLines(path), path))
  try {
    const heads = traces.map((trace) => trace.next().value)
    for (;;) {
      const firstUs = Math.min(...heads.map((head) => head?.timeUs ?? Number.POSITIVE_INFINITY))
      const place = heads.findIndex((head) => head?.timeUs === firstUs)
      const first = heads[place]
      if (first === undefined) return
      yield first
      heads[place] = traces[place]?.next().value
    }
  } finally {
    for (const trace of traces) trace.return(undefined)
  }
}

/** Each file is a trace, or a log that `eventsOfLog` understands with the patterns `own`. */
export function readTraceFiles(files: readonly string[], own: readonly LineReader[] = []): readonly TracedEvent[] {
  return files
    .flatMap((file) => {
      const text = readFileSync(file, 'utf8')
      const events = parseTrace(text, file)
      return events.length > 0 ? events : eventsOfLog(text, basename(file, '.log'), own)
    })
    .sort((a, b) => a.timeUs - b.timeUs)
}

/** A line of a trace that is not in the format above. */
export class TraceError extends Error {}

/** Ignores lines that are incomplete because the node was killed or its disk was full. */
export function parseTrace(text: string, file: string): readonly TracedEvent[] {
  return [...eventsIn(text.split('\n'), file)]
}

function* eventsIn(lines: Iterable<string>, file: string): Generator<TracedEvent, undefined> {
  let number = 0
  for (const line of lines) {
    number++
    if (!line.startsWith('{') || !line.endsWith('}')) continue
    let traced: Readonly<Record<string, unknown>>
    try {
      traced = JSON.parse(line)
    } catch {
      continue
    }
    const { timeUs, node, ...event } = traced
    if (typeof timeUs !== 'number' || typeof node !== 'string') continue
    const wrong = wrongField(event)
    if (wrong !== undefined) throw new TraceError(`line ${number} of ${file} has no valid "${wrong}": ${line}`)
    yield { timeUs, node, event: event as unknown as RaftEvent }
  }
}

const isNumber = (value: unknown): boolean => Number.isSafeInteger(value) && Number(value) >= 0
const isName = (value: unknown): boolean => typeof value === 'string'
const isRuns = (value: unknown): boolean =>
  Array.isArray(value) && value.every((run) => Array.isArray(run) && run.length === 2 && run.every(isNumber))
const isPosition = (value: unknown): boolean =>
  typeof value === 'object' &&
  value !== null &&
  'index' in value &&
  'term' in value &&
  [value.index, value.term].every(isNumber)

const isVoters = (value: unknown): boolean =>
  typeof value === 'object' &&
  value !== null &&
  'index' in value &&
  'voters' in value &&
  isNumber(value.index) &&
  Array.isArray(value.voters) &&
  value.voters.every(isName)
const configuration = (value: unknown): boolean => value === undefined || isVoters(value)
const configurations = (value: unknown): boolean =>
  value === undefined || (Array.isArray(value) && value.every(isVoters))

/** The fields that each event must have, and the optional ones that are lists or objects. */
const required: Readonly<Record<RaftEvent['type'], Readonly<Record<string, (value: unknown) => boolean>>>> = {
  start: { voters: isNumber, term: isNumber, snapshot: isPosition, terms: isRuns, configurations },
  role: { role: isName, term: isNumber },
  vote: { term: isNumber },
  'vote-received': { term: isNumber, from: isName },
  append: { index: isNumber, terms: isRuns, configurations },
  configuration: { commit: isNumber, configuration },
  apply: { index: isNumber },
  snapshot: { index: isNumber, configuration },
  install: { index: isNumber, term: isNumber, configuration },
  reveal: { term: isNumber },
  refuse: { leader: isName, index: isNumber },
}

function wrongField(event: Readonly<Record<string, unknown>>): string | undefined {
  const type = String(event.type)
  if (!Object.hasOwn(required, type)) return 'type'
  const fields = Object.entries(required[type as RaftEvent['type']])
  return fields.find(([name, isValid]) => !isValid(event[name]))?.[0]
}
