/**
 * Scenarios about the life of a member: it joins, hands over, shuts down, loses its disk and leaves. Each begins one such
 * step, draws what disturbs it, and then makes the node matter. A wrong configuration shows when its node leads.
 */
import type { Label } from '../plan/scenario.ts'
import { makeLeader } from './change-scenarios.ts'
import type { Scenario, Script } from './script.ts'

/** A wait for writes that must succeed. It is long enough for a stall to get a liveness check. */
const longWaitFailovers = 40

export const lifeScenarios: Readonly<Record<string, Scenario>> = {
  /** A change reaches at most a minority. It is then snapshotted, reloaded, overwritten, or followed by a second one. */
  'pending-change': {
    summary: 'a change of members reaches at most a minority, and another fault follows',
    needs: ['membership', 'partition'],
    uses: ['hold', 'move-leader', 'restart'],
    keepsLinks: true,
    write(s) {
      s.finish(s.change(s.random.pick(['even', 'even', 'grow'])))
      const old = s.choose('leader', 1)
      // The old leader then truncates its log. After many writes it would get a snapshot, which replaces its members too.
      const isQuiet = s.random.chance(0.5)
      if (isQuiet) s.silence()
      const appliesLater = s.has('hold') && s.random.chance(isQuiet ? 0.7 : 0.3)
      const group = appliesLater ? old : s.choose('leader', s.random.between(1, Math.max(1, s.minority)))
      const earlier = appliesLater ? holdAcknowledgements(s, old) : undefined
      const cut = earlier ? s.mute(old) : s.hit('partition', group)
      s.wait(0.02, 0.1)
      // The change then lies beyond the snapshot that replaces this log.
      if (!isQuiet && s.random.chance(0.5)) s.longTail(old)
      for (let changes = s.random.pick([1, 1, 2]); changes > 0; changes--)
        s.finish(s.change(s.random.pick(['remove', 'remove', 'remove-leader', 'add']), { at: old }), 0.1)
      if (earlier) s.end(earlier)
      s.wait(0.1, 0.3)
      if (s.random.chance(0.4)) reload(s, group)
      s.election([group], 3)
      if (s.random.chance(0.3)) s.finish(s.change(s.random.pick(['remove', 'add'])), 1)
      if (!isQuiet) writeWithout(s, group)
      s.end(cut)
      s.wait(0.7, 1)
      if (isQuiet) s.resume()
      if (s.random.chance(0.3)) reload(s, group)
      lead(s, old)
      // The change may have committed or not, so only the list of a second leader can contradict that of the first.
      lead(s, s.choose('follower', 1, [old]))
    },
  },

  /** A member is replaced, perhaps while it is dead. Its successor is disturbed as it joins, and then leads. */
  newcomer: {
    summary: 'a member is replaced, and the join of its successor is disturbed',
    needs: ['membership', 'partition'],
    uses: ['move-leader', 'restart'],
    keepsLinks: true,
    write(s) {
      s.finish(s.change('grow'))
      // Only beside an odd number of voters does a learner that counts complete a wrong majority.
      const voters = s.nodes >= 5 && s.random.chance(0.5) ? s.nodes - 1 : s.nodes
      if (voters < s.nodes) s.finish(s.change('remove'))
      const node = s.choose(s.random.pick(['follower', 'follower', 'leader']), 1)
      const away = s.random.chance(0.4) ? s.hit(s.anyWay(), node) : undefined
      s.finish(s.change('remove', { of: node }))
      if (away) s.end(away)
      writeWithout(s, node)
      if (s.random.chance(0.4)) joinDisturbed(s, node)
      else stayLearner(s, node, voters)
      if (s.random.chance(0.5)) reload(s, s.random.chance(0.5) ? node : s.choose('leader', s.nodes))
      lead(s, node)
    },
  },

  /** The leader hands over to a node that may lag or be away, and is interrupted. It leads again later. */
  transfer: {
    summary: 'the leader hands over to a node that may lag or be away, and a fault interrupts that',
    needs: ['move-leader', 'partition'],
    uses: ['hold', 'restart'],
    keepsLinks: true,
    write(s) {
      const old = s.choose('leader', 1)
      const next = s.choose('follower', 1, [old])
      s.random.pick([handOver, handOver, handOverToAbsent, handOverLate, handOverInMinority])(s, { old, next })
      s.writes(5, [], 3)
      makeLeader(s, old, { waits: true })
      s.writes(5, [], longWaitFailovers)
    },
  },

  /** A node shuts down with requests in flight, perhaps while it cannot reach a majority. It returns, and leads. */
  shutdown: {
    summary: 'a node shuts down with requests in flight, perhaps without a majority',
    needs: ['restart', 'kill', 'partition'],
    uses: ['move-leader'],
    write(s) {
      const old = s.choose('leader', 1)
      const node = s.random.chance(0.75) ? old : s.choose('follower', 1, [old])
      const others = s.choose('follower', s.random.pick([1, s.minority, s.nodes]), [node])
      const away = s.random.chance(0.6) ? s.hit(s.anyWay(), others) : undefined
      if (s.has('disk:slow') && s.random.chance(0.3)) s.hit('disk:slow', node)
      s.write(old, s.random.pick([3, 12, 30]))
      s.wait(0, 0.03)
      const stop = s.hit('restart', node)
      s.write(old, 3)
      s.wait(0.1, 1)
      if (away) s.end(away)
      if (s.has('power') && s.random.chance(0.3)) s.endSoon(s.hit('power', node))
      if (s.random.chance(0.6)) s.writes(5, [node])
      const cut = s.random.chance(0.4) ? s.hit('partition', node) : undefined
      s.end(stop)
      s.wait(0.5, 1)
      if (cut) {
        // The second shutdown comes after the node has loaded its log, and before a leader has sent it the commit index.
        s.endSoon(s.hit('restart', node))
        s.wait(0.5, 0.8)
        s.end(cut)
      }
      lead(s, node)
    },
  },

  /** A member loses its disk, often after the others have compacted their logs. It may just have caught up by a snapshot. */
  'lost-disk': {
    summary: 'a member loses all its data, often after a snapshot',
    needs: ['wipe'],
    uses: ['partition'],
    keepsLinks: true,
    write(s) {
      if (!s.has('partition') || !s.has('wipe:idle') || s.random.chance(0.5)) {
        if (s.random.chance(0.5)) s.manyWrites([])
        return void s.drawn('wipe')
      }
      const node = s.choose('follower', 1)
      s.silence()
      const away = s.hit(s.anyWay(), node)
      s.manyWrites([node], 10)
      s.end(away)
      s.wait(0.5, 0.8)
      s.hit('wipe:idle', node)
    },
  },
}

/** Lets a burst of writes reach the followers, and holds their acknowledgements. Returns the hold. */
function holdAcknowledgements(s: Script, leader: Label): string {
  const followers = s.choose('follower', s.nodes, [leader])
  s.write(leader, s.random.pick([6, 12, 30]))
  // The first append often has only one entry.
  s.pass('stored', followers, leader)
  const hold = s.hold('onward', 'stored', followers, leader)
  s.held(hold, 0.3)
  s.wait(0.02, 0.02)
  return hold
}

/** A few writes, or enough for a snapshot. */
function writeWithout(s: Script, absent: Label): void {
  if (s.random.chance(0.5)) s.manyWrites([absent], s.random.pick([3, 10]))
  else s.writes(5, [absent], 2)
}

/** Makes nodes read their disks again. */
function reload(s: Script, nodes: Label): void {
  if (!s.has('kill')) return
  s.endSoon(s.hit(s.has('restart') && s.random.chance(0.3) ? 'restart' : s.anyDeath(), nodes))
  s.wait(0.3, 0.6)
}

/** The node leads long enough to serve requests, and to list the members. */
function lead(s: Script, node: Label): void {
  makeLeader(s, node, { waits: true })
  s.read(node)
  s.wait(0.7, 1, 700)
}

/** The node is cut off while it joins, or the leader loses its majority meanwhile. */
function joinDisturbed(s: Script, node: Label): void {
  const disturbance = s.random.pick(['none', 'late', 'minority', 'leader'])
  const late = disturbance === 'late' || disturbance === 'minority' ? s.hit('partition', node) : undefined
  const add = s.change('add', { of: node })
  s.wait(0.1, late ? 0.8 : 0.4)
  if (disturbance === 'late') writeWithout(s, node)
  if (disturbance === 'minority' || disturbance === 'leader')
    isolateLeader(s, node, { keepsJoining: late !== undefined, late })
  else if (late) s.end(late)
  s.finish(add)
}

/** The node remains a learner through a fault. It may then miss its promotion, and be needed for the next election. */
function stayLearner(s: Script, node: Label, voters: number): void {
  const add = s.change('add-learner', { of: node })
  s.wait(1, 1.5, 1000)
  const fault = s.random.pick(['none', 'leader', 'minority', 'minority', 'reload', 'writes'])
  if (fault === 'leader' || fault === 'minority') isolateLeader(s, node, { keepsJoining: fault === 'minority' })
  if (fault === 'reload') reload(s, s.random.chance(0.5) ? node : s.choose('leader', 1))
  if (fault === 'writes') s.manyWrites([], 10)
  s.writes(5, [], 3)
  s.wait(0.3, 0.6)
  s.end(add)
  const cut = s.random.chance(0.7) ? s.hit('partition', node) : undefined
  s.wait(0.5, 0.8, 400)
  if (cut === undefined) return
  const absent = s.choose('leader', (voters - 1) >> 1, [node])
  const away = s.hit(s.anyWay(), absent)
  s.end(cut)
  s.writes(5, [absent], longWaitFailovers)
  s.end(away)
}

/** Leaves the leader in a minority. With `keepsJoining`, the joining node reaches only that. `late` has cut it off so far. */
function isolateLeader(
  s: Script,
  joining: Label,
  { keepsJoining, late }: { readonly keepsJoining: boolean; readonly late?: string | undefined },
): void {
  const group = s.choose('leader', s.random.pick([1, 1, Math.max(1, s.minority)]), [joining])
  const rest = s.choose('follower', s.nodes, [group, joining])
  const cuts = [s.hit('partition', group, rest), ...(keepsJoining ? [s.hit('partition', joining, rest)] : [])]
  if (late) s.end(late)
  s.write(group, 3)
  s.election([group, joining], 2)
  s.writes(5, [group, joining], 1)
  s.read(group)
  for (const cut of cuts) s.end(cut)
}

interface Transfer {
  readonly old: Label
  readonly next: Label
}

/** The successor may lag, and a fault interrupts its election. */
function handOver(s: Script, { next, old }: Transfer): void {
  if (s.random.chance(0.4)) {
    const away = s.hit(s.anyWay(), next)
    writeWithout(s, next)
    s.end(away)
  }
  if (s.random.chance(0.5)) s.write(old, 12)
  const candidacy = s.has('hold') ? s.hold('onward', 'candidacy', next) : undefined
  const transfer = s.hit('move-leader', next)
  if (candidacy) s.held(candidacy, 0.5)
  else s.wait(0, 0.05)
  s.end(transfer)
  const interruption = interrupt(s, { old, next })
  if (candidacy) s.end(candidacy)
  readBeside(s, { old, next })
  if (interruption) s.end(interruption)
}

/** A transfer that cannot complete must not block the writes for good. */
function handOverToAbsent(s: Script, { next }: Transfer): void {
  const away = s.hit(s.anyWay(), next)
  s.endSoon(s.hit('move-leader', next))
  s.writes(5, [next], longWaitFailovers)
  s.end(away)
}

/** The successor has the whole log, but acts only after the leader has given the transfer up. */
function handOverLate(s: Script, { next, old }: Transfer): void {
  s.silence()
  s.wait(0.2, 0.3)
  const delay = s.has('pause') ? s.hit('pause', next) : s.hit('partition', next)
  s.endSoon(s.hit('move-leader', next))
  s.wait(0.7, 1.5)
  const cut = s.hit('partition', old)
  // On real processes, a cut needs a moment.
  s.wait(0.02, 0.05)
  s.end(delay)
  readBeside(s, { old, next })
  s.resume()
  s.end(cut)
}

/** The leader is deposed in the middle of a transfer. */
function handOverInMinority(s: Script, { next, old }: Transfer): void {
  const cut = s.hit('partition', old)
  s.write(old, 3)
  s.wait(0, 0.9)
  const transfer = s.hit('move-leader', next)
  s.wait(0.3, 0.8)
  s.end(transfer)
  s.election([old], 2)
  s.end(cut)
}

/** Returns the fault, if one was drawn. */
function interrupt(s: Script, { next, old }: Transfer): string | undefined {
  const how = s.random.pick(['none', 'isolate', 'isolate', 'old', 'next', 'again'])
  if (how === 'again') return s.hit('move-leader', s.choose('follower', 1, [old, next]))
  if (how === 'old' && s.has('restart') && s.random.chance(0.3)) return s.hit('restart', old)
  if (how === 'none') return undefined
  if (how === 'isolate') return s.hit('partition', old)
  return s.hit(s.anyWay(), how === 'next' ? next : old)
}

/** A transfer skips the election timeout, so the old leader's lease is still valid when its successor writes. */
function readBeside(s: Script, { next, old }: Transfer): void {
  for (let times = 3; times > 0; times--) {
    s.wait(0.02, 0.05)
    s.write(next, 1)
    s.writes(1, [old], 0.1)
    s.read(old)
  }
}
