/**
 * Imported for its effect: in all that is printed by `console`, control characters become visible. Histories, logs and programs of
 * others could otherwise send commands to the terminal. Line breaks and colours stay. Errors are printed without secrets.
 * Workflow commands of GitHub Actions are escaped in all output.
 */
import { format } from 'node:util'
import { masked } from '../../cluster/base/secrets.ts'
import { visible } from '../../results/format/html.ts'
import { guardStream } from './streams.ts'

guardStream(process.stdout)
guardStream(process.stderr)

for (const name of ['log', 'error'] as const) {
  const print = console[name]
  console[name] = (...values) => print(...values.map((value) => (typeof value === 'string' ? safe(value) : value)))
}

const printError = console.error
console.error = (...values) => printError('%s', masked(format(...values)))

const controlCode = '\u001b'
/** A line break or a colour. */
const harmless = new RegExp(`(\n|${controlCode}\\[\\d+m)`)

function safe(text: string): string {
  const parts = text.split(harmless)
  return parts.map((part, at) => (at % 2 === 1 ? part : visible(part))).join('')
}

/**
 * Texts that contain JSON are not printed by `console`. In them, control characters become JSON's own escapes, so that
 * programs still read the same values.
 */
export function safeJson(text: string): string {
  return text.replace(/[^\n -~]/g, (character) =>
    visible(character) === character ? character : `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
}
