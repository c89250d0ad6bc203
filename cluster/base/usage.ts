/** Mistakes in the user's input. All folders but `checker` report them in this way. */

export interface Usage {
  readonly given: string
  readonly expected: string
  /** A command or option that would work. Absent if a file must be corrected first. */
  readonly type?: string
}

/**
 * Thrown for a mistake in the user's input; the command line exits with 254. Bugs are assertions, and operating errors
 * are returned as `fail` or `info`.
 */
export class UsageError extends Error {
  readonly usage: Usage

  constructor(usage: Usage, options?: ErrorOptions) {
    super(`given ${usage.given}; expected ${usage.expected}${usage.type ? `. Try: ${usage.type}` : ''}`, options)
    this.name = 'UsageError'
    this.usage = usage
  }
}

/**
 * Returns the entry with the name that the user typed. For an unknown name, throws a `UsageError` that lists all names
 * and suggests the most similar one.
 */
export function lookUp<Entry>(
  kind: string,
  registry: Readonly<Record<string, Entry>>,
  name: string,
  option = `--${kind}`,
): Entry {
  const entry = Object.hasOwn(registry, name) ? registry[name] : undefined
  if (entry !== undefined) return entry
  const names = Object.keys(registry)
  throw new UsageError({
    given: `${kind} '${name}'`,
    expected: `one of ${names.join(', ')}`,
    type: `${option}${option.endsWith('=') ? '' : ' '}${nearest(name, names) ?? 'NAME'}`,
  })
}

/** Returns the known name that is most similar to what the user typed. */
export function nearest(typed: string, names: readonly string[]): string | undefined {
  return names.toSorted((a, b) => distance(typed, a) - distance(typed, b))[0]
}

/** Levenshtein's edit distance. */
function distance(a: string, b: string): number {
  let row = Array.from({ length: b.length + 1 }, (_none, at) => at)
  for (const [i, letter] of [...a].entries()) {
    const next = [i + 1]
    for (let j = 1; j <= b.length; j++) {
      const replace = (row[j - 1] ?? 0) + (letter === b[j - 1] ? 0 : 1)
      next.push(Math.min(replace, (row[j] ?? 0) + 1, (next[j - 1] ?? 0) + 1))
    }
    row = next
  }
  return row.at(-1) ?? 0
}
