import { existsSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { DefinitionError } from '../../base/definition-error.ts'
import { asOneCommand } from '../../base/scratch.ts'
import { projectWith, startsIn } from './project.fixture.ts'
import { useScriptsOf } from './scripts/last-command.ts'
import { turnProjectOf } from './turns/turns.ts'

const fields = 'build: echo >>builds && cp kv.c kv\nstart: ./kv'
const buildsIn = (directory: string): number => readFileSync(join(directory, 'builds')).length

test("a build runs in the definition's folder before the first node, once for each command", async () => {
  const directory = projectWith({ 'kv.c': '' })
  for (const builds of [1, 2]) {
    const starts = await asOneCommand(async () => [
      ...startsIn(directory, fields, ['n1', 'n2']),
      ...startsIn(directory, fields),
    ])
    expect(starts.map(({ commands }) => commands['']?.words)).toEqual(Array(3).fill([join(directory, 'kv')]))
    expect(buildsIn(directory)).toBe(builds)
  }
})

test('a failed build stops each start with its output, although an old program exists', async () => {
  const directory = projectWith({ 'kv.c': '' })
  await asOneCommand(async () => startsIn(directory, fields))
  rmSync(join(directory, 'kv.c'))
  await asOneCommand(async () => {
    expect(() => startsIn(directory, fields)).toThrow(DefinitionError)
    expect(() => startsIn(directory, fields)).toThrow(/^the build has failed \(exit 1\):\ncp: .*kv\.c/)
  })
  expect(buildsIn(directory)).toBe(2)
})

test('the kept code of a failure is not built again', async () => {
  const [directory, copy] = [projectWith({ 'kv.c': '' }), projectWith({ 'kv.c': '', kv: 'old' })]
  await asOneCommand(async () => {
    useScriptsOf(directory, copy)
    expect(startsIn(copy, fields)[0]?.commands['']?.words).toEqual([join(copy, 'kv')])
  })
  expect([directory, copy].filter((each) => existsSync(join(each, 'builds')))).toEqual([])
})

test.for(['build: [make]', "build: ' '"])('`%s` is refused', (line) => {
  expect(() => startsIn(projectWith({}), `${line}\nstart: ./kv`)).toThrow(/build.*a line of shell/s)
})

test.for([
  [[], 'tests'],
  [['.git/HEAD'], ''],
  [['go.mod', 'tests/package.json'], ''],
  [['package.json', 'tests/package.json'], ''],
  [['package.json', 'tests/.git/HEAD'], 'tests'],
] as const)('with %j, the commands of tests/ take turns in %j', ([names, expected]) => {
  const directory = projectWith(Object.fromEntries([...names, 'tests/kv.yaml'].map((name) => [name, ''])))
  expect(turnProjectOf(join(directory, 'tests'))).toBe(join(directory, expected))
})
