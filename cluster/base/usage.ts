/** Mistakes in the user's input. All folders but `checker` report them in this way. */
import { closest } from 'fastest-levenshtein'

export interface Usage {
  readonly given: string
  readonly expected: string
  /** A command or option that would work. Absent if a file must be corrected first. */
  readonly type?: string
}

/** A setting that an error names. The command line words it as a flag, and the library as an option of `run`. */
export interface Setting {
  readonly flag: string
  /** `--set` and `--with` take a name and its value. */
  readonly value?: string | number | readonly string[] | { readonly name: string; readonly value: unknown } | undefined
}

export type Phrase = string | Setting | readonly (string | Setting)[]

export interface UsageFacts {
  readonly given: Phrase
  readonly expected: string
  readonly type?: Phrase | undefined
}

export function setting(flag: string, value?: Setting['value']): Setting {
  return { flag, value }
}

/**
 * Thrown for a mistake in the user's input; the command line exits with 254. Bugs are assertions, and operating errors
 * are returned as `fail` or `info`.
 */
export class UsageError extends Error {
  readonly usage: Usage
  readonly facts: UsageFacts

  constructor(facts: UsageFacts, options?: ErrorOptions, wording = asFlag) {
    const worded = (phrase: Phrase): string =>
      phraseParts(phrase)
        .map((part) => (typeof part === 'string' ? part : wording(part)))
        .join('')
    const { given, expected, type } = facts
    const usage = { given: worded(given), expected, ...(type !== undefined && { type: worded(type) }) }
    super(`given ${usage.given}; expected ${expected}${usage.type ? `. Try: ${usage.type}` : ''}`, options)
    this.name = 'UsageError'
    this.usage = usage
    this.facts = facts
  }
}

export function phraseParts(phrase: Phrase): readonly (string | Setting)[] {
  return [phrase].flat()
}

function asFlag({ flag, value }: Setting): string {
  if (value === undefined) return `--${flag}`
  if (typeof value !== 'object') return `--${flag} ${value}`
  return `--${flag} ${'name' in value ? `${value.name}=${value.value}` : value.join(',') || 'none'}`
}

/**
 * Returns the entry with the name that the user typed. For an unknown name, throws a `UsageError` that lists all names
 * and suggests the most similar one, after the words of `option`.
 */
export function lookUp<Entry>(
  kind: string,
  registry: Readonly<Record<string, Entry>>,
  name: string,
  option: string | ((similar: string) => Phrase) = (similar) => setting(kind, similar),
): Entry {
  const entry = Object.hasOwn(registry, name) ? registry[name] : undefined
  if (entry !== undefined) return entry
  const names = Object.keys(registry)
  const similar = nearest(name, names) ?? 'NAME'
  throw new UsageError({
    given: `${kind} '${name}'`,
    expected: `one of ${names.join(', ')}`,
    type: typeof option === 'string' ? `${option}${option.endsWith('=') ? '' : ' '}${similar}` : option(similar),
  })
}

/** Returns the known name that is most similar to what the user typed. */
export function nearest(typed: string, names: readonly string[]): string | undefined {
  return closest(typed, names)
}
