/** Reads the nodes' log files around the moment that matters, and merges their lines on the history's clock. */
import { lstatSync } from 'node:fs'
import { basename, join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { fileLines } from '../../../cluster/base/file-pieces.ts'
import { plural, shortened } from '../../format/figures.ts'
import type { LoadedRun } from '../../store/run.ts'
import { logClock, type Stamp, type StampOf, virtualStamp } from './log-clock.ts'

export interface LogLine {
  readonly node: string
  readonly text: string
  /** The lines without a timestamp that follow one with a timestamp, such as a stack trace. */
  readonly more?: readonly string[]
  /**
   * The place of the line on the history's clock. A line without a timestamp stays with its neighbour in the file.
   * Absent if no line of the file has one, or if the time at which the history began is not known.
   */
  readonly timeUs?: number
  /** Present if the line has its own timestamp. */
  readonly stamp?: Pick<Stamp, 'end' | 'isCoarse'>
}

export interface Logs {
  /** The files that have lines. `isCut`: the file has lines that are not in `lines`. */
  readonly files: readonly { readonly node: string; readonly isCut: boolean; readonly hasTimes: boolean }[]
  /** In order of time, followed by the files without times. Lines of one file with the same time keep their order. */
  readonly lines: readonly LogLine[]
}

/** The rest of a longer line is not read into memory. */
export const longestLogLine = 65_536
const [linesBefore, linesAfter] = [1000, 500]
/** More lines follow the moment while a value was being lost. */
const linesInPeriod = 2000
const lineLength = 1000
/** Of a long stack trace, this many lines of its start and of its end are kept. */
const [moreFirst, moreLast] = [60, 40]

/** Returns the lines of each node around a moment and on to `untilUs`, or the last ones if they have no times. */
export function readLogs(
  { dir, files, outcome, environment }: Pick<LoadedRun, 'dir' | 'files' | 'outcome' | 'environment'>,
  aroundUs: number,
  untilUs = aroundUs,
): Logs {
  // An unfinished run has not recorded when its history began. Its logs can still be merged with each other.
  const isSimulated = environment.mode === 'sim'
  const isAligned = isSimulated || outcome?.clientsBeganAt !== undefined
  const zeroMs = Date.parse(outcome?.clientsBeganAt ?? environment.startedAt)
  const logs = files
    .filter((file) => file.startsWith('logs/') && file.endsWith('.log'))
    // A run may come from elsewhere: a link could lead outside of its directory, and reading a pipe could block.
    .filter((file) => lstatSync(join(dir, file), { throwIfNoEntry: false })?.isFile())
    .map((file) => join(dir, file))
    .map((path) =>
      readLog(path, isSimulated ? virtualStamp : logClock(linesOf(path), zeroMs), {
        aroundUs: isAligned ? aroundUs : Number.POSITIVE_INFINITY,
        untilUs,
      }),
    )
    .filter(({ lines }) => lines.length > 0)
  const placeOf = ({ timeUs = Number.MAX_SAFE_INTEGER }: LogLine) => timeUs
  const lines = logs.flatMap((log) => log.lines).sort((a, b) => placeOf(a) - placeOf(b))
  return {
    files: logs.map(({ node, isCut, lines: [first] }) => ({ node, isCut, hasTimes: first?.timeUs !== undefined })),
    lines: isAligned ? lines : lines.map(({ timeUs: _time, stamp: _stamp, ...line }) => line),
  }
}

interface Entry {
  readonly text: string
  readonly stamp: Stamp | undefined
  readonly more: string[]
  /** The number of lines that are missing in the middle of `more`. */
  omitted: number
}

/** Reads a file up to its last line that is needed, and holds only a few thousand entries at a time. */
function readLog(path: string, stampOf: StampOf, { aroundUs, untilUs }: { aroundUs: number; untilUs: number }) {
  const node = basename(path, '.log')
  const kept: Entry[] = []
  let [all, later] = [0, 0]
  for (const entry of entriesOf(path, stampOf)) {
    all++
    const timeUs = entry.stamp?.timeUs ?? Number.NEGATIVE_INFINITY
    if (later >= (timeUs > untilUs ? linesAfter : linesInPeriod)) break
    if (later > 0 || timeUs > aroundUs) later++
    kept.push(entry)
    if (later === 0 && kept.length > 2 * linesBefore) kept.splice(0, linesBefore)
  }
  const shown = kept.slice(-linesBefore - later)
  const nextUs = (from: number) => shown.find(({ stamp }, at) => at >= from && stamp !== undefined)?.stamp?.timeUs
  let placeUs = nextUs(0)
  const lines = shown.map(({ text, stamp, more, omitted }, at): LogLine => {
    if (placeUs === undefined) return { node, text }
    // A line without a timestamp starts a program here, so it belongs to the output that follows.
    const ownUs = stamp?.timeUs ?? nextUs(at) ?? placeUs
    // etcd mixes whole seconds with exact times. A line of the first kind was not written before the line above it.
    placeUs = stamp?.isCoarse && placeUs < ownUs + 1e6 ? Math.max(ownUs, placeUs) : ownUs
    const rest = omitted === 0 ? more : more.toSpliced(moreFirst, 0, `… ${plural(omitted, 'line')} omitted`)
    return {
      node,
      text,
      timeUs: placeUs,
      ...(stamp && { stamp: { end: stamp.end, isCoarse: stamp.isCoarse } }),
      ...(rest.length > 0 && { more: rest }),
    }
  })
  return { node, isCut: lines.length < all || shown.some(({ omitted }) => omitted > 0), lines }
}

/** Joins each line that has a timestamp with those that continue it. The tester writes `$ COMMAND` at each start. */
function* entriesOf(path: string, stampOf: StampOf): Generator<Entry> {
  let entry: Entry | undefined
  for (const line of linesOf(path)) {
    const isCommand = line.startsWith('$ ')
    const stamp = isCommand ? undefined : stampOf(line)
    const text = line.length > lineLength ? shortened(line.slice(0, 2 * lineLength), lineLength) : line
    if (entry?.stamp === undefined || stamp !== undefined || isCommand) {
      if (entry !== undefined) yield entry
      entry = { text, stamp, more: [], omitted: 0 }
    } else if (entry.more.push(text) > moreFirst + moreLast) {
      entry.more.splice(moreFirst, 1)
      entry.omitted++
    }
  }
  if (entry !== undefined) yield entry
}

/** The lines that are not empty, without the colours of a terminal. */
function* linesOf(path: string): Generator<string> {
  for (const line of fileLines(path, longestLogLine)) {
    const text = (line.includes('\u001b') ? stripVTControlCharacters(line) : line).trimEnd()
    if (text !== '') yield text
  }
}
