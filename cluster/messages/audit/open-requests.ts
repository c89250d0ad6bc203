/**
 * Bounds the requests to which a reply may respond, if the transport does not pair them. These are the requests that its
 * process has received from that node. Once the process has sent as many replies as it got requests, they are all closed.
 *
 * That needs no order of the replies, but at most one for each request (`single-replies`). A store that sends more shows
 * it by a reply without an open request. An ignored request only keeps all later ones open.
 */
import { none } from '../raft/positions.ts'
import type { RaftMessage } from '../raft/reader.ts'
import type { Cluster } from './cluster.ts'
import type { Assumption } from './rules/rules.ts'

/** The requests to which one reply may respond. */
export interface Asked {
  /** The one that arrived first. */
  readonly first: RaftMessage
  readonly highestTerm: number
  /** If all are appends at one position: the first, and the first with entries. Otherwise empty. */
  readonly appends: readonly RaftMessage[]
  readonly assumes: readonly Assumption[]
}

interface Link {
  readonly startUs: number
  /** All requests that the process has received, and those since it last had no open one. */
  all?: Asked
  recent?: Asked | undefined
  open: number
}

export class OpenRequests {
  readonly #cluster: Cluster
  /** By sender and receiver of the requests. */
  readonly #links = new Map<string, Link>()

  constructor(cluster: Cluster) {
    this.#cluster = cluster
  }

  /** Must see each delivery, also that of a duplicate. */
  delivered(message: RaftMessage): void {
    const { isOpaque, kind, wire } = message
    if (kind === 'other' ? !isOpaque : kind.endsWith('-reply')) return
    const key = `${wire.from} ${wire.to}`
    const startUs = this.#cluster.node(wire.to).startsUs.at(-1) ?? none
    const known = this.#links.get(key)
    const link = known?.startUs === startUs ? known : { startUs, open: 0 }
    this.#links.set(key, link)
    link.all = withRequest(link.all ?? only(message, ['capture']), message)
    link.recent = withRequest(link.recent ?? only(message, ['capture', 'single-replies']), message)
    link.open++
  }

  /** Must see each reply once. Returns `undefined` if its requests are unknown. */
  replied(reply: RaftMessage): Asked | undefined {
    const { fields, request, wire } = reply
    const paired = request && only(request, [])
    const link = this.#links.get(`${wire.to} ${wire.from}`)
    const mayBeReceipt = wire.request !== undefined && fields.term === undefined
    if (mayBeReceipt || link?.startUs !== this.#cluster.node(wire.from).startOf(reply)) return paired
    const { habits } = this.#cluster
    const { all, recent } = link
    habits.repliesTwice ||= link.open === 0
    link.open = Math.max(link.open - 1, 0)
    if (link.open === 0) link.recent = undefined
    // After a restart, both are the same, and `all` assumes less.
    return paired ?? (habits.repliesTwice || all?.first === recent?.first ? all : recent)
  }
}

function only(request: RaftMessage, assumes: readonly Assumption[]): Asked {
  const { fields, kind } = request
  return { first: request, highestTerm: fields.term ?? Infinity, appends: kind === 'append' ? [request] : [], assumes }
}

function withRequest(asked: Asked, request: RaftMessage): Asked {
  const { appends, assumes, first, highestTerm } = asked
  if (request === first) return asked
  const { entryTerms, fields, kind } = request
  const isAlike = kind === 'append' && position.every((role) => fields[role] === first.fields[role])
  const addsEntries = appends.length === 1 && entryTerms.length > 0
  return {
    first,
    highestTerm: Math.max(highestTerm, fields.term ?? Infinity),
    appends: !isAlike ? [] : addsEntries ? [first, request] : appends,
    assumes,
  }
}

const position = ['term', 'prevIndex', 'prevTerm'] as const
