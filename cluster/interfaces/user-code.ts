/** Errors and endless loops in the code of users: their definitions, workloads and faults. */
import { fileURLToPath } from 'node:url'
import { inspect } from 'node:util'
import { createContext, Script } from 'node:vm'
import { DefinitionError } from '../base/definition-error.ts'
import { UsageError } from '../base/usage.ts'
import { isJson } from './workload-spec.ts'

/** Frames of Node.js, of its `vm` and of installed packages do not show where a mistake is. */
const foreignFrame = /node:|evalmachine\.|[/\\]node_modules[/\\]|<anonymous>\)?$/

/** `TypeError: x is not a function (/project/bank.ts:12)`. */
export function describeThrown(error: unknown): string {
  if (!(error instanceof Error)) return typeof error === 'object' ? describeValue(error) : String(error)
  const frame = (error.stack ?? '').split('\n').find((line) => /^\s+at /.test(line) && !foreignFrame.test(line))
  const place = /([^\s(]+):(\d+):\d+\)?$/.exec(frame ?? '')
  if (place === null) return `${error.name}: ${error.message}`
  const [, file = '', line] = place
  return `${error.name}: ${error.message} (${file.startsWith('file:') ? fileURLToPath(file) : file}:${line})`
}

/** Any value on one line: as JSON if it is JSON. Never throws, even for a cycle or a getter that throws. */
export function describeValue(value: unknown): string {
  if (value instanceof Promise) return 'a promise'
  try {
    if (isJson(value)) return JSON.stringify(value)
  } catch {
    // `inspect` calls no getter.
  }
  return inspect(value, { breakLength: Infinity, depth: 1 })
}

let caller: { readonly script: Script; readonly context: { call?: () => unknown } } | undefined

/**
 * Stops synchronous code after `timeoutMs`, with an error for `isOverTime`. Only V8 itself can stop an endless loop. It
 * does so for all code that a script with a timeout calls. Each call starts a thread.
 */
export function withinTime<Result>(call: () => Result, timeoutMs: number): Result {
  caller ??= { script: new Script('call()'), context: createContext({}) }
  caller.context.call = call
  try {
    return caller.script.runInContext(caller.context, { timeout: Math.ceil(timeoutMs) })
  } finally {
    delete caller.context.call
  }
}

export function isOverTime(error: unknown): boolean {
  return Object(error).code === 'ERR_SCRIPT_EXECUTION_TIMEOUT'
}

/** Calls a function of the definition. Its exceptions are mistakes of the definition, not of the tester. */
export function described<Result>(name: string, call: () => Result): Result {
  try {
    return call()
  } catch (cause) {
    if (cause instanceof DefinitionError || cause instanceof UsageError) throw cause
    throw new DefinitionError(`${name} threw ${describeThrown(cause)}`, { cause })
  }
}
