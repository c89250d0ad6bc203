import { basename } from 'node:path'
import { goFramesIn, isWrapper, withoutImportPath } from '../../../cluster/base/go-stacks.ts'
import type { QuotedLine } from '../../../cluster/interfaces/system.ts'
import { type Failure, occurrences } from '../../../results/store/failure.ts'
import type { DataRace } from '../../../results/store/outcome.ts'

const accessHead = /^(?:Previous )?((?:atomic )?(?:read|write)) at 0x[\da-f]+ by .*:$/i
const shownFrames = 3
/** A report is cut short if its node is killed. */
const maxReportLines = 1000

export function dataRacesIn(lines: Iterable<QuotedLine>): DataRace[] {
  const reports: { readonly first: QuotedLine; readonly texts: string[] }[] = []
  let open: (typeof reports)[number] | undefined
  for (const line of lines) {
    if (line.text === 'WARNING: DATA RACE') {
      open = { first: line, texts: [] }
      reports.push(open)
    } else if (line.node !== open?.first.node || line.text === '==================') open = undefined
    else if (open.texts.length < maxReportLines) open.texts.push(line.text)
  }
  return reports
    .map(({ first: { node, timeUs }, texts }) => ({ node, timeUs, accesses: accessesIn(texts) }))
    .filter(({ accesses }) => accesses.length > 0)
}

function accessesIn(lines: readonly string[]): DataRace['accesses'] {
  return lines.flatMap((line, at) => {
    const kind = accessHead.exec(line)?.[1]?.toLowerCase()
    if (kind === undefined) return []
    const frames = goFramesIn(lines.slice(at + 1)).filter((frame) => !isWrapper(frame))
    const own = frames.filter(({ isOwn }) => isOwn)
    // A goroutine of a library has no frame of the store.
    const shown = own.length > 0 ? own : frames.filter(({ name }) => !/^(runtime|internal)[./]/.test(name))
    const stack = shown
      .slice(0, shownFrames)
      .map(({ name, file, line }) => ({ name: withoutImportPath(name), file: basename(file), line }))
    return { kind, stack }
  })
}

/** In order of their first occurrence. The name has no line numbers, and does not depend on which access came first. */
export function raceFailures(races: readonly DataRace[]): Failure[] {
  const inOrder = races.toSorted((a, b) => a.timeUs - b.timeUs)
  return [...Map.groupBy(inOrder, nameOf)].flatMap(([name, same]): Failure[] => {
    const [race, timesUs] = [same[0], same.map(({ timeUs }) => timeUs)]
    return race ? [{ type: 'race', outcome: 'data-race', ...occurrences(name, timesUs), race }] : []
  })
}

function nameOf({ accesses }: DataRace): string {
  const functions = new Set(accesses.flatMap(({ stack }) => stack[0]?.name ?? []))
  return [...functions].sort().join(' and ') || 'unknown functions'
}
