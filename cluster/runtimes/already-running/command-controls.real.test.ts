/** Repairs that fail because of other faults. Each fault is a file, and no node exists. */
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { freePorts } from '../../machine/network/free-ports.ts'
import { realClock } from '../../machine/processes/clock.ts'
import { CommandControls } from './command-controls.ts'
import { type ClusterCommands, clusterNodes, clusterTemplate } from './definition.ts'

const link = { from: 'b', to: 'a' }

function cluster(commands: Partial<ClusterCommands>) {
  const root = mkdtempSync(join(tmpdir(), 'faultline-repairs-'))
  const directory = join(root, 'broken')
  mkdirSync(directory)
  vi.stubEnv('XDG_STATE_HOME', root)
  const [port = 0] = freePorts(1)
  const template = clusterTemplate(
    `nodes: { a: '127.0.0.1:${port}', b: '127.0.0.1:${port}' }
kill: touch dead-{id}
restart: rm -f dead-{id}
cut: touch cut
heal: rm -f cut
operations: { read: { request: 'GET /{key}' } }`,
    directory,
  )
  const definition = { ...template!, ...commands, directory }
  const broken = (): string[] => readdirSync(directory).sort()
  const events: string[] = []
  const stop = new AbortController()
  const faults = new CommandControls({
    definition,
    clock: realClock(),
    signal: stop.signal,
    log: () => undefined,
    node: (id) => clusterNodes(definition, {}).find((node) => node.id === id)!,
    hasOwnFaults: () => broken().includes('own'),
    emit: ({ type }) => void (type === 'node-ready' || events.push(type)),
  })
  onTestFinished(() => {
    stop.abort()
    vi.unstubAllEnvs()
    rmSync(root, { recursive: true })
  })
  /** As in a run, each step begins when the commands of the one before have finished. */
  async function perform(...steps: readonly (() => void)[]): Promise<void> {
    for (const step of steps) {
      step()
      await new Promise<void>((resolve) => faults.whenFinished(resolve))
    }
  }
  const { crash, links } = faults.controls
  return {
    broken,
    directory,
    events,
    faults,
    perform,
    port,
    stop,
    kill: () => crash?.kill('a'),
    restart: () => crash?.restart('a'),
    cut: () => links?.cut([link]),
    heal: () => links?.heal([link]),
  }
}

const needsLink = "sh -c 'test ! -e cut && rm -f dead-{id}'"
const needsNode = "sh -c 'test ! -e dead-{id} && rm -f cut'"

test.for([
  ['restart fails during a cut', { restart: needsLink }],
  ['heal fails on a dead node', { heal: needsNode }],
  ['heal does nothing on a dead node', { heal: "sh -c 'test -e dead-{id} || rm -f cut'" }],
] as const)('all faults are repaired in any order if %s', async ([, commands]) => {
  const { broken, cut, events, faults, heal, kill, perform, restart } = cluster(commands)
  for (const repairs of [[restart, heal], [heal, restart], [() => [restart(), heal()]]]) {
    events.length = 0
    await perform(cut, kill, ...repairs)
    expect([broken(), faults.hasOpenFaults()]).toEqual([[], false])
    expect(events.sort()).toEqual(['link-cut', 'link-healed', 'node-dead', 'node-started'])
  }
})

test('a link of a dead node is healed when it is due', async () => {
  const { broken, cut, heal, kill, perform } = cluster({})
  await perform(cut, kill, heal)
  expect(broken()).toEqual(['dead-a'])
})

test('the end of a run heals links while a restart waits for them', async () => {
  const blocks = "sh -c 'while test -e cut; do sleep 0.05; done; rm -f dead-{id}'"
  const { broken, cut, events, faults, kill, perform, restart, stop } = cluster({ restart: blocks })
  await perform(cut, kill)
  restart()
  stop.abort()
  await faults.endAll()
  // The restart can succeed only after the heal has taken effect, but either command may exit first.
  expect([broken(), events.splice(0, 2)]).toEqual([[], ['link-cut', 'node-dead']])
  expect(events.sort()).toEqual(['link-healed', 'node-started'])
})

test('a restart that fails during an own fault is tried again after it', async () => {
  const { broken, directory, events, faults, kill, perform, restart } = cluster({
    restart: "sh -c 'test ! -e own && rm -f dead-{id}'",
  })
  writeFileSync(join(directory, 'own'), '')
  await perform(kill, restart)
  rmSync(join(directory, 'own'))
  await perform(() => faults.retryPostponed())
  expect([broken(), events]).toEqual([[], ['node-dead', 'node-started']])
})

test('a postponed repair does not end a fault that has begun again', async () => {
  const { broken, cut, heal, kill, perform, restart } = cluster({ heal: needsNode })
  await perform(cut, kill, heal, cut, restart)
  expect(broken()).toEqual(['cut'])
})

test('a node that runs although its restart has failed is killed again', async () => {
  const { broken, cut, events, kill, perform, port, restart } = cluster({ restart: "sh -c 'rm dead-{id}; exit 1'" })
  await perform(cut, kill, restart)
  const node = createServer().listen(port, '127.0.0.1')
  onTestFinished(() => void node.close())
  await once(node, 'listening')
  await perform(kill)
  expect(broken()).toEqual(['cut', 'dead-a'])
  expect(events).toEqual(['link-cut', 'node-dead', 'node-started', 'node-dead'])
})

test('repairs that never succeed are reported once each, and stay open', { tags: ['slow'] }, async () => {
  const { cut, events, faults, heal, kill, perform, restart } = cluster({ restart: 'false', heal: 'false' })
  await perform(cut, kill, restart, heal)
  expect([events, faults.hasOpenFaults()]).toEqual([['link-cut', 'node-dead', 'harness', 'harness'], true])
})
