import type { HistoryEvent } from 'porcupine-ts/formats'
import { expect, test } from 'vitest'
import { seededRandom } from '../../cluster/base/random.ts'
import type { Generator, Json, Request } from '../definition/api.ts'
import { workloadOptions } from '../definition/options.ts'
import { kafka } from './kafka.ts'

const options = workloadOptions(kafka, { rate: 0 })
const call = { index: 0, timeUs: 0, process: 0, client: 0, node: 'n1' }
const succeeded = (request: Request, value: Json): HistoryEvent => ({
  ...call,
  ...request,
  type: 'ok',
  output: { value },
})

/** The requests of one client, which gets each result from `respond`. A second passes between two calls. */
function requestsOf(first: Generator, respond: (request: Request) => Json, calls: number): Request[] {
  const requests: Request[] = []
  let generator = first
  for (let count = 0; count < calls; count++) {
    const next = generator.next({ timeUs: count * 1e6, client: 0, count })
    if (next.type === 'done') break
    generator = next.next
    if (next.type === 'pending') continue
    const { request } = next.op
    requests.push(request)
    generator = generator.update({ ...call, ...request, type: 'invoke' }).update(succeeded(request, respond(request)))
  }
  return requests
}

test('a client starts at the committed offsets, commits what it received, and continues after that', () => {
  const each = (value: Json | undefined, of: (offset: number) => Json) =>
    Object.fromEntries(Object.entries(value ?? {}).map(([key, offset]) => [key, of(offset)]))
  const respond = ({ f, value }: Request): Json => {
    if (Array.isArray(value)) return Object.fromEntries(value.map((key) => [key, 40]))
    return f === 'poll' ? each(value, (from) => [[from + 2, 1]]) : 0
  }
  const requests = requestsOf(kafka.generator(options, seededRandom('1')), respond, 12).filter(({ f }) => f !== 'send')
  const keys = requests[0]?.value as string[]
  const all = (offset: number) => Object.fromEntries(keys.map((key) => [key, offset]))
  expect(keys.length).toBeGreaterThan(1)
  expect(requests.slice(0, 4)).toMatchObject([
    { f: 'list_committed_offsets' },
    { f: 'poll', value: all(40) },
    { f: 'commit_offsets', value: all(42) },
    { f: 'poll', value: all(43) },
  ])
})

test('the final polls wait for an entry that only a poll of several keys has shown, and not for a committed offset', () => {
  const history = [
    succeeded({ f: 'poll', key: 'k0', value: { k0: 0, k1: 0 } }, { k1: [[5, 7]] }),
    succeeded({ f: 'list_committed_offsets', key: 'k2', value: ['k2'] }, { k2: 9 }),
  ]
  const keys = requestsOf(kafka.final!(options, seededRandom('1'), history, 1), () => [], 20).map(({ key }) => key)
  const polls = (key: string) => keys.filter((polled) => polled === key).length
  expect([polls('k0'), polls('k1') > 5, polls('k2')]).toEqual([1, true, 1])
})
