import { expect, test } from 'vitest'
import { projectWith } from '../definitions/project/project.fixture.ts'
import { definedIn } from '../definitions/project/project-files.ts'
import { missingFileAdvice } from './failed-start.ts'
import { simulatedNodes } from './nodejs/views.ts'

function adviceFor(log: string, files: Record<string, string> = { 'config.json': '', 'data/.keep': '' }) {
  const directory = projectWith({ ...files, 'proto/kv.proto': '' })
  const definition = { ports: {}, start: () => ['store'], projectFiles: ['proto'], [definedIn]: directory }
  const [node] = simulatedNodes(definition, { nodes: ['n1'], options: {} })
  return missingFileAdvice(log.replace('~', directory), definition, node!)?.replaceAll(directory, '~')
}

const open = (path: string) => `Error: ENOENT: no such file or directory, open '${path}'`

test.each([
  [open('./config.json'), /does not find ~\/config.json .*`projectFiles: \[proto, config.json\]`/],
  [open('/faultline/n1/config.json'), /projectFiles/],
  ["FileNotFoundError: [Errno 2] No such file or directory: 'config.json'", /projectFiles/],
  ['open config.json: no such file or directory', /projectFiles/],
  ['java.io.FileNotFoundException: config.json (No such file or directory)', /projectFiles/],
  ['java.nio.file.NoSuchFileException: config.json', /projectFiles/],
  ['Error: Unable to access jarfile target/store.jar', /there is no target\/store.jar in ~/],
  ['Error: Could not find or load main class Store\nCaused by', /does not find Store.*`java -cp PATHS`.* from ~/],
  [open('data/wal'), /`files: \{ data\/.keep: '' \}`/],
  [open('~/certs/key.pem'), /there is no certs\/key.pem in ~/],
  ['node: .env: not found', /there is no .env in ~/],
  ["Error: Cannot find module '/faultline/n1/dist/main.js'", /there is no dist\/main.js in ~. If a build/],
  ["Cannot find package 'express' imported from", /express is not installed.*npm install/],
])('the log %j names a missing file', (log, advice) => {
  expect(adviceFor(log)).toMatch(advice)
})

test.each(['Error: listen EADDRINUSE', open('/etc/store.conf')])('the log %j gets no hint', (log) => {
  expect(adviceFor(log)).toBeUndefined()
})

test('a template of .env is named only while that file is missing', () => {
  expect(adviceFor('PORT is not set', { '.env.example': '' })).toMatch(/has .env.example, but no .env/)
  expect(adviceFor('PORT is not set', { '.env.example': '', '.env': '' })).toBeUndefined()
})
