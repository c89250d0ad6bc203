/**
 * Finds the request of a refusal that names none. That is certain while a process has received only one position from the
 * leader, as after a restart.
 */
import type { RaftMessage } from '../raft/reader.ts'
import type { Cluster } from './cluster.ts'

interface Received {
  readonly startUs: number | undefined
  /** The first append, and the first with entries. Empty once another request has arrived. */
  appends: RaftMessage[]
}

export class SoleRequests {
  readonly #cluster: Cluster
  /** By sender and receiver. */
  readonly #links = new Map<string, Received>()

  constructor(cluster: Cluster) {
    this.#cluster = cluster
  }

  /** Must see each delivery, also that of a duplicate. */
  delivered(message: RaftMessage): void {
    const { entryTerms, fields, isOpaque, kind, wire } = message
    if (kind === 'other' ? !isOpaque : kind.endsWith('-reply')) return
    const link = `${wire.from} ${wire.to}`
    const startUs = this.#cluster.node(wire.to).startsUs.at(-1)
    const known = this.#links.get(link)
    const received = known && known.startUs === startUs ? known : { startUs, appends: [message] }
    this.#links.set(link, received)
    const [first] = received.appends
    if (first === undefined) return
    if (kind !== 'append' || position.some((role) => fields[role] !== first.fields[role])) received.appends = []
    else if (entryTerms.length > 0) received.appends[1] ??= message
  }

  /** Empty if the refusal may respond to different requests. */
  refusedBy(reply: RaftMessage): readonly RaftMessage[] {
    const { from, to } = reply.wire
    const received = this.#links.get(`${to} ${from}`)
    return received?.startUs === this.#cluster.node(from).startOf(reply) ? received.appends : []
  }
}

const position = ['term', 'prevIndex', 'prevTerm'] as const
