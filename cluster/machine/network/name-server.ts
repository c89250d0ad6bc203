/**
 * The name server of nodes in namespaces (RFC 1035, section 4). It knows only their names, and never asks another server.
 * It serves programs that skip the hosts file, and shows the tester which names they miss.
 */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import type { Packet } from 'dns-packet'
import { dnsPacket } from '../../base/lazy-packages.ts'

/** The response code NXDOMAIN. */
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
  const { flags = 0, id, questions: [question] = [] } = decoded(query)
  if (question === undefined) return undefined
  const name = question.name.toLowerCase()
  const address = addresses.get(name)
  const code = address === undefined ? noSuchName : 0
  const dns = dnsPacket()
  const response = dns.encode({
    id,
    type: 'response',
    flags: dns.AUTHORITATIVE_ANSWER | dns.RECURSION_AVAILABLE | (flags & dns.RECURSION_DESIRED) | code,
    questions: [question],
    answers: address !== undefined && question.type === 'A' ? [{ type: 'A', name: question.name, data: address }] : [],
  })
  const isMissed = address === undefined && ['A', 'AAAA'].includes(question.type) && /^[\w.-]+$/.test(name)
  return { response, ...(isMissed && { unknown: name }) }
}

function decoded(query: Buffer): Packet {
  try {
    return dnsPacket().decode(query)
  } catch {
    return {}
  }
}
