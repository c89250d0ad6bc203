/**
 * Scenarios that disturb a node right after something rare has happened to it. Its next entries or its next snapshot would
 * repair most mistakes, so the clients are silent, and a hold cuts the node off at the message that shows the event.
 */
import type { Label } from '../plan/scenario.ts'
import type { Scenario, Script } from './script.ts'

const needs = ['hold', 'partition', 'kill']

export const aftermathScenarios: Readonly<Record<string, Scenario>> = {
  /** A node misses many writes, and installs a snapshot. That may be of an older term, or replace a conflicting log. */
  'after-snapshot': {
    summary: 'a node fails or becomes leader right after it has installed a snapshot',
    needs,
    keepsLinks: true,
    test: { needsSnapshots: 'sent' },
    write(s) {
      const hasTail = s.random.chance(0.3)
      const { node, cut } = hasTail ? deposedWithTail(s, 'long') : isolatedFollower(s)
      const leader = s.manyWrites([node])
      if (!hasTail && s.random.chance(0.6)) {
        s.endSoon(s.hit('kill', leader))
        s.wait(0.2, 0.2)
        s.election([node])
      }
      const hold = s.hold('onward', 'installed', node)
      if (s.random.chance(0.3)) interruptTransfer(s, { node, cut })
      else s.end(cut)
      restartAndExpose(s, node, hold)
    },
  },

  /** A follower with a slow disk falls behind, and gets a snapshot while it is still busy with its own files. */
  'after-overload': {
    summary: 'a node fails or becomes leader after it has installed a snapshot on a busy disk',
    needs: [...needs, 'disk:slow'],
    keepsLinks: true,
    test: { needsSnapshots: 'sent' },
    write(s) {
      s.silence()
      const leader = s.choose('leader', 1)
      const node = s.choose('follower', 1, [leader])
      // The node applies these entries only when it returns, and may then take a local snapshot.
      const count = s.random.pick([30, 30, 100])
      s.write(leader, count)
      s.writes(count, [node], 0.5)
      const backlog = s.hold('onward', 'commit', leader, node)
      const disk = s.hit('disk:slow', node)
      s.manyWrites([node])
      const hold = s.hold('onward', 'installed', node)
      s.end(backlog)
      s.held(hold)
      s.wait(0.5, 1)
      s.end(disk)
      restartAndExpose(s, node, hold)
    },
  },

  /** A deposed leader replaces many uncommitted entries with a few. */
  'after-truncation': {
    summary: 'a deposed leader fails or leads again right after it has truncated its log',
    needs,
    keepsLinks: true,
    test: { rank: 3 },
    write(s) {
      const { node, cut } = deposedWithTail(s, 'short')
      s.write(s.choose('leader', 1, [node]), 1)
      const hold = s.hold('onward', 'stored', node)
      if (s.has('disk:slow') && s.has('power')) cutPowerAtAck(s, { node, cut }, hold)
      else s.end(cut)
      restartAndExpose(s, node, hold)
    },
  },

  /** A follower loses its power in the middle of a write, recovers, and appends to the log that it has repaired. */
  'after-recovery': {
    summary: 'a follower fails or becomes leader right after it has recovered from a power cut',
    needs: [...needs, 'power', 'crash-point:before-sync'],
    keepsLinks: true,
    write(s) {
      s.silence()
      const leader = s.choose('leader', 1)
      const node = s.choose('follower', 1, [leader])
      // Only half of the power cuts leave a part of a record.
      for (let left = 3; left > 0; left--) {
        s.end(cutPowerInWrite(s, { leader, node }))
        s.ready(node)
        s.pass('stored', node)
      }
      const crash = cutPowerInWrite(s, { leader, node })
      const hold = s.hold('onward', 'stored', node)
      s.end(crash)
      restartAndExpose(s, node, hold)
    },
  },
}

/** The node stays down until the returned fault ends. */
function cutPowerInWrite(s: Script, { leader, node }: { readonly leader: Label; readonly node: Label }): string {
  const crash = s.hit('crash-point:before-sync', node)
  s.wait(0.2, 0.2)
  s.write(leader, 3)
  s.wait(0.2, 0.2)
  s.endSoon(s.hit('power', node))
  return crash
}

/** Ends the cut, and cuts the power at the held acknowledgement. Only a slow disk would still be writing at that time. */
function cutPowerAtAck(s: Script, { node, cut }: Isolated, hold: string): void {
  const disk = s.hit('disk:slow', node)
  s.end(cut)
  s.held(hold, 4)
  const death = s.hit('power', node)
  s.end(disk)
  s.endSoon(death)
  s.ready(node)
}

/** Restarts the node, and keeps it alone until its requests for votes reveal its state. It may then be made to lead. */
function restartAndExpose(s: Script, node: Label, hold: string): void {
  s.held(hold)
  s.endSoon(s.hit(s.anyDeath(), node))
  s.wait(1.3, 1.5)
  s.end(hold)
  s.wait(0.3, 1.5)
  s.read(node)
  if (s.random.chance(0.5)) s.makeLeader(node)
}

/** Ends the cut, and restarts the node before the last chunk of its snapshot arrives. */
function interruptTransfer(s: Script, { node, cut }: Isolated): void {
  const chunk = s.hold('onward', 'snapshot', s.choose('leader', 1, [node]), node)
  s.end(cut)
  s.held(chunk)
  s.endSoon(s.hit('kill', node))
  s.end(chunk)
}

interface Isolated {
  readonly node: Label
  readonly cut: string
}

function isolatedFollower(s: Script): Isolated {
  s.silence()
  const node = s.choose('follower', 1)
  const cut = s.hit('partition', node)
  s.wait(0.1, 0.15)
  return { node, cut }
}

/** Isolates the leader, gives it writes that it cannot commit, and waits for its successor. */
export function deposedWithTail(s: Script, tail: 'short' | 'long'): Isolated {
  s.silence()
  const node = s.choose('leader', 1)
  const cut = s.hit('partition', node)
  s.wait(0.1, 0.15)
  if (tail === 'long') s.longTail(node)
  else s.write(node, 10)
  s.election([node])
  return { node, cut }
}
