/** No definition crashes its loader. One that is too large or too deep is refused before it costs time. */
import { mkdirSync, symlinkSync, truncateSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { DefinitionError } from '../base/definition-error.ts'
import { checkCommands } from '../definitions/project/check-commands.ts'
import { projectWith } from '../definitions/project/project.fixture.ts'
import { loadDefinition } from './load.ts'

const withBody = (body: string, start = 'node'): string => `ports: { http: clients }
start: ${start}
operations:
  read: { request: GET / }
  write: { request: PUT /, body: ${body} }`

const nested = (depth: number): string => '['.repeat(depth) + ']'.repeat(depth)
const listOf = (count: number, item: (at: number) => string): string =>
  `[${Array.from({ length: count }, (_none, at) => item(at))}]`

/** The message of the `DefinitionError`. Any other error is thrown. */
function refusalOf(path: string): string | undefined {
  try {
    const definition = loadDefinition(path)
    if ('ports' in definition) checkCommands(definition, {}, 1)
    return undefined
  } catch (error) {
    if (error instanceof DefinitionError) return error.message
    throw error
  }
}

const refusalOfText = (text: string, name = 'store.yaml') => refusalOf(join(projectWith({ [name]: text }), name))

test.each([
  ['64 levels', withBody(nested(61))],
  ['an alias that is used twice', withBody('[&a { b: 1 }, *a, { <<: *a }]')],
])('a definition with %s is accepted', (_what, text) => {
  expect(refusalOfText(text)).toBeUndefined()
})

test.each([
  ['65 levels', withBody(nested(62)), 'more than 64 levels'],
  ['100,000 levels', withBody(nested(100_000)), 'more than 64 levels'],
  ['100,000 levels without brackets', '- '.repeat(100_000), 'more than 64 levels'],
  ['levels that aliases add up', withBody(`[&a ${nested(40)}, ${nested(40).replace('[]', '[*a]')}]`), '64 levels'],
  ['an alias inside its anchor', withBody('&a { again: *a }'), 'the alias *a is inside its own anchor'],
  ['a merge of itself', withBody('&a { <<: *a }'), 'the alias *a is inside its own anchor'],
  [
    'aliases that double',
    withBody(listOf(50, (at) => `&a${at + 1} [${at ? `*a${at}, *a${at}` : ''}]`)),
    '5,000 values',
  ],
  ['many aliases', withBody(`[&a [], ${listOf(501, () => '*a')}]`), 'more than 500 aliases'],
  ['many mistakes', `[${','.repeat(500_000)}]`, 'more than 5,000 values'],
  ['many words', withBody('1', `node${' a'.repeat(2000)}`), 'more than 2000 words'],
  ['a NUL in a command', withBody('1', '"node \\0"'), 'a NUL character'],
  ['a NUL in a build', `build: "make \\0"\n${withBody('1')}`, 'a NUL character'],
  ['variables without a program', withBody('1', 'A=1'), 'start names no program'],
])('a definition with %s is refused', (_what, text, message) => {
  expect(refusalOfText(text)).toContain(message)
})

test('a file that is too large, endless or a folder is refused', () => {
  const directory = projectWith({ 'huge.yaml': '', 'huge.mjs': '' })
  for (const name of ['huge.yaml', 'huge.mjs']) truncateSync(join(directory, name), 3e9)
  symlinkSync('/dev/zero', join(directory, 'endless.yaml'))
  mkdirSync(join(directory, 'folder.yaml'))
  expect(
    ['huge.yaml', 'huge.mjs', 'endless.yaml', 'folder.yaml'].map((name) => refusalOf(join(directory, name))),
  ).toEqual(
    ['more than 1 MB', 'more than 64 MB', 'more than 1 MB', 'EISDIR'].map((words) => expect.stringContaining(words)),
  )
})

test.each([
  ['get nodes() { throw new Error("mine") }', 'a getter threw Error: mine'],
  ['hostname: () => cycle', 'hostname is <ref'],
  ['start: () => undefined', 'start is not a list of words'],
  ['start: () => cycle', 'start.cycle is not a list of words'],
  ['start: () => ["node", cycle]', 'word 2 of start is <ref'],
])('a definition in code with `%s` is refused', (field, message) => {
  const text = `const cycle = {}
    cycle.cycle = cycle
    export default { ports: { http: 'clients' }, start: () => ['node'], connect() {}, operations: { read() {} }, ${field} }`
  expect(refusalOfText(text, 'store.mjs')).toContain(message)
})
