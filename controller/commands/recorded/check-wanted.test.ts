/** @module-tag slow */
/** Checks the exit code and the message for each history in the checker's `wanted.txt`, which explains its format. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { check } from './check.fixture.ts'

interface Wanted {
  readonly line: string
  readonly says: string[]
  readonly neverSays: string[]
}

const folder = join(import.meta.dirname, '../../../checker/tests/fixtures/histories')

test.for(wanted().map((each) => [each.line, each] as const))('%s', async ([, { line, says, neverSays }]) => {
  const [file = '', code, ...options] = line.split(' ')
  const path = join(folder, file)
  let output = ''
  const write = (text: string) => {
    // The name of a file must not satisfy an expectation.
    output += text.replaceAll(path, 'FILE')
  }
  const words = options.map((word) => (word.includes('/') ? join(folder, word) : word))
  const exitCode = await check([path, ...words], { out: write, err: write, hasColour: false })
  expect(String(exitCode), output).toBe(code)
  for (const text of says) expect(output).toContain(text)
  for (const text of neverSays) expect(output).not.toContain(text)
})

function wanted(): readonly Wanted[] {
  const all: Wanted[] = []
  for (const line of readFileSync(join(folder, 'wanted.txt'), 'utf8').split('\n')) {
    if (line === '' || line.startsWith('#')) continue
    const [, never, text] = /^ +(never )?says: (.+)$/.exec(line) ?? []
    if (text === undefined) all.push({ line, says: [], neverSays: [] })
    else all.at(-1)![never === undefined ? 'says' : 'neverSays'].push(text)
  }
  return all
}
