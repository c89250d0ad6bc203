import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Output, Request } from '../../interfaces/operation.ts'
import type { System } from '../../interfaces/system.ts'
import type { SystemEvent } from '../../interfaces/system-event.ts'
import { workload } from '../../interfaces/workload.fixture.ts'
import { realClock } from '../../machine/processes/clock.ts'
import { decodingTap } from '../../messages/decode/tap.ts'
import { RaftReader } from '../../messages/raft/reader.ts'
import { MessageRecorder } from '../../messages/record/recorder.ts'
import { call, start } from '../local/fixtures/run.ts'
import { maelstromSystem } from './system.ts'

const directory = mkdtempSync(join(tmpdir(), 'faultline-maelstrom-'))
const program = relative(process.cwd(), join(import.meta.dirname, 'fixtures/lin-kv.js'))
const calm = { lossPercent: 0, duplicatePercent: 0, reorderPercent: 0, delayMs: [0, 0] } as const
const events: SystemEvent[] = []
const recorder = new MessageRecorder(new RaftReader())
let system: System

beforeAll(async () => {
  const kind = maelstromSystem({ protocol: 'maelstrom', start: () => ['node', program] })
  const setup = { nodes: ['n1', 'n2'], options: {}, directory, logDirectory: directory, clock: realClock(), seed: '1' }
  system = await kind.runtimes.real!.create({
    ...setup,
    workload,
    wire: { listener: recorder, tap: decodingTap(recorder) },
  })
  system.subscribe((event) => events.push(event))
  await start(system)
})
afterAll(async () => {
  await new Promise<void>((resolve) => system.stop(resolve))
  rmSync(directory, { recursive: true })
})

test.each<{ request: Request; output: Output }>([
  { request: { f: 'read', key: 'k1' }, output: { value: null } },
  { request: { f: 'cas', key: 'k1', value: [1, 2] }, output: { swapped: false } },
  { request: { f: 'write', key: 'k1', value: 1 }, output: {} },
  { request: { f: 'cas', key: 'k1', value: [1, 2] }, output: { swapped: true } },
  { request: { f: 'cas', key: 'k1', value: [1, 3] }, output: { swapped: false } },
  { request: { f: 'read', key: 'k1' }, output: { value: 2 } },
])('$request.f $request.value is answered with $output', async ({ request, output }) => {
  expect(await call(system.connect('n1'), request)).toEqual({ type: 'ok', output })
})

test('a cut link loses also the requests that a node forwards in the name of a client', async () => {
  const link = { from: 'n2', to: 'n1' }
  const write: Request = { f: 'write', key: 'k2', value: 5 }
  system.controls.links?.cut([link])
  expect(await call(system.connect('n2'), write, 100)).toEqual({
    type: 'info',
    error: 'time-out',
    contact: 'timed-out',
  })
  system.controls.links?.heal([link])
  expect(events.at(-1)).toMatchObject({ type: 'link-healed', link, held: 1 })
  expect(await call(system.connect('n1'), { f: 'read', key: 'k2' })).toEqual({ type: 'ok', output: { value: null } })
  expect(await call(system.connect('n2'), write)).toEqual({ type: 'ok', output: {} })
  const messages = recorder.messages(0).filter(({ type }) => type === 'write')
  expect(messages).toMatchObject([
    { from: 'n2', to: 'n1', lost: 'dropped' },
    { from: 'n2', to: 'n1', receivedUs: expect.any(Number) },
  ])
})

test.each([
  {
    weather: { ...calm, lossPercent: 100 },
    reply: { type: 'info', error: 'time-out', contact: 'timed-out' },
    counts: { dropped: 1 },
  },
  { weather: { ...calm, duplicatePercent: 100 }, reply: { type: 'ok', output: {} }, counts: { duplicated: 0 } },
])('a forwarded request on a link with $counts is answered with $reply.type', async ({ weather, reply, counts }) => {
  const link = { from: 'n2', to: 'n1' }
  system.controls.weather?.set([link], weather)
  expect(await call(system.connect('n2'), { f: 'write', key: 'k3', value: 1 }, 300)).toEqual(reply)
  system.controls.weather?.clear([link])
  expect(events.at(-1)).toMatchObject({ type: 'link-weather', link, ...counts })
})

test('a line that is not a message is logged, and those after it are read', () => {
  expect(readFileSync(system.logs().n1!, 'utf8')).toContain('this line is not a message: This line is not a message.')
})
