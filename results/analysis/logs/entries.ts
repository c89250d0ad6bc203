/** Turns the lines of a node's log into the entries that reports quote. A stack of Go is part of the entry above it. */
import { basename } from 'node:path'
import { goFramesIn, goroutineIn, isStackLine, withoutImportPath } from '../../../cluster/base/go-stacks.ts'
import type { QuotedLine } from '../../../cluster/interfaces/system.ts'

/** The message of a panic may have several lines, and others may come between it and its stack. */
const linesAboveStack = 8

/** Takes the lines of one node. Paths below its `directory` become relative. */
export function* logEntries(lines: Iterable<QuotedLine>, directory: string | undefined): Generator<QuotedLine> {
  const held: QuotedLine[] = []
  let stack: string[] | undefined
  for (const line of lines) {
    if (stack && isStackLine(line.text)) {
      stack.push(line.text)
      continue
    }
    if (stack) yield* withFrame(held.splice(0), stack)
    stack = goroutineIn(line.text) ? [] : undefined
    const text = directory === undefined ? line.text : line.text.replaceAll(`${directory}/`, '')
    if (stack === undefined) held.push(withEscapedStack({ ...line, text }))
    if (held.length > linesAboveStack) yield* held.splice(0, 1)
  }
  yield* stack ? withFrame(held, stack) : held
}

/** Gives the stack to the panic above it, or else to the line directly above. */
function withFrame(above: readonly QuotedLine[], stack: readonly string[]): QuotedLine[] {
  const frame = ownFrameIn(stack)
  const head = above.findLast(({ text }) => /\bpanic(:| serving )|^fatal error: /.test(text)) ?? above.at(-1)
  return above.map((line) => (line === head && frame !== undefined ? { ...line, frame } : line))
}

/** A structured logger, such as that of `log/slog`, writes the whole stack into one quoted string. */
function withEscapedStack(line: QuotedLine): QuotedLine {
  const at = line.text.search(/\\ngoroutine \d+ \[running\]:\\n/)
  if (at < 0) return line
  const frame = ownFrameIn(line.text.slice(at).replaceAll('\\t', '\t').split('\\n').slice(2))
  return { ...line, text: line.text.slice(0, at), ...(frame !== undefined && { frame }) }
}

/** The frames above the last call of `panic` are deferred functions, such as the one that has logged the stack. */
function ownFrameIn(stack: readonly string[]): string | undefined {
  const frames = goFramesIn(stack)
  const own = frames.slice(frames.findLastIndex(({ name }) => name === 'panic') + 1).find(({ isOwn }) => isOwn)
  return own && `${withoutImportPath(own.name)} (${basename(own.file)}:${own.line})`
}
