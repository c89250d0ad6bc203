import { symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { mayChange } from '../../../machine/confinement/write-rule.ts'
import { definedNodes } from '../../nodes.ts'
import { templateDefinition } from '../../yaml/template.ts'
import { startOf } from '../node-start.ts'
import { projectWith } from '../project.fixture.ts'
import { definedIn } from '../project-files.ts'
import { projectsOf, writeRuleOf } from './writable-paths.ts'
import { interruptionIn, writeErrorOf } from './write-errors.ts'

const files = ['kv/a.js', 'kv/data/log', 'kv/nodes/n1/a', 'beside/log', 'home/.cache/a', 'home/.kv/log']

/** `@@` stands for a folder in /tmp, which has the project `kv` and the user's home. */
function setUp(fields: string, env = '') {
  const top = projectWith({ ...Object.fromEntries(files.map((each) => [each, ''])), 'kv/.env': env }, '/tmp')
  symlinkSync('../beside', join(top, 'kv/link'))
  vi.stubEnv('HOME', join(top, 'home'))
  vi.stubEnv('XDG_CACHE_HOME', undefined)
  onTestFinished(() => void vi.unstubAllEnvs())
  const start = fields.includes('start:') ? '' : 'start: node a.js'
  const text = `${start}\n${fields}\nports: { http: clients }\noperations: { read: { request: GET /, value: v }, write: { request: PUT / } }`
  const definition = { ...templateDefinition(text.replaceAll('@@', top)), [definedIn]: join(top, 'kv') }
  const ports = { n1: { http: 1 }, n2: { http: 2 } }
  const directory = join(top, 'kv/nodes')
  const [node = expect.fail()] = definedNodes({ definition, directory, ports, shared: {}, options: {} })
  const started = startOf(definition, node)
  const rule = writeRuleOf({ definition }, node, started)
  const full = (path: string): string => (path.startsWith('/') ? path : join(top, path))
  return {
    rule,
    mayCreate: (path: string) => mayChange(rule, { path: full(path), isOfName: true }),
    errorAt: (path: string, folder = join(path, '..')) =>
      writeErrorOf(
        [{ type: 'refused', node: 'n1', path: full(path), folder: full(folder) }],
        { definition },
        projectsOf({ definition }, started),
      )?.message,
  }
}

test.for([
  ['', 'kv/nodes/n1/log', true],
  ['', 'kv/nodes/n1', true],
  ['', 'kv/nodes/n2/log', false],
  ['', '/tmp/kv.lock', true],
  ['', '/dev/shm/kv', true],
  ['', 'home/.cache/go-build', true],
  ['', 'kv/kv.db-wal', false],
  ['', 'beside/log', false],
  ['', 'home/.kv/log', false],
  ['', '/var/tmp/kv', false],
  ['allowOutside: [data]', 'kv/data/new', true],
  ['allowOutside: [data]', 'kv/data-2', false],
  ["allowOutside: ['']", 'kv/data/log', false],
  ['allowOutside: [logs/kv.log]', 'kv/logs/kv.log', true],
  ['allowOutside: [link]', 'beside/log', true],
  ["allowOutside: ['~/.kv']", 'home/.kv/log', true],
  ['allowOutside: [DATA_DIR]', 'kv/data/log', true],
  ['allowOutside: [DB]', 'kv/data/kv.db', true],
  ['start: node a.js --data data\nallowOutside: [--data]', 'kv/data/log', true],
  ['start: node a.js --seed @@/beside/log', 'beside/log', false],
] as const)('with %j, a node may create %s: %s', ([fields, path, isAllowed]) => {
  expect(setUp(fields, 'DATA_DIR=./data\nDB=file:./data/kv.db?mode=rwc').mayCreate(path)).toBe(isAllowed)
})

test('an address, a route and a variable without a value open nothing', () => {
  const fields = 'start: node a.js --prefix /api/v1\nallowOutside: [TRACING_URL, DB_HOST, UNSET, --peer]'
  const { rule } = setUp(fields, 'TRACING_URL=http://localhost:1/a\nDB_HOST=db')
  expect(rule.named).toEqual([expect.stringMatching(/n1$/)])
})

test.for([
  ['kv/data/log', "['OTHER', '.']"],
  ['home/.kv/log', "['OTHER', '~/.kv']"],
  ['home/.kv/n1/log', "['OTHER', '~/.kv']"],
])('a refused write of %s has the line that allows it', ([path = '', list]) => {
  const line = /allowOutside: .*/.exec(setUp('allowOutside: [OTHER]').errorAt(path) ?? '')?.[0] ?? ''
  expect(line).toBe(`allowOutside: ${list}`)
  expect(setUp(line).mayCreate(path)).toBe(true)
})

test.for([
  ['home/.kv/logs', '~/.kv/logs'],
  ['home/.kv/17719', '~/.kv'],
  ['home/.kv/data-n1', '~/.kv'],
])('the line for the new folder %s also suits other ports and nodes', ([path = '', entry]) => {
  expect(setUp('').errorAt(path, path)).toContain(`allowOutside: ['${entry}']`)
})

test.for([
  ["InterruptedError: [Errno 4] Interrupted system call: 'poll/a' -> 'data/select'", true],
  ['Os { code: 4, kind: Interrupted, message: "Interrupted system call" }', true],
  ['rename: EINTR', true],
  ['epoll_wait: Interrupted system call', false],
  ['select() failed with EINTR, retrying', false],
])('the log line %j may be the fault of the watcher: %s', ([line, isOfWatcher]) => {
  expect(interruptionIn([String(line)], 'n1', { definition: { start: () => [] } }) !== undefined).toBe(isOfWatcher)
})
