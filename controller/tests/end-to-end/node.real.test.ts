import { existsSync, mkdtempSync, readdirSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { freePorts } from '../../../cluster/machine/network/free-ports.ts'
import { eventually, killAll, launch, processesOf } from '../fixtures/launch.ts'

/** Tests of `faultline node`, which starts a single node by hand. */
let cwd = ''
beforeEach(() => {
  cwd = realpathSync(mkdtempSync(join(tmpdir(), 'faultline-node-')))
})
afterEach(() => {
  killAll(cwd)
  rmSync(cwd, { recursive: true })
})

const anyPort = ['--client', '127.0.0.1:0', '--peer', '127.0.0.1:0', '--data', 'data']

interface Node {
  readonly url: string
  readonly stop: (signal: 'SIGINT' | 'SIGTERM') => Promise<number | undefined>
}

async function started(args: readonly string[] = []): Promise<Node> {
  const child = launch(['node', ...anyPort, ...args], { cwd })
  let out = ''
  child.stdout.on('data', (text) => {
    out += text
  })
  const url = await eventually('the line with the address', () => /serves clients at (\S+)/.exec(out)?.[1])
  return {
    url,
    stop: async (signal) => {
      child.kill(signal)
      return (await child).exitCode
    },
  }
}

async function request(url: string, method = 'GET', body?: unknown): Promise<[number, unknown]> {
  const answer = await fetch(url, { method, ...(body === undefined ? {} : { body: JSON.stringify(body) }) })
  return [answer.status, await answer.json()]
}

/** Repeats the request until it succeeds, because a single node needs some time to elect itself. */
async function put(url: string, value: string): Promise<void> {
  let status = 0
  const endMs = performance.now() + 10_000
  while (status !== 200 && performance.now() < endMs) [status] = await request(url, 'PUT', { value })
  expect(status).toBe(200)
}

describe.each(['raft-kv', 'single-copy'])('%s', (program) => {
  const options = { tags: [program === 'raft-kv' ? 'slow' : 'long'] }

  test('serves as a single node, and still has all acknowledged writes after a restart', options, async () => {
    const first = await started(['--program', program])
    await put(`${first.url}/kv/greeting`, 'hello')
    expect(await request(`${first.url}/kv/greeting/append`, 'POST', { value: ' world' })).toEqual([200, { version: 2 }])
    expect(await request(`${first.url}/status`)).toMatchObject([
      200,
      {
        role: 'leader',
        counters:
          program === 'raft-kv'
            ? {
                elections: 1,
                appendsSent: 0,
                appendsRefused: 0,
                snapshotsSent: 0,
                snapshotsInstalled: 0,
                entriesTruncated: 0,
              }
            : {},
      },
    ])
    expect(await first.stop('SIGINT')).toBe(0)
    expect(processesOf(cwd)).toEqual([])

    const second = await started(['--program', program])
    await put(`${second.url}/kv/other`, 'now it leads')
    expect(await request(`${second.url}/kv/greeting`)).toEqual([200, { value: 'hello world', version: 2 }])
    expect(await second.stop('SIGTERM')).toBe(0)
  })

  test('refuses to start on a damaged file, reports the file and the place, and exits with 1', {
    tags: ['long'],
  }, async () => {
    const node = await started(['--program', program])
    await put(`${node.url}/kv/a`, 'first')
    await put(`${node.url}/kv/a`, 'second')
    await node.stop('SIGINT')
    const [log = ''] = readdirSync(join(cwd, 'data'))
    const bytes = readFileSync(join(cwd, 'data', log))
    bytes[9] = bytes[9]! ^ 0xff // In the payload of the first record, with more behind it.
    writeFileSync(join(cwd, 'data', log), bytes)
    const { exitCode, stderr } = await launch(['node', ...anyPort, '--program', program], { cwd })
    expect(exitCode).toBe(1)
    expect(stderr.trim()).toBe(
      `n1 cannot run: ${log}: the record at byte 0 does not match its checksum: the file is damaged`,
    )
  })
})

test('a directory in use by a node is refused to others, and free again after the node was killed', {
  tags: ['long'],
}, async () => {
  const first = await started()
  const second = await launch(['node', ...anyPort, '--id', 'n2'], { cwd })
  expect([second.exitCode, second.stderr.trim()]).toEqual([
    1,
    'n2 cannot run: the data directory data is in use by another node',
  ])
  await put(`${first.url}/kv/a`, 'still served')
  killAll(cwd)
  await eventually('the end', () => processesOf(cwd).length === 0)
  const next = await started()
  expect(await next.stop('SIGTERM')).toBe(0)
})

test('by default each node has its own data directory', { tags: ['long'] }, async () => {
  for (const id of ['n1', 'n2']) {
    const child = launch(['node', ...anyPort.slice(0, 4), '--id', id], { cwd })
    await eventually('a directory', () => existsSync(join(cwd, 'faultline-node', id)))
    child.kill('SIGINT')
    await child
  }
  const { exitCode, stderr } = await launch(['node', '--id', '../n3'], { cwd })
  expect([exitCode, stderr]).toEqual([254, expect.stringContaining('../n3')])
})

test('a port that is in use is reported, and the exit code is 1', { tags: ['long'] }, async () => {
  const server = createServer().listen(0, '127.0.0.1')
  try {
    await eventually('a port', () => server.listening)
    const address = server.address()
    const port = typeof address === 'object' && address !== null ? address.port : 0
    const { exitCode, stderr } = await launch(['node', ...anyPort, '--client', `127.0.0.1:${port}`], { cwd })
    expect([exitCode, stderr]).toEqual([1, expect.stringMatching(new RegExp(`^n1 cannot run: .*EADDRINUSE.*${port}`))])
  } finally {
    server.close()
  }
})

test('nodes that join find each other through the configuration, and outlive the founder', {
  tags: ['long'],
}, async () => {
  const [p1, p2, p3, c2] = freePorts(4).map((port) => `127.0.0.1:${port}`)
  const argsOf = (id: string, peer = '') => ['--id', id, '--peer', peer, '--data', id, '--set', 'snapshotEvery=2']
  const [n1, n2, n3] = await Promise.all([
    started(argsOf('n1', p1)),
    started([...argsOf('n2', p2), '--client', `${c2}`, '--peers', `n1=${p1}`, '--join']),
    started([...argsOf('n3', p3), '--peers', `n1=${p1}`, '--join']),
  ])
  /** Asks every node until one gives a response that passes. Leaders may change at any time on a busy machine. */
  const ask = async (urls: readonly string[], [method, path, body]: [string, string, unknown?], passes: RegExp) => {
    for (;;) {
      for (const url of urls) {
        const response = JSON.stringify(await request(url + path, method, body))
        if (passes.test(response)) return
      }
      await sleep(25)
    }
  }
  const all = [n1.url, n2.url, n3.url]
  await put(`${n1.url}/kv/a`, 'kept')
  await ask(all, ['POST', '/members', { id: 'n2', peer: p2, client: c2 }], /^\[200|already_member/)
  await ask(all, ['POST', '/members', { id: 'n3', peer: p3 }], /^\[200|already_member/)
  await ask(all, ['GET', '/members'], /("isLearner":false.*){3}/)
  await ask(all, ['DELETE', '/members/n1'], /^\[200|already_removed/)
  await Promise.all([n1.stop('SIGINT'), n3.stop('SIGINT')])
  const again = await started(argsOf('n3', p3)) // Without `--join` and `--peers`, a founder would lead alone.
  await ask([n2.url, again.url], ['POST', '/leader', { to: 'n2' }], /^\[200,{"leader":"n2"}/)
  await ask([again.url], ['GET', '/kv/a'], new RegExp(`"leader":"n2","address":"http://${c2}"`))
  await ask([n2.url, again.url], ['GET', '/kv/a'], /"value":"kept"/)
  const founder = await launch(['node', ...anyPort, ...argsOf('n1', p1), '--peers', `n2=${p2}`, '--join'], { cwd })
  expect([founder.exitCode, founder.stderr]).toEqual([1, expect.stringContaining('bootstrapped a cluster')])
})
