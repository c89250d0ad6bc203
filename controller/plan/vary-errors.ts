/**
 * Values from `vary` pass the same checks as those from the command line, whose errors name a flag. This file finds the
 * field of `vary` that caused such an error, by drawing the plan again without each field.
 */
import type { Variations } from '../../cluster/settings.ts'
import { UsageError } from '../../cluster/usage.ts'

/** Returns `draw(vary)`. If a value in `vary` makes it throw a `UsageError`, the error names its field. */
export function namingVary<Result>(system: string, vary: Variations, draw: (vary: Variations) => Result): Result {
  try {
    return draw(vary)
  } catch (cause) {
    if (!(cause instanceof UsageError) || errorOf(() => draw({})) !== undefined) throw cause
    const entries = Object.entries(vary)
    const without = (field: string): Variations => Object.fromEntries(entries.filter(([name]) => name !== field))
    const field = Object.keys(vary).find((name) => errorOf(() => draw(without(name))) !== cause.message)
    if (field === undefined) throw cause
    const { given, expected } = cause.usage
    throw new UsageError(
      { given: `the system ${system}: vary.${field} gives ${given.replace(/^--[\w-]+ /, '')}`, expected },
      { cause },
    )
  }
}

function errorOf(draw: () => unknown): string | undefined {
  try {
    draw()
    return undefined
  } catch (error) {
    if (error instanceof UsageError) return error.message
    throw error
  }
}
