/** Turns the reports of Go's race detector in the logs of the nodes into problems, one for each pair of functions. */
import { basename } from 'node:path'
import { goFramesIn, isWrapper, withoutImportPath } from '../../../cluster/base/go-stacks.ts'
import { type Stack, stackText } from '../../../cluster/interfaces/stacks.ts'
import type { NodeId, QuotedLine } from '../../../cluster/interfaces/system.ts'
import { outcomeTitles } from '../../../results/headline/headline.ts'
import { occurrences, type Problem } from '../../../results/store/problems.ts'

export interface DataRace {
  readonly node: NodeId
  readonly timeUs: number
  /** The later access comes first. */
  readonly accesses: readonly Access[]
}

interface Access {
  /** Such as `read` or `atomic write`. */
  readonly kind: string
  /** Empty if the detector could not restore it. */
  readonly stack: Stack
}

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

function accessesIn(lines: readonly string[]): Access[] {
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
export function raceProblems(races: readonly DataRace[]): Problem[] {
  const inOrder = races.toSorted((a, b) => a.timeUs - b.timeUs)
  return [...Map.groupBy(inOrder, nameOf)].flatMap(([name, same]): Problem[] => {
    const [first] = same
    if (first === undefined) return []
    const [later, earlier] = first.accesses.map(accessText)
    const other = earlier === undefined ? 'an earlier access' : `the earlier ${earlier}`
    return [
      {
        outcome: 'data-race',
        type: 'race',
        name,
        title: `${outcomeTitles['data-race']}: ${name}`,
        cause: `Go's race detector reported that in ${first.node}, the ${later} was not synchronized with ${other}`,
        ...occurrences(same.map(({ timeUs }) => timeUs)),
      },
    ]
  })
}

function nameOf({ accesses }: DataRace): string {
  const functions = new Set(accesses.flatMap(({ stack }) => stack[0]?.name ?? []))
  return [...functions].sort().join(' and ') || 'unknown functions'
}

function accessText({ kind, stack }: Access): string {
  return stack.length === 0 ? `${kind} at an unknown place` : `${kind} at ${stackText(stack)}`
}
