/** @module-tag slow */
import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { DefinitionError } from '../../../../base/definition-error.ts'
import { goMod, goProjectWith } from '../../../../definitions/project/go/go.fixture.ts'
import type { GoBuild } from '../../../../definitions/project/go/go-run.ts'
import { Machines } from '../../guest/machines.ts'
import { whyGoIsUnsupported } from '../../self-test/self-test.ts'
import { buildIn, hasGo, startGo } from '../go.fixture.ts'
import { simulatedProgramOf } from './build.ts'
import { editedLibrary, UnknownSource } from './edits.ts'

const main = 'package main\nimport "example.com/disk"\nfunc main() { println(disk.Sync()) }\n'
/** On any other system, this library would silently not sync. */
const library = {
  'go.mod': goMod('example.com/disk'),
  'sync_linux.go': 'package disk\nimport "syscall"\nfunc Sync() string { return syscall.Fdatasync(-1).Error() }\n',
  'sync_other.go': '//go:build !linux\n\npackage disk\nfunc Sync() string { return "stub" }\n',
}
const below = (folder: string) =>
  Object.fromEntries(Object.entries(library).map(([name, text]) => [`${folder}/${name}`, text]))
const requires = `${goMod()}require example.com/disk v1.0.0\n`

async function outputOf(build: GoBuild): Promise<string> {
  const machines = new Machines()
  const started = startGo(machines, build)
  await machines.run(600)
  return started.output
}

function filesOf(directory: string): string[] {
  return globSync('**/{*.go,go.*}', { cwd: directory }).map((name) => name + readFileSync(join(directory, name)))
}

describe.skipIf(!hasGo)('a library is compiled from its files for Linux (needs go)', () => {
  const synced = 'bad file descriptor\n'

  test('in a workspace', async () => {
    const work = 'go 1.25\nuse ./kv\nuse ./disk\n'
    const directory = goProjectWith({ 'go.work': work, 'kv/go.mod': goMod(), 'kv/main.go': main, ...below('disk') })
    expect(await outputOf(buildIn(directory, { targets: ['./kv'] }))).toBe(synced)
  })

  test('in vendor', async () => {
    const listed = '# example.com/disk v1.0.0\n## explicit; go 1.25\nexample.com/disk\n'
    const files = { 'go.mod': requires, 'main.go': main, 'vendor/modules.txt': listed }
    const directory = goProjectWith({ ...files, ...below('vendor/example.com/disk') })
    expect(await outputOf(buildIn(directory))).toBe(synced)
    expect(simulatedProgramOf(buildIn(directory)).ownDirectories).toEqual([directory])
  })

  test.each(['a module', 'a workspace'])('in the module cache of %s, and no file changes', async (kind) => {
    const directory = goProjectWith({
      'kv/go.mod': requires,
      'kv/main.go': main,
      ...(kind === 'a workspace' && { 'go.work': 'go 1.25\nuse ./kv\n' }),
      'proxy/example.com/disk/@v/v1.0.0.mod': library['go.mod'],
      'proxy/example.com/disk/@v/v1.0.0.info': '{"Version":"v1.0.0"}',
      ...below('zip/example.com/disk@v1.0.0'),
      'zip/main.go': `package main\nimport ("archive/zip"; "io/fs"; "os")\nfunc main() {
        archive := zip.NewWriter(os.Stdout); defer archive.Close()
        names, _ := fs.Glob(os.DirFS("."), "example.com/*/*")
        for _, name := range names { file, _ := archive.Create(name); text, _ := os.ReadFile(name); file.Write(text) } }`,
    })
    const env = {
      GOPROXY: `file://${directory}/proxy`,
      GOSUMDB: 'off',
      GOMODCACHE: join(directory, 'cache'),
      GOFLAGS: '-modcacherw',
    }
    const go = (cwd: string, ...words: string[]) =>
      execFileSync('go', words, { cwd: join(directory, cwd), env: { ...process.env, ...env }, stdio: 'pipe' })
    writeFileSync(join(directory, 'proxy/example.com/disk/@v/v1.0.0.zip'), go('zip', 'run', 'main.go'))
    go('kv', 'mod', 'tidy')
    const before = filesOf(directory)
    expect(await outputOf(buildIn(join(directory, 'kv'), { env }))).toBe(synced)
    expect(filesOf(directory)).toEqual(before)
  })

  test('also if it has assembly for amd64', async () => {
    const assembly = {
      'disk/fast_amd64.go': 'package disk\nfunc fast()\n',
      'disk/fast_amd64.s': 'TEXT ·fast(SB),4,$0\n\tRET\n',
      'disk/fast_other.go': '//go:build !amd64\n\npackage disk\nfunc fast() {}\n',
      'disk/stub_wasm.go': 'package disk\nfunc Sync() string { return "stub" }\n',
    }
    const replaced = `${requires}replace example.com/disk => ./disk\n`
    const directory = goProjectWith({ 'go.mod': replaced, 'main.go': main, ...below('disk'), ...assembly })
    expect(await outputOf(buildIn(directory))).toBe(synced)
  })

  test('with the tags and flags of the command', async () => {
    const tagged = '//go:build linux && extra\n\npackage main\nvar version string\nfunc main() { println(version) }\n'
    const directory = goProjectWith({ 'go.mod': goMod(), 'main.go': tagged })
    expect(await outputOf(buildIn(directory, { flags: ['-tags=extra', '-ldflags=-X main.version=v7'] }))).toBe('v7\n')
  })
})

const debian = '/usr/share/gocode'

describe.each(['go.etcd.io/bbolt', 'github.com/boltdb/bolt'])('%s', (name) => {
  test.skipIf(!hasGo || !existsSync(join(debian, 'src', name)))(
    "works unchanged (needs Debian's package)",
    async () => {
      const program = `package main\nimport ("fmt"; "time"; bolt "${name}")\nfunc main() {
      for round := 0; round < 2; round++ {
        db, _ := bolt.Open("db", 0600, nil)
        _, err := bolt.Open("db", 0600, &bolt.Options{Timeout: time.Second})
        for i := 0; i < 100; i++ { db.Update(func(tx *bolt.Tx) error {
          bucket, _ := tx.CreateBucketIfNotExists([]byte("b"))
          return bucket.Put([]byte(fmt.Sprint(round, i)), make([]byte, 1000)) }) }
        db.View(func(tx *bolt.Tx) error { fmt.Println(err, tx.Bucket([]byte("b")).Stats().KeyN, db.Info().PageSize); return nil })
        db.Close() } }`
      const build = buildIn(goProjectWith({ 'main.go': program }), { env: { GO111MODULE: 'off', GOPATH: debian } })
      expect(await outputOf(build)).toBe('timeout 100 4096\ntimeout 200 4096\n')
    },
  )
})

describe.skipIf(!hasGo)('what cannot be built for the simulation (needs go)', () => {
  const empty = 'package main\nfunc main() {}\n'
  const refusalOf = (files: Record<string, string>, more: Partial<GoBuild> = {}) => {
    const build = buildIn(goProjectWith({ 'go.mod': goMod(), ...files }), more)
    return () => simulatedProgramOf(build)
  }

  test('cgo is refused with its package', () => {
    const files = { 'main.go': empty, 'c.go': 'package main\nimport "C"\n' }
    expect(refusalOf(files, { env: { CGO_ENABLED: '1' } })).toThrow('the package example.com/kv uses cgo in c.go')
  })

  test('the race detector needs real processes', () => {
    expect(refusalOf({ 'main.go': empty }, { flags: ['-race'] })).toThrow('it is built with -race')
  })

  test.skipIf(process.arch !== 'x64')('assembly without a portable form is refused with its line', () => {
    const assembly = 'TEXT ·fast(SB),4,$0\n\tRET\n'
    const files = { 'main.go': 'package main\nfunc fast()\nfunc main() { fast() }\n', 'fast_amd64.s': assembly }
    expect(refusalOf(files)).toThrow(/does not build for WebAssembly[\s\S]*main\.go:2/)
  })

  test('a mistake in the program is no refusal', () => {
    expect(refusalOf({ 'main.go': 'package main\nfunc main() { missing() }\n' })).toThrow(DefinitionError)
  })

  test('an unknown Go is named', () => {
    const go = join(goProjectWith({}), 'go')
    writeFileSync(go, `#!/bin/sh\necho '{"GOVERSION": "go1.99.0", "GOFLAGS": ""}'\n`, { mode: 0o755 })
    expect(refusalOf({ 'main.go': empty }, { go })).toThrow('its Go is go1.99.0')
  })

  test('an edit that does not fit the standard library names its file', () => {
    const source = join(execFileSync('go', ['env', 'GOROOT'], { encoding: 'utf8' }).trim(), 'src')
    const copy = goProjectWith({})
    for (const path of editedLibrary(source).keys()) {
      mkdirSync(join(path.replace(source, copy), '..'), { recursive: true })
      if (existsSync(path)) cpSync(path, path.replace(source, copy))
    }
    expect(() => editedLibrary(copy)).not.toThrow()
    writeFileSync(join(copy, 'runtime/select.go'), 'package runtime\n')
    expect(() => editedLibrary(copy)).toThrow(new UnknownSource('runtime/select.go'))
  })
})

test.skipIf(!hasGo)('the installed Go passes the self-test, also in an old module (needs go)', async () => {
  expect(await whyGoIsUnsupported(buildIn(goProjectWith({ 'go.mod': 'module old\ngo 1.16\n' })))).toBeUndefined()
})
