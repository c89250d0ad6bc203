/** Measures the processor time of decoding and recording a message, and the memory of a long recording. */

import type { WireListener } from '../../cluster/interfaces/wire.ts'
import { decodingTap } from '../../cluster/messages/decode/tap.ts'
import { RaftReader } from '../../cluster/messages/raft/reader.ts'
import { MessageRecorder } from '../../cluster/messages/record/recorder.ts'

const headers = 'host: 127.0.0.1:40001\r\nconnection: keep-alive\r\ncontent-type: application/json\r\nuser-agent: node'
const overHttp = (start: string, json: string) =>
  `${start}\r\n${headers}\r\ncontent-length: ${json.length}\r\n\r\n${json}`
const append = (value: string) =>
  JSON.stringify({
    type: 'append',
    term: 3,
    prevLogIndex: 11,
    prevLogTerm: 2,
    entries: [{ term: 3, value }],
    leaderCommit: 10,
  })
const reply = JSON.stringify({ type: 'append-reply', term: 3, success: true, matchIndex: 12 })
const response = overHttp('HTTP/1.1 200 OK', reply)

const cases = [
  { name: 'JSON lines', count: 250_000, request: `${append('x')}\n`, response: `${reply}\n` },
  { name: 'HTTP', count: 250_000, request: overHttp('POST /append HTTP/1.1', append('x')), response },
  {
    name: 'HTTP, entries of 1 MB',
    count: 500,
    request: overHttp('POST /append HTTP/1.1', append('x'.repeat(1e6))),
    response,
  },
]

/** Returns the processor time for each message, in µs. */
function exchange(listener: WireListener, { count, request, response }: (typeof cases)[number]): string {
  const connection = decodingTap(listener).open('n1', 'n2', 0)
  const writes = Object.entries({ n1: Buffer.from(request), n2: Buffer.from(response) })
  const before = process.cpuUsage()
  for (let at = 0; at < count; at++) {
    const timeUs = (at * 3_600e6) / count
    for (const [sender, bytes] of writes) {
      connection.sent(sender, bytes, timeUs)
      connection.delivered(sender, bytes.length, timeUs)
    }
  }
  const { user, system } = process.cpuUsage(before)
  return ((user + system) / count / 2).toFixed(1)
}

console.table(
  cases.map((each) => {
    const recorder = new MessageRecorder(new RaftReader())
    const decoded = exchange({ sent() {}, delivered() {}, gap() {} }, each)
    const recorded = exchange(recorder, each)
    globalThis.gc?.()
    const heapMb = Math.round(process.memoryUsage().heapUsed / 1e6)
    const before = process.cpuUsage()
    const stored = recorder.messages(0)
    const chooseMs = Math.round(process.cpuUsage(before).user / 1000)
    const storedMb = (JSON.stringify(stored).length / 1e6).toFixed(1)
    return { case: each.name, 'decoding, µs': decoded, 'with recording, µs': recorded, heapMb, chooseMs, storedMb }
  }),
)
