import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import { setImmediate } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { checkDefinition } from '../definitions/check-definition.ts'
import { defineSystem, SurelyFailed, type SystemDefinition } from '../definitions/definition.ts'
import { definedNodes } from '../definitions/nodes.ts'
import { listening } from '../definitions/yaml/client.fixture.ts'
import { templateDefinition } from '../definitions/yaml/template.ts'
import type { EventWithoutTime } from '../interfaces/events.ts'
import type { ChangeReply } from '../interfaces/members.ts'
import { definedChanges } from './defined-changes.ts'
import { Scheduler } from './sim/scheduler.ts'

const inYaml = (moveLeader: string) =>
  templateDefinition(`
ports: { http: both }
lists: { peers: '{id}={shown.http}' }
start: store
operations: { read: { request: 'GET /{key}' } }
moveLeader: ${moveLeader}
`)

const inTypeScript = (moveLeader: NonNullable<SystemDefinition['moveLeader']>) =>
  defineSystem<unknown>({
    ports: { http: 'both' },
    start: () => ['store'],
    connect: ({ id }) => `client of ${id}`,
    operations: { read: () => null },
    moveLeader,
  })

interface Cluster {
  readonly leaderAt: (timeMs: number) => string | undefined
  /** The port of a server that stands in for n1. Virtual time stands still while it responds. */
  readonly port?: number
}

/** Asks n1 to hand over to n2, with a timeout of one virtual second. */
async function transfer(definition: SystemDefinition, { leaderAt, port }: Cluster) {
  const ports = { n1: { http: port ?? 1001 }, n2: { http: 1002 }, n3: { http: 1003 } }
  const nodes = definedNodes({ definition, directory: '/data', ports, shared: {}, options: {} })
  const clock = new Scheduler()
  const events: EventWithoutTime[] = []
  const { leadership } = definedChanges({
    definition,
    clock,
    views: { inside: nodes, outside: nodes },
    roster: { generations: new Map() },
    signal: new AbortController().signal,
    leader: () => leaderAt(clock.monotonicUs() / 1000),
    emit: (event) => events.push(event),
  })
  const replied = new Promise<ChangeReply>((done) => leadership!.transfer({ node: 'n1', timeoutMs: 1000 }, 'n2', done))
  if (port === undefined) {
    do await setImmediate()
    while (clock.step())
  }
  return { reply: await replied, events }
}

test.each([
  ["{ request: POST /transfer, body: { to: '{other.id}' } }", 'POST /transfer {"to":"n2"}'],
  ['{ request: POST /step-down }', 'POST /step-down'],
  ["{ request: 'PUT /{id}/successor/{other.index}' }", 'PUT /n1/successor/1'],
  [
    "{ request: POST /transfer, body: ['{other.shown.http}', '{other.peers}'] }",
    'POST /transfer ["127.0.0.1:1002","n2=127.0.0.1:1002"]',
  ],
])('moveLeader: %s sends %s to the leader', async (field, expected) => {
  const received: string[] = []
  const leader = createServer(async (request, response) => {
    received.push(`${request.method} ${request.url} ${await text(request)}`.trim())
    response.end('{}')
  })
  const { reply } = await transfer(inYaml(field), { leaderAt: () => 'n2', port: await listening(leader) })
  expect([reply, received]).toEqual([{ type: 'ok' }, [expected]])
})

test("moveLeader in TypeScript gets the leader's client and the successor", async () => {
  const calls: unknown[] = []
  await transfer(
    inTypeScript((client, other) => calls.push([client, other.id, other.shown.http])),
    { leaderAt: () => 'n2' },
  )
  expect(calls).toEqual([['client of n1', 'n2', '127.0.0.1:1002']])
})

const accept = () => undefined
const refuse = () => Promise.reject(new SurelyFailed('not the leader'))
const hang = () => new Promise(() => {})

test.each([
  ['is accepted, and the successor leads', accept, () => 'n2', 'ok', 'n2'],
  ['is accepted, and the store chooses another successor', accept, () => 'n3', 'ok', 'n3'],
  ['is accepted before the election', accept, (ms: number) => (ms < 900 ? undefined : 'n2'), 'ok', 'n2'],
  ['is accepted, but the leader stays', accept, () => 'n1', 'info', undefined],
  ['is accepted, but no node leads in time', accept, (ms: number) => (ms < 1500 ? undefined : 'n2'), 'info', undefined],
  ['times out, but the successor leads', hang, () => 'n2', 'ok', 'n2'],
  ['is refused, although another node leads', refuse, () => 'n2', 'fail', undefined],
])('only a new leader proves a transfer: one that %s', async (_what, moveLeader, leaderAt, type, to) => {
  const { events, reply } = await transfer(inTypeScript(moveLeader), { leaderAt })
  expect([reply.type, events]).toEqual([type, to ? [{ type: 'leadership-transferred', node: 'n1', to }] : []])
})

test('a placeholder that the successor lacks is a mistake in the definition', async () => {
  const port = await listening(createServer((_request, response) => response.end('{}')))
  const { events } = await transfer(inYaml("{ request: 'POST /to/{other.name}' }"), { leaderAt: () => 'n2', port })
  expect(events[0]).toEqual({ type: 'harness', what: expect.stringContaining('{other.name}'), isInDefinition: true })
})

test.each([
  ['POST /transfer', 'moveLeader is "POST /transfer"; expected an object'],
  ['{ request: POST /transfer, bdy: {} }', "moveLeader has no field 'bdy'; did you mean 'body'?"],
  ["{ body: { to: '{other.id}' } }", /moveLeader.*request/],
  ['{ request: POST /transfer, body: { to: {other.id} } }', "'{other.id}'"],
])('the mistake in moveLeader: %s is named', (field, expected) => {
  expect(() => inYaml(field)).toThrow(expected)
})

test('moveLeader in TypeScript must be a function', () => {
  const definition = { ...inTypeScript(accept), moveLeader: { request: 'POST /transfer' } }
  expect(() => checkDefinition(definition)).toThrow(/moveLeader is .*; expected a function/)
})
