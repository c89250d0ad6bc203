/** Quotes a string, if a shell would not pass it on as one unchanged argument. */
export function shellWord(text: string): string {
  return /^[\w%+,./:=-]+$/.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`
}

/** The option that states an initial value. An argument that begins with a dash needs the equals sign. */
export function initialOption(value: unknown): string {
  const text = JSON.stringify(value)
  return `--initial${text.startsWith('-') ? '=' : ' '}${shellWord(text)}`
}
