/**
 * Lets overlapping faults share the controls of a system. A link that two faults have cut stays cut until both have
 * ended, and a node that two faults have killed stays dead until then. When a fault ends, the damage that others have
 * done to the same link, disk or clock remains.
 */

import type { ClockError, Controls, CrashPoint, Link, LinkWeather } from '../../cluster/interfaces/controls.ts'
import type { Action, DiskDamage } from '../../cluster/interfaces/fault.ts'
import type { NodeId } from '../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../cluster/interfaces/system-event.ts'
import type { ResolvedTarget } from '../plan/plan.ts'

/** A fault that has begun. */
export interface BegunFault {
  readonly id: number
  readonly action: Action
  readonly nodes: readonly NodeId[]
  readonly links: readonly Link[]
  /** What it has broken, such as `dead n1` or `cut n1 n2`. */
  readonly broken: Set<string>
}

/** What an action does to a node or link. */
const states = {
  crash: 'dead',
  stop: 'dead',
  wipe: 'dead',
  power: 'dead',
  pause: 'frozen',
  crashPoint: 'armed',
  disk: 'disk',
  diskSteps: 'watched',
  clock: 'clock',
  links: 'cut',
  weather: 'weather',
  holds: 'held',
  leadership: 'asked',
  members: 'asked',
} as const satisfies Record<Action['control'], string>

type State = (typeof states)[Action['control']]

export class SharedControls {
  readonly #controls: Partial<Controls>
  /** The faults that have not ended, oldest first. */
  #active: readonly BegunFault[] = []
  /** The crash point at which each armed node will die. If two faults arm a node, that of the first counts. */
  readonly #points = new Map<NodeId, CrashPoint>()
  /** All nodes that are dead, from any cause. */
  readonly #down = new Set<NodeId>()
  /** The nodes that have not become ready since their last death. */
  readonly #unready = new Set<NodeId>()
  /** The ids of the holds that have caught a message, and of the disk faults that have struck a call. */
  readonly #struck = new Set<number>()
  #begun = 0

  constructor(controls: Partial<Controls>) {
    this.#controls = controls
  }

  /** Whether the system has the controls for an action, and those that undo it. */
  supports(action: Action): boolean {
    const { control } = action
    const { crash, disk } = this.#controls
    if (damagesFiles(action) && disk?.[action.damage] === undefined) return false
    if (control === 'disk' && typeof action.damage !== 'string' && 'stalls' in action.damage && !disk?.stall)
      return false
    if (control === 'crashPoint') return crash?.arm !== undefined
    if (control === 'stop') return crash?.stop !== undefined
    const mustRestart = control === 'power' || control === 'disk' || control === 'members'
    return this.#controls[control] !== undefined && (crash !== undefined || !mustRestart)
  }

  /** Why the system would refuse an action on these nodes now, if it would. */
  whyRefused(action: Action, nodes: readonly NodeId[]): string | undefined {
    return damagesFiles(action) ? this.#controls.disk?.whyNoDamage?.(nodes) : undefined
  }

  /** Holds a fault whose damage the runtime does itself. `end` undoes it. */
  adopt(action: Action, { nodes, links }: ResolvedTarget): BegunFault {
    const state = states[action.control]
    const things = state === 'cut' || state === 'weather' ? links.map(nameOf) : nodes
    const fault = {
      id: ++this.#begun,
      action,
      nodes,
      links,
      broken: new Set(things.map((thing) => `${state} ${thing}`)),
    }
    this.#active = [...this.#active, fault]
    return fault
  }

  begin(action: Action, resolved: ResolvedTarget): BegunFault {
    const { nodes, links } = resolved
    const state = states[action.control]
    const intactNodes = nodes.filter((node) => !this.#is(state, node))
    const intactLinks = links.filter((link) => !this.#is(state, nameOf(link)))
    const fault = this.adopt(action, resolved)
    const { crash, power, pause, links: cuts, clock } = this.#controls
    switch (action.control) {
      case 'crash':
      case 'wipe':
        for (const node of nodes) if (intactNodes.includes(node) || this.#isStopping(node)) crash?.kill(node)
        break
      case 'stop':
        for (const node of intactNodes) crash?.stop?.(node)
        break
      case 'power': // Also of dead nodes: their machines can still lose unsynced writes.
        for (const node of nodes) power?.cut(node, action.undoesNames)
        break
      case 'pause': // A dead node cannot be frozen. `observe` freezes it after its restart.
        for (const node of intactNodes) if (!this.#is('dead', node)) pause?.pause(node)
        break
      case 'crashPoint':
        for (const node of intactNodes) {
          this.#points.set(node, action.point)
          crash?.arm?.(node, action.point)
        }
        break
      case 'disk':
        for (const node of nodes) this.#damageDisk(node, action.damage)
        break
      case 'clock':
        for (const node of nodes) clock?.set(node, action.error)
        break
      case 'links':
        if (intactLinks.length > 0) cuts?.cut(intactLinks)
        break
      case 'weather':
        for (const link of links) this.#applyWeather(link)
        break
      case 'holds':
        this.#controls.holds?.begin(fault.id, links, action.hold)
        break
      case 'diskSteps': // Each death is held as a fault: see `step-deaths.ts`.
        break
      case 'leadership':
      case 'members': // These controls only send requests: see `membership/`.
        break
      default:
        action satisfies never
    }
    return fault
  }

  /** Undoes what the fault has done, as far as no other fault does the same. */
  end(fault: BegunFault): void {
    const { action, nodes, links } = fault
    const later = this.#active.slice(this.#active.indexOf(fault) + 1)
    this.#active = this.#active.filter((other) => other !== fault)
    const state = states[action.control]
    const freeLinks = links.filter((link) => !this.#is(state, nameOf(link)))
    const { pause, links: cuts, weather, clock, disk } = this.#controls
    switch (action.control) {
      case 'crash':
      case 'stop':
      case 'wipe':
      case 'power':
        for (const node of nodes) if (!this.#is('dead', node)) this.#restart(node)
        break
      case 'pause':
        for (const node of nodes) if (!this.#is('frozen', node) && !this.#is('dead', node)) pause?.resume(node)
        break
      case 'crashPoint':
        for (const node of nodes) {
          const isArmed = this.#is('armed', node)
          if (!isArmed) this.#points.delete(node)
          // A restart disarms the node. If other faults keep it dead, it is disarmed when they restart it.
          if (!this.#is('dead', node) && (!isArmed || fault.broken.has(`dead ${node}`))) this.#restart(node)
        }
        break
      case 'disk':
        for (const node of nodes) {
          // This also repairs bits that other faults have flipped. The node had read them when it restarted.
          disk?.heal(node)
          for (const { damage } of this.#actionsOn('disk', node))
            if (typeof damage !== 'string') this.#damageDisk(node, damage)
          if (this.#down.has(node) && !this.#is('dead', node)) this.#restart(node)
        }
        break
      case 'clock': // If several faults change a clock, the newest error applies.
        for (const node of nodes) {
          const error: ClockError | undefined = this.#actionsOn('clock', node).at(-1)?.error
          if (error === undefined) clock?.reset(node)
          else if (!later.some(({ broken }) => broken.has(`clock ${node}`))) clock?.set(node, error)
        }
        break
      case 'links':
        if (freeLinks.length > 0) cuts?.heal(freeLinks, action.isLossy)
        break
      case 'weather':
        for (const link of links) if (!freeLinks.includes(link)) this.#applyWeather(link)
        if (freeLinks.length > 0) weather?.clear(freeLinks)
        break
      case 'holds':
        this.#controls.holds?.end(fault.id)
        break
      case 'diskSteps':
      case 'leadership':
      case 'members':
        break
      default:
        action satisfies never
    }
  }

  /** Must be called with every event of the system. */
  observe(event: SystemEvent): void {
    if (event.type === 'message-held') this.#struck.add(event.id)
    if (event.type === 'disk-hit' && event.call && !event.isStray)
      for (const { id } of this.#on('disk', event.node)) this.#struck.add(id)
    if (event.type === 'node-started' || event.type === 'node-ready') this.#down.delete(event.node)
    if (event.type === 'node-ready') this.#unready.delete(event.node)
    if (event.type === 'node-ready' && this.#is('frozen', event.node) && !this.#is('dead', event.node))
      this.#controls.pause?.pause(event.node)
    if (event.type !== 'node-dead') return
    const { node, crashPoint } = event
    this.#down.add(node)
    this.#unready.add(node)
    // The faults that armed the node keep it dead until they end.
    if (crashPoint !== undefined && crashPoint === this.#points.get(node))
      for (const { broken } of this.#on('armed', node)) broken.add(`dead ${node}`)
  }

  /**
   * Restarts a node that died of a disk error if its disk has been repaired since. This happens to a node that was
   * frozen when its disk failed: it notices the error only when it continues.
   */
  restartIfRepaired(node: NodeId): void {
    if (this.#down.has(node) && !this.#is('dead', node) && !this.#is('disk', node)) this.#restart(node)
  }

  /** Starts a node that joins. If a fault keeps it dead, it starts when that fault ends. */
  startUnlessKilled(node: NodeId): void {
    if (!this.#is('dead', node)) this.#restart(node)
  }

  /** Whether the fault is a hold that has caught no message yet, or a disk fault that has struck no call. */
  isWaiting({ action, id }: BegunFault): boolean {
    return (action.control === 'holds' || action.control === 'disk') && !this.#struck.has(id)
  }

  /** Whether the processes of this node have exited. */
  isDown(node: NodeId): boolean {
    return this.#down.has(node)
  }

  /** Whether this node is dead, or a fault keeps it dead. */
  isDead(node: NodeId): boolean {
    return this.#down.has(node) || this.#is('dead', node)
  }

  /** Whether this node is ready, and no fault is about to end it. It may be frozen. */
  isReady(node: NodeId): boolean {
    return !this.#unready.has(node) && !this.isDead(node)
  }

  /** Whether this node was asked to shut down and still runs. */
  #isStopping(node: NodeId): boolean {
    return !this.#down.has(node) && this.#on('dead', node).some(({ action }) => action.control === 'stop')
  }

  #on(state: State, thing: string): readonly BegunFault[] {
    return this.#active.filter(({ broken }) => broken.has(`${state} ${thing}`))
  }

  #is(state: State, thing: string): boolean {
    return this.#on(state, thing).length > 0
  }

  #actionsOn<Control extends 'clock' | 'disk' | 'weather'>(
    control: Control,
    thing: string,
  ): readonly Extract<Action, { control: Control }>[] {
    return this.#on(control, thing).map(({ action }) => action as Extract<Action, { control: Control }>)
  }

  /** Restarts a node if it is dead, and arms it again if another fault had armed it. */
  #restart(node: NodeId): void {
    const { crash } = this.#controls
    crash?.restart(node)
    const point = this.#points.get(node)
    if (point !== undefined) crash?.arm?.(node, point)
  }

  #damageDisk(node: NodeId, damage: DiskDamage): void {
    const { crash, disk } = this.#controls
    if (typeof damage !== 'string') {
      if ('slowUs' in damage) disk?.slow(node, damage.slowUs, ...(damage.syncs ? [damage.syncs] : []))
      else if ('stalls' in damage) disk?.stall?.(node, damage.stalls)
      else disk?.fail(node, damage.fails, damage.aim)
      return
    }
    // A node reads its disk only when it starts, so it must restart to notice the damage.
    const isDead = this.#is('dead', node)
    if (!isDead || this.#isStopping(node)) crash?.kill(node)
    disk?.[damage]?.(node)
    if (!isDead) this.#restart(node)
  }

  /** If several faults disturb a link, the worst value of each condition applies. */
  #applyWeather(link: Link): void {
    const all = this.#actionsOn('weather', nameOf(link)).map(({ weather }) => weather)
    const worst = (of: (weather: LinkWeather) => number): number => Math.max(...all.map(of))
    this.#controls.weather?.set([link], {
      lossPercent: worst(({ lossPercent }) => lossPercent),
      duplicatePercent: worst(({ duplicatePercent }) => duplicatePercent),
      reorderPercent: worst(({ reorderPercent }) => reorderPercent),
      delayMs: [worst(({ delayMs }) => delayMs[0]), worst(({ delayMs }) => delayMs[1])],
    })
  }
}

function damagesFiles(action: Action): action is { control: 'disk'; damage: 'flip' | 'truncate' } {
  return action.control === 'disk' && typeof action.damage === 'string'
}

function nameOf({ from, to }: Link): string {
  return `${from} ${to}`
}
