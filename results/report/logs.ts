/** Reads the nodes' log files around the moment that matters, and merges their lines on the history's clock. */
import { lstatSync } from 'node:fs'
import { basename, join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { fileLines } from '../../cluster/file-pieces.ts'
import type { LoadedRun } from '../store/run.ts'
import { shortened } from './figures.ts'
import { logClock, type Stamp } from './log-clock.ts'

export interface LogLine {
  readonly node: string
  readonly text: string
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
  readonly files: readonly { readonly node: string; readonly isCut: boolean }[]
  /** In order of time, followed by the files without times. Lines of one file with the same time keep their order. */
  readonly lines: readonly LogLine[]
}

const [linesBefore, linesAfter] = [1000, 500]
const lineLength = 1000

/** Returns the lines of each node around a moment, or the last ones if they have no times. */
export function readLogs(
  { dir, files, outcome }: Pick<LoadedRun, 'dir' | 'files' | 'outcome'>,
  aroundUs: number,
): Logs {
  const zeroMs = Date.parse(outcome?.clientsBeganAt ?? '')
  const logs = files
    .filter((file) => file.startsWith('logs/') && file.endsWith('.log'))
    // A run may come from elsewhere: a link could lead outside of its directory, and reading a pipe could block.
    .filter((file) => lstatSync(join(dir, file), { throwIfNoEntry: false })?.isFile())
    .map((file) => readLog(join(dir, file), zeroMs, aroundUs))
    .filter(({ lines }) => lines.length > 0)
  const placeOf = ({ timeUs = Number.MAX_SAFE_INTEGER }: LogLine) => timeUs
  return {
    files: logs.map(({ node, isCut }) => ({ node, isCut })),
    lines: logs.flatMap(({ lines }) => lines).sort((a, b) => placeOf(a) - placeOf(b)),
  }
}

/** Reads a file up to its last line that is needed, and holds only a few thousand lines at a time. */
function readLog(path: string, zeroMs: number, aroundUs: number) {
  const node = basename(path, '.log')
  const stampOf = logClock(linesOf(path), zeroMs)
  const kept: { text: string; stamp: Stamp | undefined }[] = []
  let [all, later] = [0, 0]
  for (const text of linesOf(path)) {
    all++
    const stamp = stampOf(text)
    if (later > 0 || (stamp !== undefined && stamp.timeUs > aroundUs)) later++
    if (later > linesAfter) break
    kept.push({ text, stamp })
    if (later === 0 && kept.length > 2 * linesBefore) kept.splice(0, linesBefore)
  }
  const shown = kept.slice(-linesBefore - Math.min(later, linesAfter))
  const nextUs = (from: number) => shown.find(({ stamp }, at) => at >= from && stamp !== undefined)?.stamp?.timeUs
  let placeUs = nextUs(0)
  const lines = shown.map(({ text, stamp }, at): LogLine => {
    const line = { node, text: text.length > lineLength ? shortened(text.slice(0, 2 * lineLength), lineLength) : text }
    if (placeUs === undefined) return line
    // The tester writes a command line before the output of that command. Other lines continue the line before them.
    const ownUs = stamp?.timeUs ?? (text.startsWith('$ ') ? nextUs(at) : undefined) ?? placeUs
    // etcd mixes whole seconds with exact times. A line of the first kind was not written before the line above it.
    placeUs = stamp?.isCoarse && placeUs < ownUs + 1e6 ? Math.max(ownUs, placeUs) : ownUs
    return { ...line, timeUs: placeUs, ...(stamp && { stamp: { end: stamp.end, isCoarse: stamp.isCoarse } }) }
  })
  return { node, isCut: lines.length < all, lines }
}

/** The lines that are not empty, without the colours of a terminal. */
function* linesOf(path: string): Generator<string> {
  for (const line of fileLines(path)) {
    const text = (line.includes('\u001b') ? stripVTControlCharacters(line) : line).trimEnd()
    if (text !== '') yield text
  }
}
