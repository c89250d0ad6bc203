/**
 * Draws the scenarios of a plan. Each one leads a replicated system into a situation that independent faults rarely
 * reach. They know nothing about a particular system or bug.
 */

import type { Random } from '../../../../cluster/base/random.ts'
import { lookUp, setting } from '../../../../cluster/base/usage.ts'
import { hold, isHold } from '../../../../nemesis/faults/hold-fault.ts'
import type { Label, Scenarios, Step } from '../../../../nemesis/plan/scenario.ts'
import { isExtra, isMembership, parseFault } from '../../../../nemesis/registry.ts'
import { aftermathScenarios } from './aftermath-scenarios.ts'
import { changeScenarios } from './change-scenarios.ts'
import { diskScenarios } from './disk-scenarios.ts'
import { followerScenarios } from './follower-scenarios.ts'
import { lateScenarios } from './late-scenarios.ts'
import { lifeScenarios } from './life-scenarios.ts'
import { leaderScenarios } from './role-scenarios.ts'
import { roundScenarios } from './round-scenarios.ts'
import { allows, type DrawScenariosOptions, type Scenario, Script } from './script.ts'
import { smallClusterScenarios } from './small-cluster-scenarios.ts'
import { voteScenarios } from './vote-scenarios.ts'

/** A long run repeats its scenarios. */
const mostScenarios = 100
/** How often one scenario is drawn to avoid the holds that the run cannot have. */
const mostDraws = 20

/** The share of scenarios that an own fault or a change of the cluster overlaps, if there are such faults. */
const ownShare = 0.6
/** The same for scenarios that draw their own disturbances. An overlapping fault would excuse each of their stalls. */
const ownShareOfDrawn = 0.25

const isolation = 'partition:isolate-leader'

export const scenarios: Readonly<Record<string, Scenario>> = {
  /** Freeze and isolate the leader; when its successor has acknowledged writes, wake it, still isolated. */
  sleeper: {
    needs: [isolation, 'pause:leader'],
    write(s) {
      const old = s.choose('leader', 1)
      const pause = s.hit('pause', old)
      s.hit('partition', old)
      s.failover([old])
      s.writes(10, [old])
      s.end(pause)
      s.wait(0.5, 1)
    },
  },

  /** Restart the isolated leader, which has writes that no other node has, and hand over until it may lead again. */
  comeback: {
    needs: [isolation, 'kill:leader'],
    write(s) {
      const old = s.choose('leader', s.has('kill') ? s.minority : 1)
      const cut = s.hit('partition', old)
      s.wait(0.3, 0.6)
      s.endSoon(s.hit('kill', old))
      s.writes(10, [old])
      handOver(s, { nodes: old, fault: cut }, 2)
    },
  },

  /** The isolated leader dies with writes that no other node has, and returns long after the next election. */
  latecomer: {
    needs: [isolation, 'kill:leader'],
    write(s) {
      const old = s.choose('leader', s.has('kill') ? s.minority : 1)
      const cut = s.hit('partition', old)
      s.wait(0.3, 0.6)
      const kill = s.hit('kill', old)
      // The first messages of the next leader are lost, so the node learns of it from later ones.
      s.end(cut)
      s.failover([old])
      s.writes(s.random.pick([0, 10, 30]), [old])
      s.end(kill)
      s.wait(0.6, 1)
      handOver(s, undefined, 2)
    },
  },

  /** Two sides without a majority campaign, and the frozen node between them wakes up to hear both. */
  tie: {
    needs: ['partition', 'pause'],
    write(s) {
      const hub = s.choose('leader', 1)
      const side = s.choose('follower', (s.nodes - 1) >> 1, [hub])
      s.hit('partition', side, s.choose('follower', s.nodes, [hub, side]))
      const cut = s.hit('partition', hub)
      s.wait(1.2, 2)
      const pause = s.hit('pause', hub)
      s.wait(0.2, 0.3)
      s.end(cut)
      s.wait(0.5, 1)
      s.end(pause)
      s.writes(30, [], 2)
    },
  },

  /** Two sides hold an election in single steps, as only one of them runs at a time. The voter between them restarts. */
  lockstep: {
    needs: ['partition', 'pause', 'kill'],
    keepsLinks: true,
    write(s) {
      const voter = s.choose('follower', 1)
      const first = s.choose('follower', (s.nodes - 1) >> 1, [voter])
      const second = s.choose('follower', s.nodes, [voter, first])
      let frozenVoter = s.hit('pause', voter)
      // A node that restarts while it is frozen stops as soon as it is ready.
      const restartVoter = (afterFailovers: number): void => {
        const kill = s.hit('kill', voter)
        s.wait(afterFailovers, afterFailovers)
        s.end(kill)
        s.wait(0.8, 1)
      }
      s.hit('partition', first, second)
      const cut = s.hit('partition', voter)
      restartVoter(0.6)
      s.end(cut)
      s.wait(0.4, 0.5)
      const [frozenFirst, frozenSecond] = [s.hit('pause', first), s.hit('pause', second)]
      s.wait(0.15, 0.15)
      frozenVoter = s.turn(frozenVoter, voter)
      const frozenAgain = s.turn(frozenFirst, first)
      frozenVoter = s.turn(frozenVoter, voter)
      restartVoter(0.03)
      s.end(frozenVoter)
      s.end(frozenSecond)
      s.wait(0.3, 0.5)
      s.end(frozenAgain)
      s.writes(30, [], 2)
    },
  },

  /** Followers that were frozen send late responses and retries. These reach the old leader after it was replaced. */
  straggler: {
    needs: ['partition', 'pause', 'weather:slow'],
    keepsLinks: true,
    write(s) {
      const slow = s.drawn('weather:slow', 'all')
      s.wait(0.3, 0.3)
      const old = s.choose('leader', 1)
      const late = s.choose('follower', s.nodes >> 1, [old])
      const frozenLate = s.hit('pause', late)
      s.wait(0.8, 1)
      const frozenOld = s.hit('pause', old)
      // The messages that are on their way still arrive.
      s.wait(0.3, 0.3)
      const cut = s.hit('partition', old, late)
      s.hit('partition', old, s.choose('follower', s.nodes, [old, late]))
      s.wait(0.1, 0.1)
      s.end(slow)
      s.end(frozenLate)
      s.failover([old])
      s.writes(10, [old], 2)
      s.wait(0.3, 1)
      s.end(frozenOld)
      s.wait(0.05, 0.25)
      s.end(cut)
      s.wait(0.3, 0.5)
    },
  },

  /** Isolate the leader; as soon as another one serves, take that one out and let the first back in. */
  handover: {
    needs: [isolation],
    write: (s) => handOver(s, undefined, s.random.between(2, 4)),
  },

  /** Followers miss writes, and are then needed for the next majority. */
  laggard: {
    needs: ['partition'],
    write(s) {
      const behind = s.choose('follower', s.minority)
      const fault = s.hit(s.anyWay(), behind)
      s.writes(s.random.pick([10, 50, 300]), [behind], 8)
      // After a restart, many systems have no old entries left, and must send a snapshot.
      if (s.has('kill') && s.random.chance(0.25)) {
        s.endSoon(s.hit('kill', s.choose('follower', s.nodes, [behind])))
        s.writes(5, [behind])
      }
      handOver(s, { nodes: behind, fault }, 2)
    },
  },

  /** Slow down the disks of the followers, cut the power of all nodes, and start the old leader last. */
  blackout: {
    needs: ['power'],
    minNodes: 1,
    write(s) {
      const old = s.choose('leader', s.minority)
      const others = s.choose('follower', s.nodes, [old])
      const disks = s.has('disk:slow') ? s.hit('disk:slow', others) : undefined
      s.wait(0.6, 1)
      s.writes(5, [], 2)
      const power = s.hit('power', others)
      if (s.minority > 0) s.hit('power', old)
      s.wait(0.1, 0.3)
      if (disks) s.end(disks)
      s.end(power)
      s.failover([old])
    },
  },

  /** Restart all nodes at once, so that none remembers what is committed. */
  reboot: {
    needs: ['kill:all'],
    minNodes: 1,
    write(s) {
      s.endSoon(s.drawn('kill:all'))
      s.failover([])
    },
  },

  /** Kill the leader in the middle of a write or a sync, and perhaps cut its power. */
  crash: {
    needs: ['crash-point'],
    minNodes: 1,
    write(s) {
      const old = s.choose('leader', 1)
      s.drawn('crash-point', 'leader')
      s.wait(1, 1.5)
      if (s.has('power') && s.random.chance(0.5)) s.endSoon(s.hit('power', old))
    },
  },

  /** One fault with a random target. */
  single: {
    needs: [],
    minNodes: 1,
    write: (s) => single(s),
  },
}

/** `--scenario all` draws these with `v4` seeds. They are released, so a new scenario needs a new table. */
export const scenariosOfV4: Readonly<Record<string, Scenario>> = {
  ...scenarios,
  ...changeScenarios,
  ...diskScenarios,
  ...followerScenarios,
  ...aftermathScenarios,
  ...voteScenarios,
  ...lateScenarios,
  ...leaderScenarios,
  ...lifeScenarios,
  ...roundScenarios,
}

export const allScenarios: Readonly<Record<string, Scenario>> = { ...scenariosOfV4, ...smallClusterScenarios }

/** The scenarios of a run that names none, and has no emphasis. */
export const generalScenarios: readonly string[] = Object.keys({ ...scenarios, ...changeScenarios })

/** Throws a `UsageError` for an unknown name. With `faults`, the error says that one of those would also do. */
export function scenarioNamed(name: string, faults?: Readonly<Record<string, unknown>>): Scenario {
  if (faults && !Object.hasOwn(allScenarios, name))
    lookUp('scenario or fault', { ...allScenarios, ...faults }, name, (similar) => setting('start-with', [similar]))
  return lookUp('scenario', allScenarios, name, (similar) => setting('scenario', [similar]))
}

export function minNodesOf({ minNodes = 3 }: Scenario): number {
  return minNodes
}

/** Says what a run lacks for a scenario: one of its faults, or its number of nodes. `undefined` if it can be played. */
export function whyUnplayable(
  scenario: Scenario,
  { hasFault, nodes }: { readonly nodes: number; hasFault(fault: string): boolean },
): { readonly fault: string } | { readonly nodes: number } | undefined {
  const fault = scenario.needs.find((each) => !hasFault(each))
  if (fault !== undefined) return { fault }
  return nodes < minNodesOf(scenario) ? { nodes: minNodesOf(scenario) } : undefined
}

/** Default: a random fault. */
function single(s: Script, fault?: string): void {
  s.drawn(fault)
  s.wait(1, 3)
}

interface Outage {
  readonly nodes: Label
  readonly fault: string
}

/** Takes the leader out, lets the nodes back in that were out, and waits for the next leader. */
function handOver(s: Script, first: Outage | undefined, times: number): void {
  let out = first
  for (let left = times; left > 0; left--) {
    const nodes = s.choose('leader', s.minority, out && [out.nodes])
    const fault = s.hit(out ? s.anyWay() : 'partition', nodes)
    if (out) {
      // The others forget their leader before the old nodes return, so the first candidate gets their votes.
      s.wait(0.1, s.random.pick([0.2, 1]))
      s.end(out.fault)
    }
    s.failover([nodes])
    s.writes(s.random.pick([0, 0, 5, 30]), [nodes])
    out = { nodes, fault }
  }
}

/** Each scenario that the faults and the number of nodes allow occurs once before any occurs again. There must be at least one fault. */
export function drawScenarios(options: DrawScenariosOptions): Scenarios {
  const { deck = generalScenarios, durationMs, faultLengthMs = 2000, faults, nodes, only, random } = options
  const { calmMs, healthyWrites, order } = options
  const count = Math.min(mostScenarios, Math.ceil(durationMs / faultLengthMs))
  const possible = Object.entries(allScenarios).filter(
    ([, scenario]) => !whyUnplayable(scenario, { nodes, hasFault: (fault) => allows(faults, fault) }),
  )
  const open = possible.filter(([name]) => deck.includes(name))
  const isOfMembers = ([, { needs }]: Card): boolean => needs.includes('membership')
  const changesMembers = faults.some((choice) => isMembership(choice, options))
  const usual = deal(
    open.filter((card) => !isOfMembers(card)),
    count,
    random,
  )
  const ofMembers = changesMembers ? open.filter(isOfMembers) : []
  // A run without a confirmed change is vacuous, so a scenario with a plain one comes first.
  const openers = random.fork('opener').shuffle(ofMembers.filter(([, { mayOpen }]) => mayOpen))
  const changing = [...openers.slice(0, 1), ...deal(ofMembers, count, random.fork('changes'))]
  // With the fault `membership`, three of four scenarios are about it.
  const mixed = usual.map((card, at) => (at % 4 < 3 && changing.shift()) || card)
  const named = possible.filter(([name]) => only?.includes(name))
  const first = (options.first ?? []).map((name) => cardFor(name, options))
  const cards = [...first, ...(named.length > 0 ? deal(named, count, random) : mixed)]
  const written = cards.map((card, at) => ({
    id: `s${at + 1}`,
    name: card[0],
    steps: reachableSteps(card, at, options),
  }))
  const reachable = written.filter(({ steps }) => !waitsInVain(steps, options))
  const list = reachable.length > 0 ? reachable : written
  return {
    failoverMs: Math.ceil(faultLengthMs / 2),
    ...(calmMs !== undefined && { calmMs }),
    list: order?.flatMap((name) => list.find((each) => each.name === name) ?? []) ?? list,
    ...(healthyWrites !== undefined && { healthyWrites }),
  }
}

type Card = readonly [name: string, scenario: Scenario]

/** A scenario that waits for a message which the run cannot hold is drawn again. A generated one then takes another way. */
function reachableSteps(card: Card, at: number, options: DrawScenariosOptions): readonly Step[] {
  let steps = stepsOf(card, { isFirst: at === 0, random: options.random.fork(`scenario ${at}`) }, options)
  for (let again = 1; again < mostDraws && waitsInVain(steps, options); again++)
    steps = stepsOf(card, { isFirst: at === 0, random: options.random.fork(`scenario ${at} draw ${again}`) }, options)
  return steps
}

function waitsInVain(steps: readonly Step[], { without }: DrawScenariosOptions): boolean {
  return steps.some((step) => step.step === 'begin' && isHold(step) && without.includes(`hold:${step.target.pick}`))
}

/** The steps of a scenario, with the faults that some plays get in addition. */
function stepsOf(
  [, { write, hasNoOverlap, keepsLinks, needs, uses = [] }]: Card,
  { isFirst, random }: { readonly isFirst: boolean; readonly random: Random },
  options: DrawScenariosOptions,
): readonly Step[] {
  const { faults, requestFaults = [], slowShare } = options
  const script = new Script(options, random)
  // The first scenario measures the failover time.
  const mayChangeLinks = !isFirst && !keepsLinks
  const isSlow = mayChangeLinks && script.has('weather:slow') && random.chance(slowShare)
  const isCrawling = isSlow && script.has('weather:crawling') && random.chance(0.25)
  if (isSlow) script.drawn(isCrawling ? 'weather:crawling' : 'weather:slow', 'all')
  else if (mayChangeLinks && requestFaults.length > 0 && random.chance(0.5))
    script.drawn(random.pick(requestFaults), 'all')
  write(script)
  const own = faults.filter(
    (choice) =>
      (isExtra(choice) && parseFault(choice, options).fault !== hold) || options.overlapping?.includes(choice),
  )
  // A second change of members would take the size that a scenario has prepared.
  const extra = needs.includes('membership') ? own.filter((choice) => !isMembership(choice, options)) : own
  // The scenarios for disks place `disk-step` themselves.
  const mayOverlap = !hasNoOverlap && ![...needs, ...uses].includes('disk-step:kill')
  const share = uses.length > 0 ? ownShareOfDrawn : ownShare
  if (extra.length > 0 && mayOverlap && random.chance(share)) script.overlap(random.pick(extra))
  return script.steps
}

/** `name` is that of a scenario, or one of the faults. */
function cardFor(name: string, options: DrawScenariosOptions): Card {
  if (!options.faults.includes(name)) return [name, scenarioNamed(name)]
  // Unlike a single request, this scenario waits until the change is complete.
  if (name === 'membership' && isMembership(name, options)) return ['turnover', scenarioNamed('turnover')]
  return ['single', { needs: [name], write: (s) => single(s, name) }]
}

function deal(deck: readonly Card[], count: number, random: Random): Card[] {
  const rounds = deck.length === 0 ? 0 : Math.ceil(count / deck.length)
  return Array.from({ length: rounds }, (_none, at) => random.fork(`order ${at}`).shuffle(deck))
    .flat()
    .slice(0, count)
}
