/**
 * Carries messages between members over the network, which knows only nodes. Founders have the names of their nodes,
 * so their messages travel unchanged.
 */
import type { Network, PeerMessage } from '../../interfaces/program/env.ts'
import type { NodeSetup } from '../../interfaces/program/program.ts'
import type { Member, MemberId, Message, NodeId } from '../raft/message.ts'
import type { Raft } from '../raft/raft.ts'

/** On the network, `from` and `to` name nodes. The member ids are added if one of them differs. */
type Envelope = Message & PeerMessage & { readonly sender?: MemberId; readonly recipient?: MemberId }

type Place = Pick<Member, 'node' | 'peer' | 'client'>

export class Peers {
  readonly #network: Network
  readonly #setup: NodeSetup
  readonly #raft: Raft
  /** Where messages came from. A node also replies to senders that are not in its configuration. Thesis 4.1. */
  readonly #senders = new Map<MemberId, Place>()

  constructor(network: Network, setup: NodeSetup, raft: Raft) {
    this.#network = network
    this.#setup = setup
    this.#raft = raft
  }

  nodeOf(id: MemberId): NodeId {
    return this.#placeOf(id).node
  }

  /** The URL at which a member serves clients, if it is known. */
  addressOf(id: MemberId): string | undefined {
    const { node, client } = this.#placeOf(id)
    return client === undefined ? this.#setup.addresses[node] : `http://${client}`
  }

  /** The member of the configuration that runs on this node. */
  memberOn(node: NodeId): MemberId | undefined {
    return this.#raft.configuration.members.find((member) => member.node === node)?.id
  }

  /** Whether another member listens at the address of this new one. The configuration lacks the addresses of founders. */
  isAddressInUse({ id, peer }: Pick<Member, 'id' | 'peer'>): boolean {
    const addressOf = (member: Member) => member.peer ?? this.#setup.peerAddresses?.[member.node]
    return (
      peer !== undefined &&
      this.#raft.configuration.members.some((other) => other.id !== id && addressOf(other) === peer)
    )
  }

  send(message: Message): void {
    const { from: sender, to: recipient } = message
    const { node: to, peer } = this.#placeOf(recipient)
    // No address is known, for example because the recipient's entry was truncated after the message was made.
    if (peer === undefined && !this.#setup.nodes.includes(to)) return
    const from = this.#setup.id
    const replyTo = this.#placeOf(sender).peer
    const isPlain = from === sender && to === recipient && replyTo === undefined
    const envelope: Envelope = isPlain
      ? message
      : { ...message, from, to, sender, recipient, ...(replyTo === undefined ? {} : { replyTo }) }
    this.#network.send(to, envelope, peer)
  }

  /** Returns the message with the ids of its members, and remembers where its sender runs. */
  open(envelope: Envelope): Message {
    const { sender, recipient, replyTo } = envelope
    if (sender === undefined || recipient === undefined) return envelope
    this.#senders.set(sender, { node: envelope.from, ...(replyTo === undefined ? {} : { peer: replyTo }) })
    return { ...envelope, from: sender, to: recipient }
  }

  #placeOf(id: MemberId): Place {
    return this.#raft.member(id) ?? this.#senders.get(id) ?? { node: id }
  }
}
