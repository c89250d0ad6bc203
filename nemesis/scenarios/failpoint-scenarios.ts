/**
 * The steps around a failpoint. A *route* leads the nodes to their disk calls. A strike skips the rest of its route, and the
 * steps after it make the struck node matter. The clients are silent, because the next snapshot would repair most mistakes.
 */
import type { Target } from '../../cluster/interfaces/fault-target.ts'
import type { BeginStep, Label } from '../plan/scenario.ts'
import type { Scenario, Script } from './script.ts'

/** What the struck node does between the strike and the end of its power. */
export type Sequel =
  /** The node may only send what it has decided. Its next write could repair the damage. */
  | 'nothing'
  /** The node is repaired or restarts, and acknowledges what it had not stored before. */
  | 'catches up'
  /** The same, and then it is asked to store one more write, which cannot reach its disk. */
  | 'stalls again'
  /** The node stores further writes behind the damage, and leads. */
  | 'goes on'

export interface FailpointStrike {
  readonly fault: string
  readonly target: Target
  readonly sequel: Sequel
}

/** The cheapest ways to the usual disk work of a replicated store. Any other scenario can be a route too. */
export const routes: readonly Scenario['write'][] = [
  takeWrites,
  restartNode,
  (s) => replaceLeader(s, (old) => s.write(old, 2, 50)),
  missElection,
  // The conflict may span several files.
  (s) => replaceLeader(s, (old) => s.longTail(old)),
  (s) => takeSnapshots(s, 30),
  (s) => takeSnapshots(s, 240),
]

export const failpointScenarios = {
  /** The suite plays the routes one by one, and then again for each strike: see `controller/planning/suite/failpoints.ts`. */
  failpoints: {
    summary: 'the nodes take writes, restart, elect a leader and take snapshots, which shows their disk calls',
    needs: ['disk:error', 'kill'],
    uses: ['partition', 'pause', 'power', 'disk:sync', 'disk:full', 'disk:stall', 'disk-step:kill'],
    minNodes: 1,
    keepsLinks: true,
    hasNoOverlap: true,
    write(s) {
      for (const route of routes) route(s)
    },
  },
} satisfies Readonly<Record<string, Scenario>>

/** Makes the steps that the script has so far the route to this strike, and adds those that follow it. */
export function strikeOnRoute(s: Script, { fault, sequel, target }: FailpointStrike): void {
  const ofRoute = s.steps.filter((step) => step.step === 'begin')
  const number = s.steps.filter(({ step }) => step === 'struck').length + 1
  const [strike, node] = [`strike${number}`, `struck${number}`]
  s.steps.unshift({ step: 'begin', as: strike, fault, target })
  s.steps.push({ step: 'struck', fault: strike, as: node })
  s.silence()
  const isLeader = target.failpoint?.role === 'leader'
  const mayCut = s.nodes > 2 && s.has('partition')
  if (mayCut && target.pick === 'stall') changeLeader(s, node, { ofRoute, isLeader })
  else if (mayCut && fault === 'disk' && isLeader) leadOn(s, node, ofRoute)
  else if (target.failpoint?.role === 'starting' && fault === 'disk') serveAtOnce(s, node, strike)
  else s.wait(0, 0, 20)
  // The leader stays, so that the node is not needed for an election before it can show its damage.
  const leader = s.choose('leader', 1)
  const absent = s.choose('follower', minorityOf(s), [leader, node])
  let group: Group = { node, absent, endAbsence: takeDown(s, absent) }
  for (const { as } of ofRoute) s.end(as)
  if (sequel !== 'nothing') {
    s.end(strike)
    s.ready(node)
  }
  s.wait(0, 0, sequel === 'nothing' ? 60 : 250)
  if (sequel === 'goes on') group = serveAndLead(s, group)
  showDurability(s, group, [strike, ...(sequel === 'stalls again' ? [stallNextWrite(s, group)] : [])])
}

/** The struck node, and the minority that is down so that each write needs that node. */
interface Group {
  readonly node: Label
  readonly absent: Label
  endAbsence(): void
}

/** A leader would repair a node that has loaded too little, so the nodes that are up serve before any other returns. */
function serveAtOnce(s: Script, node: Label, strike: string): void {
  s.wait(0, 0, 20)
  s.end(strike)
  s.ready(node)
  readAndWrite(s, s.choose('follower', 0))
}

/** The next message could repair the state of a leader, so it first gets the time for a heartbeat without one. */
function leadOn(s: Script, node: Label, ofRoute: readonly BeginStep[]): void {
  const deafness = s.mute(s.others(node), node)
  for (const { as, fault } of ofRoute) if (fault === 'partition') s.end(as)
  s.wait(0.25, 0.25)
  s.end(deafness)
}

/** The call still runs when the node hears from a new leader. An isolated leader then loses the entries that it is storing. */
function changeLeader(
  s: Script,
  node: Label,
  { isLeader, ofRoute }: { isLeader: boolean; ofRoute: readonly BeginStep[] },
): void {
  const old = isLeader ? node : s.choose('leader', 1, [node])
  const away = isLeader ? isolate(s, old) : s.hit('kill', old)
  for (const { as } of ofRoute) s.end(as)
  if (!isLeader) s.endSoon(away)
  s.ready(old)
  s.untilServed([node])
  writeAt(s, s.choose('leader', 1, [node]), 1)
  s.writes(1, [node], 0.3)
  s.end(away)
  s.wait(0.3, 0.3, 250)
}

/** The node has the longest log of the nodes that stay, so it leads next. Returns the group with the other minority down. */
function serveAndLead(s: Script, { absent, endAbsence, node }: Group): Group {
  s.untilServed([absent])
  s.fill(2, [absent])
  const others = s.choose('leader', minorityOf(s), [node, absent])
  const endOutage = takeDown(s, others)
  endAbsence()
  s.ready(absent)
  readAndWrite(s, others)
  // The leader may have responded before its own sync.
  s.wait(0, 0, 20)
  return { node, absent: others, endAbsence: endOutage }
}

/** A correct node does not acknowledge this write. One that has lost count of its stored entries does. */
function stallNextWrite(s: Script, { absent, node }: Group): string {
  s.untilServed([absent])
  const stall = s.strike({ pick: 'stall', call: 'write' }, node)
  s.wait(0, 0, 5)
  writeAt(s, s.choose('leader', 1, [absent]), 1)
  s.writes(1, [absent], 0.3)
  return stall
}

/** With n1 to n3, n3 has been down, so each write needed n2. Now n1 and n2 die, and only n2 and n3 return with all writes. */
function showDurability(s: Script, { absent, endAbsence, node }: Group, faults: readonly string[]): void {
  const others = s.choose('leader', minorityOf(s), [node, absent])
  const death = s.hit(s.worstDeath(), node)
  const endOutage = takeDown(s, others)
  for (const each of faults) s.end(each)
  s.wait(0, 0, 5)
  s.end(death)
  endAbsence()
  s.ready(node)
  readAndWrite(s, others)
  endOutage()
  s.ready(others)
}

/** The write replaces what the absent nodes have in the place of lost entries, so the final reads also show a loss. */
function readAndWrite(s: Script, absent: Label): void {
  s.untilServed([absent])
  const leader = s.choose('leader', 1, [absent])
  s.steps.push({ step: 'read', on: leader, keys: 8 })
  s.wait(0.03, 0.1)
  writeAt(s, leader, 1)
  s.writes(1, [absent], 1)
}

function writeAt(s: Script, on: Label, count: number): void {
  s.steps.push({ step: 'write', on, count, isBulk: true })
}

/** Kills the nodes, and returns the function that restarts them. One or two nodes have no minority, and a fault on no node makes a run vacuous. */
function takeDown(s: Script, minority: Label): () => void {
  const name = s.nodes > 2 ? s.hit('kill', minority) : undefined
  return () => name && s.end(name)
}

/** What the node sends meanwhile never arrives. */
function isolate(s: Script, node: Label): string {
  return s.hit('partition', node, undefined, { isLossy: true })
}

function minorityOf({ nodes }: Script): number {
  return (nodes - 1) >> 1
}

/** Silences the clients, and lets their last writes be stored. */
function settle(s: Script): void {
  s.silence()
  s.wait(0, 0, 50)
}

/** The leader stores a burst of writes before any other node has them. Then they reach a bare majority. */
function takeWrites(s: Script): void {
  settle(s)
  const leader = s.choose('leader', 1)
  const absent = s.choose('follower', minorityOf(s), [leader])
  const endAbsence = takeDown(s, absent)
  const cut = s.nodes > 1 && s.has('partition') ? s.hit('partition', leader) : undefined
  s.wait(0, 0, 5)
  writeAt(s, leader, 5)
  s.wait(0, 0, 25)
  if (cut) s.end(cut)
  s.writes(5, [absent], 1)
  s.wait(0, 0, 150)
  endAbsence()
}

/** A node recovers from its files, while the only other node with its last writes is down. */
function restartNode(s: Script): void {
  settle(s)
  const leader = s.choose('leader', 1)
  const node = s.choose('follower', 1)
  const absent = s.choose('follower', minorityOf(s), [leader, node])
  const cut = s.nodes > 2 && s.has('partition') ? isolate(s, absent) : undefined
  s.wait(0, 0, 5)
  s.fill(3, [absent])
  const others = s.choose('leader', minorityOf(s), [node, absent])
  const death = s.hit('kill', node)
  const endOutage = takeDown(s, others)
  s.wait(0, 0, 5)
  if (cut) s.end(cut)
  s.end(death)
  s.ready(node)
  readAndWrite(s, others)
  endOutage()
}

/** The others elect a successor. The old leader still takes itself for one when it hears of that, and loses its last writes. */
function replaceLeader(s: Script, strandWrites: (old: Label) => void): void {
  if (s.nodes < 3 || !s.has('partition')) return
  settle(s)
  const old = s.choose('leader', 1)
  const cut = isolate(s, old)
  s.wait(0, 0, 5)
  strandWrites(old)
  s.wait(0, 0, 20)
  const pause = s.has('pause') ? s.hit('pause', old) : undefined
  readAndWrite(s, old)
  s.end(cut)
  if (pause) s.end(pause)
  s.wait(0.7, 0.7, 400)
}

/** A follower learns of the next term from its leader, and not from a candidate. */
function missElection(s: Script): void {
  settle(s)
  const behind = s.choose('follower', minorityOf(s))
  const endAbsence = takeDown(s, behind)
  const old = s.choose('leader', 1, [behind])
  s.endSoon(s.hit('kill', old))
  s.ready(old)
  readAndWrite(s, behind)
  endAbsence()
  s.ready(behind)
  s.wait(0.5, 0.5, 300)
}

/** The nodes compact their logs if their threshold is low. A follower that has missed that gets a snapshot. */
function takeSnapshots(s: Script, writes: number): void {
  settle(s)
  const behind = s.choose('follower', Math.min(1, minorityOf(s)))
  const endAbsence = takeDown(s, behind)
  s.fill(writes, [behind])
  endAbsence()
  s.ready(behind)
  s.wait(1, 1, 500)
}
