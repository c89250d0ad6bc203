/** `--json`: standard output has exactly one object, and all that a command prints for people goes to standard error. */
import { writeFileSync } from 'node:fs'
import { masked } from '../../cluster/base/secrets.ts'
import type { Usage } from '../../cluster/base/usage.ts'
import { escapeWorkflowCommands } from '../../results/format/html.ts'
import { safeJson } from './safe-output.ts'

/** Wrong input, or any other reason why a command has no result. */
export type JsonError =
  | { readonly given: string; readonly expected: string; readonly try?: string | undefined }
  | { readonly message: string }

/** The descriptor that leads to the user's standard output. With `--json`, `launch.js` has made descriptor 1 standard error. */
export const resultFd: number = Number(process.env.FAULTLINE_JSON_FD ?? 1)
delete process.env.FAULTLINE_JSON_FD // A child process does not inherit the descriptor.

let isDue = false

/** Prints the result of a command to the user's standard output, with or without `--json`. */
export function printResult(text: string): void {
  if (resultFd === 1) process.stdout.write(text)
  else writeFileSync(resultFd, escapeWorkflowCommands(text))
}

/** The command line has `--json`, so it owes a result or an error. */
export function expectJson(isJson: boolean): void {
  isDue = isJson
}

/** Runs the work of a command. With `isJson`, prints its result. */
export async function withJson<Result extends object>(isJson: boolean, work: () => Promise<Result>): Promise<Result> {
  if (!isJson) return work()
  const onExit = (code: number): void => printJsonError('faultline has exited before it had a result', code)
  process.once('exit', onExit)
  try {
    const result = await work()
    print(result)
    return result
  } finally {
    process.off('exit', onExit)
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
  const maskedStrings = (_name: string, each: unknown): unknown => (typeof each === 'string' ? masked(each) : each)
  printResult(`${safeJson(JSON.stringify(value, maskedStrings, 2))}\n`)
}
