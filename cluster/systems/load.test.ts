import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { collectingWarnings } from '../base/warnings.ts'
import { checkDefinition } from '../definitions/check-definition.ts'
import { startOf } from '../definitions/project/node-start.ts'
import { thirdPartySystem } from '../runtimes/third-party/system.ts'
import { etcdSystem } from './etcd.ts'
import { systems } from './index.ts'
import { loadDefinition, readDefinition } from './load.ts'

test.each([
  ['python3 store.py --id {id}', ['python3', 'DIR/store.py', '--id', 'n1']],
  [`sh -c '(setsid python3 store.py {id} &); sleep 9'`, ['sh', '-c', '(setsid python3 DIR/store.py n1 &); sleep 9']],
])('the command %s finds a file next to the definition', (start, words) => {
  const directory = mkdtempSync(join(tmpdir(), 'faultline-load-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  writeFileSync(join(directory, 'store.py'), '')
  const operations = { read: { request: 'GET /{key}' }, write: { request: 'PUT /{key}', body: '{value}' } }
  const definition = { nodes: 1, ports: { http: 'both' }, start, operations }
  writeFileSync(join(directory, 'store.json'), JSON.stringify(definition))
  const loaded = loadDefinition(join(directory, 'store.json'))
  const ports = { host: '', address: '', port: {}, listen: {}, shownPort: {}, shown: {} }
  const node = { id: 'n1', index: 0, dir: directory, ...ports, all: [], others: [], options: {} }
  expect('ports' in loaded && startOf(loaded, node).commands['']?.words).toEqual(
    words.map((word) => word.replace('DIR', directory)),
  )
})

test.each([
  [{ proto: 'none.proto' }, /messages.proto: there is no file .*none.proto/],
  [{ proto: ['types.proto'] }, /messages.proto declares no service/],
  [{ streams: '/peer' }, /messages.streams needs messages.decode/],
  [{ decode: 'none.js' }, /messages.decode: there is no file .*none.js/],
  [{ decode: 'types.proto' }, /messages.decode names .*types.proto, which cannot be loaded/],
  [{ decode: 'store.json' }, /messages.decode: .*store.json exports no function/],
])('the formats %j are refused', (messages, error) => {
  const directory = mkdtempSync(join(tmpdir(), 'faultline-load-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  writeFileSync(join(directory, 'types.proto'), 'syntax = "proto3"; message Vote {}')
  const operations = { read: { request: 'GET /{key}' }, write: { request: 'PUT /{key}', body: '{value}' } }
  const definition = { ports: { http: 'both' }, start: 'store', operations, messages }
  writeFileSync(join(directory, 'store.json'), JSON.stringify(definition))
  expect(() => loadDefinition(join(directory, 'store.json'))).toThrow(error)
})

test.each([
  ['store.YAML', '\n'],
  ['store.yaml', '\r\n'],
  ['store.Yml', '\r'],
])('%s with the line ending %j loads', (name, ending) => {
  const directory = mkdtempSync(join(tmpdir(), 'faultline-load-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const lines = ['nodes: 2', 'ports: { http: both }', 'start: store', 'operations:']
  const operations = ["  read: { request: 'GET /{key}' }", "  write: { request: 'PUT /{key}', body: '{value}' }"]
  writeFileSync(join(directory, name), [...lines, ...operations, ''].join(ending))
  expect(loadDefinition(join(directory, name))).toMatchObject({ nodes: 2, operations: { write: expect.any(Function) } })
})

test('an unknown field is a warning when the definition is loaded, and stays with the system for the notes of its runs', () => {
  const warnings: string[] = []
  const loaded = collectingWarnings(warnings, () => readDefinition({ ...etcdSystem.definition, nemesis: {} }, '/'))
  expect(warnings).toEqual([expect.stringContaining("unknown field 'nemesis'")])
  expect('ports' in loaded && thirdPartySystem(loaded).definitionWarnings?.()).toEqual(warnings)
})

test('a definition in code cannot ask for repeated writes', () => {
  const definition = { ...etcdSystem.definition, promises: { exactlyOnce: true } }
  expect(() => readDefinition(definition, '/')).toThrow('promises.exactlyOnce needs a definition in YAML')
})

test('the built-in definitions fit the schema, so that users can extend them', () => {
  const defined = Object.entries(systems).flatMap(([name, kind]) => ('definition' in kind ? [{ name, kind }] : []))
  expect(defined.length).toBeGreaterThan(10)
  for (const { kind, name } of defined) {
    checkDefinition(kind.definition)
    expect(kind.definitionWarnings?.(), name).toEqual([])
  }
})
