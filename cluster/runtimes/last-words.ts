/** Reads what a node wrote to its log before it exited. */

import { fstatSync, readSync, statSync } from 'node:fs'
import { stripVTControlCharacters } from 'node:util'
import { type LastError, lastErrorIn } from '../base/last-error.ts'
import { openedFile } from '../base/open-file.ts'
import { masked } from '../base/secrets.ts'
import type { Death } from '../interfaces/crashes.ts'
import type { Exit } from '../machine/processes/children.ts'
import { readable } from '../machine/processes/program-output.ts'

export type LastWords = Pick<Death, 'error' | 'errorKind' | 'frame' | 'caller' | 'logEnd'>

/** A dump of all threads can follow the error. */
const maxBytes = 1 << 20
const maxLineLength = 300
const shownLines = 30

/** Call it before the node starts. The returned function reads only what the log has gained since. */
export function watchLog(path: string): (exit: Exit) => LastWords {
  const startBytes = statSync(path, { throwIfNoEntry: false })?.size ?? 0
  return (exit) => lastWordsIn(linesOf(path, startBytes), exit)
}

/** `lines` are those of one start of a node. */
export function lastWordsIn(lines: readonly string[], { exitCode, signal }: Exit): LastWords {
  // An error in the log was not the reason for these ends.
  const found = exitCode === 0 || /^SIG(KILL|TERM|INT|HUP)$/.test(signal ?? '') ? undefined : lastErrorIn(lines)
  const last = signal !== undefined && found?.kind === 'exception' ? undefined : found
  return {
    ...(last && { error: readable(last.error), errorKind: last.kind }),
    ...(last?.frame !== undefined && { frame: readable(last.frame) }),
    ...(last?.caller !== undefined && { caller: readable(last.caller) }),
    ...(lines.length > 0 && {
      logEnd: readable(endOf(lines, last).join('\n').replaceAll('\t', '    '), Number.POSITIVE_INFINITY),
    }),
  }
}

/** Empty if the log cannot be read, because the death must still be reported. */
export function linesOf(path: string, startBytes: number): string[] {
  try {
    using file = openedFile(path)
    const { size } = fstatSync(file.fd)
    const buffer = Buffer.alloc(Math.max(0, Math.min(maxBytes, size - startBytes)))
    readSync(file.fd, buffer, 0, buffer.length, size - buffer.length)
    const text = masked(stripVTControlCharacters(buffer.toString())).trimEnd()
    // The first line of a long log is incomplete, and may begin within a secret.
    const lines = text === '' ? [] : text.split(/\r?\n/).slice(buffer.length === maxBytes ? 1 : 0)
    return lines.map((line) => (line.length > maxLineLength ? `${line.slice(0, maxLineLength)}…` : line))
  } catch {
    return []
  }
}

/** The last lines. If the report of the error is longer, its beginning takes the place of most of them. */
function endOf(lines: readonly string[], last: LastError | undefined): readonly string[] {
  if (last === undefined || lines.length - last.line <= shownLines) return lines.slice(-shownLines)
  return [...lines.slice(Math.max(0, last.line - 3), last.line + shownLines - 9), '…', ...lines.slice(-5)]
}
