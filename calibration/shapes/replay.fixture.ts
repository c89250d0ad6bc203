/** Sends recorded messages as bytes of another shape through the decoder, and audits them. */
import assert from 'node:assert/strict'
import { seededRandom } from '../../cluster/base/random.ts'
import type { AuditSettings } from '../../cluster/interfaces/audit-settings.ts'
import type { TappedConnection } from '../../cluster/interfaces/wire.ts'
import { MessageAudit, type MessageAuditResult } from '../../cluster/messages/audit/audit.ts'
import { decodingTap } from '../../cluster/messages/decode/tap.ts'
import { arrayForms, type Draft, habits, withArrays } from './habits.fixture.ts'
import type { Body, Recorded, Recording } from './recording.fixture.ts'

export interface Shape {
  readonly seed: number
  readonly habits: readonly string[]
  /** `calls`: a reply is the response to its request. `posts`: each message is a request, and gets a receipt. */
  readonly transport: 'lines' | 'calls' | 'posts'
  readonly batch?: keyof typeof batches | undefined
  /** The form of entries that are arrays. */
  readonly arrays?: string | undefined
  readonly ids?: 'of the node' | 'of the link' | 'echoed' | undefined
  /** Followers forward proposals with this term. */
  readonly proposals?: 'zero' | 'current' | undefined
  readonly group?: 'field' | 'nested' | 'key' | 'type' | 'port' | 'handshake' | 'path' | 'query' | 'header' | undefined
}

const batches = {
  list: (bodies: Body[]) => bodies,
  'list if several': (bodies: Body[]) => (bodies.length > 1 ? bodies : bodies[0]),
  'under a key': (messages: Body[]) => ({ count: messages.length, frame: { messages } }),
  'as entries': (entries: Body[]) => ({ entries }),
  'as an object': (bodies: Body[]) => ({ ...bodies }),
  'as strings': (bodies: Body[]) =>
    bodies.length > 1 ? { all: bodies.map((each) => JSON.stringify(each)) } : bodies[0],
  piggybacked: ([first, ...also]: Body[]) => ({ ...first, also }),
}

export function drawShape(seed: number): Shape {
  const random = seededRandom(seed)
  const sometimes = <Value>(...values: Value[]) => (random.chance(0.35) ? random.pick(values) : undefined)
  const transport = random.pick(['lines', 'lines', 'calls', 'calls', 'posts'] as const)
  const drawn = Object.keys(habits).filter((name) => random.chance(name.startsWith('other') ? 0.35 : 0.12))
  return {
    seed,
    // A misleading field that stands alone cannot be told from a bug.
    habits: drawn.filter((name) => name !== 'other names' || !drawn.includes('a second field for one role')),
    transport,
    batch: transport === 'calls' ? undefined : sometimes(...(Object.keys(batches) as (keyof typeof batches)[])),
    ids: sometimes('of the node', 'of the link', 'echoed'),
    proposals: sometimes('zero', 'current'),
    group: random.pick([
      'field',
      'nested',
      'key',
      'type',
      'port',
      ...(transport === 'lines' ? (['handshake'] as const) : (['path', 'query', 'header'] as const)),
    ]),
    arrays: drawn.includes('entries by term') ? undefined : sometimes(...arrayForms),
  }
}

/** Several recordings are several groups on the same nodes. */
export function audited(recordings: readonly Recording[], shape: Shape, settings?: AuditSettings): MessageAuditResult {
  const audit = new MessageAudit(settings)
  const tap = decodingTap(audit)
  const steps = recordings.flatMap(({ events }) =>
    events.map((event) => ({ timeUs: event.timeUs, run: () => audit.observe(event) })),
  )
  const messages = recordings.flatMap((each) => withProposals(each.messages, shape)).sort((a, b) => a.sentUs - b.sentUs)
  const drafts = draftsOf(messages, shape)
  const connections = new Map<Recorded | undefined, TappedConnection>()
  for (const frame of shape.batch ? framesOf(messages) : messages.map((each) => [each])) {
    const last = frame.at(-1)
    assert(last)
    const { from, to, sentUs, openedUs, group, request } = last
    const isResponse = shape.transport === 'calls' && request !== undefined
    const connection = isResponse
      ? connections.get(request)
      : tap.open(from, to, openedUs, shape.group === 'port' ? group : 0)
    assert(connection)
    connections.set(last, connection)
    const bytes = Buffer.from(
      textOf(
        frame.flatMap((each) => drafts.get(each) ?? []),
        shape,
        { group, isResponse },
      ),
    )
    steps.push({ timeUs: sentUs, run: () => connection.sent(from, bytes, sentUs) })
    const timeUs = firstDeliveryUs(frame)
    const deliver = (): void => {
      connection.delivered(from, bytes.length, timeUs)
      if (shape.transport !== 'posts') return
      connection.sent(to, receipt, timeUs)
      connection.delivered(to, receipt.length, timeUs)
    }
    if (Number.isFinite(timeUs)) steps.push({ timeUs, run: deliver })
  }
  for (const { run } of steps.sort((a, b) => a.timeUs - b.timeUs)) run()
  return audit.result()
}

const receipt = Buffer.from(http('HTTP/1.1 200 OK', '{"ok":true}'))

function http(head: string, json: string): string {
  return `${head}\r\nContent-Length: ${json.length}\r\n\r\n${json}`
}

function textOf(drafts: Draft[], shape: Shape, { group, isResponse }: { group: number; isResponse: boolean }): string {
  const only = (place: Shape['group'], text: string): string => (shape.group === place ? text : '')
  const bodies = drafts.map(({ type, body }) => (shape.transport === 'calls' ? body : { type, ...body }))
  const json = JSON.stringify(shape.batch ? batches[shape.batch](bodies) : bodies[0])
  if (shape.transport === 'lines') return `${only('handshake', `{"hello":${group}}\n`)}${json}\n`
  const path = `${only('path', `/rings/${group}`)}/${shape.transport === 'calls' ? drafts[0]?.type : 'raft'}${only('query', `?r=${group}`)}`
  return http(isResponse ? 'HTTP/1.1 200 OK' : `POST ${path} HTTP/1.1${only('header', `\r\nX-Ring: ${group}`)}`, json)
}

function withProposals(messages: readonly Recorded[], { proposals }: Shape): Recorded[] {
  return messages.flatMap((message, at) => {
    if (proposals === undefined || at % 20 !== 0 || !message.body.success) return message
    const term = proposals === 'zero' ? 0 : message.body.term
    const body = { term, entries: [{ term: 0, command: 'x' }], leaderCommit: 0 }
    return [message, { ...message, type: 'Propose', body, request: undefined }]
  })
}

function draftsOf(messages: readonly Recorded[], shape: Shape): Map<Recorded | undefined, Draft> {
  const rewrites = shape.habits.map((name) => (habits[name] ?? assert.fail(name))(seededRandom(shape.seed).fork(name)))
  const drafts = new Map<Recorded | undefined, Draft>()
  const counters = new Map<string, number>()
  for (const message of messages) {
    const { from, to, group, openedUs, request } = message
    const draft: Draft = { type: message.type, body: shape.arrays ? withArrays(message, shape.arrays) : message.body }
    for (const rewrite of rewrites) Object.assign(draft, rewrite(draft, message))
    let { type, body } = draft
    if (shape.group === 'field' && group > 0) body = { ...body, ring: group }
    if (shape.group === 'nested') body = { route: { table: `users-${group}` }, ...body }
    if (shape.group === 'key') body = { [`ring${group}`]: body }
    if (shape.group === 'type') type = `ring${group}.${type}`
    const counter = `${from} ${openedUs} ${shape.ids === 'of the link' ? to : ''}`
    counters.set(counter, (counters.get(counter) ?? 0) + 1)
    const id = (shape.ids === 'echoed' ? drafts.get(request)?.body.id : undefined) ?? counters.get(counter)
    drafts.set(message, { type, body: shape.ids ? { id, ...body } : body })
  }
  return drafts
}

/** A batch leaves with its last message and arrives with its first, so that no node acts before it has been told. */
function framesOf(messages: readonly Recorded[]): Recorded[][] {
  const frames: Recorded[][] = []
  const latest = new Map<string, Recorded[]>()
  for (const message of messages) {
    const { from, to, group, openedUs, sentUs, deliveredUs } = message
    const link = `${from} ${to} ${group} ${openedUs} ${deliveredUs === undefined}`
    const open = latest.get(link) ?? []
    const frame = sentUs < Math.min(firstDeliveryUs(open), (open[0]?.sentUs ?? 0) + 50_000) ? open : []
    if (frame.push(message) === 1) frames.push(frame)
    latest.set(link, frame)
  }
  return frames
}

function firstDeliveryUs(frame: readonly Recorded[]): number {
  return Math.min(...frame.map(({ deliveredUs = Number.POSITIVE_INFINITY }) => deliveredUs))
}
