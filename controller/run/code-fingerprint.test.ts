import { execFileSync } from 'node:child_process'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { afterAll, expect, onTestFinished, test, vi } from 'vitest'
import { asOneCommand } from '../../cluster/base/scratch.ts'
import { findProgram } from '../../cluster/definitions/programs.ts'
import { RunOutput } from '../../cluster/runtimes/code/run-output.ts'
import { codeFingerprintOf, fingerprintOfRun, storeCodeOf } from './code-fingerprint.ts'

const root = fs.mkdtempSync(join(tmpdir(), 'faultline-code-'))
afterAll(() => fs.rmSync(root, { recursive: true }))

type Files = Readonly<Record<string, string>>

function write(dir: string, files: Files): void {
  for (const [name, text] of Object.entries(files)) {
    fs.mkdirSync(dirname(join(dir, name)), { recursive: true })
    fs.writeFileSync(join(dir, name), text, { mode: 0o755 })
  }
}

/** `HERE` in the command is the directory of the project. */
function project(start: string, files: Files = {}, build?: string): string {
  const dir = fs.mkdtempSync(join(root, 'store-'))
  const definition = `export default {
    ports: { http: 'clients' },
    build: ${JSON.stringify(build)},
    start: () => ${start}.map((word) => word.replaceAll('HERE', import.meta.dirname)),
    connect: () => ({}),
    operations: { read: () => 1, write: () => 1 },
  }`
  write(dir, { ...files, 'store.mjs': definition })
  return dir
}

function systemIn(dir: string) {
  return { name: join(dir, 'store.mjs'), nodes: 3, options: {} }
}

/** The fingerprint that a new command sees. */
function fingerprintIn(dir: string): Promise<string | undefined> {
  return asOneCommand(async () => codeFingerprintOf(systemIn(dir), 'real'))
}

/** A command with real runs, during each of which the nodes write these files. Returns the fingerprint at its end. */
async function runWriting(dir: string, ...runs: readonly Files[]): Promise<string | undefined> {
  await setTimeout(60) // The times of newer files are not trusted.
  return asOneCommand(async () => {
    codeFingerprintOf(systemIn(dir), 'real')
    for (const files of runs) {
      const output = new RunOutput([dir])
      await setTimeout(20)
      write(dir, files)
      output.note({ hasStarted: true, mayWrite: () => true })
    }
    return codeFingerprintOf(systemIn(dir), 'real')
  })
}

const binary = '\x7fELF'

/** The command, the files whose edit must show, and other files. */
test.for<[string, string[], Files, Files]>([
  [
    'Node.js',
    ['node', 'src/main.js', '--config=raft.toml', '--state', 'state.json'],
    {
      'src/main.js': '',
      'package.json': '{ "dependencies": { "raft": "1" }, "devDependencies": { "faultline": "1", "wal": "1" } }',
      'node_modules/raft/package.json': '{ "dependencies": { "timer": "1" } }',
      'node_modules/wal/index.js': '',
      'src/commands/put.js': '',
      'src/limits.json': '',
      'src/disk.js': '',
      'lazy.mjs': '',
      'raft.toml': '',
      'node_modules/raft/lib/vote.js': '',
      'node_modules/timer/index.js': '',
    },
    { 'node_modules/lint/index.js': '', 'node_modules/faultline/index.js': '' },
  ],
  [
    'a script with files that only it names',
    ['node', 'main.js'],
    {
      'main.js': "import './dist/log.js'",
      'config.json': '',
      'etc/share': '',
      '.settings/lease.txt': '',
      'dist/log.js': '',
    },
    {
      '.gitignore': '\ufeff*.txt\ndist',
      '.settings/.gitignore': '!lease.txt',
      '.git/info/exclude': 'scratch/',
      'notes.txt': '',
      'scratch/try.js': '',
      'README.md': '',
      'main.test.js': '',
    },
  ],
  [
    'Python',
    ['python3', 'bin/store.py'],
    {
      'bin/store.py': "import os, log as l\nsys.path.append(Path(__file__).parents[1] / 'lib')\nfrom raft import node",
      'bin/log.py': 'def compact():\n  import lazy',
      'bin/lazy.py': '',
      'lib/raft/node.py': 'from . import vote',
      'lib/raft/vote.py': '',
    },
    { 'lib/raft/__pycache__/node.pyc': '', 'lib/raft/test_vote.py': '' },
  ],
  ['a module of Python', ['env', 'PYTHONPATH=HERE/src', 'python3', '-m', 'kv.main'], { 'src/kv/main.py': '' }, {}],
  ['a binary', ['target/kv', '--id', '1'], { 'target/kv': binary, 'kv.json': '' }, { 'src/main.rs': '' }],
  [
    'a wrapped binary',
    ['sudo', '-u', 'kv', 'sh', '-c', 'cd HERE/bin; exec "$@"', 'sh', './kv'],
    { 'bin/kv': binary },
    {},
  ],
  ['a jar', ['java', '-jar', 'kv.jar'], { 'kv.jar': '' }, { 'Kv.java': '' }],
  ['classes', ['java', '-cp', 'HERE/out:HERE/lib/*', 'Kv'], { 'out/kv/Kv.class': '', 'lib/raft.jar': '' }, {}],
  [
    'go run',
    ['go', 'run', 'cmd/main.go'],
    { 'cmd/main.go': '', 'raft/vote.go': '', 'go.mod': '' },
    { 'a_test.go': '' },
  ],
  [
    'cargo run',
    ['sh', '-c', 'cd HERE/kv && exec cargo run >> HERE/out.log'],
    { 'kv/src/main.rs': '', 'kv/Cargo.toml': '', 'raft/src/lib.rs': '', 'Cargo.toml': '' },
    { 'target/generated.rs': '', 'target/CACHEDIR.TAG': '' },
  ],
  ['a wrapped go run', ['flock', 'lock', 'go', 'run', '.'], { 'main.go': '', 'go.mod': '' }, {}],
  ['Ruby', ['ruby', 'kv.rb'], { 'kv.rb': '', 'lib/raft.rb': '' }, {}],
  [
    'a script for a shell',
    ['./start.sh'],
    { 'start.sh': '#!/bin/sh\nmkdir -p data\nexec "$(dirname "$0")/bin/kv" "$@" # ssh', 'bin/kv': binary },
    {},
  ],
  [
    'a script with quoted commands',
    ['./start.sh'],
    {
      'start.sh': '#!/bin/sh\necho "local; ssh is off"\nARGS="-f kv.toml"\nsu kv -c "cd bin && ./kv $ARGS"',
      'bin/kv': binary,
      'kv.toml': '',
    },
    {},
  ],
])(
  'the fingerprint of %s changes with its code, and with nothing else',
  { tags: ['slow'] },
  async ([, start, code, others]) => {
    const dir = project(JSON.stringify(start), { ...code, ...others })
    const first = await fingerprintIn(dir)
    expect(first).toMatch(/^q[\da-f]{4}$/)
    fs.cpSync(dir, `${dir}-moved`, { recursive: true })
    expect(await fingerprintIn(`${dir}-moved`)).toBe(first)
    const run = { 'plan.json': '', 'environment.json': '', 'nodes/n1/config.js': '', 'nodes/n1/kv.py': '' }
    write(join(dir, 'other-root/1'), run)
    expect(await runWriting(dir, { ...code, 'state.json': '{}', 'out.log': 'started', 'data/n1.db': '1' })).toBe(first)
    for (const name of Object.keys(others)) fs.appendFileSync(join(dir, name), '\n')
    expect(await fingerprintIn(dir)).toBe(first)
    for (const [name, text] of Object.entries(code)) {
      write(dir, { [name]: `${text}\n` })
      expect(await fingerprintIn(dir), name).not.toBe(first)
      write(dir, { [name]: text })
      expect(await fingerprintIn(dir), name).toBe(first)
    }
  },
)

const script = "['node', 'main.js']"

test.each(['results/runs', 'runs', 'src', '.'])('results in %s and saved files are no edit', async (results) => {
  const dir = project(script, { 'main.js': '', 'src/log.js': '' })
  const first = await fingerprintIn(dir)
  write(join(dir, results), {
    'definitions.json': '{ "definitions": [{ "tested": {},\n "label": "kv" }] }',
    '../campaigns/1/junit.xml': '',
  })
  expect(await fingerprintIn(dir)).toBe(first)
  write(join(dir, results), {
    '20270102-102526-register-kv-1/plan.json': '',
    'tries.jsonl': '',
    '.findings.json.new': '',
  })
  const saved = '# A reproducer\nfaultline-reproducer: 1\n'
  write(dir, { 'faultline-known-issues.yaml': '', 'test/lost.yaml': saved, 'bisect.sh': saved })
  expect(await fingerprintIn(dir)).toBe(first)
  write(dir, { 'src/log.js': 'edited' })
  expect(await fingerprintIn(dir)).not.toBe(first)
})

test('a file that nodes keep changing is no edit, even if it existed before', { tags: ['slow'] }, async () => {
  const dir = project(script, { 'main.js': '', 'stats.json': '0', journal: '0' })
  const first = await fingerprintIn(dir)
  for (const text of ['1', '2'])
    expect(await runWriting(dir, { 'stats.json': text, journal: text, [text]: '' })).toBe(first)
  expect(await fingerprintIn(dir)).toBe(first)
})

test('a source that changes in two runs in a row is no edit', { tags: ['slow'] }, async () => {
  const dir = project(script, { 'main.js': "import './started.js'", 'started.js': '0' })
  const first = await fingerprintIn(dir)
  expect(await runWriting(dir, { 'started.js': '1' }, { 'started.js': '2' })).toBe(first)
  expect(await runWriting(dir, { 'started.js': '3' })).toBe(first)
  write(dir, { 'started.js': 'edited' })
  expect(await fingerprintIn(dir)).not.toBe(first)
})

test('a file that git ignores counts once a simulated node has opened it, which is no edit itself', async () => {
  const dir = project(script, { 'main.js': '', '.gitignore': '*.json', 'flags.json': '0' })
  const first = await fingerprintIn(dir)
  await asOneCommand(async () => storeCodeOf(systemIn(dir))?.noteOpened([join(dir, 'flags.json')]))
  expect(await fingerprintIn(dir)).toBe(first)
  write(dir, { 'flags.json': '1' })
  expect(await fingerprintIn(dir)).not.toBe(first)
})

test('a huge .gitignore is skipped', async () => {
  const dir = project(script, { 'main.js': '', '.gitignore': '' })
  fs.truncateSync(join(dir, '.gitignore'), 2 ** 32)
  expect(await fingerprintIn(dir)).toEqual(expect.any(String))
})

test('a store in an ignored folder of another repository has its files', async () => {
  const dir = project("['node', 'play/main.js']", { '.git/HEAD': '', '.gitignore': 'play', 'play/main.js': '' })
  const first = await fingerprintIn(dir)
  write(dir, { 'play/flags.json': '' })
  expect(await fingerprintIn(dir)).not.toBe(first)
})

test('an edit during a run does not remain hidden as output', { tags: ['slow'] }, async () => {
  const dir = project(script, { 'main.js': '', 'log.js': '', 'config.json': '', share: '' })
  const seen = [await fingerprintIn(dir), await runWriting(dir, { 'log.js': '1' })]
  await runWriting(dir, { 'config.json': '1' })
  seen.push(await fingerprintIn(dir))
  await runWriting(dir, { share: '1' })
  await runWriting(dir, { 'defaults.json': '1' })
  seen.push(await runWriting(dir, {}))
  write(dir, { 'defaults.json': '2' })
  seen.push(await fingerprintIn(dir))
  expect(new Set(seen).size).toBe(5)
})

test('programs that are written during a run do not remain hidden either', { tags: ['slow'] }, async () => {
  const dir = project(script, { 'main.js': '', 'flags.sh': '' })
  const seen = [await fingerprintIn(dir)]
  await runWriting(dir, { 'flags.sh': '1', 'log.wasm': '1' })
  seen.push(await runWriting(dir, {}))
  write(dir, { 'log.wasm': '2' })
  seen.push(await fingerprintIn(dir))
  expect(new Set(seen).size).toBe(3)
})

test('a new name is an edit, except that of the definition', async () => {
  const dir = project(script, { 'main.js': '', 'config.off': '' })
  const first = await fingerprintIn(dir)
  const name = join(dir, 'renamed.mjs')
  const afterRenaming = (from: string, to: string) => {
    fs.renameSync(join(dir, from), join(dir, to))
    return asOneCommand(async () => codeFingerprintOf({ ...systemIn(dir), name }, 'real'))
  }
  expect(await afterRenaming('store.mjs', 'renamed.mjs')).toBe(first)
  expect(await afterRenaming('config.off', 'config.json')).not.toBe(first)
})

test.each(['> out.txt', '| cat | tee out.json', '--json > out.json', '--json | tee out.json'])(
  'the output of `faultline %s` is no edit',
  { tags: ['slow'] },
  async (redirection) => {
    const cwd = project(script, { 'main.js': '' })
    const first = await fingerprintIn(cwd)
    execFileSync(
      'sh',
      ['-c', `"$@" --version ${redirection}`, 'sh', process.execPath, join(import.meta.dirname, '../launch.js')],
      { cwd },
    )
    expect(await fingerprintIn(cwd)).toBe(first)
  },
)

test('in a home directory, only the sources and settings beside the script count', async () => {
  const dir = project(script, { 'main.js': '' })
  vi.stubEnv('HOME', dir)
  onTestFinished(() => void vi.unstubAllEnvs())
  const seen = [await fingerprintIn(dir)]
  write(dir, { '.bash_history': '', 'letter.txt': '', 'other/main.js': '' })
  expect(await fingerprintIn(dir)).toBe(seen[0])
  for (const name of ['config.json', 'lib/log.js']) {
    write(dir, { [name]: '' })
    seen.push(await fingerprintIn(dir))
  }
  expect(new Set(seen).size).toBe(3)
})

test('an edit of the definition changes the fingerprint', async () => {
  const withLease = (ms: number) => fingerprintIn(project(`['./kv', '--lease', '${ms}']`, { kv: binary }))
  expect(await withLease(100)).toBe(await withLease(100))
  expect(await withLease(100)).not.toBe(await withLease(450))
})

test.skipIf(findProgram('npm') === undefined)(
  'the fingerprint of a script with a build has its new output (needs npm)',
  { tags: ['slow'] },
  async () => {
    const manifest = JSON.stringify({ scripts: { start: 'grep -v "^//" source.js > built.js && node built.js' } })
    const after = (built: string, source: string) =>
      fingerprintIn(project("['npm', 'start']", { 'package.json': manifest, 'built.js': built, 'source.js': source }))
    const first = await after('stale', 'vote()')
    expect(first).toBeDefined()
    expect(await after('older', 'vote()')).toBe(first)
    expect(await after('stale', 'vote(1)')).not.toBe(first)
  },
)

test.skipIf(findProgram('npm') === undefined)(
  'what a build writes is no edit (needs npm)',
  { tags: ['slow'] },
  async () => {
    const manifest = JSON.stringify({ scripts: { prestart: 'date +%N > version.js', start: 'node main.js' } })
    const dir = project("['npm', 'start']", {
      'package.json': manifest,
      'main.js': "import './version.js'",
      'version.js': '',
    })
    expect(await fingerprintIn(dir)).toBe(await fingerprintIn(dir))
  },
)

test('with `build`, the sources and the program count, but not its other output', { tags: ['slow'] }, async () => {
  const library = project('[]', { 'raft.c': '' })
  const build = `test -e ${library}/raft.c && date +%N >kv.o && cat header.bin >kv && chmod +x kv`
  const dir = project("['./kv']", { 'kv.c': '', '.gitignore': '*.bin', 'header.bin': binary }, build)
  const fingerprints = [await fingerprintIn(dir)]
  expect(await fingerprintIn(dir)).toBe(fingerprints[0])
  for (const path of [join(dir, 'kv.c'), join(library, 'raft.c'), join(dir, 'header.bin')]) {
    fs.appendFileSync(path, 'edit')
    fingerprints.push(await fingerprintIn(dir))
  }
  expect(new Set(fingerprints.filter(Boolean)).size).toBe(4)
})

test.each([
  [['docker', 'run', '-v', 'HERE/kv:/kv', 'image']],
  [['sh', '-c', 'exec ssh host ./kv']],
  [['sh', '-c', 'mkdir -p data; "$STORE" | tee log']],
  [['timeout', '60', 'absent-store']],
  [['node', '-e', 'serve()']],
])('the code of %j is unknown', async (start) => {
  expect(await fingerprintIn(project(JSON.stringify(start), { kv: binary }))).toBeUndefined()
})

test('built-in nodes have one fingerprint in both runtimes, and a cluster that already runs has none', () => {
  const of = (name: string, mode: 'real' | 'sim') => codeFingerprintOf({ name, nodes: 3, options: {} }, mode)
  expect(of('raft-kv', 'sim')).toMatch(/^q[\da-f]{4}$/)
  expect(of('raft-kv', 'real')).toBe(of('raft-kv', 'sim'))
  expect(of(join(import.meta.dirname, '../../docs/example/docker/cluster.yaml'), 'real')).toBeUndefined()
})

test('a run during which the code has changed belongs to neither version', () => {
  expect([fingerprintOfRun('a', 'a'), fingerprintOfRun(undefined, undefined)]).toEqual(['a', undefined])
  expect(['a', 'b']).not.toContain(fingerprintOfRun('a', 'b'))
})
