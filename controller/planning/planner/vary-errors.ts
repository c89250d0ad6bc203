/**
 * Values from `vary` pass the same checks as those from the command line, whose errors name a flag. This file finds the
 * field of `vary` that caused such an error, by drawing the plan again without each field.
 */
import type { Variations } from '../../../cluster/base/settings.ts'
import { phraseParts, UsageError } from '../../../cluster/base/usage.ts'
import type { Subject } from '../inputs/subject.ts'

/** Returns `draw(subject)`. If a value in `vary` makes it throw a `UsageError`, the error names its field. */
export function namingVary<Result>(subject: Subject, draw: (subject: Subject) => Result): Result {
  try {
    return draw(subject)
  } catch (cause) {
    const errorWith = (vary: Variations): string | undefined =>
      errorOf(() => draw({ ...subject, kind: { ...subject.kind, vary } }))
    if (!(cause instanceof UsageError) || errorWith({}) !== undefined) throw cause
    const entries = Object.entries(subject.kind.vary ?? {})
    const without = (field: string): Variations => Object.fromEntries(entries.filter(([name]) => name !== field))
    const [field] = entries.find(([name]) => errorWith(without(name)) !== cause.message) ?? []
    if (field === undefined) throw cause
    const { given, expected } = cause.facts
    const values = phraseParts(given).map((part) => (typeof part === 'string' ? part : String(part.value)))
    throw new UsageError(
      { given: [`the system ${subject.name}: vary.${field} gives `, ...values], expected },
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
