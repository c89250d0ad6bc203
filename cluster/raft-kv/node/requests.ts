/** The requests of clients: passes each to the Raft core as a proposal, a read or a change, and holds it until its response. */

import type { KvRequest } from '../../interfaces/operation.ts'
import type { NodeSetup } from '../../interfaces/program/program.ts'
import type { Answer, ApiAnswer, ApiRequest } from '../../interfaces/program/program-api.ts'
import type { Steps } from '../bugs/steps.ts'
import { type MemberRequest, routeMembers } from '../kv/member-routes.ts'
import { readAnswer, route } from '../kv/routes.ts'
import { routeSession } from '../kv/session-routes.ts'
import { encodeSessionCommand } from '../kv/sessions.ts'
import { encodeCommand, type KvStore } from '../kv/store.ts'
import type { LogPosition } from '../raft/message.ts'
import type { Raft } from '../raft/raft.ts'
import type { Ready, ReadyRead } from '../raft/ready.ts'
import { membersAnswer, refusalAnswer } from './member-answers.ts'
import type { RaftKvOptions } from './options.ts'
import type { Peers } from './peers.ts'
import { notDone, Pending } from './pending.ts'

const maxPendingReads = 10_000

/** The parts of a node that requests work with. */
export interface RequestParts {
  readonly raft: Raft
  readonly peers: Peers
  readonly setup: NodeSetup
  readonly options: RaftKvOptions
  readonly steps: Steps
  /** The state machine, and the index of the last entry in it. */
  readonly store: () => KvStore
  readonly applied: () => number
}

export class Requests {
  readonly pending = new Pending()
  readonly #parts: RequestParts
  #tick = 0
  #nextReadId = 1
  /** Confirmed reads whose index is not applied yet. */
  #waitingReads: ReadyRead[] = []

  constructor(parts: RequestParts) {
    this.#parts = parts
  }

  /** Answers the requests whose deadline has passed. */
  tick(): void {
    this.#parts.raft.forgetReads(this.pending.expire(++this.#tick))
  }

  /** Returns true if the request has reached the Raft core, which may now have work. */
  handle(request: ApiRequest, answer: Answer): boolean {
    const refuse = (refusal: ApiAnswer): false => {
      answer(refusal)
      return false
    }
    const inSession = routeSession(request)
    if (inSession) {
      if ('status' in inSession) return refuse(inSession)
      this.#propose(encodeSessionCommand(inSession), answer)
      return true
    }
    const aboutMembers = routeMembers(request, this.#parts.setup.nodes)
    if (aboutMembers) {
      if ('status' in aboutMembers) return refuse(aboutMembers)
      this.#serveMembers(aboutMembers, answer)
      return true
    }
    const target = route(request)
    if (target.to === 'kv') this.#serve(target.request, answer)
    else answer(target.to === 'status' ? this.#status() : target.answer)
    return target.to === 'kv'
  }

  /** Must be called after the entries of the Ready are applied. */
  answerReads({ reads, lostReads }: Ready): void {
    for (const id of lostReads) this.pending.takeRead(id)?.answer(this.#notLeader())
    if (reads.length > 0) this.#waitingReads.push(...reads)
    if (this.#waitingReads.length === 0) return
    const applied = this.#parts.applied()
    const stillWaiting: ReadyRead[] = []
    for (const read of this.#waitingReads) {
      if (read.index > applied) {
        stillWaiting.push(read)
        continue
      }
      const waiting = this.pending.takeRead(read.id) // Missing if its deadline has passed.
      waiting?.answer(waiting.read())
    }
    this.#waitingReads = stillWaiting
  }

  #serve(request: KvRequest, client: Answer): void {
    const { raft, steps, store } = this.#parts
    const answer = steps.answerFor(request, client, { role: raft.role, store: store() })
    if (request.f === 'read') this.#read(() => readAnswer(store(), request.key), answer)
    else this.#propose(encodeCommand(request), answer)
  }

  #serveMembers(request: MemberRequest, answer: Answer): void {
    const { options, peers, raft } = this.#parts
    if (request.type === 'list') return this.#read(() => membersAnswer(raft.committedConfiguration), answer)
    const id = request.type === 'add' ? request.member.id : request.id
    if (request.type === 'add' && raft.role === 'leader' && peers.isAddressInUse(request.member))
      return answer(refusalAnswer('node_in_use', id, raft.configuration))
    const result = request.type === 'transfer' ? raft.transfer(id) : raft.change(request)
    if (result === 'not_leader') return answer(this.#notLeader())
    if (typeof result === 'string') return answer(refusalAnswer(result, id, raft.configuration))
    if (result !== undefined) return this.#awaitCommit(result, answer)
    // The leader gives a transfer up after one election time-out, and the election may take another.
    this.pending.addTransfer({ to: id, answer, deadlineTick: this.#tick + 2 * options.electionTicks })
  }

  #read(read: () => ApiAnswer, answer: Answer): void {
    if (this.pending.reads >= maxPendingReads) return answer(notDone('overloaded'))
    const id = this.#nextReadId++
    if (!this.#parts.raft.readIndex(id)) return answer(this.#notLeader())
    this.pending.addRead(id, { read, answer, deadlineTick: this.#deadlineTick() })
  }

  #propose(payload: string, answer: Answer): void {
    const proposed = this.#parts.raft.propose(payload)
    if (proposed === 'not_leader') return answer(this.#notLeader())
    if (typeof proposed === 'string') return answer(notDone(proposed))
    this.#awaitCommit(proposed, answer)
  }

  #awaitCommit({ index, term }: LogPosition, answer: Answer): void {
    this.pending.addProposal(index, { term, answer, deadlineTick: this.#deadlineTick() })
  }

  #deadlineTick(): number {
    const { requestTimeoutMs, tickMs } = this.#parts.options
    return this.#tick + Math.ceil(requestTimeoutMs / tickMs)
  }

  /** Clients know nodes, so `leader` names one. `members` are those in force here, committed or not. */
  #status(): ApiAnswer {
    const { applied, peers, raft } = this.#parts
    const leader = raft.leader && peers.nodeOf(raft.leader)
    return { status: 200, body: { ...raft.status(), leader, applied: applied(), members: raft.configuration.members } }
  }

  #notLeader(): ApiAnswer {
    const { peers, raft } = this.#parts
    const { leader } = raft
    const isKnown = leader !== undefined && raft.role !== 'leader'
    const known = isKnown ? { leader: peers.nodeOf(leader), address: peers.addressOf(leader) ?? null } : {}
    return { status: 409, body: { error: 'not_leader', ...known, message: 'send the request to the leader' } }
  }
}
