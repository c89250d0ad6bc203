/** Finds the errors in the logs of the nodes, and tells those that began with the faults from those of a healthy cluster. */
import type { QuotedLine } from '../../../cluster/interfaces/system.ts'
import type { FaultEvidence } from '../../../nemesis/plan/plan.ts'
import { virtualStamp } from '../../../results/analysis/logs/log-clock.ts'
import { errorIn, patternOf } from '../../../results/analysis/origin/clues/log-lines.ts'
import type { LogError, Outcome } from '../../../results/store/outcome.ts'

const maxPatterns = 200
const maxShown = 5

export interface Logged {
  readonly summary: Pick<Outcome, 'logErrors' | 'usualLogErrors'>
  /** When each node logged the errors in `logErrors`, at most once a second. A cause takes the last one of its node. */
  readonly occurrences: readonly QuotedLine[]
}

export function logErrorsOf(lines: Iterable<QuotedLine>, evidence: readonly Pick<FaultEvidence, 'beganUs'>[]): Logged {
  const firstFaultUs = Math.min(...evidence.map(({ beganUs = Infinity }) => beganUs))
  const errors = new Map<string, LogError>()
  const occurrences = new Map<string, Omit<LogError, 'count'>>()
  for (const line of lines) {
    const text = errorIn(line.text)
    if (text === undefined) continue
    const pattern = patternOf(text)
    const known = errors.get(pattern)
    if (known === undefined && errors.size >= maxPatterns) continue
    const first = known && known.timeUs <= line.timeUs ? known : { ...line, text, pattern }
    errors.set(pattern, { ...first, count: (known?.count ?? 0) + 1 })
    const key = `${line.node} ${Math.floor(line.timeUs / 1e6)} ${pattern}`
    if (first.timeUs >= firstFaultUs && !occurrences.has(key)) occurrences.set(key, { ...line, text, pattern })
  }
  const usual = [...errors.values()].flatMap(({ pattern, timeUs }) => (timeUs < firstFaultUs ? pattern : []))
  const rarest = [...errors.values()].filter(({ timeUs }) => timeUs >= firstFaultUs).sort((a, b) => a.count - b.count)
  const shown = rarest.slice(0, maxShown)
  return {
    summary: { ...(shown.length > 0 && { logErrors: shown }), ...(usual.length > 0 && { usualLogErrors: usual }) },
    occurrences: [...occurrences.values()].filter((each) => shown.some(({ pattern }) => pattern === each.pattern)),
  }
}

/** The lines of the logs of a simulation, with their times. */
export function* simulatedLines(logs: Readonly<Record<string, string>> = {}): Generator<QuotedLine> {
  for (const [node, log] of Object.entries(logs))
    for (const line of log.split('\n')) {
      const stamp = virtualStamp(line)
      if (stamp) yield { node, timeUs: stamp.timeUs, text: line.slice(stamp.end + 1) }
    }
}
