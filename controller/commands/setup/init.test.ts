import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { afterAll, expect, test, vi } from 'vitest'
import { systemNamed } from '../../planning/inputs/parts.ts'
import { initCommand } from './init.ts'
import { grpcRequests } from './init-grpc.ts'

const directory = mkdtempSync(join(tmpdir(), 'faultline-init-'))
afterAll(() => rmSync(directory, { recursive: true, force: true }))

test.each(['my-store.yaml'])('%s can be loaded, and is never overwritten', async (name) => {
  const file = join(directory, name)
  const log = vi.spyOn(console, 'log').mockImplementation(() => undefined)
  await initCommand().parseAsync([file], { from: 'user' })
  expect(log.mock.lastCall?.[0]).toContain(`\n  npx faultline test ${file}`)
  expect(systemNamed(file).operations).toEqual(['read', 'write', 'cas', 'delete'])
  expect(systemNamed(file)).not.toHaveProperty('definition.ready')
  const before = readFileSync(file, 'utf8')
  await expect(initCommand().parseAsync([file], { from: 'user' })).rejects.toThrow('which already exists')
  expect(readFileSync(file, 'utf8')).toBe(before)
})

test.each(['kv.yaml', 'kv.ts'])('the comment in %s has the command for that file', async (name) => {
  const file = join(mkdtempSync(join(directory, 'named-')), name)
  vi.spyOn(console, 'log').mockImplementation(() => undefined)
  await initCommand().parseAsync([file], { from: 'user' })
  expect(readFileSync(file, 'utf8')).toContain(`Try it: npx faultline test ${file}\n`)
})

test('the requests of a .proto file are guessed, and can be loaded', () => {
  const requests = grpcRequests(
    join(import.meta.dirname, '../../../cluster/definitions/clients/grpc/fixtures/kv.proto'),
  )
  expect(requests).toContain("Kv/Get\n    body: { key: '{key}' }\n    value: value|unjson\n")
  expect(requests).toContain("Kv/Put\n    body: { key: '{key}', value: '{value}' }\n    ok: { success: true }\n")
  const file = join(directory, 'kv.yaml')
  writeFileSync(file, `ports: { api: both }\nstart: store\n${requests}`)
  expect(systemNamed(file).operations).toEqual(['read', 'write'])
})

test.each([
  ['enum Code { NOT_OK = 0; CODE_OK = 1; } Code code = 3;', 'code: CODE_OK', 'found: false, code: CODE_OK'],
  ['enum Err { OK = 0; ErrNoKey = 1; } Err err = 3;', 'err: OK', 'err: ErrNoKey'],
  ['string error = 3; string leader = 4;', "error: ['', OK]", "found: false, error: ['', OK]"],
  ['oneof result { int32 index = 3; string hint = 4; }', 'hint: null', 'found: false, hint: null'],
])('a refusal in `%s` is guessed to be no result', (fields, ok, absent) => {
  const proto = join(mkdtempSync(join(directory, 'proto-')), 'kv.proto')
  const service = 'service Kv { rpc Get (M) returns (M); }'
  writeFileSync(proto, `syntax = "proto3"; ${service} message M { int64 value = 1; bool found = 2; ${fields} }`)
  expect(grpcRequests(proto)).toContain(`ok: { ${ok} }\n    absent: { ${absent} }\n`)
})

async function schemaNamedIn(file: string): Promise<string> {
  vi.spyOn(console, 'log').mockImplementation(() => undefined)
  mkdirSync(dirname(file), { recursive: true })
  await initCommand().parseAsync([file], { from: 'user' })
  const [, path = ''] = /^# yaml-language-server: \$schema=(\S+)\n/.exec(readFileSync(file, 'utf8')) ?? []
  expect(JSON.parse(readFileSync(resolve(dirname(file), path), 'utf8'))).toHaveProperty('$defs.system')
  return path
}

test('a definition in YAML points editors to the JSON Schema of the clone, or of the installed package', async () => {
  expect(await schemaNamedIn(join(directory, 'alone/store.yml'))).not.toContain('node_modules/faultline')
  mkdirSync(join(directory, 'project/node_modules'), { recursive: true })
  symlinkSync(join(import.meta.dirname, '../../..'), join(directory, 'project/node_modules/faultline'))
  expect(await schemaNamedIn(join(directory, 'project/tests/store.yaml'))).toBe(
    '../node_modules/faultline/docs/definition.schema.json',
  )
})

function initHost(file: string) {
  vi.spyOn(console, 'log').mockImplementation(() => undefined)
  return initCommand().parseAsync(['--host', join(directory, file)], { from: 'user' })
}

test('definitions share a host, which starts with tsx if the project has it', async () => {
  await initHost('library/one.yaml')
  mkdirSync(join(directory, 'library/node_modules/.bin'), { recursive: true })
  writeFileSync(join(directory, 'library/node_modules/.bin/tsx'), '')
  await initHost('library/two.yml')
  expect(readFileSync(join(directory, 'library/one.yaml'), 'utf8')).toContain('\nstart: node one.mts ')
  expect(readFileSync(join(directory, 'library/two.yml'), 'utf8')).toContain('\nstart: npx tsx two.mts ')
  expect(systemNamed(join(directory, 'library/one.yaml')).operations).toContain('cas')
})

test.each(['raft.yaml', 'raft.mts', 'raft-host.mts'])('--host writes nothing if %s exists', async (name) => {
  const folder = join(directory, `has-${name}`)
  mkdirSync(folder)
  writeFileSync(join(folder, name), 'mine')
  await expect(initHost(`has-${name}/raft.yaml`)).rejects.toThrow(`${name}, which already exists`)
  expect(readdirSync(folder)).toEqual([name])
})

test.each(['raft.ts', 'my raft.yaml', 'raft-host.yaml'])('--host refuses the name %s', async (name) => {
  await expect(initHost(name)).rejects.toThrow('with --host')
})
