/** Gives one name to files that differ only in a counter or a random part, such as `wal/000017.log`. */

/** Bounds the steps of a program whose file names are arbitrary words, such as its keys. */
const maxPatterns = 24

export class FilePatterns {
  readonly #known = new Set<string>()

  of(file: string): string {
    const pattern = patternOf(file)
    if (this.#known.size < maxPatterns) this.#known.add(pattern)
    return this.#known.has(pattern) ? pattern : '*'
  }
}

export function patternOf(file: string): string {
  return file.replace(/[a-z\d]+/gi, withoutVariablePart).replace(/\*([-_.]\*)+/g, '*')
}

function withoutVariablePart(word: string): string {
  if (/^[a-f\d]{4,}$|^\d+$/i.test(word)) return '*'
  // Programmers write words in capitals, in lower case or in camel case, and append counters to them.
  const [, stem, counter] = /^([A-Z]+|[A-Z]?[a-z]+(?:[A-Z][a-z]{2,})*)(\d*)$/.exec(word) ?? []
  return stem === undefined ? '*' : counter ? `${stem}*` : stem
}
