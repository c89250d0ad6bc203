/** Finds the errors in the logs of the nodes, and tells those that began with the faults from those of a healthy cluster. */
import { join } from 'node:path'
import type { NodeId, QuotedLine } from '../../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import type { FaultEvidence } from '../../../nemesis/plan/plan.ts'
import { logEntries } from '../../../results/analysis/logs/entries.ts'
import { virtualStamp } from '../../../results/analysis/logs/log-clock.ts'
import { errorIn, patternOf } from '../../../results/analysis/origin/clues/log-lines.ts'
import { ofNode, type Period, spansAt, timelineOf } from '../../../results/analysis/timeline/timeline.ts'
import type { LogError, Outcome } from '../../../results/store/outcome.ts'

const maxPatterns = 200
const maxShown = 5
/** The time of a line in a file is only approximate, and so is that of an event from another process. */
const toleranceUs = 500_000

export type Logged = Pick<Outcome, 'logErrors' | 'usualLogErrors'>

interface Faulted {
  readonly events: readonly SystemEvent[]
  readonly evidence: readonly Pick<FaultEvidence, 'beganUs'>[]
}

/** An error is no hint if nodes logged it only while the tester had broken their disks. */
export function logErrorsOf(lines: Iterable<QuotedLine>, { events, evidence }: Faulted): Logged {
  const brokenDisks = brokenDisksOf(events)
  const unexpected = new Set<string>()
  const firstFaultUs = Math.min(...evidence.map(({ beganUs = Infinity }) => beganUs))
  const errors = new Map<string, LogError>()
  for (const line of lines) {
    const text = errorIn(line.text)
    if (text === undefined) continue
    const pattern = patternOf(text)
    const known = errors.get(pattern)
    if (known === undefined && errors.size >= maxPatterns) continue
    const first = known && known.timeUs <= line.timeUs ? known : { ...line, text, pattern }
    errors.set(pattern, { ...first, count: (known?.count ?? 0) + 1 })
    if (spansAt(ofNode(brokenDisks, line.node), line.timeUs).length === 0) unexpected.add(pattern)
  }
  const usual = [...errors.values()].flatMap(({ pattern, timeUs }) => (timeUs < firstFaultUs ? pattern : []))
  const rarest = [...errors.values()].filter(({ timeUs }) => timeUs >= firstFaultUs).sort((a, b) => a.count - b.count)
  const shown = rarest.filter(({ pattern }) => unexpected.has(pattern)).slice(0, maxShown)
  return { ...(shown.length > 0 && { logErrors: shown }), ...(usual.length > 0 && { usualLogErrors: usual }) }
}

/** The entries of the logs of a simulation, with their times. `directory` contains that of each node. */
export function* simulatedLines(
  logs: Readonly<Record<string, string>> = {},
  directory?: string,
): Generator<QuotedLine> {
  for (const [node, log] of Object.entries(logs))
    yield* logEntries(stampedLines(node, log), directory && join(directory, node))
}

function* stampedLines(node: string, log: string): Generator<QuotedLine> {
  for (const line of log.split('\n')) {
    const stamp = virtualStamp(line)
    if (stamp) yield { node, timeUs: stamp.timeUs, text: line.slice(stamp.end + 1) }
  }
}

/** When disks failed or had damaged files, and when nodes exited because of that, which may be after the repair. */
function brokenDisksOf(events: readonly SystemEvent[]): (Period & { readonly node: NodeId })[] {
  if (!events.some(({ type }) => type === 'disk-broken')) return []
  const { dead, disks } = timelineOf(events)
  const exits = dead.filter(({ cause }) => cause === 'disk').map((death) => ({ ...death, toUs: death.fromUs }))
  return [...disks.filter(({ how }) => how !== 'slow'), ...exits].map(({ fromUs, node, toUs }) => ({
    node,
    fromUs: fromUs - toleranceUs,
    toUs: toUs + toleranceUs,
  }))
}
