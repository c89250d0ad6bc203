/** Markdown for the generated lists. */

export function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]) => `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`
  return [line(head), `|${'---|'.repeat(head.length)}`, ...rows.map(line)].join('\n')
}

export function code(...names: readonly string[]): string {
  return names.map((name) => `\`${name}\``).join(', ')
}

/** Escapes the characters of a plain description that Markdown would interpret. Code in backticks stays as it is. */
export function plain(text: string): string {
  return text.replace(/`[^`]*`|[<*$]/g, (found) => (found.length > 1 ? found : `\\${found}`))
}
