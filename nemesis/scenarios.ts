/**
 * Draws the scenarios of a plan. Each one leads a replicated system into a situation that independent faults rarely
 * reach. They know nothing about a particular system or bug.
 */

import { drawTarget } from '../cluster/fault.ts'
import type { Place, Target } from '../cluster/fault-target.ts'
import type { Random } from '../cluster/random.ts'
import { type FaultNames, isOwn, nameIn, parseFault } from './registry.ts'
import type { Label, Scenarios, Step } from './scenario.ts'

export interface DrawScenariosOptions extends FaultNames {
  /** The faults that may be used, as `NAME` or `NAME:TARGET`. */
  readonly faults: readonly string[]
  /** Targets that are never drawn, as `NAME:TARGET`. */
  readonly without: readonly string[]
  readonly nodes: number
  readonly random: Random
  /** Length of the main phase. */
  readonly durationMs: number
  /** The length of faults that the system needs to fail over, if it is known. */
  readonly faultLengthMs?: number | undefined
  /** Time without faults after each scenario, for systems that need longer to recover. */
  readonly calmMs?: number | undefined
  /** The share of scenarios during which all links are slow. */
  readonly slowShare: number
}

interface Scenario {
  /** The faults that it cannot do without. */
  readonly needs: readonly string[]
  /** Default: 3. */
  readonly minNodes?: number
  /** No slow links are added to it, because its steps depend on the delay of the links. */
  readonly keepsLinks?: true
  write(script: Script): void
}

/** A long run repeats its scenarios. */
const mostScenarios = 100

/** The share of scenarios that an own fault overlaps, if there are own faults. */
const ownShare = 0.6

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
      s.blink(s.hit('kill', old))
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
        s.blink(s.hit('kill', s.choose('follower', s.nodes, [behind])))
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
      s.blink(s.drawn('kill:all'))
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
      if (s.has('power') && s.random.chance(0.5)) s.blink(s.hit('power', old))
    },
  },

  /** One fault with a random target. */
  single: {
    needs: [],
    minNodes: 1,
    write(s) {
      s.drawn()
      s.wait(1, 3)
    },
  },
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
  const { calmMs, durationMs, faultLengthMs = 2000, faults, nodes, random, slowShare } = options
  const count = Math.min(mostScenarios, Math.ceil(durationMs / faultLengthMs))
  const deck = Object.entries(scenarios).filter(
    ([, { minNodes = 3, needs }]) => nodes >= minNodes && needs.every((fault) => allows(faults, fault)),
  )
  const own = faults.filter(isOwn)
  const order = Array.from({ length: Math.ceil(count / deck.length) }, (_none, at) => random.fork(`order ${at}`))
  const list = order
    .flatMap((stream) => stream.shuffle(deck))
    .slice(0, count)
    .map(([name, { write, keepsLinks }], at) => {
      const script = new Script({ ...options, random: random.fork(`scenario ${at}`) })
      // The first scenario measures the failover time.
      const isSlow = at > 0 && !keepsLinks && script.has('weather:slow') && script.random.chance(slowShare)
      const isCrawling = isSlow && script.has('weather:crawling') && script.random.chance(0.25)
      if (isSlow) script.drawn(isCrawling ? 'weather:crawling' : 'weather:slow', 'all')
      write(script)
      if (own.length > 0 && script.random.chance(ownShare)) script.overlap(script.random.pick(own))
      return { id: `s${at + 1}`, name, steps: script.steps }
    })
  return { failoverMs: Math.ceil(faultLengthMs / 2), ...(calmMs === undefined ? {} : { calmMs }), list }
}

/** `fault` is `NAME:TARGET`, or `NAME` for all its targets. */
function allows(faults: readonly string[], fault: string): boolean {
  return faults.includes(fault) || faults.includes(nameIn(fault))
}

/** Writes the steps of one scenario. */
class Script {
  readonly steps: Step[] = []
  readonly random: Random
  readonly nodes: number
  readonly #options: DrawScenariosOptions

  constructor(options: DrawScenariosOptions) {
    this.#options = options
    this.random = options.random
    this.nodes = options.nodes
  }

  /** The size of the largest minority, or 1 if partitions may only isolate the leader. */
  get minority(): number {
    return Math.min((this.nodes - 1) >> 1, this.has('partition') ? this.nodes : 1)
  }

  has(fault: string): boolean {
    const { faults, without } = this.#options
    return allows(faults, fault) && !(fault.includes(':') && without.includes(fault))
  }

  /** A fault that takes nodes out of the cluster. */
  anyWay(): string {
    const target = this.has('partition') ? '' : ':leader'
    return this.random.pick(['partition', 'partition', ...['kill', 'pause'].filter((name) => this.has(name + target))])
  }

  choose(role: 'leader' | 'follower', count: number, outside: readonly Label[] = []): Label {
    const as = `${role}${this.steps.filter((step) => step.step === 'choose' && step.role === role).length + 1}`
    this.steps.push({ step: 'choose', as, role, count, outside, draw: this.random.uint32() })
    return as
  }

  /** Begins a fault on chosen nodes. Returns the name for `end`. */
  hit(fault: string, on: Label, from?: Label): string {
    const { fixed, name } = parseFault(fault)
    return this.#begin(
      name,
      { pick: fixed.pick ?? 'these', draw: this.random.uint32() },
      { on, ...(from === undefined ? {} : { from }) },
    )
  }

  /** Begins a fault with a random target, at the place if one is given. */
  drawn(choice = this.random.pick(this.#options.faults), at?: Place): string {
    const { without } = this.#options
    const { fault, fixed, name } = parseFault(choice, this.#options)
    const picks = fault.picksWithout?.(without) ?? fault.picks
    for (;;) {
      const target = { ...drawTarget({ ...fault, picks }, this.random), ...fixed, ...(at && { at }) }
      const isUsual = !without.includes(`${name}:${target.pick}`) && !fault.rarePicks?.includes(target.pick)
      if (fixed.pick !== undefined || isUsual) return this.#begin(name, target)
    }
  }

  /** Begins one more fault at a random point of the steps so far at which they wait. It lasts until the scenario ends. */
  overlap(choice: string): void {
    const waits = this.steps.flatMap(({ step }, at) => (['wait', 'writes', 'failover'].includes(step) ? at : []))
    this.drawn(choice)
    this.steps.splice(this.random.pick(waits), 0, ...this.steps.splice(-1))
  }

  end(fault: string): void {
    this.steps.push({ step: 'end', fault })
  }

  /** Lets frozen nodes run for a moment. Returns the name of the fault that freezes them again. */
  turn(pause: string, nodes: Label): string {
    this.end(pause)
    this.wait(0.08, 0.15)
    const again = this.hit('pause', nodes)
    this.wait(0.1, 0.1)
    return again
  }

  /** Ends a fault almost at once. */
  blink(fault: string): void {
    this.wait(0.03, 0.03)
    this.end(fault)
  }

  /** Waits for a random time between these multiples of the failover time. */
  wait(min: number, max: number): void {
    this.steps.push({
      step: 'wait',
      failovers: this.random.between(Math.round(min * 100), Math.round(max * 100)) / 100,
    })
  }

  writes(count: number, outside: readonly Label[], failovers = 4): void {
    if (count > 0) this.steps.push({ step: 'writes', count, outside, failovers })
  }

  failover(outside: readonly Label[]): void {
    this.steps.push({ step: 'failover', outside })
  }

  #begin(fault: string, target: Target, nodes: { on?: Label; from?: Label } = {}): string {
    const as = `${fault}${this.steps.filter((step) => step.step === 'begin' && step.fault === fault).length + 1}`
    this.steps.push({ step: 'begin', as, fault, target, ...nodes })
    return as
  }
}
