/**
 * Finds the errors that the nodes of a failure have logged during that failure, and that the store does not log otherwise.
 * An error that began earlier in the run, or that another node logs later, also occurs while nothing is wrong. A stall may
 * outlast its wait, so later lines say nothing about it.
 *
 * Error responses are not quoted, because a correct store gives them in each election. The trail has what a node logs
 * about a disk fault, beside the call that it struck.
 */
import type { QuotedLine } from '../../../../cluster/interfaces/system.ts'
import type { NewError } from '../../../store/clues.ts'
import { brokenBefore, type Records } from '../../records/records.ts'
import { type Stall, stallOf } from '../../records/stalls.ts'
import type { Period } from '../../timeline/timeline.ts'
import { printable } from '../../trail/evidence/quote.ts'
import { errorIn, messageIn, patternOf, reportsFault } from './log-lines.ts'

const shownAtMost = 3
const patternsAtMost = 5000
const repeatsAtLeast = 3
const textLength = 200

/** The lines with one pattern. */
interface Kind {
  /** The first and the last one that belong to the failure. */
  first?: QuotedLine
  lastUs: number
  isUsual: boolean
  readonly counts: Map<string, number>
}

interface Suspects {
  /** The nodes that stopped serving after a disk error. Their last lines come first. */
  readonly halted: readonly { readonly node: string; readonly timeUs: number }[]
  /** The nodes whose messages show the stall. Default: all nodes of the stall. */
  readonly involved: readonly string[] | undefined
}

interface Scope extends Period {
  readonly nodes: readonly string[]
}

export function newErrorsOf(records: Records, suspects: Suspects): NewError[] {
  const stall = stallOf(records)
  const scope = stall ? scopeOfStall(stall, suspects, records) : scopeOf(records)
  if (scope === undefined) return []
  const kinds = new Map<string, Kind>()
  const lasts = new Map<string, QuotedLine>()
  for (const logged of records.logLines?.() ?? []) {
    if (stall && logged.timeUs > scope.toUs) continue
    const text = stall || errorIn(logged.text) ? messageIn(logged.text) : undefined
    if (text === undefined) continue
    const line = { ...logged, text }
    const pattern = patternOf(text.slice(0, 2 * textLength))
    const kind = kinds.get(pattern) ?? { lastUs: -Infinity, isUsual: false, counts: new Map() }
    if (kinds.size < patternsAtMost) kinds.set(pattern, kind)
    count(line, kind, scope)
    if (line.timeUs <= scope.toUs) lasts.set(line.node, line)
  }
  const unusual = [...kinds.values()].filter(({ isUsual }) => !isUsual).sort((a, b) => b.lastUs - a.lastUs)
  const lastLines = suspects.halted
    .flatMap(({ node }) => lasts.get(node) ?? [])
    .filter(({ text }) => kinds.get(patternOf(text.slice(0, 2 * textLength)))?.isUsual === false)
    .map((line): NewError => ({ ...line, type: 'last-log', count: 1 }))
  const errors = unusual.flatMap(quoted).filter(({ text }) => errorIn(text))
  // A line that a node repeats during a stall needs no mark of an error.
  const repeated = unusual
    .filter(({ lastUs }) => stall !== undefined && lastUs >= stall.fromUs)
    .flatMap(quoted)
    .filter((each) => each.count >= repeatsAtLeast && !errorIn(each.text) && !reportsFault(each.text))
    .sort((a, b) => b.count - a.count)
  const isLastLine = ({ text }: NewError): boolean => lastLines.some((last) => patternOf(last.text) === patternOf(text))
  return [...lastLines, ...[...errors, ...repeated].filter((each) => !isLastLine(each))]
    .slice(0, shownAtMost)
    .map((each) => ({ ...each, text: printable(each.text, textLength) }))
}

/** The operations or messages that prove the failure. A crash has none, and its report quotes the log already. */
function scopeOf(records: Records): Scope | undefined {
  const { example, lastUs } = records
  const broken = brokenBefore(records)
  const evidence = [
    ...example.flatMap(({ node, callUs }) => (node === undefined ? [] : { node, timeUs: callUs })),
    ...(broken ? [broken, ...(broken.lines ?? [])] : []),
  ]
  if (evidence.length === 0 || records.crashed !== undefined) return undefined
  const fromUs = evidence.reduce((first, { timeUs }) => Math.min(first, timeUs), lastUs)
  return { nodes: evidence.map(({ node }) => node), fromUs, toUs: lastUs }
}

/**
 * A stall shows only when its nodes are needed, so its cause may be earlier. The cluster was healthy before the faults and
 * in each liveness check that it passed, unless its writes had stopped or a node had halted by then.
 */
function scopeOfStall(stall: Stall, { halted, involved = stall.nodes }: Suspects, records: Records): Scope {
  const { faults, livenessResults = [], operations, reads = ['read'] } = records
  const firstFaultUs = Math.min(...faults.map(({ beganUs = Infinity }) => beganUs))
  const passedUs = livenessResults.flatMap(({ isLast, toUs }) => (!isLast && toUs <= stall.fromUs ? toUs : []))
  const healthyUs = firstFaultUs <= stall.fromUs ? Math.max(firstFaultUs, ...passedUs) : 0
  const lastWrite = operations.findLast(
    ({ invocation, completion }) =>
      completion?.type === 'ok' && completion.timeUs < stall.toUs && !reads.includes(invocation.f),
  )
  const writtenUs = (lastWrite ?? operations[0])?.invocation.timeUs ?? Infinity
  const fromUs = Math.min(healthyUs, writtenUs, ...halted.map(({ timeUs }) => timeUs))
  return { nodes: [...halted.map(({ node }) => node), ...involved, ...stall.lagging], fromUs, toUs: stall.toUs }
}

function count(line: QuotedLine, kind: Kind, { fromUs, nodes, toUs }: Scope): void {
  const { node, timeUs } = line
  kind.isUsual ||= timeUs < fromUs || (timeUs > toUs && !nodes.includes(node))
  if (timeUs < fromUs || timeUs > toUs) return
  kind.counts.set(node, (kind.counts.get(node) ?? 0) + 1)
  if (!nodes.includes(node)) return
  if (timeUs < (kind.first?.timeUs ?? Infinity)) kind.first = line
  kind.lastUs = Math.max(kind.lastUs, timeUs)
}

function quoted({ counts, first }: Kind): NewError[] {
  if (first === undefined) return []
  const others = [...counts.keys()].filter((node) => node !== first.node).sort()
  return [{ ...first, type: 'log', count: counts.get(first.node) ?? 1, ...(others.length > 0 && { others }) }]
}
