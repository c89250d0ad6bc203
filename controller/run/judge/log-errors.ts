/** Finds the errors in the logs of the nodes, and tells those that began with the faults from those of a healthy cluster. */
import { stripVTControlCharacters } from 'node:util'
import type { QuotedLine } from '../../../cluster/interfaces/system.ts'
import { readable } from '../../../cluster/machine/processes/program-output.ts'
import type { FaultEvidence } from '../../../nemesis/plan/plan.ts'
import { noMessage, ofFaults, patternOf } from '../../../results/origin/clues/log-lines.ts'
import { virtualStamp } from '../../../results/report/panels/log-clock.ts'
import type { LogError, Outcome } from '../../../results/store/outcome.ts'

/** A level or the name of an exception, but no part of a name such as `on-error`, and no field such as `error=`. */
const errorMark = /(?<![\w/-])(\w*(error|exception)|fatal|panic(ked)?|critical|severe|assertion)(?![\w/=-]|\.\w|":)/i
const lowLevel = /^.{0,60}?\b(trace|debug|info|notice|warn(ing)?)\b/i
/** The short levels of glog, etcd 3.4, zerolog and NATS. */
const shortLowLevel = /^[IW]\d{4} |^[^a-z]{0,40}[ [](TRC|DBG|INF|WRN|[DINW])[ \]]/
const maxLength = 300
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

function errorIn(line: string): string | undefined {
  const text = line.includes('\u001b') ? stripVTControlCharacters(line) : line
  const at = text.slice(0, maxLength).search(errorMark)
  if (at < 0 || lowLevel.test(text.slice(0, at)) || shortLowLevel.test(text.slice(0, at))) return undefined
  if (noMessage.test(text) || ofFaults.test(text)) return undefined
  return readable(text.trim(), maxLength)
}
