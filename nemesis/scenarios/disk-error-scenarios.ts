/**
 * Scenarios that strike a chosen disk call. A node may exit if the call fails or stalls. If it goes on, it must neither
 * lose a write nor stay behind. The next snapshot would repair most mistakes, so the clients are mostly silent.
 */
import type { Label } from '../plan/scenario.ts'
import { askAfterRestart, settle } from './elections.ts'
import type { DiskStrike, Scenario, Script } from './script.ts'

const common = { keepsLinks: true, hasNoOverlap: true, uses: ['power'] } as const
/** A restart would cure a node that is stuck, so it must catch up first. */
const checks = ['catch-up', 'restart', 'lead'] as const
const errors = ['disk:full', 'disk:error', 'disk:sync']

/** The calls with which a node replaces a file, such as its snapshot. */
const replacement: readonly DiskStrike[] = [
  { pick: 'full', sparesLog: true },
  { pick: 'sync', sparesLog: true },
  { pick: 'error', call: 'rename', sparesLog: true },
]

export const diskErrorScenarios: Readonly<Record<string, Scenario>> = {
  'short-write': {
    summary: 'a write fills the disk, and the node appends again and restarts',
    ...common,
    needs: ['disk:full', 'kill'],
    minNodes: 1,
    test: { rank: 4, isReplacedByFailpoints: true },
    write(s) {
      for (const role of rolesOf(s)) testDurability(s, { role, strike: { pick: 'full' }, goesOn: true })
    },
  },

  'failed-sync': {
    summary: 'a sync fails, later ones succeed, and the node loses power',
    ...common,
    needs: ['disk:sync', 'kill', 'power'],
    minNodes: 1,
    test: { rank: 4, isReplacedByFailpoints: true },
    write(s) {
      for (const role of rolesOf(s)) testDurability(s, { role, strike: { pick: 'sync' }, goesOn: true })
    },
  },

  /** The node dies before its disk is repaired. It must start again, and must not have acknowledged what it could not store. */
  'failed-write': {
    summary: 'a node dies while its disk fails, and is then needed for a majority',
    ...common,
    needs: ['disk:error', 'kill'],
    uses: ['power', 'disk:full', 'disk:sync'],
    minNodes: 1,
    test: { rank: 4, isReplacedByFailpoints: true },
    write(s) {
      const roles = rolesOf(s)
      if (s.has('disk:full'))
        testDurability(s, { role: s.random.pick(roles), strike: { pick: 'full' }, goesOn: false, keepsCache: true })
      for (const role of roles) testDurability(s, { role, strike: { pick: 'error' }, goesOn: false })
      if (s.has('disk:sync')) testDurability(s, { role: s.random.pick(roles), strike: { pick: 'sync' }, goesOn: false })
    },
  },

  /** The leader is killed after a failed sync, and then finds the write in its file. It must not have refused that write. */
  'refused-write': {
    summary: 'the leader is killed after a failed sync, and finds that write in its file',
    ...common,
    needs: ['disk:sync', 'kill'],
    minNodes: 1,
    test: { rank: 4 },
    write(s) {
      settle(s)
      // A read on cue takes the key of the last acknowledged write. Most often, the refused write has the same key.
      s.write(s.choose('leader', 1), 1)
      testDurability(s, { role: 'leader', strike: { pick: 'sync' }, goesOn: false, keepsCache: true })
    },
  },

  /** One call outlasts the timeouts of the store. The first stall lets the others replace the leader. */
  'stalled-disk': {
    summary: 'one write or sync takes several failovers, and the node then restarts',
    ...common,
    needs: ['disk:stall', 'kill'],
    minNodes: 1,
    write(s) {
      const stall = s.strike({ pick: 'stall', call: 'sync' }, s.choose('leader', 1))
      s.wait(2, 3)
      s.end(stall)
      s.writes(3, [])
      for (const call of ['sync', 'write'] as const)
        for (const role of rolesOf(s)) testDurability(s, { role, strike: { pick: 'stall', call }, goesOn: true })
    },
  },

  'failed-vote': {
    summary: 'a node cannot store its vote, restarts, and is asked again in that term',
    ...common,
    needs: ['disk:error', 'hold', 'partition', 'kill'],
    uses: ['power', 'pause'],
    write: (s) => failVote(s, { pick: 'error' }),
  },

  'unsynced-vote': {
    summary: 'the sync of a vote fails, and the node loses power and is asked again in that term',
    ...common,
    needs: ['disk:sync', 'hold', 'partition', 'kill', 'power'],
    uses: ['pause'],
    write: (s) => failVote(s, { pick: 'sync' }),
  },

  'failed-catch-up': {
    summary: 'the disk of a follower fails while it catches up',
    ...common,
    needs: [...errors, 'kill', 'partition'],
    checks,
    test: { isReplacedByFailpoints: true },
    write(s) {
      const strikes: DiskStrike[] = [{ pick: 'full' }, { pick: 'sync' }, { pick: 'error' }]
      failCatchUp(s, (node) => s.fill(4, [node]), s.random.shuffle(strikes).slice(1))
    },
  },

  /** The same at each call that stores a snapshot, and then at a later call, which may belong to the reset of the log. */
  'failed-install': {
    summary: 'the disk of a follower fails while it installs a snapshot',
    ...common,
    needs: [...errors, 'kill', 'partition'],
    checks,
    test: { needsSnapshots: 'sent', isReplacedByFailpoints: true },
    write(s) {
      const later = { ...s.random.pick(replacement), nth: 2 }
      failCatchUp(s, (node) => s.manyWrites([node]), [...s.random.shuffle(replacement), later])
    },
  },

  /** The disk fails at each call with which a node takes its own snapshot. The node restarts before its next one. */
  'failed-compaction': {
    summary: 'the disk of a node fails while it takes a snapshot, and the node restarts',
    ...common,
    needs: [...errors, 'kill'],
    minNodes: 1,
    checks,
    test: { needsSnapshots: 'taken' },
    write(s) {
      s.silence()
      const node = s.choose(s.random.pick(rolesOf(s)), 1)
      // Each snapshot needs a write, but not a sync or a rename. So a test learns from its first fault if there are any.
      for (const [at, strike] of (s.isTest ? replacement : s.random.shuffle(replacement)).entries()) {
        if (at > 0) s.endSoon(s.hit(s.worstDeath(), node))
        s.ready(node)
        s.election([])
        const fault = s.strike(strike, node)
        if (s.isTest && at === 0) {
          // A file that the node changes for each write, or by a timer, takes the fault now. That shows the miss.
          s.write(s.choose('leader', 1), 1)
          s.wait(0.5, 0.5, 1100)
        }
        if (s.isTest) s.fillUntilSnapshot(node, { outside: [], fault, ...(at === 0 && { needsSnapshot: true }) })
        else s.fill(250, [], fault)
        s.wait(0.1, 0.2, 100)
        s.end(fault)
      }
    },
  },

  /** A node dies at its disk steps while its log grows. With few writes, it would hardly ever begin a new file. */
  rollover: {
    summary: 'a node dies at its disk steps while its log grows into new files',
    needs: ['disk-step:kill', 'kill'],
    keepsLinks: true,
    minNodes: 1,
    test: { isReplacedByFailpoints: true },
    write(s) {
      s.silence()
      const node = s.choose(s.nodes === 1 ? 'leader' : 'follower', 1)
      // Each write needs the node. Otherwise it would fall behind, and get snapshots instead of entries.
      const absent = s.choose('follower', (s.nodes - 1) >> 1, [node])
      s.hit('kill', absent)
      s.hit('disk-step:kill', node)
      s.fill(250, [absent])
    },
  },
}

interface DurabilityTest {
  readonly role: 'leader' | 'follower'
  readonly strike: DiskStrike
  /** The disk is repaired, and the node stores further writes before it dies. */
  readonly goesOn: boolean
  /** The node is only killed, so its files keep what was not synced. Default: it loses power, if the run has that fault. */
  readonly keepsCache?: true
}

/**
 * Shows the clients whether one node has kept what it acknowledged. With n1 to n3, n3 is down while the disk of n2 fails, so
 * each write needs n2. Then n1 and n2 die, and only n2 and n3 return. They must have all writes.
 */
function testDurability(s: Script, { goesOn, keepsCache, role, strike }: DurabilityTest): void {
  // The fault must strike the next write, and not the disk work of earlier ones, such as a compaction.
  settle(s)
  const leader = s.choose('leader', 1)
  const node = role === 'leader' ? leader : s.choose('follower', 1, [leader])
  const absent = s.choose('follower', (s.nodes - 1) >> 1, [leader, node])
  const others = s.choose('follower', s.nodes, [node, absent])
  // A kill of no node would make the run vacuous.
  const absence = s.nodes > 2 && s.hit('kill', absent)
  const fault = s.strike(strike, node)
  s.wait(0.05, 0.05)
  s.write(leader, 1)
  s.held(fault, 1)
  // A real node stands still while its fault begins. On a busy machine, that can cost the leader its term and this write.
  s.fill(2, [absent], fault)
  // Many stores give up on a call after 1 to 5 s, and then take the next write.
  for (let left = strike.pick === 'stall' ? 2 : 0; left > 0; left--) {
    s.wait(1.5, 2, 3000)
    s.write(leader, 1)
  }
  s.wait(0.2, 0.3, 150)
  if (goesOn) {
    s.end(fault)
    s.ready(node)
    s.election([absent])
    s.fill(2, [absent])
    // The leader may have responded before its own sync.
    s.wait(0.05, 0.05)
  }
  const death = s.hit(keepsCache ? 'kill' : s.worstDeath(), node)
  const outage = s.nodes > 1 && s.hit('kill', others)
  if (!goesOn) s.end(fault)
  s.endSoon(death)
  if (absence) s.end(absence)
  s.ready(node)
  s.election([others])
  const successor = s.choose('leader', 1, [others])
  s.read(successor)
  // This write replaces what the others have in the place of lost entries, so the final reads also show the loss.
  s.write(successor, 1)
  s.writes(1, [others], 1)
  if (outage) s.end(outage)
  s.ready(others)
}

function failVote(s: Script, strike: DiskStrike): void {
  let fault = ''
  const kill = (voter: Label): string => {
    const death = s.hit(s.worstDeath(), voter)
    s.end(fault)
    return death
  }
  askAfterRestart(s, kill, (voter) => {
    fault = s.strike(strike, voter)
  })
}

/** A follower misses writes. Each fault then strikes one of its attempts to catch up, and none strikes its recovery. */
function failCatchUp(s: Script, missWrites: (node: Label) => void, strikes: readonly DiskStrike[]): void {
  const node = s.choose('follower', 1)
  // An isolated node would raise its term, and store that first.
  let fault = s.hit('kill', node)
  missWrites(node)
  s.silence()
  for (const strike of strikes) {
    const cut = s.hit('partition', node)
    s.end(fault)
    s.ready(node)
    fault = s.strike(strike, node)
    s.wait(0.15, 0.15)
    s.end(cut)
    s.write(s.choose('leader', 1, [node]), 1)
    s.held(fault, 3)
    s.wait(0.1, 0.2, 100)
  }
}

function rolesOf(s: Script): readonly DurabilityTest['role'][] {
  return s.nodes === 1 ? ['leader'] : s.random.shuffle(['leader', 'follower'] as const)
}
