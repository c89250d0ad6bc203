/** `--json`: standard output has only the result, and all that a command prints for people goes to standard error. */
import { masked } from '../../cluster/base/secrets.ts'
import { UsageError } from '../../cluster/base/usage.ts'
import { safeJson } from './safe-output.ts'
import { divertOutput } from './streams.ts'

/** Runs the work of a command. With `isJson`, prints its result, or the usage error that it throws as `{ error }`. */
export async function withJson<Result extends object>(isJson: boolean, work: () => Promise<Result>): Promise<Result> {
  if (!isJson) return work()
  const restore = divertOutput()
  try {
    const result = await work().finally(restore)
    print(result)
    return result
  } catch (error) {
    if (error instanceof UsageError) print({ error: error.usage })
    throw error
  }
}

function print(value: object): void {
  const maskedStrings = (_name: string, each: unknown): unknown => (typeof each === 'string' ? masked(each) : each)
  process.stdout.write(`${safeJson(JSON.stringify(value, maskedStrings, 2))}\n`)
}
