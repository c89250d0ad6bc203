import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import { expect, onTestFinished, test, vi } from 'vitest'
import { masked } from '../../base/secrets.ts'
import { clientOf, listening } from '../yaml/client.fixture.ts'
import { performSteps, performStepsAgain } from './steps.ts'

const vaultLike = `
lists: { peers: '{id}!' }
operations: { read: { request: 'GET /{key}' } }
steps:
  init: { once: true, request: POST /init }
  unseal: { request: POST /unseal, text: '{steps.init.keys.0} {others.peers} of {all.length}' }
  mount: { once: true, request: POST /mount }
headers: { X-Token: '{steps.init.token}' }
`

/** Three nodes. Each request appears in `seen` as its node, path, token and body. The status 0 drops the connection. */
async function cluster(fields: string, statusOf = (_node: string, _url?: string) => 200) {
  const seen: string[] = []
  const serverOf = (node: string) =>
    createServer(async (request, response) => {
      seen.push([node, request.url, request.headers['x-token'], await text(request)].filter(Boolean).join(' '))
      const body = { keys: ['key-4711'], token: 'token-0815', state: 'standby' }
      const status = statusOf(node, request.url)
      if (status === 0) request.socket.destroy()
      else response.writeHead(status).end(JSON.stringify(body))
    })
  const ports = await Promise.all(['n1', 'n2', 'n3'].map((node) => listening(serverOf(node))))
  const { definition, node } = clientOf(fields, ports)
  const stop = new AbortController()
  const options = { definition, signal: stop.signal, limitMs: 30_000, onError: () => stop.abort() }
  return { node, options, seen }
}

test('each step of a new cluster ends on all nodes before the next, and can use an earlier response', async () => {
  const { node, options, seen } = await cluster(vaultLike)
  await performSteps(options, node.all)
  expect([seen[0], ...seen.slice(1, 4).sort(), ...seen.slice(4)]).toEqual([
    'n1 /init',
    'n1 /unseal token-0815 key-4711 n2!,n3! of 3',
    'n2 /unseal token-0815 key-4711 n1!,n3! of 3',
    'n3 /unseal token-0815 key-4711 n1!,n2! of 3',
    'n1 /mount token-0815',
  ])
  expect(masked('key-4711 token-0815 standby')).toBe('{steps.init.keys.0} {steps.init.token} standby')
})

test('a later start repeats only the steps without once', async () => {
  const { node, options, seen } = await cluster(vaultLike)
  expect([await performStepsAgain(options, node), seen]).toEqual([true, []])
  await performSteps(options, node.all)
  seen.length = 0
  expect(await performStepsAgain(options, node.all[2]!)).toBe(true)
  expect(seen).toEqual(['n3 /unseal token-0815 key-4711 n1!,n2! of 3'])
})

test('a node whose step fails is not ready', { tags: ['slow'] }, async () => {
  let status = 200
  const { node, options } = await cluster(vaultLike, () => status)
  await performSteps(options, node.all)
  status = 503
  expect(await performStepsAgain(options, node)).toBe(false)
})

test('a step with once goes to the next node after a refusal', { tags: ['slow'] }, async () => {
  const { node, options, seen } = await cluster(vaultLike, (id, url) => (url === '/mount' && id === 'n1' ? 503 : 200))
  await performSteps(options, node.all)
  expect(seen.slice(4)).toEqual(['n1 /mount token-0815', 'n2 /mount token-0815'])
})

test('a step with once stays with a node that has dropped the connection, also after a later refusal', {
  tags: ['slow'],
}, async () => {
  const statuses = [0, 503]
  const { node, options, seen } = await cluster(vaultLike, () => statuses.shift() ?? 200)
  await performSteps(options, node.all)
  expect(seen.filter((each) => each.includes('/init'))).toEqual(['n1 /init', 'n1 /init', 'n1 /init'])
})

test('the error says why only one node was asked', async () => {
  const { node, options } = await cluster(vaultLike, () => 0)
  await expect(performSteps({ ...options, limitMs: 0 }, node.all)).rejects.toThrow(
    /\n {2}n1: .*\. It may have performed the step, so no other node was asked$/,
  )
})

test.each([
  [{}, 20],
  [{ recoveryMs: 60_000 }, 60],
])('with the defaults %j, an attempt has %i s, and the error states that time', async (defaults, seconds) => {
  const { node, options } = await cluster(vaultLike)
  const definition = { ...options.definition, defaults, steps: { init: { run: () => new Promise(() => {}) } } }
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const error = performSteps({ ...options, definition, limitMs: 15_000 }, node.all).catch(String)
  await vi.runAllTimersAsync()
  expect(await error).toContain(`steps.init did not succeed within ${seconds} s`)
})

test('a step that keeps failing is named with the last responses, also for a GET request with 404', async () => {
  const { node, options } = await cluster(
    vaultLike.replace('POST /unseal', 'GET /unseal').replace(/, text: '.*'/, ''),
    (id, url) => (url === '/unseal' && id === 'n2' ? 404 : 200),
  )
  await expect(performSteps({ ...options, limitMs: 0 }, node.all)).rejects.toThrow(
    /^steps.unseal did not succeed within 0 s:\n {2}n2: status 404: [^\n]*\nIt succeeded on another node[^\n]*$/,
  )
})

test('a wrong path into a response is a mistake of the definition', async () => {
  const { node, options } = await cluster(vaultLike.replace('keys.0', 'key'))
  await expect(performSteps(options, node.all)).rejects.toThrow('steps.unseal: {steps.init.key} is unknown')
})
