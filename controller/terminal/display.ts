/** Shows the progress of long work: one line that is updated in a terminal, or new lines in a log. */

import { relative } from 'node:path'
import { styleText } from 'node:util'
import { Help } from 'commander'
import { wasPrinted } from '../../cluster/base/warnings.ts'
import { outcomeWord } from '../../results/format/figures.ts'
import { visible } from '../../results/format/html.ts'
import { prose, type TextLine } from '../../results/format/lines.ts'
import { framesOf } from '../../results/headline/code.ts'
import { explanationOf } from '../../results/headline/headline.ts'
import { mainPlace } from '../../results/headline/places.ts'
import type { Clues } from '../../results/store/clues.ts'
import { cluesIn } from '../../results/store/failure.ts'
import { lookOf, type Outcome, type OutcomeName, outcomes } from '../../results/store/outcome.ts'
import { type Paragraph, paragraphText } from '../../results/text/run/text.ts'
import { printWorkflowCommand } from './streams.ts'

export interface ProgressLine {
  /** Prints a line that stays. */
  print(text: string): void
  /** Stops the updates and clears the line. */
  stop(): void
}

const toneColours = { good: 'green', bad: 'red', warn: 'yellow' } as const
/** Wraps words as in the help, but also in narrow columns. */
const wrapper = Object.assign(new Help(), { minWidthToWrap: 1 })
const terminalMs = 1_000
const firstPlainMs = 10_000
/** Shorter than the silence before a heartbeat, which says less. */
const usualPlainMs = 20_000
/** A line that is longer than the terminal is wide must not wrap, or it could not be cleared. */
const unwrapped = (line: string): string => `\x1b[?7l${line}\x1b[?7h`

/** Without a terminal, a new line is printed after 10 s, and then each `plainMs`. `line` may have nothing to say. */
export function showProgress(line: () => string | undefined, plainMs = usualPlainMs): ProgressLine {
  const { isTTY } = process.stdout
  let timer: NodeJS.Timeout
  const printAfter = (ms: number): void => {
    timer = setTimeout(() => {
      const text = line()
      if (text !== undefined && isTTY) process.stdout.write(`\r\x1b[K${unwrapped(text)}`)
      else if (text !== undefined) console.log(text)
      printAfter(isTTY ? terminalMs : plainMs)
    }, ms)
  }
  printAfter(isTTY ? terminalMs : Math.min(plainMs, firstPlainMs))
  const clear = (): void => {
    if (isTTY) process.stdout.write('\r\x1b[K')
  }
  return {
    print(text) {
      clear()
      console.log(text)
    },
    stop() {
      clearTimeout(timer)
      clear()
    },
  }
}

/**
 * In a terminal, the finding of a report comes last, where the reader looks first. Statistics are dim. Warnings that this
 * command has already printed are left out.
 */
export function coloured(
  report: readonly Paragraph[],
  outcome: OutcomeName,
  isTerminal = process.stdout.isTTY,
): string {
  const paragraphs = report.flatMap(withoutPrintedWarnings)
  if (!isTerminal) return `${paragraphs.map(paragraphText).join('\n\n')}\n`
  const textsOf = (wanted: Paragraph['role']): string[] =>
    paragraphs.filter(({ role }) => role === wanted).map(({ lines }) => lines.map((line) => wrapped(line)).join('\n'))
  return [
    ...[...textsOf('statistics'), ...textsOf('notes')].map((text) => styleText('dim', text)),
    ...textsOf('evidence'),
    ...textsOf('headline').map((text) => styleText(toneColours[lookOf(outcome).tone], text)),
    ...textsOf('trail'),
    ...textsOf('commands'),
  ].join('\n\n')
}

/**
 * The report of a run that has just ended. After a failure, its background and its statistics stay in the files. A pipe
 * still gets the statistics, because programs read their labels.
 */
export function endOfRunText(
  report: readonly Paragraph[],
  outcome: OutcomeName,
  isTerminal = process.stdout.isTTY,
): string {
  if (outcomes[outcome].exitCode !== 1) return coloured(report, outcome, isTerminal)
  const brief = report
    .filter(({ role }) => !isTerminal || role !== 'statistics')
    .map(({ role, lines }) => ({ role, lines: lines.filter(({ isBackground }) => !isBackground) }))
  return coloured(brief, outcome, isTerminal)
}

/** A warning that remains must not be dim, so its paragraph counts as evidence. */
function withoutPrintedWarnings({ role, lines: all }: Paragraph): Paragraph[] {
  const lines = all.filter(({ warning }) => warning === undefined || !wasPrinted(warning))
  return lines.length === 0 ? [] : [{ role: lines.some(({ warning }) => warning) ? 'evidence' : role, lines }]
}

/** Breaks a line between its words, unless it is whole. A string is prose. Control characters become visible. */
export function wrapped(line: TextLine | string, width = process.stdout.columns || Number.POSITIVE_INFINITY): string {
  const { text, indent, isWhole } = typeof line === 'string' ? prose(line) : line
  const rowsOf = (part: string): string => {
    if (isWhole || part.length <= width) return part
    const column = indent ?? part.length - part.trimStart().length
    const rows = wrapper.boxWrap(part.slice(column), width - column)
    return part.slice(0, column) + rows.replaceAll('\n', `\n${' '.repeat(column)}`)
  }
  return text.split('\n').map(visible).map(rowsOf).join('\n')
}

export function isOnGitHub(): boolean {
  return process.env.GITHUB_ACTIONS === 'true'
}

/** On GitHub's build servers, marks the build with a message, and the first line of its clues. Elsewhere, does nothing. */
export function annotate(level: 'error' | 'warning' | 'notice', title: string, message: string, clues?: Clues): void {
  if (!isOnGitHub()) return
  const escaped = (text: string): string => text.replaceAll('%', '%25').replaceAll('\r', '%0D').replaceAll('\n', '%0A')
  const properties = Object.entries({ title, ...placeOf(clues) }).map(
    ([name, value]) => `${name}=${escaped(String(value)).replaceAll(':', '%3A').replaceAll(',', '%2C')}`,
  )
  // The annotated line may be in a helper, so the text names its callers.
  const text = [message, mainPlace(clues)?.text ?? []].flat().join('\n')
  printWorkflowCommand(`${level} ${properties.join(',')}`, escaped(text))
}

/** GitHub counts paths from the root of the checkout. */
function placeOf(clues: Clues | undefined): { file: string; line: number } | undefined {
  const place = mainPlace(clues)
  const frame = place && framesOf(place).at(-1)
  const file = frame && relative(process.env.GITHUB_WORKSPACE ?? '.', frame.file)
  return frame && file && !file.startsWith('../') ? { file, line: frame.line } : undefined
}

/** Marks the build if the run did not pass, or has a warning. */
export function annotateRun(judged: Outcome): void {
  const { outcome } = judged
  const { tone } = lookOf(outcome)
  if (tone !== 'good' || judged.warnings)
    annotate(tone === 'bad' ? 'error' : 'warning', outcomeWord(outcome), explanationOf(judged), cluesIn(judged))
}
