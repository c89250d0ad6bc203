/** @module-tag slow */
import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { describe, expect, test, vi } from 'vitest'
import { asOneCommand } from '../../../base/scratch.ts'
import { listProjectFiles } from '../files/list-files.ts'
import { projectWith, startsIn } from '../project.fixture.ts'
import { goRunAdvice } from './advice.ts'
import { goMod, goProjectWith, hasGo } from './go.fixture.ts'
import { nativeWords } from './native.ts'
import { goSourcesOf } from './sources.ts'

const main = `package main
import ("example.com/lib"; "os")
var stamp = ""
func main() { os.Stdout.WriteString(lib.Name + stamp + os.Getenv("LABEL")) }
`
const library = (name: string, header = ''): string => `${header}\n\npackage lib\nconst Name = "${name}"\n`
const needsLibrary = `${goMod()}require example.com/lib v1.0.0\n`
const ownLibrary = { 'lib/go.mod': goMod('example.com/lib'), 'lib/lib.go': library('own') }
const replaced = {
  'kv/go.mod': `${needsLibrary}replace example.com/lib => ../lib\n`,
  'kv/main.go': main,
  ...ownLibrary,
}

function commandIn(directory: string, start: string) {
  return startsIn(directory, `start: ${start}`)[0]?.commands[''] ?? expect.unreachable()
}

function outputOf(directory: string, start: string): string {
  const [file = '', ...args] = nativeWords(commandIn(directory, start))
  return execFileSync(file, args, { cwd: '/', encoding: 'utf8' })
}

test('a missing Go is named', () => {
  expect(() => outputOf(projectWith({}), 'PATH=/nowhere go run .')).toThrow("'go' is not installed. Install Go")
})

describe.skipIf(!hasGo)('go run (needs go)', () => {
  test.for([
    {
      layout: 'a replaced module, with flags and variables',
      files: { ...replaced, 'lib/lib.go': library('own', '//go:build !x'), 'lib/x.go': library('x', '//go:build x') },
      start: "LABEL=c go -C kv run -tags x -ldflags '-X main.stamp=b' .",
      output: 'xbc',
      others: {},
    },
    {
      layout: 'a workspace',
      files: { 'go.work': 'go 1.25\nuse (\n./kv\n./lib\n)\n', 'kv/go.mod': goMod(), 'kv/main.go': main, ...ownLibrary },
      start: 'go run ./kv',
      output: 'own',
      others: { 'kv/main_test.go': 'package main\n', 'kv/tool/main.go': main },
    },
    {
      layout: 'vendor, from a subfolder',
      files: {
        'go.mod': needsLibrary,
        'main.go': main,
        'vendor/modules.txt': '# example.com/lib v1.0.0\n## explicit; go 1.25\nexample.com/lib\n',
        'vendor/example.com/lib/lib.go': library('vendored'),
      },
      folder: 'tests',
      start: 'go run ../main.go',
      output: 'vendored',
      others: { 'tests/.keep': '' },
    },
  ])('builds $layout, knows its inputs, and changes no file', ({ files, folder = '', others, output, start }) => {
    const project = goProjectWith({ ...files, ...others })
    const before = listProjectFiles(project)
    expect(outputOf(join(project, folder), start)).toBe(output)
    const { build } = commandIn(join(project, folder), start).go ?? expect.unreachable()
    const inputs = [...goSourcesOf(build).keys()].map((path) => relative(project, path))
    expect(inputs.sort()).toEqual(Object.keys(files).sort())
    const times = (listed: typeof before) => Array.from(listed, ([path, { mtimeMs }]) => [path, mtimeMs])
    expect(times(listProjectFiles(project))).toEqual(times(before))
  })

  test('one command keeps its program, and the next one builds the edit', async () => {
    const project = goProjectWith(replaced)
    await asOneCommand(async () => {
      expect(outputOf(project, 'go -C kv run .')).toBe('own')
      writeFileSync(join(project, 'lib/lib.go'), library('edited'))
      expect(outputOf(project, 'go -C kv run . --other-node')).toBe('own')
    })
    expect(await asOneCommand(async () => outputOf(project, 'go -C kv run .'))).toBe('edited')
  })

  test("a failed build has the compiler's output", () => {
    const project = goProjectWith({ 'go.mod': goMod(), 'main.go': 'package main\nfunc main() { vote() }\n' })
    expect(() => outputOf(project, 'go run .')).toThrow(/`go run .` has failed.*main.go:2:15: undefined: vote/s)
    expect(() => outputOf(project, 'go -C gone run .')).toThrow('gone, which does not exist')
  })

  test('-mod=mod edits no go.mod', () => {
    const manifest = `${goMod()}replace example.com/lib => ../lib\n`
    const project = goProjectWith({ ...replaced, 'kv/go.mod': manifest })
    vi.stubEnv('GOFLAGS', '-mod=mod')
    expect(() => outputOf(project, 'go -C kv run .')).toThrow('replaced but not required')
    expect(readFileSync(join(project, 'kv/go.mod'), 'utf8')).toBe(manifest)
  })

  test('is advised for a binary of the project, and for no other', () => {
    const project = goProjectWith({ 'go.mod': goMod(), 'cmd/kvd/main.go': 'package main\nfunc main() {}\n' })
    execFileSync('go', ['build', '-tags=a,b', '-o', 'kv', './cmd/kvd'], { cwd: project })
    execFileSync('go', ['build', '-o', 'of-file', 'cmd/kvd/main.go'], { cwd: project })
    expect(goRunAdvice(['env', 'A=1', './kv', '-v'], project)).toContain('`start: go run -tags=a,b ./cmd/kvd …`')
    expect(goRunAdvice(['./of-file'], project)).toContain('`start: go run ./cmd/kvd …`')
    expect(goRunAdvice([join(project, 'kv')], join(project, 'cmd'))).toContain(' ./kvd …`')
    for (const other of ['go', 'sh', './go.mod', './gone']) expect(goRunAdvice([other], project)).toBeUndefined()
  })
})
