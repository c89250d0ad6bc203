/** Bounds of a node's log: the entries that it may hold, and those that it must hold. */

import type { NodeId } from '../../interfaces/system.ts'
import { none } from '../../messages/raft/positions.ts'
import type { RaftMessage } from '../../messages/raft/reader.ts'
import type { Cluster } from './cluster.ts'
import { entryText, type Position } from './leader-log.ts'
import type { Assumption } from './rules/rules.ts'

/** An entry that a node must hold. */
export interface Held extends Position {
  /** Its acknowledgement, or the append in which it announced the commit as leader. */
  readonly promise: RaftMessage
  readonly assumes: readonly Assumption[]
}

export function heldText(held: Held): string {
  return held.promise.kind === 'append'
    ? `counted its own copy to commit ${entryText(held)}`
    : `acknowledged ${entryText(held)}`
}

/** A node holds only entries that it made as leader, or that reached it in an append or a snapshot. */
export function mayHold(cluster: Cluster, id: NodeId, { index, term }: Position): boolean {
  const ofTerm = cluster.terms.get(term)
  const maker = ofTerm?.leader
  // Without a known leader, the entry may be from the setup, or from a leader that died before it sent anything.
  if (maker === undefined || maker.isAmbiguous || !cluster.isEntry({ index, term })) return true
  const node = cluster.node(id)
  // `led` begins again after a wipe.
  if (maker.node === id && node.led >= term) return true
  return ofTerm?.parts.get(id)?.received.has(index) || node.anyEntries.has(index) || term <= node.anyEntriesUpToTerm
}

/** A moment in the life of a node: after `timeUs`, and in `term` or a later one. */
export interface After {
  readonly timeUs: number
  readonly term: number
}

/**
 * The most complete entry that the node acknowledged before that moment, and still holds. Only a conflict with a later
 * leader's log removes an entry, and never a committed one. So it stays if each later leader that reached the node has it.
 * A leader acknowledges an entry to itself when it counts its own copy.
 */
export function surelyHeld(cluster: Cluster, id: NodeId, after: After): Held | undefined {
  const terms = [...cluster.terms].filter(([, { parts }]) => (parts.get(id)?.covered ?? none) > none)
  let best: Held | undefined
  for (const [term, { parts, leader }] of terms) {
    const last = parts
      .get(id)
      ?.acknowledgements.findLast(({ reply }) => term < after.term || reply.wire.sentUs < after.timeUs)
    if (last === undefined || leader === undefined) continue
    const acknowledged = cluster.termAt(term, last.index)
    const isKept = terms.every(([later]) => later <= term || cluster.termAt(later, last.index) === acknowledged)
    const index = isKept ? last.index : Math.min(last.index, leader.commit?.index ?? none)
    const entryTerm = cluster.termAt(term, index)
    if (entryTerm === undefined) continue
    const held = { index, term: entryTerm, promise: last.reply, assumes: [] }
    if (best === undefined || isBehind(best, held)) best = held
  }
  const own = cluster.node(id).ownCommit
  if (own === undefined || (own.term >= after.term && own.promise.wire.sentUs >= after.timeUs)) return best
  return best === undefined || isBehind(best, own) ? { ...own, assumes: ['members', 'commits'] } : best
}

/** The order of logs by their last entries. Raft 5.4.1. */
export function isBehind(one: Position, other: Position): boolean {
  return one.term < other.term || (one.term === other.term && one.index < other.index)
}
