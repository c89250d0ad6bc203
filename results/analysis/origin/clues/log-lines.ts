/** Tells what a line of a node's log is about. These patterns only choose quotes and hints, and decide no verdict. */
import { basename } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import type { QuotedLine } from '../../../../cluster/interfaces/system.ts'
import { readable } from '../../../../cluster/machine/processes/program-output.ts'
import type { Period } from '../../timeline/timeline.ts'

/** These errors only report the fault itself. */
const ofFaults =
  /\bE(CONN\w+|PIPE|TIMEDOUT|\w+UNREACH|IO|NOSPC|OF)\b|connection (refused|reset|closed)|closed network|other side closed|broken pipe|hang up|fetch failed|\btimed?[ -]?out|deadline|unreachable|unavailable|AbortError|was aborted|no space left|input\/output/i
/** The tester's own lines, the frames of a stack trace, and the fields of a printed object. */
const noMessage = /^(\$ |faultline: |\s+at |\s{2,}\S+: .*[,{[]$)/
/** A level or the name of an exception, but no part of a name such as `on-error`, and no field such as `error=`. */
const errorMark = /(?<![\w/-])(\w*(error|exception)|fatal|panic(ked)?|critical|severe|assertion)(?![\w/=-]|\.\w|":)/i
const lowLevel = /^.{0,60}?\b(trace|debug|info|notice|warn(ing)?)\b/i
/** The short levels of glog, etcd 3.4, zerolog and NATS. */
const shortLowLevel = /^[IW]\d{4} |^[^a-z]{0,40}[ [](TRC|DBG|INF|WRN|[DINW])[ \]]/
const diskError = /\bE(IO|NOSPC)\b|no space left|input\/output|\bI\/O error/i
const ofDisks = /\b(disk|f?(data)?sync|writ(e|ten|ing)|wal\b|checksum|crc|corrupt|torn|truncat)/i
const maxErrorLength = 300

/**
 * The node's first line in the period that names the file or an error of a disk, or else its first about storage. Lines
 * that it also logged before any fault do not count.
 */
export function lineAboutDisk(
  lines: Iterable<QuotedLine>,
  sought: Period & { readonly node: string; readonly file: string; readonly healthyUntilUs: number },
): QuotedLine | undefined {
  const usual = new Set<string>()
  let aboutStorage: QuotedLine | undefined
  for (const line of lines) {
    if (line.node !== sought.node || line.timeUs > sought.toUs) continue
    const text = stripVTControlCharacters(line.text)
    const isExact = diskError.test(text) || text.split(/[^\w.-]+/).includes(basename(sought.file))
    if (noMessage.test(text) || !(isExact || ofDisks.test(text))) continue
    if (line.timeUs < sought.healthyUntilUs) usual.add(patternOf(text))
    if (line.timeUs < sought.fromUs || usual.has(patternOf(text))) continue
    if (isExact) return { ...line, text: text.trim() }
    aboutStorage ??= { ...line, text: text.trim() }
  }
  return aboutStorage
}

/** The line, if it reports an error that is not just the fault itself. */
export function errorIn(line: string): string | undefined {
  const text = line.includes('\u001b') ? stripVTControlCharacters(line) : line
  const at = text.slice(0, maxErrorLength).search(errorMark)
  if (at < 0 || lowLevel.test(text.slice(0, at)) || shortLowLevel.test(text.slice(0, at))) return undefined
  if (noMessage.test(text) || reportsFault(text)) return undefined
  return readable(text.trim(), maxErrorLength)
}

/** The line without its colours, if it has words of the program's own. */
export function messageIn(line: string): string | undefined {
  const text = line.includes('\u001b') ? stripVTControlCharacters(line) : line
  return /[a-z]{3}/i.test(text) && !noMessage.test(text) ? text.trim() : undefined
}

/** A handler that panics on such an error may leave a lock held, so its line says more than the fault does. */
export function reportsFault(text: string): boolean {
  return ofFaults.test(text) && !/\bhttp2?: panic serving /.test(text)
}

/** Times, ids, indexes and paths differ between the occurrences of one line. */
export function patternOf(text: string): string {
  return text
    .replace(/[\w./-]+/g, (word) => (/[\d/]/.test(word) ? '#' : word))
    .replace(/#(\W*#)+/g, '#')
    .slice(0, 120)
}
