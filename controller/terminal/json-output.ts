/** `--json`: standard output has exactly one object, and all that a command prints for people goes to standard error. */
import { masked } from '../../cluster/base/secrets.ts'
import type { Usage } from '../../cluster/base/usage.ts'
import { safeJson } from './safe-output.ts'
import { divertOutput } from './streams.ts'

/** Wrong input, or any other reason why a command has no result. */
export type JsonError =
  | { readonly given: string; readonly expected: string; readonly try?: string | undefined }
  | { readonly message: string }

/** Ends the diversion of a command that is at work. */
let restore: (() => void) | undefined
let isDue = false

/** The command line has `--json`, so it owes a result or an error. */
export function expectJson(isJson: boolean): void {
  isDue = isJson
}

/** Runs the work of a command. With `isJson`, prints its result. */
export async function withJson<Result extends object>(isJson: boolean, work: () => Promise<Result>): Promise<Result> {
  if (!isJson) return work()
  const onExit = (code: number): void => printJsonError('faultline has exited before it had a result', code)
  restore = divertOutput()
  process.once('exit', onExit)
  try {
    const result = await work()
    print(result)
    return result
  } finally {
    process.off('exit', onExit)
    endDiversion()
  }
}

/** Prints `{ error, exitCode }`, if the command line still owes its object. */
export function printJsonError(cause: Usage | string, exitCode: number): void {
  const error: JsonError =
    typeof cause === 'string' ? { message: cause } : { given: cause.given, expected: cause.expected, try: cause.type }
  print({ error, exitCode })
}

function print(value: object): void {
  if (!isDue) return
  isDue = false
  endDiversion()
  const maskedStrings = (_name: string, each: unknown): unknown => (typeof each === 'string' ? masked(each) : each)
  process.stdout.write(`${safeJson(JSON.stringify(value, maskedStrings, 2))}\n`)
}

function endDiversion(): void {
  restore?.()
  restore = undefined
}
