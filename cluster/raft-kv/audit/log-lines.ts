/**
 * Reads the logs of etcd, of programs that use hashicorp/raft (Consul, Nomad, Vault, rqlite), and of other programs by
 * patterns that the user gives. Logs tell less than traces: elections, votes, restarts and refused entries, but not what
 * the logs of the nodes contain.
 */
import type { NodeId } from '../raft/message.ts'
import type { RaftEvent, TracedEvent } from './events.ts'

/** What earlier lines of the same log have told. */
interface Known {
  /** The node that wrote the log. */
  readonly self: NodeId
  /** The names of nodes of hashicorp/raft by address. */
  readonly names: ReadonlyMap<string, NodeId>
  /** The term of a candidate of hashicorp/raft. */
  term: number
  isRestarted: boolean
  /** The size of the cluster; 0 if not known, or if the log does not show the votes that a candidate gets. */
  voters: number
}

type Found = readonly [node: NodeId, ...events: RaftEvent[]]
export type LineReader = readonly [pattern: RegExp, read: (match: RegExpExecArray, known: Known) => Found | undefined]
type Groups = Readonly<Record<string, string | undefined>>

/**
 * The events that a pattern can name in the log of any program, with the group that it must have. A node that the line
 * does not name is the one that wrote the log.
 */
const namedEvents: Readonly<
  Record<string, { readonly needs: string; read(self: NodeId, groups: Groups): Found | undefined }>
> = {
  'leader-elected': { needs: 'term', read: (self, { node = self, term }) => elected(node, Number(term)) },
  'leader-deposed': {
    needs: 'term',
    read: (self, { node = self, term }) => [node, { type: 'role', role: 'follower', term: Number(term) }],
  },
  'node-started': { needs: 'term', read: (self, { node = self, term }) => [node, startedIn(Number(term))] },
  'vote-granted': {
    needs: 'term',
    read: (self, { voter = self, candidate = self, term }) =>
      voter === candidate ? undefined : [candidate, { type: 'vote-received', term: Number(term), from: voter }],
  },
  'entries-refused': {
    needs: 'index',
    read: (self, { follower = self, leader = self, index, term }) => [
      follower,
      { type: 'refuse', leader, index: Number(index), ownTerm: term === undefined ? undefined : Number(term) },
    ],
  },
}

/**
 * Returns a reader of the lines that the pattern matches: they are events called `name`. Throws an error if the name is
 * unknown, or if the pattern lacks the group that this event needs.
 */
export function logEvent(name: string, pattern: RegExp): LineReader {
  const event = Object.hasOwn(namedEvents, name) ? namedEvents[name] : undefined
  if (!event) throw new Error(`${name} is unknown; expected one of ${Object.keys(namedEvents).join(', ')}`)
  if (!pattern.source.includes(`(?<${event.needs}>`)) {
    throw new Error(`the pattern of ${name} has no group (?<${event.needs}>\\d+)`)
  }
  return [
    pattern,
    ({ groups = {} }, { self, names }) => {
      const named = Object.entries(groups).map(([group, text]) => [group, names.get(text) ?? text])
      return event.read(self, Object.fromEntries(named))
    },
  ]
}

const builtIn: readonly LineReader[] = [
  // etcd. It logs refused entries only at level debug.
  logEvent('node-started', /newRaft (?<node>\w+) \[.*\bterm: (?<term>\d+)/),
  [
    /switched to configuration voters=\(([^)]*)\)/,
    ([, voters = ''], known) => {
      known.voters = voters.split(' ').filter(Boolean).length
      return undefined
    },
  ],
  [/\b(\w+) became leader at term (\d+)/, ([, node = '', term], { voters }) => elected(node, Number(term), voters)],
  logEvent('leader-deposed', /\b(?<node>\w+) became (?:follower|candidate) at term (?<term>\d+)/),
  logEvent('vote-granted', /\b(?<candidate>\w+) received MsgVoteResp from (?<voter>\w+) at term (?<term>\d+)/),
  logEvent(
    'entries-refused',
    /\b(?<follower>\w+) \[logterm: (?<term>\d+), index: (?<index>\d+)\] rejected [mM]sgApp .* from (?<leader>\w+)/,
  ),
  // hashicorp/raft. It logs votes only at level debug.
  logEvent('vote-granted', /[^-]vote granted: from=(?<voter>\S+) term=(?<term>\d+)/),
  logEvent(
    'entries-refused',
    /appendEntries rejected, sending older logs: peer="\{\w+ (?<follower>\S+) .*next=(?<index>\d+)/,
  ),
  [
    // Only logged at level debug.
    /votes(?: needed)?: needed=(\d+)/,
    ([, needed], known) => {
      known.voters = Number(needed) * 2 - 1
      return undefined
    },
  ],
  [
    /initial configuration: /,
    (_match, known) => {
      known.isRestarted = true
      return undefined
    },
  ],
  [
    /entering candidate state: .*term=(\d+)/,
    ([, next], known) => {
      known.term = Number(next)
      if (!known.isRestarted) return undefined
      known.isRestarted = false
      // The first line that tells the term which the node had on its disk.
      return [known.self, startedIn(known.term - 1)]
    },
  ],
  [/election won: /, (_match, { self, term, voters }) => elected(self, term, voters)],
  // The refusals that tutorials and small implementations of Raft log at the leader.
  logEvent(
    'entries-refused',
    /AppendEntries -> (?<follower>\S+?):? fail.*\bidx=(?<index>\d+) term=\d+ vs follower idx=\d+ term=(?<term>\d+)/i,
  ),
]
/** Clocks of machines differ, and some logs have only whole seconds. So a vote proves something only after this time. */
const toleranceUs = 1_000_000
/** Lines that are longer carry data of users. Their beginning is enough, and patterns can be slow on long texts. */
const longestLine = 4_000

/** The log of a node. `file` stands for its name if no line tells it. `own` are read first. */
export function eventsOfLog(text: string, file: string, own: readonly LineReader[] = []): readonly TracedEvent[] {
  const lines = text.split('\n').map((line) => line.slice(0, longestLine))
  const known: Known = { ...namesIn(lines, file), term: 0, isRestarted: false, voters: 0 }
  let timeUs = 0
  const readers = [...own, ...builtIn]
  return lines.flatMap((line) => {
    for (const [pattern, read] of readers) {
      const match = pattern.exec(line)
      if (!match) continue
      timeUs = laterTime(timeUs, timeOf(line))
      const [node, ...events] = read(match, known) ?? ['']
      return events.map((event) => ({
        timeUs: event.type === 'vote-received' ? timeUs + toleranceUs : timeUs,
        node,
        event,
        line: line.trim(),
      }))
    }
    return []
  })
}

/** A node of hashicorp/raft logs its address, and the names of all addresses, but both perhaps after an election. */
function namesIn(lines: readonly string[], file: string): Pick<Known, 'self' | 'names'> {
  let address: string | undefined
  const names = new Map<string, NodeId>()
  for (const line of lines) {
    address ??= /"Node at (\S+) /.exec(line)?.[1]
    for (const [, name = '', at = ''] of line.matchAll(/\bID:(\S+) Address:([^\s}]+)/g)) names.set(at, name)
  }
  return { self: names.get(address ?? '') ?? file, names }
}

function startedIn(term: number): RaftEvent {
  return { type: 'start', voters: 0, term, snapshot: { index: 0, term: 0 }, terms: [] }
}

/** A leader has its term and its vote for itself on its disk, as it asked others for their votes. */
function elected(node: NodeId, term: number, voters = 0): Found {
  return [node, { type: 'vote', term, vote: node }, { type: 'role', role: 'leader', term, voters }]
}

/** Understands `2026-12-22T13:03:13.031Z`, `2026/12/22 13:20:23`, `13:20:23` and the like; without a zone, UTC. */
function timeOf(line: string): number | undefined {
  const match = /(?:(\d{4})[-/](\d\d)[-/](\d\d)[T ])?(\d\d:\d\d:\d\d)(?:[.,](\d+))?(Z|[+-]\d\d:?\d\d)?/.exec(line)
  if (!match) return undefined
  const [, year = 1970, month = '01', day = '01', time, fraction = '0', zone = 'Z'] = match
  const ms = Date.parse(`${year}-${month}-${day}T${time}${zone.replace(/(\d\d)(\d\d)$/, '$1:$2')}`)
  return Number.isNaN(ms) ? undefined : ms * 1000 + Math.floor(Number(`0.${fraction}`) * 1e6)
}

/** Lines stay in order when a clock is set back, and when a log without dates passes midnight. */
function laterTime(beforeUs: number, timeUs = beforeUs): number {
  const days = Math.max(0, Math.round((beforeUs - timeUs) / dayUs))
  return Math.max(beforeUs, timeUs + days * dayUs)
}

const dayUs = 24 * 3600 * 1_000_000
