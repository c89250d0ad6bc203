/**
 * A node of the Raft key-value store: connects the pure Raft core to disk, network and clients. It processes one Ready
 * at a time: send, write, sync, send, apply, answer. Messages that reveal unsynced state wait for the sync (Raft thesis
 * section 10.2.1, etcd's Ready).
 */

import { readOptions } from '../../base/settings.ts'
import type { Env } from '../../interfaces/program/env.ts'
import type { NodeProgram, NodeSetup, RunningNode } from '../../interfaces/program/program.ts'
import type { Answer, ApiAnswer, ApiRequest } from '../../interfaces/program/program-api.ts'
import { bugs, rulesWith } from '../bugs/index.ts'
import { steps } from '../bugs/steps.ts'
import { decodeSessionCommand, isSessionPayload } from '../kv/sessions.ts'
import { decodeCommand, KvStore } from '../kv/store.ts'
import { decodeConfiguration } from '../raft/configuration.ts'
import { maxApplied } from '../raft/log.ts'
import type { Entry, LogPosition, Message, SnapshotChunk, SnapshotHead } from '../raft/message.ts'
import { Raft } from '../raft/raft.ts'
import type { Ready, Role } from '../raft/ready.ts'
import { rules } from '../raft/rules.ts'
import { membersAnswer } from './member-answers.ts'
import { type RaftKvOptions, raftKvOptions } from './options.ts'
import { Peers } from './peers.ts'
import { notDone } from './pending.ts'
import { ProgressReporter } from './progress.ts'
import { RaftTracer } from './raft-tracer.ts'
import { Requests } from './requests.ts'
import { type Recovered, Storage } from './storage.ts'

export const raftKv: NodeProgram = {
  start(env, setup, ready) {
    const { bug, ...given } = setup.options
    const options = readOptions(raftKvOptions, given) as RaftKvOptions // `readOptions` checks the types.
    const node = new RaftKvNode(env, setup, options, typeof bug === 'string' ? bug : undefined)
    node.open(ready)
    return node
  },
}

class RaftKvNode implements RunningNode {
  #env: Env
  #setup: NodeSetup
  #options: RaftKvOptions
  #bug: string | undefined
  #steps = steps
  #storage: Storage
  #store = new KvStore()
  /** The state machine of the snapshot that the leader is sending. */
  #incomingStore = new KvStore()
  /** The snapshot that this node is writing. */
  #snapshot: SnapshotInProgress | undefined
  #progress: ProgressReporter
  #tracer: RaftTracer
  #raft: Raft | undefined
  #peers: Peers | undefined
  #requests: Requests | undefined
  #applied: LogPosition = { index: 0, term: 0 }
  #isWriting = false
  #lastIndex = 0
  #reported: { role: Role; term: number } = { role: 'follower', term: -1 }

  constructor(env: Env, setup: NodeSetup, options: RaftKvOptions, bug: string | undefined) {
    this.#env = env
    this.#setup = setup
    this.#options = options
    this.#bug = bug
    this.#storage = new Storage(env.disk)
    this.#tracer = new RaftTracer(env)
    this.#progress = new ProgressReporter(env, () => ({
      commit: this.#raft?.status().commit ?? 0,
      applied: this.#applied.index,
    }))
  }

  open(ready: (error?: Error) => void): void {
    const bug = this.#bug === undefined ? undefined : bugs[this.#bug]
    if (this.#bug !== undefined && !bug) return ready(new Error(`no such bug: ${this.#bug}`))
    this.#steps = { ...steps, ...bug?.steps }
    this.#storage.open((error, recovered) => {
      if (error || !recovered) return ready(error ?? new Error('the storage returned no state'))
      this.#restore(recovered, bug ? rulesWith(bug) : rules)
      this.#env.crashPoint('before-ready')
      ready()
      this.#scheduleTick()
    })
  }

  #restore({ hardState, snapshot, entries, droppedBytes }: Recovered, raftRules: typeof rules): void {
    for (const chunk of snapshot?.chunks ?? []) this.#store.load(chunk)
    this.#applied = { index: snapshot?.index ?? 0, term: snapshot?.term ?? 0 }
    this.#lastIndex = entries.at(-1)?.index ?? this.#applied.index
    const { id, nodes, joinsAs } = this.#setup
    const restored = { hardState, snapshot: { ...this.#applied, configuration: snapshot?.configuration }, entries }
    this.#raft = new Raft(
      { ...this.#options, id: joinsAs ?? id, voters: joinsAs === undefined ? nodes : [] },
      restored,
      this.#env.random.fork('raft'),
      raftRules,
      () => this.#storage.snapshot,
    )
    const peers = new Peers(this.#env.network, this.#setup, this.#raft)
    this.#peers = peers
    this.#requests = new Requests({
      raft: this.#raft,
      peers,
      setup: this.#setup,
      options: this.#options,
      steps: this.#steps,
      store: () => this.#store,
      applied: () => this.#applied.index,
    })
    this.#tracer.started(this.#raft, this.#setup, restored)
    if (droppedBytes > 0) this.#env.report({ type: 'wal-repaired', droppedBytes })
    const { term } = hardState
    this.#env.report({ type: 'recovered', term, commit: this.#applied.index, lastIndex: this.#lastIndex })
    this.#env.network.listen({
      message: (from, message: Message) => {
        if (message.type === 'vote-reply' && message.pre && !message.granted) {
          this.#env.report({ type: 'pre-vote-refused', by: from })
        }
        this.#input((raft) => raft.step(peers.open(message)))
      },
      unreachable: (to) => this.#input((raft) => raft.unreachable(peers.memberOn(to) ?? to)),
    })
  }

  #scheduleTick(): void {
    this.#env.clock.after(this.#options.tickMs * 1000, () => {
      this.#requests?.tick()
      this.#input((raft) => raft.tick())
      this.#scheduleTick()
    })
  }

  /** Passes an input to the Raft core and does the work that follows from it. */
  #input(call: (raft: Raft) => void): void {
    if (!this.#raft) return
    call(this.#raft)
    this.#processReadies()
  }

  handle(request: ApiRequest, answer: Answer): void {
    if (!this.#requests) return answer(notDone('starting'))
    if (this.#requests.handle(request, answer)) this.#processReadies()
  }

  /** Processes Readies until there is no more work, or until the disk has to finish a write first. */
  #processReadies(): void {
    const raft = this.#raft
    if (!raft) return
    this.#tracer.roleMayHaveChanged()
    this.#requests?.pending.confirmTransfers(raft.leader)
    if (this.#isWriting) return
    for (let next = raft.ready(); next; next = raft.ready()) {
      const ready = this.#steps.work(next)
      this.#reportRole(raft)
      this.#send(ready.send)
      if (ready.hardState || ready.chunk || ready.entries.length > 0) {
        this.#isWriting = true
        this.#write(raft, ready)
        return
      }
      this.#finish(raft, ready)
      // Other events come first if there are many more entries to apply.
      if (ready.committed.length === maxApplied) return void this.#env.clock.after(0, () => this.#processReadies())
    }
    this.#reportRole(raft)
    this.#continueSnapshot(raft)
  }

  #write(raft: Raft, ready: Ready): void {
    const first = ready.entries[0]
    if (first && first.index <= this.#lastIndex) this.#env.report({ type: 'log-truncated', from: first.index })
    this.#lastIndex =
      ready.entries.at(-1)?.index ?? Math.max(this.#lastIndex, ready.chunk?.done ? ready.chunk.index : 0)
    this.#env.crashPoint('before-sync')
    this.#storage.write(ready, (error) => {
      // A node that cannot write must stop: its next messages would promise state that is not on disk.
      if (error) throw new Error('the disk failed', { cause: error })
      this.#env.crashPoint('after-sync')
      this.#finish(raft, ready)
      this.#isWriting = false
      // Chunks take turns with other writes, or a busy node would never finish its snapshot. After a restart, the
      // snapshot waits until the old entries are applied, as it would hardly shorten the log before.
      if (ready.committed.length === maxApplied || !this.#continueSnapshot(raft)) this.#processReadies()
    })
  }

  #finish(raft: Raft, ready: Ready): void {
    this.#tracer.saved(ready)
    this.#send(ready.sendAfterSync)
    if (ready.chunk) this.#receive(ready.chunk)
    for (const entry of ready.committed) this.#apply(entry)
    if (ready.committed.length > 0 || ready.chunk?.done) this.#progress.changed()
    if (ready.lostReads.length > 0) this.#env.report({ type: 'read-lost', reads: ready.lostReads.length })
    this.#requests?.answerReads(ready)
    raft.advance()
  }

  #receive({ index, term, offset, data, done }: SnapshotChunk): void {
    if (offset === 0) this.#incomingStore = new KvStore()
    this.#incomingStore.load(data)
    if (!done) return
    this.#store = this.#incomingStore
    this.#snapshot = undefined // The snapshot that this node was writing is older than the one just installed.
    this.#applied = { index, term }
    this.#env.report({ type: 'snapshot-installed', index })
  }

  #apply(entry: Entry): void {
    this.#applied = { index: entry.index, term: entry.term }
    const answer = this.#requests?.pending.takeProposal(entry.index, entry.term)
    if (entry.kind === 'noop') return
    if (entry.kind === 'configuration') return answer?.(membersAnswer(decodeConfiguration(entry)))
    const result = this.#execute(entry)
    answer?.(result)
  }

  #execute({ index, payload }: Entry): ApiAnswer {
    const execute = (command: string): ApiAnswer['body'] => this.#store.apply(decodeCommand(command))
    if (!isSessionPayload(payload)) return { status: 200, body: execute(payload) }
    const { replaceSession } = this.#steps
    return this.#store.sessions.apply(decodeSessionCommand(payload), { index, execute, replaceSession })
  }

  #send(messages: readonly Message[]): void {
    if (messages.length > 0) this.#env.crashPoint('before-send')
    this.#tracer.sending(messages)
    for (const message of messages) {
      if (message.type === 'snapshot-request' && message.chunk.offset === 0) {
        this.#env.report({
          type: 'snapshot-sent',
          to: this.#peers?.nodeOf(message.to) ?? message.to,
          index: message.chunk.index,
        })
      }
      this.#peers?.send(message)
      this.#env.crashPoint('after-send') // A crash here leaves the remaining peers without their messages.
    }
  }

  #reportRole(raft: Raft): void {
    const { role, term } = raft
    if (role === this.#reported.role && term === this.#reported.term) return
    if (this.#reported.role === 'leader') this.#requests?.pending.loseProposals()
    this.#reported = { role, term }
    this.#env.report({ type: 'role', role, term })
  }

  /** Writes the next chunk of a snapshot, if one is due or under way. Returns true if it has started a write. */
  #continueSnapshot(raft: Raft): boolean {
    if (!this.#snapshot && this.#isSnapshotDue()) {
      this.#env.crashPoint('before-snapshot')
      const position = { ...this.#steps.snapshotPosition(this.#applied), configuration: raft.snapshotConfiguration }
      this.#tracer.snapshot(position)
      this.#snapshot = { position, offset: 0, chunks: this.#store.snapshot(this.#options.snapshotChunk) }
    }
    const snapshot = this.#snapshot
    const chunk = snapshot?.chunks.next().value
    if (!snapshot || !chunk) return false
    this.#isWriting = true
    this.#storage.compact({ ...snapshot.position, offset: snapshot.offset++, ...chunk }, (error) => {
      if (error) throw new Error('the disk failed', { cause: error })
      if (chunk.done) this.#finishSnapshot(raft, snapshot.position)
      this.#isWriting = false
      this.#processReadies()
    })
    return true
  }

  #isSnapshotDue(): boolean {
    const { snapshotEvery } = this.#options
    const entries = this.#applied.index - (this.#storage.snapshot?.index ?? 0)
    return snapshotEvery > 0 && entries >= snapshotEvery && this.#storage.hasLogOutgrownSnapshot
  }

  #finishSnapshot(raft: Raft, position: LogPosition): void {
    this.#snapshot = undefined
    this.#env.crashPoint('after-snapshot')
    this.#env.report({ type: 'snapshot-taken', index: position.index })
    raft.compact(position, this.#options.keepEntries)
  }
}

interface SnapshotInProgress {
  readonly position: SnapshotHead
  readonly chunks: ReturnType<KvStore['snapshot']>
  /** Number of chunks that were written. */
  offset: number
}
