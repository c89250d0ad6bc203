/** Parses YAML and JSON as people type, paste and save them. */
import type { Document } from 'yaml'
import { yaml } from './lazy-packages.ts'
import { LimitError, maxNesting, tooDeep, tooMany } from './value-limits.ts'

/** Web pages and word processors insert these spaces. YAML takes them for letters. */
export const oddSpace = /[\u00a0\u2000-\u200b\u202f\u3000]/
const spaceAsSyntax = new RegExp(String.raw`^(?:-|[\w$.-]+:)?${oddSpace.source}|${oddSpace.source}$`)

/** The parser searches the whole document for each alias. */
const maxAliases = 500

/** Accepts merge keys and any line ends. Throws an error whose message may quote the text. */
export function parseYaml(given: string, { maxValues = 1_000_000 } = {}): Document {
  const { isNode, parseDocument, visit } = yaml()
  const text = given.replace(/\r\n?/g, '\n')
  checkTokens(text, maxValues)
  const document = parseDocument(text, { merge: true })
  visit(document, {
    Alias(_role, { source }, path) {
      if (path.some((each) => isNode(each) && each.anchor === source))
        throw new LimitError(`the alias *${source} is inside its own anchor, so that value would never end`)
    },
    Scalar(role, { range, source = '', type }) {
      const isSuspect = role === 'key' || document.errors.length > 0 || spaceAsSyntax.test(source)
      const [start = 0, end] = range ?? []
      const found = type === 'PLAIN' && isSuspect && oddSpace.exec(text.slice(start, end))
      if (!found) return
      const code = found[0].charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')
      const line = text.slice(0, start + found.index).split('\n').length
      throw new Error(`line ${line} has a no-break or invisible space (U+${code}); replace it with an ordinary space`)
    },
  })
  if (document.errors[0]) throw document.errors[0]
  return document
}

/** The parser recurses for each level, and compares each key of an object with all others. So the limits come first. */
function checkTokens(text: string, maxValues: number): void {
  const { CST, Lexer, Parser } = yaml()
  const parser = new Parser()
  let [count, aliases] = [0, 0]
  for (const token of new Lexer().lex(text)) {
    const type = CST.tokenType(token)
    if (type === 'alias' && ++aliases > maxAliases)
      throw new LimitError(`it has more than ${maxAliases} aliases, which is the limit`)
    const isLayout = ['space', 'newline', 'comment', null].includes(type)
    // A value has up to five other tokens, as in `key: {},`.
    if (!isLayout && ++count > 5 * maxValues) throw new LimitError(tooMany(maxValues))
    Array.from(parser.next(token))
    // The stack also has the document, and the scalar that is being read.
    if (parser.stack.length > maxNesting + 2) throw new LimitError(tooDeep)
  }
}
