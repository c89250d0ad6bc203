/** Finds the error that ended a program in the end of its log. Knows Go, Rust, C, C++, Python, Java and Node.js. */
import { goFramesIn, goroutineIn, isWrapper, withoutImportPath } from './go-stacks.ts'

export interface LastError {
  /**
   * - `defect`: a failed assertion, or an error such as a null pointer, which no program raises on purpose.
   * - `panic`: any other panic of Go or Rust. A program may use one to give up.
   * - `exception`: any other error with a stack trace. It is the usual way to give up in many languages.
   */
  readonly kind: 'defect' | 'panic' | 'exception'
  /** Its first line, with its type. */
  readonly error: string
  /** The innermost frame outside the language's runtime, as `function (file:line)` or `file:line`. */
  readonly frame?: string | undefined
  /** Only if `frame` is a library's: the frame of the program's own code that called the library. */
  readonly caller?: string | undefined
  /** The index of the first line of its report. */
  readonly line: number
}

interface Frame {
  readonly name: string | undefined
  /** `path:line`. */
  readonly place: string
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
  const stack = lines.findIndex((text, at) => at > line && goroutineIn(text) !== undefined)
  if (line < 0 || stack < 0) return undefined
  const error = (lines[line] ?? '').replace(/ \[recovered.*\]$/, '')
  const kind = /^(fatal error|panic: (runtime error|.*(closed channel|nil map)|assert))/i.test(error)
    ? 'defect'
    : 'panic'
  const frames = goFramesIn(lines.slice(stack + 1))
    .filter((frame) => !goLibrary.test(frame.name) && !isWrapper(frame))
    .map(({ name, file, line, isOwn }) => ({ name: withoutImportPath(name), place: `${file}:${line}`, isOwn }))
  return { kind, error, ...placesOf(frames, ({ isOwn }) => !isOwn), line }
}

const rustPackages = /cargo\/(registry|git)\/|(^|\/)vendor\/|^\/rustc\/|\/rustlib\/|^library\//

/** Uses the first panic, because those of other threads, such as on a poisoned lock, follow from it. */
function rustPanic(lines: readonly string[]): LastError | undefined {
  const pattern = /^thread '.*' (?:\(\d+\) )?panicked at (?:'(.*)', )?(\S+:\d+):\d+:?$/
  const line = lines.findIndex((text) => pattern.test(text))
  const [, payload = lines[line + 1] ?? '', place] = pattern.exec(lines[line] ?? '') ?? []
  if (place === undefined) return undefined
  const isDefect = /^(assertion|index out of bounds|attempt to|internal error|called `Option::unwrap)/.test(payload)
  const next = lines.findIndex((text, at) => at > line && pattern.test(text))
  const backtrace = lines.slice(line, next < 0 ? undefined : next).flatMap((text, at, all) => {
    const name = /^ +\d+: +(?:0x\w+ - )?(.*?)(?:::h[\da-f]{16})?$/.exec(text)?.[1]
    const source = /^ +at (\S+:\d+):\d+$/.exec(all[at + 1] ?? '')?.[1]
    return name === undefined || source === undefined ? [] : { name, place: source }
  })
  const places = placesOf([{ name: undefined, place }, ...backtrace], (frame) => rustPackages.test(frame.place))
  return { kind: isDefect ? 'defect' : 'panic', error: `panic: ${payload}`, ...places, line }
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
  const calls = frames.filter(({ place }) => !/^<|\/lib\/python[\d.]+\/(?!site-|dist-)/.test(place)).reverse()
  // An installed store is a package itself, and a script in `bin` only starts it.
  const isInstalled = ({ name, place }: Frame): boolean =>
    /\/(site|dist)-packages\//.test(place) || (name === '<module>' && /\/bin\/[^/]+$/.test(place))
  const places = placesOf(calls.length > 0 ? calls : frames.slice(-1), isInstalled)
  const isDefect =
    end === lines.length - 1 &&
    /^(Assertion|Attribute|Index|Key|Name|Recursion|Type|UnboundLocal|ZeroDivision)Error\b/.test(error)
  return { kind: isDefect ? 'defect' : 'exception', error, ...places, line }
}

/** A frame of Java does not say where its class came from, so only the packages of common libraries are known. */
const javaPackages =
  /^(io\.(grpc|netty)|com\.(google|fasterxml)|org\.(apache\.(commons|hc|http|thrift)|eclipse\.jetty|rocksdb|springframework)|okhttp3|okio|kotlinx?|scala)\./

const javaRuntime = /^(javax?|jdk|sun|com\.sun)\./

/** Takes the name of a method with its class and package. */
export function isOwnJavaMethod(name: string): boolean {
  return !javaRuntime.test(name) && !javaPackages.test(name)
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
  const frames = stack.frames.map((text) => {
    const [, method = '', place = ''] = framePattern.exec(text) ?? []
    return { method, name: method.split('.').slice(-2).join('.'), place }
  })
  const calls = frames.filter(({ method }) => !javaRuntime.test(method))
  const places = placesOf(calls.length > 0 ? calls : frames.slice(0, 1), ({ method }) => javaPackages.test(method))
  const isDefect =
    lines[line]?.startsWith('Exception in thread') &&
    /^java\.lang\.(Assertion|NullPointer|\w*IndexOutOfBounds|ClassCast|Arithmetic|StackOverflow)/.test(error)
  return { kind: isDefect ? 'defect' : 'exception', error, ...places, line: Math.max(0, line) }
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
  const calls = frames.filter(({ place }) => /^(?!node:).*:\d+$/.test(place))
  const places = placesOf(calls, ({ place }) => /(^|\/)node_modules\//.test(place))
  // `fetch` reports errors of the network as a `TypeError`.
  const isDefect = isUncaught && /^(Assertion|Range|Reference|Type)Error\b(?!: (fetch failed|terminated))/.test(error)
  return { kind: isDefect ? 'defect' : 'exception', error, ...places, line }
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

/**
 * Takes the frames with the innermost first. A library is often called in an anonymous function, such as that of a
 * `new Promise`. The caller is then the next function of the same file that has a name.
 */
function placesOf<Each extends Frame>(
  frames: readonly Each[],
  isInLibrary: (frame: Each) => boolean,
): Pick<LastError, 'frame' | 'caller'> {
  const [top] = frames
  if (top === undefined) return {}
  const frame = frameOf(top.name, top.place)
  const own = frames.filter((each) => !isInLibrary(each))
  const [first] = own
  if (first === undefined || first === top) return { frame }
  const fileOf = ({ place }: Frame): string => place.replace(/:\d+$/, '')
  const { name, place } = own.find((each) => isNamed(each.name) && fileOf(each) === fileOf(first)) ?? first
  return { frame, caller: frameOf(name, place) }
}

function isNamed(name: string | undefined): boolean {
  return name !== undefined && !name.includes('<anonymous>')
}

function frameOf(name: string | undefined, place: string): string {
  return isNamed(name) ? `${name} (${baseName(place)})` : baseName(place)
}

/** Directories differ between machines. */
function baseName(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1)
}
