/**
 * Splits the commands of a definition into words. Quotes work as in a shell, but no shell runs the command, so `$`, `*`,
 * `|`, `#` and `;` are ordinary characters. So is a backslash, unless a quote or white space follows it.
 */
import { quote, split } from 'shlex'
import { DefinitionError } from '../base/definition-error.ts'
import { environmentPlaceholder, fill, fillEnvironment } from '../base/placeholders.ts'
import { storedWord, withoutPasswords } from '../base/secrets.ts'

/** Linux passes no longer argument to a program. */
const maxLength = 1 << 17
const maxWords = 2000

/** Throws a `DefinitionError` if a quote is not closed, or if no program could get these words. */
export function words(command: string): string[] {
  const refuse = (what: string): never => {
    throw new DefinitionError(`the command that begins with ${JSON.stringify(command.slice(0, 40))} has ${what}`)
  }
  if (command.includes('\0')) refuse('a NUL character')
  if (command.length > maxLength) refuse(`more than ${maxLength} characters, which is the limit`)
  const all = splitWords(command)
  return all.length > maxWords ? refuse(`more than ${maxWords} words, which is the limit`) : all
}

function splitWords(command: string): string[] {
  try {
    return split(command.replace(parts, protect))
  } catch (cause) {
    throw new DefinitionError(`unclosed quote in: ${command}`, { cause })
  }
}

/** The beginning of a word whose quotes group characters: `'a b'`, `--selector='a b'`, `-H'a: b'`. */
const quotedWord = /(?:[\w.=:/@,{}-]*=)?['"]|[\w.=:/@,-]+(?:'[^']*'|"[^"]*")(?!\S)/

/** After any name and `=`, quotes around a space also group: `args[0]='a b'`. */
const quotedValue = /[^\s'"]*=(?:'[^'\s]*\s[^']*'|"[^"\s]*\s[^"]*")(?!\S)/

/** In any other word, quotes belong to the argument: `{"value":5}`, `print('a')`. */
const plainWord = new RegExp(String.raw`(?<!\S)(?<!\\\s)(?!${quotedWord.source}|${quotedValue.source})\S*[^\s\\](?!\S)`)

const parts = new RegExp(String.raw`(${plainWord.source})|'[^']*'|"(?:\\[\s\S]|[^"\\])*"|\\[\s'"]|[\\$]`, 'g')

/** Escapes the characters to which the library would give their meaning in a shell. */
function protect(part: string, plain: string | undefined): string {
  if (plain !== undefined) return quote(plain)
  if (part.startsWith('"')) return part.replace(/\\./g, (pair) => (pair === '\\\\' ? pair + pair : pair))
  return part.length === 1 ? `\\${part}` : part
}

/**
 * The words of a command, with its placeholders filled in. Secrets remain as `{env.NAME}`, so the words can be shown and
 * stored. `runCommand` fills them in.
 */
export function commandFor(command: string, context: object): string[] {
  fillEnvironment(withoutPasswords(command)) // Makes its secrets known, and reports a variable that is not set.
  return words(command).map((word) =>
    withoutPasswords(word)
      .split(environmentPlaceholder)
      .map((part, at) => (at % 2 === 1 ? part : storedWord(fill(part, context))))
      .join(''),
  )
}

/** The values of `members` and `moveLeader` that are known to run commands, which no simulation can do. */
export const fieldsWithCommands = new WeakSet<object>()
