import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { DefinitionError } from '../../base/definition-error.ts'
import { execaSync } from '../../base/lazy-packages.ts'
import type { Reply, Request } from '../../interfaces/operation.ts'
import { workload } from '../../interfaces/workload.fixture.ts'
import { realClock } from '../../machine/processes/clock.ts'
import { thirdPartySystem } from '../../runtimes/third-party/system.ts'
import { loadDefinition } from '../../systems/load.ts'
import { isInstalled } from '../check-definition.ts'
import type { SystemDefinition } from '../definition.ts'
import { program } from './client-program.ts'

const directory = mkdtempSync(join(tmpdir(), 'faultline-client-'))
afterAll(() => rmSync(directory, { recursive: true, force: true }))

for (const { client, needs, build = [] } of [
  { client: 'python3 client.py', needs: ['python3'] },
  { client: './client', needs: ['python3', 'go'], build: ['build', 'client.go'] },
]) {
  const isPossible = needs.every(isInstalled)
  const title = `the documented client \`${client}\` reads and writes (needs ${needs.join(' and ')})`
  test.skipIf(!isPossible)(title, { tags: ['slow'] }, () => readsAndWrites(client, build))
}

async function readsAndWrites(client: string, build: readonly string[]): Promise<void> {
  const examples = join(import.meta.dirname, '../../../docs/example')
  for (const file of ['client.go', 'client.py', 'store.py']) copyFileSync(join(examples, file), join(directory, file))
  if (build.length > 0) execaSync('go', build, { cwd: directory, env: { CGO_ENABLED: '0' } })
  const store = readFileSync(join(examples, 'store.yaml'), 'utf8')
  const path = join(directory, 'store.yaml')
  writeFileSync(path, store.replace(/^operations:.*/ms, `client: ${client}\noperations: [read, write]`))
  const definition = loadDefinition(path) as SystemDefinition
  const nodes = ['n1', 'n2', 'n3']
  const setup = { options: { reads: 'any' }, directory, logDirectory: directory, clock: realClock(), seed: 'a' }
  const system = await thirdPartySystem(definition).runtimes.real!.create({ workload, ...setup, nodes })
  try {
    // The start tries each operation, and whether the client repeats them.
    await new Promise<void>((resolve, reject) => system.start((error) => (error ? reject(error) : resolve())))
    const call = (node: string, request: Request): Promise<Reply> =>
      new Promise((resolve) => system.connect(node).call(request, 5000, resolve))
    expect(await call('n1', { f: 'write', key: 'a', value: 121_004 })).toEqual({ type: 'ok', output: {} })
    expect(await call('n1', { f: 'read', key: 'a' })).toEqual({ type: 'ok', output: { value: 121_004 } })
    expect(await call('n2', { f: 'write', key: 'a', value: 1 })).toEqual({
      type: 'fail',
      error: 'not the primary',
      contact: 'responded',
    })
  } finally {
    await new Promise<void>((resolve) => system.stop(resolve))
  }
}

test('a client that does not exist is a mistake in the definition', async () => {
  await expect(program(['./no-such-client']).call({ f: 'read', key: 'a' })).rejects.toThrow(DefinitionError)
})

test('a line after an answer is a mistake in the definition, although the answer was right', async () => {
  const client = program(['sh', '-c', `while read -r line; do echo '{"type": "ok", "value": 5}'; echo done; done`])
  const reads = async () => {
    for (let count = 0; count < 20; count++) expect(await client.call({ f: 'read', key: 'a' })).toBe(5)
  }
  const error = await reads().catch((each: unknown) => each)
  expect(error).toBeInstanceOf(DefinitionError)
  expect(String(error)).toContain('the client printed done; expected one line for each operation')
  client.close()
})

test.each([
  ['echo no leader >&2; exit 3', 'the client exited (exit 3): no leader'],
  ['read -r line; echo hello; read -r line', 'the client printed hello; expected one line for each operation'],
  [`read -r line; echo '{"type":"info"}'; read -r line`, 'the client responded with info'],
])('after `%s` an operation may have taken effect', async (script, message) => {
  const client = program(['sh', '-c', script])
  const write = client.call({ f: 'write', key: 'a', value: 1 })
  await expect(write).rejects.toThrow(message)
  await expect(write).rejects.not.toHaveProperty('isSurelyFailed')
  client.close()
})
