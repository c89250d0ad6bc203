/** Parses YAML and JSON as people type, paste and save them. */
import type { Document } from 'yaml'
import { yaml } from './lazy-packages.ts'

/** Web pages and word processors insert these spaces. YAML takes them for letters. */
export const oddSpace = /[\u00a0\u2000-\u200b\u202f\u3000]/
const spaceAsSyntax = new RegExp(String.raw`^(?:-|[\w$.-]+:)?${oddSpace.source}|${oddSpace.source}$`)

/** Accepts merge keys and any line ends. Throws an error whose message may quote the text. */
export function parseYaml(given: string): Document {
  const { parseDocument, visit } = yaml()
  const text = given.replace(/\r\n?/g, '\n')
  const document = parseDocument(text, { merge: true })
  visit(document, {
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
