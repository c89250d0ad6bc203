import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { findProgram } from '../../cluster/definitions/programs.ts'
import { codeFingerprintOf, fingerprintOfRun } from './code-fingerprint.ts'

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
function project(start: string, files: Files = {}): string {
  const dir = fs.mkdtempSync(join(root, 'store-'))
  const definition = `export default {
    ports: { http: 'clients' },
    start: () => ${start}.map((word) => word.replaceAll('HERE', import.meta.dirname)),
    connect: () => ({}),
    operations: { read: () => 1, write: () => 1 },
  }`
  write(dir, { ...files, 'store.mjs': definition })
  return dir
}

function fingerprintIn(dir: string): string | undefined {
  return codeFingerprintOf({ name: join(dir, 'store.mjs'), nodes: 3, options: {} }, 'real')
}

const binary = '\x7fELF'

/** The command, the files whose edit must show, and other files. */
test.for<[string, string[], Files, Files]>([
  [
    'Node.js',
    ['node', 'src/main.js', '--config=raft.toml', '--state', 'state.json'],
    {
      'src/main.js': "import './log.js'; import 'raft'; if (rare) await import('../lazy.mjs'); new Worker('./disk.js')",
      'src/log.ts': "require('./commands/' + 'put'); require('./limits.json')",
      'src/commands/put.js': '',
      'src/limits.json': '',
      'src/disk.js': '',
      'lazy.mjs': '',
      'raft.toml': '',
      'node_modules/raft/lib/vote.js': '',
      'node_modules/timer/index.js': '',
    },
    { 'node_modules/raft/package.json': '{ "dependencies": { "timer": "1" } }', 'node_modules/lint/index.js': '' },
  ],
  ['Node.js beside other scripts', ['node', 'main.js'], { 'main.js': "require('fs')" }, { 'plot.js': '' }],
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
    { 'bin/plot.py': '', 'lib/raft/__pycache__/node.pyc': '', 'lib/raft/test_vote.py': '' },
  ],
  ['a module of Python', ['env', 'PYTHONPATH=HERE/src', 'python3', '-m', 'kv.main'], { 'src/kv/main.py': '' }, {}],
  ['a binary', ['target/kv', '--id', '1'], { 'target/kv': binary }, { 'src/main.rs': '' }],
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
    { 'target/generated.rs': '' },
  ],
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
  ([, start, code, others]) => {
    const dir = project(JSON.stringify(start), { ...code, ...others })
    const first = fingerprintIn(dir)
    expect(first).toMatch(/^[\da-f]{4}$/)
    const run = { 'plan.json': '', 'environment.json': '', 'nodes/n1/config.js': '', 'nodes/n1/kv.py': '' }
    write(join(dir, 'other-root/1'), run)
    write(dir, { ...code, 'state.json': '{}', 'out.log': 'started', 'data/n1.db': '1' })
    for (const name of Object.keys(others)) fs.appendFileSync(join(dir, name), '\n')
    expect(fingerprintIn(dir)).toBe(first)
    fs.cpSync(dir, `${dir}-moved`, { recursive: true })
    expect(fingerprintIn(`${dir}-moved`)).toBe(first)
    for (const [name, text] of Object.entries(code)) {
      write(dir, { [name]: `${text}\n` })
      expect(fingerprintIn(dir), name).not.toBe(first)
      write(dir, { [name]: text })
      expect(fingerprintIn(dir), name).toBe(first)
    }
  },
)

test('an edit of the definition changes the fingerprint', () => {
  const withLease = (ms: number) => fingerprintIn(project(`['./kv', '--lease', '${ms}']`, { kv: binary }))
  expect(withLease(100)).toBe(withLease(100))
  expect(withLease(100)).not.toBe(withLease(450))
})

test.skipIf(findProgram('npm') === undefined)(
  'the fingerprint of a script with a build is that of its output (needs npm)',
  { tags: ['slow'] },
  () => {
    const manifest = JSON.stringify({ scripts: { start: 'grep -v "^//" source.js > built.js && node built.js' } })
    const after = (source: string) =>
      fingerprintIn(project("['npm', 'start']", { 'package.json': manifest, 'built.js': 'stale', 'source.js': source }))
    const [first, commented, edited] = ['vote()\n', '// Votes.\nvote()\n', 'vote(1)\n'].map(after)
    expect(first).toBeDefined()
    expect([commented === first, edited === first]).toEqual([true, false])
  },
)

test.each([
  [['docker', 'run', '-v', 'HERE/kv:/kv', 'image']],
  [['sh', '-c', 'exec ssh host ./kv']],
  [['sh', '-c', 'mkdir -p data; "$STORE" | tee log']],
  [['timeout', '60', 'absent-store']],
  [['node', '-e', 'serve()']],
])('the code of %j is unknown', (start) => {
  expect(fingerprintIn(project(JSON.stringify(start), { kv: binary }))).toBeUndefined()
})

test('built-in nodes have one fingerprint in both runtimes, and a cluster that already runs has none', () => {
  const of = (name: string, mode: 'real' | 'sim') => codeFingerprintOf({ name, nodes: 3, options: {} }, mode)
  expect(of('raft-kv', 'sim')).toMatch(/^[\da-f]{4}$/)
  expect(of('raft-kv', 'real')).toBe(of('raft-kv', 'sim'))
  expect(of(join(import.meta.dirname, '../../docs/example/docker/cluster.yaml'), 'real')).toBeUndefined()
})

test('a run during which the code has changed belongs to neither version', () => {
  expect([fingerprintOfRun('a', 'a'), fingerprintOfRun(undefined, undefined)]).toEqual(['a', undefined])
  expect(['a', 'b']).not.toContain(fingerprintOfRun('a', 'b'))
})
