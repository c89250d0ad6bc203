/** Finds `NAME=VALUE` in the text of a command or a script, and in the words of `env`. */

/** The flags and variables between `env` and one of its variables. */
const afterEnv = String.raw`(?:\b(?:env|export)|\s-e|\s--env)(?: +(?:-\w+|\w+=(?:'[^'\n]*'|"[^"\n]*"|[^\s'"]*)|'\w+=[^'\n]*'|"\w+=[^"\n]*"))* +`

/** In each pattern, the groups are what precedes the value, the name, the quote and the value. */
const patterns = [
  // `env 'NAME=a b'`. Elsewhere, as in `sh -c 'NAME=a b'`, the value ends at the space.
  new RegExp(String.raw`(?<=['"])(?<=${afterEnv}['"])((\w+)=)()((?<='\w+=)[^'\n]+|(?<="\w+=)[^"\n]+)`, 'g'),
  // The quotes may be escaped for YAML, or for an outer shell.
  /(?<![^\s'"`;&|(=[,])((\w+)=(''(?=[^\s'])|\\?["']))((?:(?!\3)[^\n])+)(?=\3)/g,
  /(?<![^\s'"`;&|(=[,])((\w+)=)()((?:\\ |[^\s'"`;&|()<>\\])+)/g,
]

/** Replaces each value that is written out. A shell or a placeholder fills in the others. */
export function replaceAssigned(text: string, replace: (name: string, value: string) => string | undefined): string {
  const replaced = (found: string, before: string, name: string, quote: string, value: string): string => {
    const isFilledIn = /\{[\w.|-]+\}/.test(value) || (/^[$`]/.test(value) && !quote.endsWith("'"))
    const other = isFilledIn ? undefined : replace(name, value.replaceAll('\\ ', ' '))
    return other === undefined ? found : before + other
  }
  return patterns.reduce((current, pattern) => current.replace(pattern, replaced), text)
}
