/**
 * HTML templates that escape their values. Only `html` and `trusted` create an `Html`. Every other value in a template
 * is escaped, so a key named `<script>` is shown as text.
 */
import { visible } from '../../base/text/visible.ts'

export class Html {
  readonly markup: string

  constructor(markup: string) {
    this.markup = markup
  }
}

export type Part = Html | string | number | undefined | readonly Part[]

/** A piece of a page. Lists are joined, and `undefined` adds nothing. Attribute values must be in quotes. */
export function html(strings: TemplateStringsArray, ...parts: readonly Part[]): Html {
  let markup = strings[0] ?? ''
  parts.forEach((part, at) => {
    markup += markupOf(part) + (strings[at + 1] ?? '')
  })
  return new Html(markup)
}

/** Markup that is not escaped. Use it only for constants in our source code, never for data. */
export function trusted(markup: string): Html {
  return new Html(markup)
}

const entities: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&#39;',
}

function markupOf(part: Part): string {
  if (part === undefined) return ''
  if (part instanceof Html) return part.markup
  if (typeof part === 'number') return String(part)
  if (typeof part === 'string')
    return visible(part.toWellFormed()).replace(/[&<>"']/g, (character) => entities[character] ?? '')
  return part.map(markupOf).join('')
}
