/**
 * Excerpts of the user's code around the frames of a stack. Code may contain secrets, so only a terminal and `serve` get
 * them, and no file does.
 */

import { type SourceLine, type Stack, sourceText } from '../../cluster/interfaces/stacks.ts'
import { shortened } from '../format/figures.ts'
import type { LoadedRun } from '../store/run.ts'
import type { Place } from './places.ts'

/** The lines of a file that a frame names, as they were during the run. `undefined` if they were not kept. */
export type Code = (file: string) => readonly string[] | undefined

/** `undefined` if this machine has not kept the code of the run. */
export type CodeOf = (run: Pick<LoadedRun, 'plan' | 'environment'>) => Code | undefined

export interface CodeLine {
  readonly number: number
  readonly text: string
}

/** By the `sourceText` of their frames. */
export type Excerpts = Readonly<Record<string, readonly CodeLine[]>>

/** The condition that led to a line is usually above it. */
const [linesBefore, linesAfter] = [3, 2]
/** A minified file is one line. */
const lineLength = 200

export function excerptsOf(frames: readonly SourceLine[], code: Code): Excerpts {
  const distinct = new Map(frames.map((frame) => [sourceText(frame), frame]))
  return Object.fromEntries([...distinct].map(([name, frame]) => [name, excerptOf(frame, code)]))
}

/** All stacks of the failures and messages of a run. */
export function stacksOf({ outcome, messages = [] }: Pick<LoadedRun, 'outcome' | 'messages'>): Stack[] {
  const clues = [outcome, ...(outcome?.failures ?? [])].map((each) => each?.origin?.clues)
  const events = clues.flatMap((each) => [
    ...(each?.sources ?? []),
    ...(each?.strikes ?? []),
    ...(each?.trail ?? []).flatMap(({ rows }) => rows),
  ])
  return [...events, ...messages].map(({ stack }) => stack).filter((stack) => stack !== undefined)
}

/** The innermost frame is often a helper that sends everything. This is its first caller in another file, or else in its own. */
export function callerOf([inner, ...callers]: Stack): SourceLine | undefined {
  return callers.find(({ file }) => file !== inner?.file) ?? callers[0]
}

/** The place of the frame to read first: the innermost one, or else the caller that a row of the trail names. */
export function decisiveIn(stack: Stack, isInnermost: boolean): number {
  const caller = isInnermost ? undefined : callerOf(stack)
  return caller ? stack.indexOf(caller) : 0
}

/** From the innermost frame to the one to read first. A handler usually responds through a helper. */
export function framesOf({ role, stack = [] }: Place): Stack {
  return stack.slice(0, decisiveIn(stack, role !== 'handler') + 1)
}

/**
 * For a terminal: the lines around the last of those frames, below one line of each function that it called.
 * If those are more lines than `room`, only the name and the line of the last frame remain.
 */
export function codeLines(place: Place, code: Code, room: number): string[] {
  const frames = framesOf(place)
  const width = Math.max(...frames.map(({ line }) => String(line + linesAfter).length))
  const linesOf = (frame: SourceLine, hasSurroundings: boolean): string[] => {
    const lines = excerptOf(frame, code)
      .filter(({ number }) => hasSurroundings || number === frame.line)
      .map(({ number, text }) => `${number === frame.line ? '>' : ' '} ${String(number).padStart(width)} │ ${text}`)
    return lines.length === 0 ? [] : [`❯ ${sourceText(frame)}`, ...lines.map((line) => `  ${line}`.trimEnd())]
  }
  const whole = frames.flatMap((frame, at) => linesOf(frame, at === frames.length - 1))
  return whole.length <= room ? whole : frames.flatMap((frame) => linesOf(frame, false)).slice(-2)
}

/** Without the indentation that all its lines share. Empty if the code has no such line. */
function excerptOf({ file, line }: SourceLine, code: Code): CodeLine[] {
  const all = code(file) ?? []
  if (!Number.isInteger(line) || line < 1 || line > all.length) return []
  const first = Math.max(1, line - linesBefore)
  const texts = all.slice(first - 1, line + linesAfter).map((text) => text.replaceAll('\t', '  '))
  const indent = Math.min(...texts.map((text) => text.search(/\S/)).filter((column) => column >= 0))
  return texts.map((text, at) => ({ number: first + at, text: shortened(text.slice(indent), lineLength) }))
}
