/** Finds the error that ended a program in the end of its log. Knows Go, Rust, C, C++, Python, Java and Node.js. */

export interface LastError {
  /**
   * - `defect`: a failed assertion, or an error such as a null pointer, which no program raises on purpose.
   * - `panic`: any other panic of Go or Rust. A program may use one to give up.
   * - `exception`: any other error with a stack trace. It is the usual way to give up in many languages.
   */
  readonly kind: 'defect' | 'panic' | 'exception'
  /** Its first line, with its type. */
  readonly error: string
  /** The innermost frame of the program's own code, as `function (file:line)` or `file:line`. */
  readonly frame?: string | undefined
  /** The index of the first line of its report. */
  readonly line: number
}

type Reader = (lines: readonly string[]) => LastError | undefined

/** Programs also log the exceptions that they handle. One that is followed by more lines than this has not ended them. */
const maxLinesAfter = 5

/** The last error in the lines of one start of a program. */
export function lastErrorIn(lines: readonly string[]): LastError | undefined {
  const readers: Reader[] = [goPanic, rustPanic, failedAssertion, pythonTraceback, javaException, nodeException]
  const found = readers.flatMap((read) => read(lines) ?? [])
  // A wrapper script may throw an exception because its server has panicked.
  const fatal = found.filter(({ kind }) => kind !== 'exception')
  return (fatal.length > 0 ? fatal : found).toSorted((a, b) => a.line - b.line).at(-1)
}

/** Frames of the runtime, and of loggers whose method `Panic` was called. */
const goLibrary = /^(panic$|runtime[./]|log\.|testing\.)|zap|logrus|zerolog|capnslog|klog|\.(panic|fatal|assert)\w*$/i

function goPanic(lines: readonly string[]): LastError | undefined {
  const line = lines.findLastIndex((text) => /^(panic|fatal error): /.test(text))
  const stack = lines.findIndex((text, at) => at > line && /^goroutine \d+ .*\]:$/.test(text))
  if (line < 0 || stack < 0) return undefined
  const error = (lines[line] ?? '').replace(/ \[recovered.*\]$/, '')
  const kind = /^(fatal error|panic: (runtime error|.*(closed channel|nil map)|assert))/i.test(error)
    ? 'defect'
    : 'panic'
  for (let at = stack + 1; lines[at + 1]?.startsWith('\t'); at += 2) {
    const name = (lines[at] ?? '').replace(/\([^()]*\)$/, '')
    const place = /\S+:\d+/.exec(lines[at + 1] ?? '')?.[0] ?? ''
    if (!goLibrary.test(name)) return { kind, error, frame: frameOf(baseName(name), place), line }
  }
  return { kind, error, line }
}

/** Uses the first panic, because those of other threads, such as on a poisoned lock, follow from it. */
function rustPanic(lines: readonly string[]): LastError | undefined {
  const pattern = /^thread '.*' (?:\(\d+\) )?panicked at (?:'(.*)', )?(\S+:\d+):\d+:?$/
  const line = lines.findIndex((text) => pattern.test(text))
  const [, payload = lines[line + 1] ?? '', place] = pattern.exec(lines[line] ?? '') ?? []
  if (place === undefined) return undefined
  const isDefect = /^(assertion|index out of bounds|attempt to|internal error|called `Option::unwrap)/.test(payload)
  return { kind: isDefect ? 'defect' : 'panic', error: `panic: ${payload}`, frame: baseName(place), line }
}

/** The forms of glibc, musl, PostgreSQL and Redis. */
const assertions = [
  /(?<file>[^\s:]+):(?<row>\d+): (?:.*?(?<name>[\w:~]+)(?:\(.*)?: )?Assertion [`'](?<test>.*)' failed/,
  /^Assertion failed: (?<test>.*) \((?<file>\S+): (?<name>\S+): (?<row>\d+)\)$/,
  /^TRAP: failed Assert\("(?<test>.*)"\), File: "(?<file>.*)", Line: (?<row>\d+)/,
  /==> (?<file>\S+):(?<row>\d+) '(?<test>.*)' is not true$/,
]

function failedAssertion(lines: readonly string[]): LastError | undefined {
  for (let line = lines.length - 1; line >= 0; line--) {
    const text = lines[line] ?? ''
    const thrown = /^terminate called after throwing an instance of '(.*)'$/.exec(text)?.[1]
    const what = /^ +what\(\): +(.*)/.exec(lines[line + 1] ?? '')?.[1]
    if (thrown !== undefined) return { kind: 'defect', error: what ? `${thrown}: ${what}` : thrown, line }
    if (!/Assert|is not true/.test(text)) continue
    const found = assertions.map((pattern) => pattern.exec(text)?.groups).find((groups) => groups !== undefined)
    if (found === undefined) continue
    const frame = frameOf(found.name, `${found.file}:${found.row}`)
    return { kind: 'defect', error: `assertion failed: ${found.test}`, frame, line }
  }
  return undefined
}

function pythonTraceback(lines: readonly string[]): LastError | undefined {
  const line = lines.findLastIndex((text) => text.endsWith('Traceback (most recent call last):'))
  const end = lines.findIndex((text, at) => at > line && /^\S/.test(text))
  if (line < 0 || end < 0 || lines.length - 1 - end > maxLinesAfter) return undefined
  const error = lines[end] ?? ''
  const frames = lines.slice(line, end).flatMap((text) => {
    const [, file, row, name] = /^ +File "(.*)", line (\d+), in (.*)/.exec(text) ?? []
    return file === undefined ? [] : { name, place: `${file}:${row}` }
  })
  const top = frames.findLast(({ place }) => !/^<|\/lib\/python[\d.]+\/(?!site-|dist-)/.test(place)) ?? frames.at(-1)
  const isDefect =
    end === lines.length - 1 &&
    /^(Assertion|Attribute|Index|Key|Name|Recursion|Type|UnboundLocal|ZeroDivision)Error\b/.test(error)
  return { kind: isDefect ? 'defect' : 'exception', error, frame: top && frameOf(top.name, top.place), line }
}

/** Names the root cause, because the exceptions around it are the same for many errors. */
function javaException(lines: readonly string[]): LastError | undefined {
  const framePattern = /^\tat (?:\S*\/)?([\w$.<>]+)\((.*)\)/
  const stack = lastStack(lines, (text) => framePattern.test(text))
  if (stack === undefined) return undefined
  const headPattern = /^(?:Caused by: |Exception in thread ".*?" )?((?:[\w$]+\.)*[\w$]*(?:Exception|Error)\b(?::.*)?)$/
  const head = lines.slice(0, stack.start).findLastIndex((text) => headPattern.test(text))
  const error = headPattern.exec(lines[head] ?? '')?.[1]
  if (error === undefined) return undefined
  const line = lines.slice(0, head + 1).findLastIndex((text) => !/^(\t|Caused by: )/.test(text))
  const frames = stack.frames.map((text) => framePattern.exec(text) ?? [])
  const [, name = '', place = ''] = frames.find(([, each = '']) => !/^(javax?|jdk|sun)\./.test(each)) ?? frames[0] ?? []
  const isDefect =
    lines[line]?.startsWith('Exception in thread') &&
    /^java\.lang\.(Assertion|NullPointer|\w*IndexOutOfBounds|ClassCast|Arithmetic|StackOverflow)/.test(error)
  const frame = frameOf(name.split('.').slice(-2).join('.'), place)
  return { kind: isDefect ? 'defect' : 'exception', error, frame, line: Math.max(0, line) }
}

function nodeException(lines: readonly string[]): LastError | undefined {
  const framePattern = /^ {4}at (?:async )?(?:(.*?) \((.*?)(?::\d+)?\)|(\S+):\d+)(?: \{)?$/
  // Node.js prints its version after an uncaught error, and the fields of the error between the two.
  const isUncaught = lines.slice(-maxLinesAfter).some((text) => /^Node\.js v\d/.test(text))
  const isFrame = (text: string): boolean => framePattern.test(text)
  const stack = lastStack(lines, isFrame, isUncaught ? Number.POSITIVE_INFINITY : maxLinesAfter)
  if (stack === undefined) return undefined
  const headPattern = /(?:^|\s)(\w*(?:Error|Exception)(?: \[\w+\])?(?:: .*|:?$))/
  const line = lines.slice(0, stack.start).findLastIndex((text) => /^\S/.test(text) && headPattern.test(text))
  const error = headPattern.exec(lines[line] ?? '')?.[1]
  if (error === undefined) return undefined
  const frames = stack.frames.map((text) => {
    const [, name, place, only = ''] = framePattern.exec(text) ?? []
    return { name, place: place ?? only }
  })
  const top = frames.find(({ place }) => /^(?!node:).*:\d+$/.test(place))
  // `fetch` reports errors of the network as a `TypeError`.
  const isDefect = isUncaught && /^(Assertion|Range|Reference|Type)Error\b(?!: (fetch failed|terminated))/.test(error)
  return { kind: isDefect ? 'defect' : 'exception', error, frame: top && frameOf(top.name, top.place), line }
}

/** The last run of frames, unless more than `limit` lines follow it. */
function lastStack(
  lines: readonly string[],
  isFrame: (text: string) => boolean,
  limit = maxLinesAfter,
): { readonly start: number; readonly frames: readonly string[] } | undefined {
  const end = lines.findLastIndex(isFrame)
  if (end < 0 || lines.slice(end + 1).filter((text) => /^\S/.test(text)).length > limit) return undefined
  const start = lines.slice(0, end).findLastIndex((text) => !isFrame(text) && !/^ {4}(at |\.\.\. )/.test(text)) + 1
  return { start, frames: lines.slice(start, end + 1) }
}

function frameOf(name: string | undefined, place: string): string {
  return name === undefined || name.includes('<anonymous>') ? baseName(place) : `${name} (${baseName(place)})`
}

/** Directories differ between machines. */
function baseName(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1)
}
