/** Writes texts of runs, such as keys and messages, into Markdown so that they cannot act as markup. */
import { visible } from '../../format/html.ts'

/** Escapes a text for a paragraph, a list or a table cell. */
export function escapeMarkdown(text: string): string {
  return visible(text.toWellFormed())
    .replace(/[\\`*_[\]|~#!$]/g, '\\$&')
    .replaceAll('&', '&amp;')
    .replaceAll('<', '&lt;')
    .replaceAll('>', '&gt;')
    .replaceAll('@', '&#64;') // Keeps GitHub from notifying a user of that name.
    .replace(/:\/\//g, '&#58;//')
}

/** Escapes a text or a table cell, but keeps the code between backticks, such as a setting, so that it can be copied. */
export function escapeAroundCode(text: string): string {
  return text
    .split(/`([^`|]+)`/)
    .map((part, at) => (at % 2 === 1 ? inlineCode(part) : escapeMarkdown(part)))
    .join('')
}

/** A text as inline code. Do not use it in a table if the text may contain `|`. */
export function inlineCode(text: string): string {
  const shown = visible(text.toWellFormed())
  const longest = Math.max(0, ...[...shown.matchAll(/`+/g)].map(([run]) => run.length))
  const fence = '`'.repeat(longest + 1)
  const isPadded = shown.startsWith('`') || shown.endsWith('`') || shown.trim() === ''
  return isPadded ? `${fence} ${shown} ${fence}` : `${fence}${shown}${fence}`
}

/** A table. Its cells must be escaped already. */
export function table(head: readonly string[], rows: readonly (readonly string[])[]): string[] {
  const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`
  return [line(head), line(head.map(() => '---')), ...rows.map(line)]
}

/** Encodes a relative path as the target of a link. */
export function linkTarget(path: string): string {
  return path.split('/').map(encodeURIComponent).join('/').replaceAll('(', '%28').replaceAll(')', '%29')
}
