import { symlinkSync } from 'node:fs'
import { join, relative } from 'node:path'
import { afterEach, expect, test, vi } from 'vitest'
import { definedNodes } from '../../nodes.ts'
import { templateDefinition } from '../../yaml/template.ts'
import { isWithin } from '../list-files.ts'
import { projectWith } from '../project.fixture.ts'
import { definedIn } from '../project-files.ts'
import { pathsToCover, userFilesOf } from './named-folders.ts'

afterEach(() => void vi.unstubAllEnvs())

const names = [
  ...['app/src/own/x', 'app/data/journal', 'app/test/a.js', 'app/results/x', 'far/journal'],
  ...['app/tmp/x', 'app/logs/x', 'app/empty/README.md', 'app/empty/.gitkeep', 'data/journal'],
]
const anyName =
  `LOG_DIR CACHE_DIR TMP_DIR TMPDIR tempDir RUN_DIR PID_DIR SOCKET_PATH LOCK_DIR TOKEN_DIR SCRATCH UPLOAD_TMP
  TMP_UPLOAD_DIR DB_SOCKET_DIR STORE_CACHE_DIR CONFIG_DIR`.split(/\s+/)

type Given = { file?: string; exported?: string; start?: string; field?: string }

/** `@@` stands for the project. A `!` marks a folder that `start` does not override, and a `~` one for output. */
test.for<[Given, string]>([
  [{ file: 'DATA_DIR=./data' }, 'data!'],
  [{ file: 'ANY=data' }, 'data!'],
  [{ file: 'ANY=own' }, 'src/own!'],
  [{ file: 'ANY=link' }, '../far!'],
  [{ file: 'ANY=file:./data' }, 'data!'],
  [{ file: 'ANY=file:./data/journal?mode=rwc' }, 'data/journal!'],
  [{ file: 'XDG_DATA_HOME=data' }, 'data!'],
  [{ file: 'ANY=data/journal' }, 'data/journal!'],
  [{ exported: 'READ_BY_NODE=@@/data' }, 'data!'],
  [{ exported: 'KV_READ_BY_NODE=@@/../far' }, '../far!'],
  [{ exported: 'ETCD_DATA_DIR=@@/../far' }, '../far!'],
  [{ start: 'ANY=data' }, 'data!'],
  [{ exported: 'ANY=@@/../far' }, ''],
  ...anyName.flatMap((name): [Given, string][] => [
    [{ file: `${name}=data` }, 'data!'],
    [{ file: `${name}=empty` }, 'empty~'],
  ]),
  [{ file: 'DATA_DIR=empty' }, 'empty!'],
  [{ file: 'DATA_DIR=data', start: 'DATA_DIR={dir}' }, 'data'],
  [{ exported: 'DATA_DIR=data', start: 'DATA_DIR={dir}' }, ''],
  [{ file: 'DATA_DIR=data', field: 'allowOutside: [DATA_DIR]' }, ''],
  [{ file: 'DATA_DIR=data', field: 'allowOutside: [data]' }, ''],
  [{ start: 'DATA_DIR=@@/data' }, ''],
  [{ file: 'DATA_DIR=absent\nOURS=results' }, ''],
  [{ file: 'HERE=.' }, ''],
  [{ file: 'NODE_COMPILE_CACHE=data' }, ''],
  [{ exported: 'PWD=@@/data OLDPWD=@@/data INIT_CWD=@@/data NODE_PATH=src HOME=@@/data TOP=@@/..' }, ''],
  [{ exported: 'GOCACHE=@@/../far XDG_DATA_HOME=@@/../far SSL_CERT_DIR=@@/../far' }, ''],
  [{ exported: 'TOOL_DATA_DIR=@@/../far PATH=@@/../far/bin' }, ''],
])('%j names %j', ([given, expected]) => {
  const { files, shown } = filesWith(given)
  const marked = [
    ...files.folders.map(({ isOverridden, path }) => path + (isOverridden ? '' : '!')),
    ...files.outputs.map((path) => `${path}~`),
  ]
  expect(shown(marked)).toBe(expected)
})

test.for<[Given, string]>([
  [{}, '../far,.env,data,logs,results/x,src/a.js,src/own,test,tmp'],
  [
    { file: 'DATA_DIR=empty\nLOG_DIR=logs', field: 'allowOutside: [LOG_DIR, src, link]' },
    '.env,data,empty,results/x,test,tmp',
  ],
])('with %j, overlays cover %s', ([given, expected]) => {
  const { directory, files, shown } = filesWith(given)
  expect(shown(pathsToCover(files, directory)).split(',').sort().join()).toBe(expected)
})

function filesWith({ file = '', exported = '', start = '', field = '' }: Given) {
  const own = { 'app/.env': file, 'app/src/a.js': 'config.readByNode' }
  const top = projectWith({ ...Object.fromEntries(names.map((name) => [name, ''])), ...own })
  const project = join(top, 'app')
  symlinkSync('../far', join(project, 'link'))
  for (const [, name = '', value] of exported.replaceAll('@@', project).matchAll(/(\w+)=(\S+)/g))
    vi.stubEnv(name, value)
  const text = `start: env ${start.replace('@@', project)} node src/a.js\n${field}
ports: { http: clients }
operations: { read: { request: GET /, value: v }, write: { request: PUT / } }`
  const definition = { ...templateDefinition(text, project), [definedIn]: project }
  const directory = join(project, 'results/nodes')
  const nodes = definedNodes({ definition, directory, ports: { n1: { http: 1 } }, shared: {}, options: {} })
  const shown = (paths: readonly string[]): string =>
    paths.flatMap((path) => (isWithin(path, top) ? relative(project, path) : [])).join()
  return { directory, files: userFilesOf(definition, nodes), shown }
}
