/** The Raft core of the built-in store in the host, with its ReadIndex, its changes of members and the appending log. */
import { seededRandom } from '../../cluster/base/random.ts'
import type { Change } from '../../cluster/raft-kv/raft/configuration.ts'
import type { Entry, HardState, Message } from '../../cluster/raft-kv/raft/message.ts'
import { Raft } from '../../cluster/raft-kv/raft/raft.ts'
import type { ReadyRead } from '../../cluster/raft-kv/raft/ready.ts'
import { type Rules, rules } from '../../cluster/raft-kv/raft/rules.ts'
import type { Host, HostedNode } from '../../cluster/runtimes/raft-host/raft-host.mts'

interface Variant {
  readonly broken?: Partial<Rules>
  /** The configuration that the host is told. Default: the newest. */
  readonly listed?: 'configuration' | 'committedConfiguration'
}

const options = {
  electionTicks: 4,
  heartbeatTicks: 1,
  voteTimeoutTicks: 2,
  preVote: true,
  checkQuorum: false,
  noopOnElection: true,
  maxEntriesPerAppend: 100,
  maxUncommittedEntries: 1000,
}

export function hostedRaft(
  host: Host<Message>,
  { broken, listed = 'configuration' }: Variant = {},
): HostedNode<Message> {
  let { entries, state } = host.loadLog<Entry, HardState>() ?? { entries: [], state: { term: 0, vote: undefined } }
  const raft = new Raft(
    { ...options, id: host.id, voters: host.joins ? [] : [host.id, ...host.peers].sort() },
    { hardState: state, snapshot: { index: 0, term: 0 }, entries: [...entries] },
    seededRandom(String(Math.random())),
    { ...rules, ...broken },
  )
  const reads = new Map<number, (isAllowed: boolean) => void>()
  const confirmed = new Set<ReadyRead>()
  let lastRead = 0

  function drive(input: () => unknown): void {
    input()
    for (let ready = raft.ready(); ready; ready = raft.ready()) {
      if (ready.entries[0]) entries = [...entries.slice(0, ready.entries[0].index - 1), ...ready.entries]
      state = ready.hardState ?? state
      host.saveLog(entries, state)
      for (const message of [...ready.send, ...ready.sendAfterSync]) host.send(message.to, message)
      for (const { kind, payload } of ready.committed) if (kind !== 'configuration') host.apply(payload)
      for (const id of ready.lostReads) reads.get(id)?.(false)
      for (const read of ready.reads) confirmed.add(read)
      raft.advance()
    }
    for (const read of confirmed) {
      if (read.index > raft.status().applied) continue
      confirmed.delete(read)
      reads.get(read.id)?.(true)
    }
  }

  async function read(key: string): Promise<unknown> {
    const id = ++lastRead
    const isAllowed = await new Promise((resolve) => {
      reads.set(id, resolve)
      drive(() => raft.readIndex(id) || resolve(false))
    })
    reads.delete(id)
    if (!isAllowed) throw new Error('not the leader')
    return host.get(key)
  }

  const change = (wanted: Change) => drive(() => raft.change(wanted))
  return {
    receive: (message) => drive(() => raft.step(message)),
    submit: (command) => drive(() => raft.propose(command)),
    status: () => ({ isLeader: raft.role === 'leader', term: raft.term }),
    tick: () => drive(() => raft.tick()),
    tickMs: 100,
    read,
    members: {
      voters: () => raft[listed].members.flatMap(({ id, isLearner }) => (isLearner ? [] : id)),
      learners: () => raft[listed].members.flatMap(({ id, isLearner }) => (isLearner ? id : [])),
      add: (id) => change({ type: 'add', member: { id, node: id } }),
      remove: (id) => change({ type: 'remove', id }),
      promote: (id) => change({ type: 'promote', id }),
    },
  }
}
