/** Bounds what programs under test print and answer, which may be endless, binary, or cut anywhere. */
import { StringDecoder } from 'node:string_decoder'
import { masked } from '../../base/secrets.ts'

/** Messages between nodes can be long, but not longer than this. */
const longestLine = 16 * 1024 * 1024

/**
 * Returns a function that takes the chunks of an output, and calls `onLine` for each complete line. Of a line that is
 * longer than `maxLength`, it passes on only the beginning.
 */
export function lineSplitter(onLine: (line: string) => void, maxLength = longestLine): (chunk: Uint8Array) => void {
  const decoder = new StringDecoder()
  let line = ''
  return (chunk) => {
    const [rest = '', ...next] = decoder.write(chunk).split('\n')
    if (line.length < maxLength) line += rest
    for (const each of next) {
      onLine(line.slice(0, maxLength))
      line = each
    }
  }
}

/** A text of a program for messages and files: not too long, without secrets, control characters and halves of characters. */
export function readable(text: string, maxLength = 1000): string {
  const whole = masked(text)
  const shown = whole.length > maxLength ? `${whole.slice(0, maxLength)}…` : whole
  // biome-ignore lint/suspicious/noControlCharactersInRegex: these are the characters to replace
  return shown.replace(/[\0-\x08\x0b-\x1f\x7f-\x9f]/g, symbolOf).toWellFormed()
}

/** `␀` for a zero byte. The replacement character would suggest bytes that are not UTF-8. */
function symbolOf(control: string): string {
  const code = control.charCodeAt(0)
  return code < 0x20 ? String.fromCodePoint(0x2400 + code) : `⟨U+00${code.toString(16).toUpperCase()}⟩`
}
