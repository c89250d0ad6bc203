/** Guesses the format of a history from the beginning of its text, and reads it. */

import type { History, ReadOptions } from '../base/history/history.ts'
import { plural } from '../base/text/plural.ts'
import { readEtcdOperations } from './etcd-report.ts'
import { readJsonl } from './events/jsonl.ts'
import { isRefusal, withRefusals } from './events/normalize.ts'
import { readPlainOperations } from './plain-operations.ts'
import { readRecorded } from './recorded/recorded.ts'
import { isTable } from './recorded/table/csv.ts'
import { hasLoggedEvent } from './recorded/table/records.ts'
import { converted } from './recorded/table/user-reader.ts'
import { FormatError, piecesIn, startOf, type Text, wholeOf } from './text/text.ts'

type Reader = (text: Text, options?: ReadOptions) => History

/** These readers give each event its line, which their own notes need. */
const numbering = {
  jepsen: (text, options = {}) => readRecorded(text, 'edn', options),
  'jepsen-json': (text, options = {}) => readRecorded(text, 'json', options),
  'jepsen-text': (text, options = {}) => readRecorded(text, 'lines', options),
  porcupine: (text, options = {}) => readPlainOperations(text, options) ?? readRecorded(text, 'json', options),
  // In these logs of Porcupine, a failed compare-and-set was executed, but the register held another value.
  'etcd-log': (text, options = {}) => {
    const history = readRecorded(text, 'lines', options)
    const note =
      'a failed compare-and-set was taken as proof that the key held another value; --format jepsen-text takes none'
    return observed(history.events.some(isRefusal) ? { ...history, notes: [...history.notes, note] } : history)
  },
  csv: (text, options = {}) => readRecorded(text, 'csv', options),
} satisfies Record<string, Reader>

/** The readers of all formats, by name. */
export const formats = {
  faultline: readJsonl,
  jepsen: withOptionalLines(numbering.jepsen),
  'jepsen-json': withOptionalLines(numbering['jepsen-json']),
  'jepsen-text': withOptionalLines(numbering['jepsen-text']),
  porcupine: withOptionalLines(numbering.porcupine),
  'etcd-log': withOptionalLines(numbering['etcd-log']),
  'etcd-report': (text, options = {}) => readEtcdOperations(wholeOf(text), options),
  csv: withOptionalLines(numbering.csv),
} satisfies Record<string, Reader>

export type FormatName = keyof typeof formats

const sampleSize = 10_000

/** Guesses the format from the beginning of a text. Returns `undefined` if it looks like no known format. */
export function guessFormat(text: Text, options: ReadOptions = {}): FormatName | undefined {
  const start = startOf(text, sampleSize)
    .replace(remark, '')
    .replace(/^(?:\s|,|\ufeff|;[^\n]*(?:\n|$))+/, '')
  if (/^\{\s*"faultline-history"/.test(start)) return 'faultline'
  if (/^INFO\s+jepsen\.util\s+-\s/m.test(start)) return 'etcd-log'
  if (/^(?:\[\s*)?\{\s*"/.test(start)) return guessJson(start)
  if (/^(?:.*jepsen\.(?:util|print).*?)?:?[\w-]+\s+:(?:invoke|ok|fail|info)\s+:/m.test(start)) return 'jepsen-text'
  if (/^[[(]\s*[\])]\s*$/.test(start)) return 'jepsen'
  if (/^[[({#]/.test(start) && /\{\s*:\w|:(?:invoke|ok|fail|info)\b/.test(start)) return 'jepsen'
  if (hasLoggedEvent(text)) return 'jepsen-text'
  return isTable(startOf(text, sampleSize), options) ? 'csv' : undefined
}

function guessJson(start: string): FormatName {
  if (/"Type"\s*:\s*"(?:range|txn|lease[GR]|defragment|compact)/.test(start)) return 'etcd-report'
  return /"\s*:\s*":?invoke"/.test(start) ? 'jepsen-json' : 'porcupine'
}

/**
 * Reads a history in the given format, or else in the guessed one. Throws a `FormatError` if the history is damaged or
 * has an unknown field.
 */
export function readHistory(text: Text, given?: FormatName, options: ReadOptions = {}): History {
  if (options.reader !== undefined) {
    const records = converted(text, given ?? guessFormat(text), options.reader)
    const history = formats['jepsen-json'](records, { separateOperations: true, ...options })
    return options.failedCasObserves === true ? observed(history) : history
  }
  const format = given ?? guessFormat(text, options)
  if (format === undefined) {
    throw new TypeError(`the format of the history is unknown; it should be one of ${Object.keys(formats).join(', ')}`)
  }
  const history = withoutRemarks(text, format, (plain) => formats[format](plain, options))
  return options.failedCasObserves === true ? observed(history) : history
}

/** A comment line, or a fence of Markdown. In EDN, `#` also begins tags and sets. */
const remark = /^[ \t\ufeff]*(?:\/\/|```|~~~|#(?![\w./-]+\s*[{[("]|[{_]|#(?:-?Inf|NaN))).*/gm

/** The first cell of a row may begin like a comment, as `#N/A` and `#general` do. */
const remarkInTable = /^[ \ufeff]*(?:\/\/|```|~~~|#)[^,;|\t\r\n]*$/gm

/** Reads a text. If that fails, reads it again without its comment lines, so that other texts need no extra pass. */
function withoutRemarks(text: Text, format: FormatName, read: (text: Text) => History): History {
  try {
    return read(text)
  } catch (error) {
    // The checksums of faultline's own format forbid all edits.
    if (!(error instanceof FormatError) || format === 'faultline') throw error
    const pattern = format === 'csv' ? remarkInTable : remark
    let count = 0
    for (const piece of piecesIn(text)) count += piece.match(pattern)?.length ?? 0
    if (count === 0) throw error
    const history = read({
      *[Symbol.iterator]() {
        for (const piece of piecesIn(text)) yield piece.replace(pattern, '')
      },
    })
    return {
      ...history,
      notes: [`${plural(count, 'line')} with a comment or a Markdown fence left out`, ...history.notes],
    }
  }
}

/** Programs compare and encode events, so these keep their lines only on request. */
function withOptionalLines(read: Reader): Reader {
  return (text, options) => {
    const history = read(text, options)
    return options?.keepsLines ? history : { ...history, events: history.events.map(({ line: _, ...event }) => event) }
  }
}

function observed(history: History): History {
  return { ...history, events: withRefusals(history.events) }
}
