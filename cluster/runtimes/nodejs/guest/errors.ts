/** Tells the errors of a program from those of Node.js and of the simulator, which must never become a finding. */
import { binding, builtin } from './internals.ts'
import { ownCode } from './own-code.ts'
import { Process } from './process.ts'
import { refuseConstructor } from './refusals.ts'

type Prepare = (global: object, error: Error, frames: NodeJS.CallSite[]) => unknown

/** The messages of V8 for a programming mistake. Node.js also throws a `TypeError` on purpose, as in `fetch`. */
const mistake = /is not (a function|a constructor|iterable|defined)|^Cannot (read|set|destructure) |^Illegal invocation/

export function watchErrors(): void {
  const { codes, prepareStackTraceCallback: prepare } = builtin<{ codes: object; prepareStackTraceCallback: Prepare }>(
    'internal/errors',
  )
  refuseConstructor('hits an internal assertion of Node.js', codes, 'ERR_INTERNAL_ASSERTION')
  // V8 calls this when the stack of an error is first read.
  binding<{ setPrepareStackTraceCallback(prepare: Prepare): void }>('errors').setPrepareStackTraceCallback(
    (global, error, frames) => {
      const self = Process.current
      if (self?.options.program === undefined) return prepare(global, error, frames)
      if (isInternal(error, frames)) self.failInternally([error, ...frames].join('\n    at '))
      return prepare(global, error, withoutSimulator(frames))
    },
  )
}

/** A mistake within Node.js counts only if it concerns a simulated handle, or if the program has not made the call. */
function isInternal(error: Error, frames: readonly NodeJS.CallSite[]): boolean {
  if (!(error instanceof TypeError || error instanceof ReferenceError) || 'code' in error) return false
  const [top] = frames
  // biome-ignore lint/plugin: an error of V8, which has no code
  const [isMistake, isOfHandle] = [mistake.test(error.message), /handle\]?\./i.test(error.message)]
  if (top === undefined || !isMistake) return false
  if (!isInNode(top)) return isOwn(top)
  return isOfHandle || frames.every((frame) => isInNode(frame) || isOwn(frame))
}

/** Programs print their stack traces, and some send them to their clients. */
function withoutSimulator(frames: readonly NodeJS.CallSite[]): NodeJS.CallSite[] {
  const loop = frames.findIndex((frame) => frame.getFunctionName() === '#run' && isOwn(frame))
  return frames.filter((frame, at) => !isOwn(frame) && (loop < 0 || at < loop || frame.isAsync()))
}

function isOwn(frame: NodeJS.CallSite): boolean {
  return ownCode.test(frame.getFileName() ?? '')
}

function isInNode(frame: NodeJS.CallSite): boolean {
  return frame.getFileName()?.startsWith('node:') ?? false
}
