/** @module-tag slow */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { expect, onTestFinished, test } from 'vitest'
import { projectWith } from '../../../cluster/definitions/project/project.fixture.ts'
import { readRows } from '../../../results/catalog/run-list.ts'
import { killAll, launch, processesOf } from '../fixtures/launch.ts'

const store = join(import.meta.dirname, '../../../cluster/runtimes/third-party/fixtures/store.ts')

const operations = `operations:
  read: { request: 'GET /{key}' }
  write: { request: 'PUT /{key}', body: '{value}' }`

/** Runs the definition, whose command must exit and leave no process. Returns the outcome and cause of each stored run. */
async function runsOf(definition: string, ...flags: string[]): Promise<string[]> {
  const cwd = projectWith({ 'store.yaml': `${definition}\n${operations}` })
  onTestFinished(() => killAll(cwd))
  const args = 'run --system ./store.yaml --faults none --time 1 --root runs'.split(' ')
  const { exitCode, stdout, stderr } = await launch([...args, ...flags], { cwd })
  expect(exitCode, stdout + stderr).toBe(3)
  await expect.poll(() => processesOf(cwd)).toEqual([])
  return readRows(join(cwd, 'runs')).map(({ outcome, cause }) => `${outcome}: ${cause}`)
}

test('a file that cannot be removed when the nodes stop ends the run as harness', async () => {
  const script = 'rm ../host-names.cjs && mkdir ../host-names.cjs && exec env -u NODE_OPTIONS "$0" "$@"'
  const definition = `nodes: 1
hosts: false
ports: { http: clients }
start: sh -c '${script}' '${process.execPath}' '${store}' {listen.http}`
  expect(await runsOf(definition)).toEqual([expect.stringMatching(/^harness: .*EISDIR.*host-names\.cjs/)])
})

test('a log of a running cluster that cannot be stored ends the run as harness', async () => {
  const values = new Map()
  await using server = createServer(async (request, response) => {
    if (request.method === 'PUT') values.set(request.url, await text(request))
    response.writeHead(values.has(request.url) ? 200 : 404).end(values.get(request.url))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const definition = `nodes: { a: '127.0.0.1:${(server.address() as AddressInfo).port}' }
logs: sh -c 'cd runs/2*/logs && rm -f a.log && mkdir a.log'`
  expect(await runsOf(definition, '--yes')).toEqual([expect.stringMatching(/^harness: .*EISDIR.*a\.log/)])
})
