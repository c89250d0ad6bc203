/**
 * The name server of nodes in namespaces (RFC 1035, section 4). It knows only their names, and never asks another server.
 * It serves programs that skip the hosts file, and shows the tester which names they miss.
 */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'

const headerBytes = 12
const types = { a: 1, aaaa: 28 }
/** An authoritative response from a server that offers recursion. */
const responseFlags = 0x8480
const recursionDesired = 0x0100
const noSuchName = 3

/** `addresses` has the names in lower case. `onUnknown` is called once for each other name whose address is asked for. */
export async function serveNames(
  host: string,
  addresses: ReadonlyMap<string, string>,
  onUnknown: (name: string) => void,
): Promise<void> {
  const reported = new Set<string>()
  const socket = createSocket('udp4', (query, sender) => {
    const { response, unknown } = respond(query, addresses) ?? {}
    // The sender may be dead by now, so a failed response is ignored.
    if (response) socket.send(response, sender.port, sender.address, () => undefined)
    if (unknown === undefined || reported.has(unknown) || reported.size >= maxUnknownHosts) return
    reported.add(unknown)
    onUnknown(unknown)
  })
  await once(socket.bind(53, host), 'listening')
}

/** A program may make up names without end. */
export const maxUnknownHosts = 20

/** Returns `undefined` for a malformed query. */
export function respond(
  query: Buffer,
  addresses: ReadonlyMap<string, string>,
): { readonly response: Buffer; readonly unknown?: string } | undefined {
  const labels: string[] = []
  let at = headerBytes
  for (let length = query[at]; length; length = query[at]) {
    labels.push(query.toString('latin1', at + 1, at + 1 + length))
    at += 1 + length
  }
  // A zero ends the name. The type and the class follow it.
  const questionEnd = at + 5
  if (questionEnd > query.length) return undefined
  const name = labels.join('.').toLowerCase()
  const type = query.readUInt16BE(at + 1)
  const address = addresses.get(name)
  // The record points to the name in the question. It has the type A, the class IN, no time to live, and four bytes.
  const record = [0xc0, headerBytes, 0, types.a, 0, 1, 0, 0, 0, 0, 0, 4]
  const answer = address !== undefined && type === types.a ? [...record, ...address.split('.').map(Number)] : []
  const response = Buffer.concat([query.subarray(0, questionEnd), Buffer.from(answer)]).fill(0, 4, headerBytes)
  const code = address === undefined ? noSuchName : 0
  response.writeUInt16BE(responseFlags | (query.readUInt16BE(2) & recursionDesired) | code, 2)
  response.writeUInt16BE(1, 4)
  response.writeUInt16BE(answer.length > 0 ? 1 : 0, 6)
  const isMissed = address === undefined && Object.values(types).includes(type) && /^[\w.-]+$/.test(name)
  return { response, ...(isMissed && { unknown: name }) }
}
