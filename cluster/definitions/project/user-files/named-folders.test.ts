import { symlinkSync } from 'node:fs'
import { join, relative } from 'node:path'
import { afterEach, expect, test, vi } from 'vitest'
import { definedNodes } from '../../nodes.ts'
import { templateDefinition } from '../../yaml/template.ts'
import { projectWith } from '../project.fixture.ts'
import { definedIn } from '../project-files.ts'
import { isWithin, userFilesOf } from './named-folders.ts'

afterEach(() => void vi.unstubAllEnvs())

const names = [
  ...['app/src/a.js', 'app/src/own/x', 'app/data/journal', 'app/test/a.js', 'app/results/x', 'far/journal'],
  ...['app/tmp/x', 'app/logs/x', 'app/empty/README.md', 'app/empty/.gitkeep', 'data/journal'],
]

/** `@@` stands for the project. A `!` marks a folder whose change stops a run without overlays, and a `~` one for output. */
test.for<[{ file?: string; exported?: string; start?: string; field?: string }, string]>([
  [{ file: 'DATA_DIR=./data' }, 'data!'],
  [{ file: 'ANY=data' }, 'data!'],
  [{ file: 'ANY=own' }, 'src/own!'],
  [{ file: 'ANY=link' }, '../far!'],
  [{ file: 'ANY=file:./data' }, 'data!'],
  [{ file: 'RAFT_LOG_DIR=data' }, 'data!'],
  [{ exported: 'ANY=@@/data' }, 'data!'],
  [{ exported: 'KV_DIR=@@/../far' }, '../far!'],
  [{ start: 'ANY=data' }, 'data!'],
  [{ exported: 'ANY=@@/../far' }, ''],
  [{ exported: 'ANY=@@/../data' }, '../data!'],
  ...`LOG_DIR CACHE_DIR TMP_DIR TMPDIR tempDir RUN_DIR PID_DIR SOCKET_PATH LOCK_DIR TOKEN_DIR SCRATCH UPLOAD_TMP
    TMP_UPLOAD_DIR DB_SOCKET_DIR STORE_CACHE_DIR`
    .split(/\s+/)
    .map((name): [{ file: string }, string] => [{ file: `${name}=data` }, 'data~']),
  [{ file: 'KV_DIR=tmp' }, 'tmp~'],
  [{ file: 'KV_DIR=empty' }, 'empty~'],
  [{ file: 'DATA_DIR=empty' }, 'empty!'],
  [{ file: 'DATA_DIR=tmp' }, 'tmp!'],
  [{ file: 'DATA_DIR=data\nLOG_DIR=data' }, 'data!,data~'],
  [{ file: 'DB_LOG_DIR=logs' }, 'logs~'],
  [{ file: 'DB_LOG_DIR=own' }, 'src/own!'],
  [{ file: 'WAL_LOG_DIR=logs' }, 'logs!'],
  [{ file: 'CONFIG_DIR=data' }, ''],
  [{ file: 'CACHE_DATA_DIR=data' }, 'data!'],
  [{ file: 'MEMCACHED_DIR=data' }, 'data!'],
  [{ file: 'MODE=test' }, ''],
  [{ file: 'DATA_DIR=data', start: 'DATA_DIR={dir}' }, 'data'],
  [{ exported: 'DATA_DIR=data', start: 'DATA_DIR={dir}' }, ''],
  [{ file: 'DATA_DIR=data', field: 'allowOutside: [DATA_DIR]' }, ''],
  [{ start: 'DATA_DIR=@@/data' }, ''],
  [{ file: 'DATA_DIR=absent\nOURS=results' }, ''],
  [{ file: 'HERE=.' }, ''],
  [{ exported: 'PWD=@@/data OLDPWD=@@/data INIT_CWD=@@/data NODE_PATH=src HOME=@@/data TOP=@@/..' }, ''],
  [{ exported: 'GOCACHE=@@/../far XDG_DATA_HOME=@@/../far SSL_CERT_DIR=@@/../far' }, ''],
  [{ exported: 'TOOL_DIR=@@/../far PATH=@@/../far/bin' }, ''],
])('%j protects %j', ([{ file = '', exported = '', start = '', field = '' }, expected]) => {
  const top = projectWith({ ...Object.fromEntries(names.map((name) => [name, ''])), 'app/.env': file })
  const project = join(top, 'app')
  symlinkSync('../far', join(project, 'link'))
  // Vitest exports these as `test`.
  for (const name of Object.keys(process.env)) if (process.env[name] === 'test') vi.stubEnv(name, undefined)
  for (const [, name = '', value] of exported.replaceAll('@@', project).matchAll(/(\w+)=(\S+)/g))
    vi.stubEnv(name, value)
  const text = `start: env ${start.replace('@@', project)} node src/a.js\n${field}
ports: { http: clients }
operations: { read: { request: GET /, value: v }, write: { request: PUT / } }`
  const definition = { ...templateDefinition(text, project), [definedIn]: project }
  const directory = join(project, 'results/nodes')
  const nodes = definedNodes({ definition, directory, ports: { n1: { http: 1 } }, shared: {}, options: {} })
  const { folders, outputs } = userFilesOf(definition, nodes)
  const marked = [
    ...folders.map(({ isOverridden, path }) => path + (isOverridden ? '' : '!')),
    ...new Set(outputs.map((path) => `${path}~`)),
  ]
  expect(marked.flatMap((path) => (isWithin(path, top) ? relative(project, path) : [])).join()).toBe(expected)
})
