/** How a program ends when it throws or has nothing left to do, with the events and exit codes of Node.js. */
import Module from 'node:module'
import { inspect } from 'node:util'
import { binding, drain } from './internals.ts'

/** The part of `Process` that its end needs. */
interface Program {
  readonly isDead: boolean
  readonly capture: ((error: unknown) => void) | null
  readonly addedCaptures: readonly ((error: unknown) => unknown)[]
  readonly options: { onOutput(fd: number, bytes: Uint8Array): void; onIgnoredError?(error: unknown): void }
  immediate(run: () => void): void
  fail(error: unknown): void
  exit(exitCode: number, error?: unknown): void
}

const uncaughtError = 1
const errorInHandler = 7
const unsettledAwait = 13

/** The programs whose main module waits at a top-level `await`. */
const awaiting = new WeakSet<Program>()

/** Must be called as the process. Node.js keeps the promise of an ES module in a place that the tester uses too. */
export function runMainModule(self: Program, script: string): void {
  const { privateSymbols } = binding<{ privateSymbols: Record<string, symbol | undefined> }>('util')
  const { entry_point_promise_private_symbol: key = Symbol() } = privateSymbols
  const shared: Record<symbol, Promise<unknown> | undefined> = globalThis
  const ofTester = shared[key]
  Module.runMain(script)
  const loaded = shared[key]
  if (loaded === undefined || loaded === ofTester) return
  shared[key] = ofTester
  awaiting.add(self)
  const settle = (): void => void awaiting.delete(self)
  loaded.then(settle, settle)
}

/** Must be called as the process. Returns if a handler lets it go on. */
export function handleUncaught(self: Program, error: unknown, origin: NodeJS.UncaughtExceptionOrigin): void {
  try {
    const events: NodeJS.EventEmitter = process
    if (error instanceof Error) void error.stack // Lets `watchErrors` see it.
    if (self.isDead) return
    events.emit('uncaughtExceptionMonitor', error, origin)
    const { capture } = self
    capture?.(error)
    const isHandled =
      capture !== null ||
      self.addedCaptures.some((each) => each(error) === true) ||
      events.emit('uncaughtException', error, origin)
    if (isHandled && !self.isDead) self.options.onIgnoredError?.(error)
    if (isHandled) return
  } catch (second) {
    return dieOfError(self, second, errorInHandler)
  }
  try {
    if (!Reflect.get(process, '_exiting')) {
      process.exitCode = uncaughtError
      emitExit(uncaughtError)
    }
  } catch {
    // Node.js reports only the first error.
  }
  dieOfError(self, error, Number(process.exitCode ?? uncaughtError))
}

/** Must be called as the process, when its event loop is empty. */
export function endIfIdle(self: Program, isIdle: () => boolean): void {
  try {
    process.emit('beforeExit', Number(process.exitCode ?? 0))
    drain()
  } catch (error) {
    self.immediate(() => undefined) // If a handler takes the error, the event loop runs empty again.
    throw error
  }
  if (!isIdle()) return
  if (awaiting.has(self)) process.exitCode ??= unsettledAwait
  // Unlike after `process.exit`, the promise jobs of the listeners still run.
  for (const step of [() => emitExit(Number(process.exitCode ?? 0)), drain]) {
    try {
      step()
    } catch (error) {
      self.fail(error)
    }
  }
  self.exit(Number(process.exitCode ?? 0))
}

function emitExit(exitCode: number): void {
  Reflect.set(process, '_exiting', true)
  process.emit('exit', exitCode)
}

/** The stack of an error in compiling an ES module lacks its file and line. Node.js keeps them in a private field. */
function placeOf(error: unknown): string {
  const { privateSymbols } = binding<{ privateSymbols: Record<string, symbol | undefined> }>('util')
  const { arrow_message_private_symbol: place = Symbol(), decorated_private_symbol: isInStack = Symbol() } =
    privateSymbols
  const fields: Record<symbol, unknown> = Object(error)
  return typeof fields[place] === 'string' && !fields[isInStack] ? `${fields[place]}\n` : ''
}

function dieOfError(self: Program, error: unknown, exitCode: number): void {
  if (self.isDead) return
  self.options.onOutput(2, Buffer.from(`${placeOf(error)}${inspect(error)}\n\nNode.js ${process.version}\n`))
  self.exit(exitCode, error)
}
