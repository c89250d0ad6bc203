/**
 * The sources of `go run` as a store's code: their fingerprint, and the old program that their mirror builds.
 *
 * @module-tag slow
 */
import { execFileSync } from 'node:child_process'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { git } from '../../../../cluster/base/git.ts'
import { asOneCommand } from '../../../../cluster/base/scratch.ts'
import { goMod, goProjectWith, hasGo } from '../../../../cluster/definitions/project/go/go.fixture.ts'
import { codeFingerprintOf, storeCodeOf } from '../../code-fingerprint.ts'
import { type Archive, archiveOfLoaded, isMovable, mirrorOf, packed, unpacked } from './archive.ts'
import { archiveOfCommit } from './commit.ts'

const main = `package main
import ("embed"; "os"; "example.com/lib")
//go:embed pages/*
var pages embed.FS
func main() {
  text := rule + generated + lib.Name
  entries, _ := pages.ReadDir("pages")
  for _, entry := range entries {
    bytes, _ := pages.ReadFile("pages/" + entry.Name())
    text += string(bytes)
  }
  os.Stdout.WriteString(text)
}
`
const constant = (name: string, value: string, owner = 'main'): string =>
  `package ${owner}\nconst ${name} = "${value}"\n`

/** A module with a generated file and embedded ones. Its definition is in a subfolder, and its library beside it. */
function store() {
  const project = goProjectWith({
    '.gitignore': '*.pb.go\n',
    'kv/go.mod': `${goMod()}require example.com/lib v1.0.0\nreplace example.com/lib => ../lib\n`,
    'kv/main.go': main,
    'kv/rule.go': constant('rule', 'a'),
    'kv/kv.pb.go': constant('generated', 'b'),
    'kv/pages/index.html': 'd',
    'kv/tests/kv.yaml': `ports: { http: clients }\nstart: go run ..
operations: { read: { request: GET /, value: v }, write: { request: PUT / } }\n`,
    'lib/go.mod': goMod('example.com/lib'),
    'lib/lib.go': constant('Name', 'c', 'lib'),
  })
  const write = (name: string, content: string | Buffer): void => {
    mkdirSync(dirname(join(project, name)), { recursive: true })
    writeFileSync(join(project, name), content)
  }
  write('kv/pages/logo.png', Buffer.of(0xff, 0))
  const system = { name: join(project, 'kv/tests/kv.yaml'), nodes: 3, options: {} }
  const built = () => storeCodeOf(system)?.built ?? expect.unreachable()
  /** Moves a constant to a new file, and edits and adds others. */
  function fix(): void {
    rmSync(join(project, 'kv/rule.go'))
    write('kv/fix.go', constant('rule', 'A'))
    write('kv/pages/new.html', 'E')
    write('lib/lib.go', constant('Name', 'C', 'lib'))
  }
  function outputOf(archive: Archive): string {
    const cwd = mirrorOf(unpacked(packed(archive)), dirname(system.name), built())
    return execFileSync('go', ['run', '..'], { cwd, encoding: 'latin1' })
  }
  return { built, fix, outputOf, project, system, write }
}

describe.skipIf(!hasGo)('a store that starts with go run (needs go)', () => {
  const oldOutput = 'abcd\xff\0'

  test('has a new fingerprint after an edit of any input, and a third one while its old program runs', async () => {
    const { system, write } = store()
    const fingerprint = () => asOneCommand(async () => codeFingerprintOf(system, 'real'))
    const seen = [await fingerprint()]
    write('kv/rule_test.go', 'package main\n')
    expect(await fingerprint()).toBe(seen[0])
    const edits = {
      'kv/kv.pb.go': constant('generated', 'B'),
      'kv/pages/index.html': 'D',
      'kv/go.sum': '\n',
      'lib/go.mod': `${goMod('example.com/lib')}\n`,
    }
    for (const [name, text] of Object.entries(edits)) {
      write(name, text)
      seen.push(await fingerprint())
    }
    await asOneCommand(async () => {
      codeFingerprintOf(system, 'real')
      write('kv/rule.go', constant('rule', 'A'))
      seen.push(codeFingerprintOf(system, 'real'))
    })
    seen.push(await fingerprint())
    expect([...new Set(seen)]).toEqual(seen)
  })

  test('keeps the sources that its command has built', async () => {
    const { built, fix, outputOf, project, system, write } = store()
    const archive = await asOneCommand(async () => {
      built()
      fix()
      return archiveOfLoaded(system, [], built()) ?? expect.unreachable()
    })
    expect(await asOneCommand(async () => outputOf(archive))).toBe(oldOutput)
    expect(isMovable(archive, system)).toBe(true)
    write('kv/go.mod', `${goMod()}require example.com/lib v1.0.0\nreplace example.com/lib => ${project}/lib\n`)
    const absolute = await asOneCommand(async () => archiveOfLoaded(system, [], built()))
    expect(absolute && isMovable(absolute, system)).toBe(false)
  })

  test('gets its old sources from a commit', async ({ skip }) => {
    const { built, fix, outputOf, project, system } = store()
    skip(git(project, 'init') === undefined, 'needs git')
    git(project, 'add', '.')
    git(project, '-c', 'user.name=test', '-c', 'user.email=test@example.com', 'commit', '-m', 'store')
    const commit = git(project, 'rev-parse', 'HEAD')?.trim() ?? ''
    fix()
    git(project, 'add', 'kv/fix.go')
    const old = async () => outputOf(archiveOfCommit(dirname(system.name), { commit, dirty: false }, built()))
    expect(await asOneCommand(old)).toBe(oldOutput)
  })
})
