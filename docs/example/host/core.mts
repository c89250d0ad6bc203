// A small Raft library for docs/raft-library.md. It has no sockets, files or timers, and no code for faultline.

type Entry = { term: number; command?: string }
type Snapshot = { lastIncludedIndex: number; lastIncludedTerm: number; data: string }

export type Message = { term: number } & (
  | { type: 'RequestVote'; lastLogIndex: number; lastLogTerm: number }
  | { type: 'RequestVoteReply'; voteGranted: boolean }
  | { type: 'AppendEntries'; prevLogIndex: number; prevLogTerm: number; entries: Entry[]; leaderCommit: number }
  | ({ type: 'InstallSnapshot' } & Snapshot)
  | { type: 'AppendEntriesReply' | 'InstallSnapshotReply'; success: boolean; matchIndex: number }
)

/** `log` has the entries after the snapshot. */
export type State = { term: number; votedFor: string | null; snapshot: Snapshot; log: Entry[] }

export interface Options {
  id: string
  peers: string[]
  saved: State | undefined
  save(state: State): void
  send(to: string, message: Message): void
  machine: { apply(command: string): void; snapshot(): string; restore(data: string): void }
}

const electionTicks = 5
const snapshotEvery = 50

export function createRaft({ id, peers, saved, save, send, machine }: Options) {
  const first = { lastIncludedIndex: 0, lastIncludedTerm: 0, data: machine.snapshot() }
  let { term, votedFor, snapshot, log }: State = saved ?? { term: 0, votedFor: null, snapshot: first, log: [] }
  let role: 'follower' | 'candidate' | 'leader' = 'follower'
  let commitIndex = snapshot.lastIncludedIndex
  let votes = new Set<string>()
  let ticksLeft = 0
  const followers = peers.map((peer) => ({ id: peer, prevIndex: 0, matchIndex: 0, isBusy: false }))

  const isMajority = (count: number) => 2 * count > peers.length + 1
  const lastIndex = () => snapshot.lastIncludedIndex + log.length
  const offset = (index: number) => index - snapshot.lastIncludedIndex
  const termAt = (index: number) =>
    offset(index) === 0 ? snapshot.lastIncludedTerm : (log[offset(index) - 1]?.term ?? -1)
  const persist = () => save({ term, votedFor, snapshot, log })

  function tell(to: string, message: Message): void {
    persist()
    send(to, message)
  }

  function resetTimer(): void {
    ticksLeft = electionTicks * (1 + Math.random())
  }

  function tick(): void {
    if (role === 'leader') followers.forEach(replicate)
    if (role === 'leader' || --ticksLeft > 0) return
    resetTimer()
    term++
    votedFor = id
    role = 'candidate'
    votes = new Set()
    for (const peer of peers)
      tell(peer, { type: 'RequestVote', term, lastLogIndex: lastIndex(), lastLogTerm: termAt(lastIndex()) })
    countVote(id)
  }

  function countVote(from: string): void {
    if (role !== 'candidate' || !isMajority(votes.add(from).size)) return
    role = 'leader'
    for (const each of followers) Object.assign(each, { prevIndex: lastIndex(), matchIndex: 0, isBusy: false })
    propose()
  }

  function propose(command?: string): void {
    if (role !== 'leader') throw new Error('not the leader')
    log.push(command === undefined ? { term } : { term, command })
    advance(lastIndex())
  }

  /** Commits up to `index` if a majority has it, and sends new entries to the idle followers. */
  function advance(index: number): void {
    const copies = 1 + followers.filter(({ matchIndex }) => matchIndex >= index).length
    if (termAt(index) === term && isMajority(copies)) commit(index)
    followers.filter(({ isBusy, prevIndex }) => !isBusy && prevIndex < lastIndex()).forEach(replicate)
  }

  function replicate(follower: (typeof followers)[number]): void {
    const { id: to, prevIndex: prevLogIndex } = follower
    follower.isBusy = true
    if (offset(prevLogIndex) < 0) return tell(to, { type: 'InstallSnapshot', term, ...snapshot })
    const entries = log.slice(offset(prevLogIndex))
    const prevLogTerm = termAt(prevLogIndex)
    tell(to, { type: 'AppendEntries', term, prevLogIndex, prevLogTerm, entries, leaderCommit: commitIndex })
  }

  function commit(index: number): void {
    if (index <= commitIndex) return
    persist()
    for (const { command } of log.slice(offset(commitIndex), offset(index))) if (command) machine.apply(command)
    commitIndex = index
    if (offset(index) >= snapshotEvery)
      compact({ lastIncludedIndex: index, lastIncludedTerm: termAt(index), data: machine.snapshot() })
  }

  function compact({ lastIncludedIndex, lastIncludedTerm, data }: Snapshot): void {
    log = termAt(lastIncludedIndex) === lastIncludedTerm ? log.slice(offset(lastIncludedIndex)) : []
    snapshot = { lastIncludedIndex, lastIncludedTerm, data }
  }

  function step(message: Message, from: string): void {
    if (message.term > term) [term, votedFor, role] = [message.term, null, 'follower']
    if (message.type === 'RequestVote') return onVoteRequest(message, from)
    if (message.type === 'AppendEntries' || message.type === 'InstallSnapshot') return onLeader(message, from)
    if (message.term < term) return
    if (message.type === 'RequestVoteReply') return message.voteGranted ? countVote(from) : undefined
    const follower = followers.find((each) => each.id === from)
    if (role !== 'leader' || follower === undefined) return
    if (message.success) follower.matchIndex = Math.max(follower.matchIndex, message.matchIndex)
    const prevIndex = Math.max(follower.matchIndex, message.matchIndex)
    if (prevIndex !== follower.prevIndex || prevIndex === lastIndex()) follower.isBusy = false
    follower.prevIndex = prevIndex
    advance(follower.matchIndex)
  }

  function onVoteRequest(request: Message & { type: 'RequestVote' }, from: string): void {
    const isUpToDate = (request.lastLogTerm - termAt(lastIndex()) || request.lastLogIndex - lastIndex()) >= 0
    const voteGranted = request.term === term && isUpToDate && (votedFor ?? from) === from
    if (voteGranted) {
      votedFor = from
      resetTimer()
    }
    tell(from, { type: 'RequestVoteReply', term, voteGranted })
  }

  function onLeader(request: Message & { type: 'AppendEntries' | 'InstallSnapshot' }, from: string): void {
    const reply = (success: boolean, matchIndex: number) =>
      tell(from, { type: `${request.type}Reply`, term, success, matchIndex })
    if (request.term < term) return reply(false, commitIndex)
    role = 'follower'
    resetTimer()
    if (request.type === 'InstallSnapshot') {
      if (request.lastIncludedIndex > commitIndex) {
        compact(request)
        machine.restore(request.data)
        commitIndex = request.lastIncludedIndex
      }
      return reply(true, request.lastIncludedIndex)
    }
    let index = request.prevLogIndex
    if (offset(index) >= 0 && termAt(index) !== request.prevLogTerm) return reply(false, commitIndex)
    for (const entry of request.entries)
      if (offset(++index) > 0 && termAt(index) !== entry.term) log.splice(offset(index) - 1, Infinity, entry)
    commit(Math.min(request.leaderCommit, index))
    reply(true, index)
  }

  machine.restore(snapshot.data)
  resetTimer()
  return { tick, step, propose, role: () => role, term: () => term }
}
