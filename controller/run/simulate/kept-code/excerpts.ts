/**
 * Shows the kept code of a run. Anyone may have written a run, so its paths are never opened. They only select among the
 * modules of one archive in this machine's cache.
 */

import { existsSync } from 'node:fs'
import { dirname, relative } from 'node:path'
import { masked } from '../../../../cluster/base/secrets.ts'
import { storedRun } from '../../../../results/findings/shown-run.ts'
import { visible } from '../../../../results/format/html.ts'
import { whole } from '../../../../results/format/lines.ts'
import { type CodeOf, codeLines } from '../../../../results/headline/code.ts'
import { mainPlace } from '../../../../results/headline/places.ts'
import type { Clues } from '../../../../results/store/clues.ts'
import type { Paragraph } from '../../../../results/text/run/text.ts'
import { baseOf, isCode, outsideMirror } from './archive.ts'
import { keptAs } from './cache.ts'

export const keptCodeOf: CodeOf = ({ plan: { system }, environment }) => {
  const archive = keptAs(environment.codeHash)
  if (archive === undefined) return undefined
  const modules = new Map(Object.entries(archive.files).filter(([path]) => isCode(path)))
  const base = existsSync(system.name) ? baseOf(system.name) : dirname(system.name)
  return (file) => {
    const text = modules.get(relative(base, outsideMirror(file)))
    return text ? masked(text).split(/\r\n|[\n\r\u2028\u2029]/) : undefined
  }
}

/** The code at the main place of a stored run. A pipe gets none, because logs are kept and shared. */
export function printedCode(
  dir: string | undefined,
  clues: Clues | undefined,
  isTerminal = process.stdout.isTTY,
  room = Number.POSITIVE_INFINITY,
): string[] {
  const place = mainPlace(clues)
  if (!isTerminal || dir === undefined || place === undefined) return []
  const run = storedRun(dir)
  const code = run && keptCodeOf(run)
  return code ? codeLines(place, code, room).map(visible) : []
}

/** Adds that code to a report, for a terminal that puts it below the trail. */
export function withCode(
  { dir, paragraphs }: { dir: string; paragraphs: readonly Paragraph[] },
  clues: Clues | undefined,
): Paragraph[] {
  return [...paragraphs, { role: 'trail', lines: printedCode(dir, clues).map(whole) }]
}
