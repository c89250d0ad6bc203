/** Finds the frames of the user's own files in a stack, and maps them to the source that the user has written. */
import { type SourceLine, type Stack, sourceText } from '../../../interfaces/stacks.ts'
import { builtin } from './internals.ts'
import {
  allFrames,
  type Frame,
  frameText,
  functionName,
  isInPackage,
  ownCode,
  pathOfUrl,
  positionsIn,
  shownPath,
} from './own-code.ts'
import { Process } from './process.ts'
import { outside } from './replace.ts'
import { type Position, SourceMaps } from './source-maps.ts'

/** The innermost frame is often a helper that sends every message, so its callers matter too. */
const framesAtMost = 8
/** Express and `fetch` each put dozens of frames above those of the program. */
const depth = 80

type Overrides = WeakMap<object, (holder: object, sites: NodeJS.CallSite[]) => unknown>

export class UserFrames {
  /** By the script and its positions. A run takes the same few stacks thousands of times. */
  readonly #stacks = new Map<string, Stack | undefined>()
  readonly #isOwn = new Map<string, boolean>()
  readonly #maps = new SourceMaps()

  /** The stack of the code that runs now, with the functions that await it. */
  current(): Stack | undefined {
    const ofGo = Process.current?.ownFrames?.()
    if (ofGo) return this.#stacks.getOrInsertComputed(ofGo.map(sourceText).join(), () => stackOf(ofGo))
    return outside(() => {
      const sites = callSites().filter((site) => this.#isOwnFile(site.getFileName() ?? ''))
      const key = sites.map((site) => `${site.getFileName()}:${site.getPosition()}`).join()
      if (!this.#stacks.has(key))
        this.#stacks.set(key, stackOf(sites.map((site) => this.#maps.original(positionOf(site)))))
      return this.#stacks.get(key)
    })
  }

  /** Node.js has already mapped the frames of TypeScript files. */
  of({ stack = '' }: Error): Stack | undefined {
    const own = positionsIn(String(stack)).filter(({ file }) => this.#isOwnFile(file))
    return outside(() => stackOf(own.map((each) => (isTypeScript(each) ? each : this.#maps.original(each)))))
  }

  /** Takes a position in the code that runs. Returns `undefined` unless that is the program's own. */
  at(position: Position): SourceLine | undefined {
    return this.#isOwnFile(position.file) ? stackOf([outside(() => this.#maps.original(position))])?.[0] : undefined
  }

  #isOwnFile(file: string): boolean {
    const isOwn = this.#isOwn.get(file) ?? (/^(file:|\/)/.test(file) && !isInPackage(file) && !ownCode.test(file))
    this.#isOwn.set(file, isOwn)
    return isOwn
  }
}

const maps = new SourceMaps()

/** The frames of the program and its packages in the current callback, innermost first. */
export function stack(): Frame[] {
  const ofGo = Process.current?.ownFrames?.()
  if (ofGo) return ofGo
  const positions = allFrames().filter(({ file }) => !file.startsWith('node:') && !ownCode.test(file))
  // Node.js has already mapped the frames of TypeScript files.
  return positions.flatMap((each) => (isTypeScript(each) ? frameAt(each) : (sourceFrame(each) ?? [])))
}

/** Takes a position in the code that runs. Returns `undefined` for code that the compiler has added. */
export function sourceFrame(position: Position): Frame | undefined {
  const original = isInPackage(position.file) ? position : outside(() => maps.original(position))
  return original && frameAt(original)
}

/** The innermost line of the program's own code, as ` at FRAME`. Empty if that is not on the stack. */
export function callerText(): string {
  const frame = stack().find(({ file }) => !isInPackage(file))
  return frame === undefined ? '' : ` at ${frameText(frame)}`
}

function frameAt({ name, file, line }: Position): Frame {
  return { name, file, line }
}

function isTypeScript({ file }: Position): boolean {
  return /\.[cm]?tsx?$/.test(file)
}

/** Begins below the function `above`. The program's own `Error.prepareStackTrace` is not called. */
export function callSites(above: object = callSites): NodeJS.CallSite[] {
  return laterCallSites(above, depth)()
}

/** Most of the cost is in the returned function. */
export function laterCallSites(above: object, count: number): () => NodeJS.CallSite[] {
  const { stackTraceLimit } = Error
  const holder: { stack?: NodeJS.CallSite[] } = {}
  Error.stackTraceLimit = count
  Error.captureStackTrace(holder, above as () => void)
  Error.stackTraceLimit = stackTraceLimit
  return () => {
    builtin<{ overrideStackTrace: Overrides }>('internal/errors').overrideStackTrace.set(
      holder,
      (_holder, sites) => sites,
    )
    return holder.stack ?? []
  }
}

export function positionOf(site: NodeJS.CallSite): Position {
  return {
    name: functionName(site.getFunctionName() ?? ''),
    file: pathOfUrl(site.getFileName() ?? ''),
    line: site.getLineNumber() ?? 1,
    column: site.getColumnNumber() ?? 1,
  }
}

/** A bundle contains its packages, which only its source map tells apart. */
function stackOf(frames: readonly (SourceLine | undefined)[]): Stack | undefined {
  const own = frames
    .flatMap((frame) => (frame === undefined || isInPackage(frame.file) ? [] : frame))
    .filter(({ file, line }, at, all) => file !== all[at - 1]?.file || line !== all[at - 1]?.line)
    .slice(0, framesAtMost)
    .map(({ name, file, line }) => ({ ...(name !== undefined && { name }), file: shownPath(file), line }))
  return own.length === 0 ? undefined : own
}
