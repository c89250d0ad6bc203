import { expect, test } from 'vitest'
import { lineSplitter, readable } from './program-output.ts'

function linesOf(chunks: readonly string[], maxLength?: number): string[] {
  const lines: string[] = []
  const push = lineSplitter((line) => lines.push(line), maxLength)
  for (const chunk of chunks) push(Buffer.from(chunk, 'latin1'))
  return lines
}

test.each([
  { chunks: ['one\ntw', 'o', '\n\nfour'], lines: ['one', 'two', ''] },
  { chunks: ['\xf0\x9f', '\x98\x80\n'], lines: ['😀'] },
  { chunks: ['123', '456', '789\n12345\n'], lines: ['1234', '1234'], maxLength: 4 },
])('the chunks $chunks are the lines $lines', ({ chunks, lines, maxLength }) => {
  expect(linesOf(chunks, maxLength)).toEqual(lines)
})

test.each([
  ['a zero byte and a colour', 'bad \0\x1b[31m', 'bad ␀␛[31m'],
  ['a control above ASCII', 'bad \x9b', 'bad ⟨U+009B⟩'],
  ['half an emoji at the limit', `${'x'.repeat(9)}😀`, `${'x'.repeat(9)}\ufffd…`],
])('%s becomes readable', (_title, text, expected) => {
  expect(readable(text, 10)).toBe(expected)
})
