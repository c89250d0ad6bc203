/** What each scenario does, in one line. Pages and summaries show it beside the name. */

const texts: Readonly<Record<string, string>> = {
  sleeper: 'a paused leader resumes in isolation, after its successor has acknowledged writes',
  comeback: 'an isolated leader restarts with writes that no other node has',
  latecomer: 'a leader with writes that no other node has misses the start of the next term',
  tie: 'two minorities start elections, and a paused node then hears from both',
  lockstep: 'two elections advance in turns, and the node between them restarts after each vote',
  straggler: 'late responses of paused followers reach a replaced leader',
  handover: 'each new leader is taken out, and its predecessor returns',
  laggard: 'followers miss writes, and are then needed for a majority',
  blackout: "all nodes lose power while the followers' disks are slow",
  reboot: 'all nodes restart at once',
  crash: 'the leader dies at a write or a sync',
  single: 'one fault hits a random target',
  stumble: 'all nodes die between two of their disk operations',
  setback: 'a stale node dies between the disk operations of catching up',
  backtrack: 'a node with a long conflicting log dies while it catches up',
  hiccup: 'a disk fails briefly, and its node restarts',
  'short-write': 'a write fills the disk, and the node appends again and restarts',
  'failed-sync': 'a sync fails, later ones succeed, and the node loses power',
  'failed-write': 'a node dies while its disk fails, and is then needed for a majority',
  'refused-write': 'the leader is killed after a failed sync, and finds that write in its file',
  'stalled-disk': 'one write or sync takes several failovers, and the node then restarts',
  'failed-vote': 'a node cannot store its vote, restarts, and is asked again in that term',
  'unsynced-vote': 'the sync of a vote fails, and the node loses power and is asked again in that term',
  'failed-catch-up': 'the disk of a follower fails while it catches up',
  'failed-install': 'the disk of a follower fails while it installs a snapshot',
  'failed-compaction': 'the disk of a node fails while it takes a snapshot, and the node restarts',
  failpoints: 'the nodes take writes, restart, elect a leader and take snapshots, which shows their disk calls',
  rollover: 'a node dies at its disk steps while its log grows into new files',
  dropout: 'followers fail again while they catch up',
  unheard: "a follower's links fail in one direction",
  rounds: 'leaders follow each other quickly, without a full heal between them',
  'long-reign': 'one leader stays, while its followers miss writes and fail again',
  'after-snapshot': 'a node fails or becomes leader right after it has installed a snapshot',
  'after-overload': 'a node fails or becomes leader after it has installed a snapshot on a busy disk',
  'after-truncation': 'a deposed leader fails or leads again right after it has truncated its log',
  'after-recovery': 'a follower fails or becomes leader right after it has recovered from a power cut',
  'after-vote': 'a node votes, restarts, and is asked again in that term',
  'between-votes': 'a voter dies while it stores its next term, and is asked again',
  'split-vote': 'three nodes stand in one term, and the requests of the losers arrive late',
  usurper: 'the only candidate has a stale log, or has lost only its link to the leader',
  'late-vote': "votes arrive during the candidate's next election",
  'late-append': 'an append arrives after later ones',
  'late-snapshot': 'a snapshot arrives after its follower has caught up',
  'earlier-life': "a leader's requests arrive after it has restarted and leads again, and it is then isolated",
  'late-ack': 'acknowledgements reach a replaced leader right after a read',
  'second-term': 'a re-elected leader gets acknowledgements of its earlier term',
  'figure-8': 'a leader returns with old entries, and is isolated at its first commit',
  'forgotten-vote': 'a node votes, loses power, and is asked again in that term',
  'shorter-log': 'the first candidate lacks the last committed entry',
  'longer-log': 'the first candidate has the longest log, which ends in an older term',
  'old-append': "a deposed leader's entries arrive in the next term, while its clients still wait",
  're-election': 'a former leader leads again, while its followers stay away',
  'quiet-failover': 'a new leader does not know of the last commit, and gets reads but no write',
  'no-majority': 'two sides each lack one node for a majority',
  'own-vote': 'two candidates of one term ask each other for a vote',
  'conflicting-snapshot': 'a deposed leader installs a snapshot that ends within its uncommitted entries',
  'lost-candidacy': 'a candidate enters a new term, but its requests are lost, and the leader stays',
  'only-winner': 'a deposed leader has the longest log but the lowest term of a bare majority',
  'second-crash': 'a follower dies before a sync, acknowledges that entry, and then loses power',
  rewind: 'an isolated leader gets a read after its clock went back',
  exile: 'leaders are isolated in turn, and the remaining majority must make progress',
  holdout: 'the leader hears no majority, but still reaches a follower',
  returnee: 'an isolated follower returns to a healthy cluster',
  turnover: 'a member is removed and added again',
  purge: 'an isolated leader is asked to remove all others',
  relapse: 'a follower restarts twice after a change of members, the second time in isolation',
  revoked: 'an isolated leader accepts a removal, which is lost, and the cluster then splits in half',
  backlog: 'a leader whose removal of a member was lost may need a snapshot to catch up',
  rivals: 'an isolated leader and its successor accept different removals',
  farewell: 'the leader removes itself, and its followers are partitioned',
  absentee: 'a follower misses a change of members, catches up, restarts and becomes leader',
  'pending-change': 'a change of members reaches at most a minority, and another fault follows',
  newcomer: 'a member is replaced, and the join of its successor is disturbed',
  transfer: 'the leader hands over to a node that may lag or be away, and a fault interrupts that',
  shutdown: 'a node shuts down with requests in flight, perhaps without a majority',
  dwindle: 'the cluster shrinks to two voters and to one, and a voter fails at each size',
  'lost-disk': 'a member loses all its data, often after a snapshot',
  'short-backlog': 'a follower misses some writes, is needed for a majority and leads, and all nodes restart',
  'long-log': 'a follower misses the end of 2,000 writes, and is needed after the leader has failed',
  crowd: 'many clients write over slow links, and all nodes restart',
  'quiet-cut': 'a follower of a quiet cluster loses only its link to the leader',
  'long-backlog': 'a follower misses many writes, is needed for a majority and leads, and all nodes restart',
}

/** Plans store the name on the right. Flags and options accept both names. */
const aliases: Readonly<Record<string, string>> = {
  'lagging-majority': 'laggard',
  'leader-without-quorum': 'holdout',
  'shrink-to-one-voter': 'dwindle',
}

/** The name under which plans store a scenario. */
export function storedScenarioName(name: string): string {
  return (Object.hasOwn(aliases, name) && aliases[name]) || name
}

/** The name that people are shown for a stored one. */
export function shownScenarioName(stored: string): string {
  return Object.keys(aliases).find((alias) => aliases[alias] === stored) ?? stored
}

/** Empty for a scenario that a user has written. */
export function scenarioText(name: string): string {
  return (Object.hasOwn(texts, name) && texts[name]) || ''
}
