/** Writes the commands that reports and messages suggest. */

import { quote } from 'shlex'
import { defaultRoot } from '../store/run.ts'
import { type Html, html, visible } from './html.ts'

/** Quotes a word for the shell if needed. Characters that a report cannot show are written as `$'\u001b'`. */
export function quoted(word: string): string {
  if (visible(word) === word) return quote(word)
  const escaped = [...word].map((character) => {
    if (visible(character) === character) return /[\\']/.test(character) ? `\\${character}` : character
    return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`
  })
  return `$'${escaped.join('')}'`
}

/** The command line for a run or a finding that is stored in `root`. */
export function commandOn(command: string, name: string, root: string): string {
  return `npx faultline ${command} ${quoted(name)}${root === defaultRoot ? '' : ` --root ${quoted(root)}`}`
}

/** A browser would break a line between the hyphens of a flag and its name. */
export function withWholeFlags(command: string): Html {
  return html`${command.split(/(?<= )(--[\w-]+)/).map((part, at) => (at % 2 === 0 ? part : html`<span class="flag">${part}</span>`))}`
}
