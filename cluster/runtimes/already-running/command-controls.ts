/**
 * Breaks and repairs the nodes of a running cluster by the commands of its definition. A fault is on record from before
 * its command starts until the command that ends it has succeeded.
 *
 * No repair waits for another, but one may fail because of another fault: `heal` cannot reach into a dead container, and
 * `restart` may wait for a quorum. So a repair that fails while another fault is open is postponed, and the run goes on.
 * It is tried again after each other repair. When only postponed repairs are left, all get their last attempts at once.
 */

import type { Clock } from '../../base/clock.ts'
import { warn } from '../../base/warnings.ts'
import { commandFor } from '../../definitions/command-words.ts'
import type { DefinedNode } from '../../definitions/definition.ts'
import { type Controls, type Link, peerLinks } from '../../interfaces/controls.ts'
import type { EventWithoutTime } from '../../interfaces/events.ts'
import type { NodeId } from '../../interfaces/system.ts'
import { type Ended, runCommand } from '../../machine/processes/run-command.ts'
import type { ClusterDefinition } from './definition.ts'
import { type Outage, settleUs } from './observe.ts'
import { endFault, endLeftFaults, type OpenFault, watchForEnd, writeDown } from './open-faults.ts'
import { closesDuring, isOpen, opensWithin } from './port.ts'

export interface CommandControlsOptions {
  readonly definition: ClusterDefinition
  readonly clock: Clock
  /** No fault begins after it is aborted. */
  readonly signal: AbortSignal
  node(id: NodeId): DefinedNode
  /** Whether one of the definition's own faults is open. `retryPostponed` must be called when one has ended. */
  hasOwnFaults(): boolean
  emit(event: EventWithoutTime): void
  log(text: string): void
}

/** The values for the placeholders of a command. */
interface Placeholders {
  readonly node: DefinedNode
  readonly other?: DefinedNode | undefined
  readonly start?: string
}

/** A node that is killed or frozen, or what the node `from` sends to it. */
type Target = Pick<Outage, 'control' | 'node' | 'from'>

interface OpenDamage {
  readonly outage: Outage
  readonly record: OpenFault
  erase(): void
  /** `active` until its repair has failed, and again during each new attempt. `failed` after the last attempt. */
  state: 'active' | 'postponed' | 'failed'
  /** The node has responded although it should be down. */
  hasResponded?: boolean
}

const commandPairs = { crash: ['kill', 'restart'], pause: ['pause', 'resume'], links: ['cut', 'heal'] } as const

/** `restart` runs a second time if the node accepts no connection within this time. */
const readyMs = 60_000

export class CommandControls {
  readonly controls: Partial<Controls>
  /** All faults so far, oldest first. */
  readonly outages: Outage[] = []
  readonly #options: CommandControlsOptions
  /** The commands for a node, or for a link, run one after the other. */
  readonly #queues = new Map<string, Promise<void>>()
  readonly #open = new Map<string, OpenDamage>()
  /** These repairs run again after the restart of their node, as they may have done nothing while it was dead. */
  readonly #repairedWhileDead = new Set<Target>()
  /** The nodes that have accepted no connection since their restart, and how to stop waiting for them. */
  readonly #starting = new Map<NodeId, AbortController>()
  readonly #waiting: (() => void)[] = []
  #unfinished = 0

  constructor(options: CommandControlsOptions) {
    this.#options = options
    const has = (control: Target['control']): boolean => commandPairs[control].every((name) => options.definition[name])
    this.controls = {
      ...(has('crash') && {
        crash: { kill: (node) => this.#break(deathOf(node)), restart: (node) => this.#repair(deathOf(node)) },
      }),
      ...(has('pause') && {
        pause: { pause: (node) => this.#break(pauseOf(node)), resume: (node) => this.#repair(pauseOf(node)) },
      }),
      ...(has('links') && {
        links: {
          cut: (links) => {
            for (const link of links) this.#break(cutOf(link))
          },
          heal: (links) => {
            for (const link of links) this.#repair(cutOf(link))
          },
        },
      }),
    }
  }

  /** Ends the faults that earlier runs have left. Must be called before the first fault. `correctedOwn` knows the own faults. */
  async endEarlierFaults(correctedOwn: (fault: OpenFault) => OpenFault | undefined): Promise<void> {
    const left = await endLeftFaults(this.#options.log, (fault) => this.#corrected(fault, correctedOwn))
    if (left > 0)
      throw new Error('faults from an earlier run could not be healed. Run `npx faultline heal` for details')
    watchForEnd()
  }

  /** Repairs all that is still broken. `signal` must have been aborted. */
  async endAll(): Promise<void> {
    for (const { outage } of this.#open.values()) if (outage.control !== 'crash') this.#repair(outage)
    for (const node of Object.keys(this.#options.definition.nodes)) {
      const death = deathOf(node)
      this.#enqueue(death, () =>
        this.#starting.has(node) && !this.#isDead(node) ? this.#repeat(death) : this.#end(death),
      )
    }
    await new Promise<void>((resolve) => this.whenFinished(resolve))
    for (const name of this.#open.keys()) warn(`${name} is still active. Run: npx faultline heal`)
  }

  /** Tries the postponed repairs again. */
  retryPostponed(): void {
    const isLast = !this.#hasActiveFaults()
    for (const damage of this.#open.values()) {
      if (damage.state !== 'postponed') continue
      this.#enqueue(damage.outage, async () => {
        const isStillDue = this.#open.get(nameOf(damage.outage)) === damage && damage.state === 'postponed'
        if (isStillDue) await this.#end(damage.outage, isLast)
      })
    }
  }

  whenFinished(done: () => void): void {
    if (this.#unfinished === 0) done()
    else this.#waiting.push(done)
  }

  hasOpenFaults(): boolean {
    return this.#open.size > 0 || this.#unfinished > 0
  }

  isStarting(node: NodeId): boolean {
    return this.#starting.has(node)
  }

  /** Must be called for each response, so that the events do not show a node as down while it responds. */
  responded(node: NodeId, sentUs: number): void {
    for (const damage of this.#open.values()) {
      const { control, brokenUs, repairUs } = damage.outage
      if (damage.outage.node !== node || control === 'links' || damage.hasResponded) continue
      if (brokenUs === undefined || repairUs !== undefined || sentUs < brokenUs + settleUs) continue
      damage.hasResponded = true
      this.#options.emit({ type: control === 'crash' ? 'node-ready' : 'node-resumed', node })
    }
  }

  async run(command: string, placeholders: Placeholders): Promise<Ended> {
    const ended = await runCommand(filled(command, placeholders), this.#directory)
    this.#options.log(ended.text)
    return ended
  }

  /** Breaks something, unless it is already broken in this way. */
  #break(target: Target): void {
    const { clock, emit, signal } = this.#options
    const { control, node } = target
    this.#enqueue(target, async () => {
      const watchesPort = control === 'crash' && (await isOpen(this.#options.node(node)))
      if (signal.aborted) return
      const open = this.#open.get(nameOf(target))
      if (open?.state === 'postponed' && watchesPort) {
        this.#repaired(open) // Its `restart` has timed out, but has started the node.
      } else if (open !== undefined) {
        if (open.state === 'postponed' && open.outage.brokenUs !== undefined) open.state = 'active'
        return
      }
      const outage: Outage = { ...target, beganUs: clock.monotonicUs() }
      const record = this.#recordOf(target)
      this.#open.set(nameOf(target), { outage, record, state: 'active', erase: writeDown(record) })
      this.outages.push(outage)
      if (control === 'crash') this.#starting.get(node)?.abort()
      const running = this.run(this.#commandsOf(target).begin, this.#placeholdersOf(target))
      const closes = watchesPort && closesDuring(this.#options.node(node), running)
      const { isOk, text } = await running
      if (!isOk) {
        emit({ type: 'command-failed', node, what: text })
        return this.#end(target) // The command may have done a part of its work.
      }
      outage.brokenUs = clock.monotonicUs()
      emit(beginOf(target))
      outage.hasClosedPort = await closes
      if (control === 'crash') await this.#endPause(outage)
    })
  }

  /** A new process is not frozen. But if it is not certain that the old one died, it must not stay frozen. */
  async #endPause({ node, hasClosedPort }: Outage): Promise<void> {
    const pause = this.#open.get(nameOf(pauseOf(node)))
    if (pause === undefined) return
    pause.outage.repairUs ??= this.#options.clock.monotonicUs()
    if (!hasClosedPort) await this.run(this.#commandsOf(pause.outage).end, this.#placeholdersOf(pause.outage))
    this.#close(pause)
  }

  #repair(target: Target): void {
    this.#enqueue(target, () => this.#end(target))
  }

  /** Unless `isLast`, a failure only postpones the repair. */
  async #end(target: Target, isLast = !this.#hasFaultsBesides(target)): Promise<void> {
    const { clock, emit, log } = this.#options
    const damage = this.#open.get(nameOf(target))
    if (damage === undefined) return
    damage.state = 'active'
    damage.outage.repairUs ??= clock.monotonicUs()
    const wasDead = target.control !== 'crash' && this.#isDead(target.node)
    const { isOk, text } = await endFault(damage.record, isLast ? undefined : 1)
    log(text)
    if (isOk) {
      if (wasDead) this.#repairedWhileDead.add(target)
      this.#repaired(damage)
    } else if (isLast) {
      damage.state = 'failed'
      emit({ type: 'harness', what: `${nameOf(target)} could not be healed: ${text}` })
    } else {
      damage.state = 'postponed'
      log(`the repair of ${nameOf(target)} is postponed, because another fault may have kept it from succeeding`)
    }
    if (isOk || !this.#hasActiveFaults()) this.retryPostponed()
  }

  #repaired(damage: OpenDamage): void {
    const { control, node, brokenUs } = damage.outage
    this.#close(damage)
    if (brokenUs !== undefined) this.#options.emit(endOf(damage.outage))
    if (control === 'crash' && (brokenUs !== undefined || this.#starting.has(node))) void this.#awaitStart(node)
    for (const target of this.#repairedWhileDead) {
      if (this.#isDead(target.node)) continue
      this.#repairedWhileDead.delete(target)
      this.#enqueue(target, () => this.#repeat(target))
    }
  }

  /** Runs a repair that has succeeded once more, unless the same fault has begun again. */
  async #repeat(target: Target): Promise<void> {
    if (!this.#open.has(nameOf(target))) await this.run(this.#commandsOf(target).end, this.#placeholdersOf(target))
  }

  #close({ outage, erase }: OpenDamage): void {
    outage.repairedUs = this.#options.clock.monotonicUs()
    erase()
    this.#open.delete(nameOf(outage))
  }

  #isDead(node: NodeId): boolean {
    return this.#open.has(nameOf(deathOf(node)))
  }

  #hasFaultsBesides(target: Target): boolean {
    return (
      this.#hasOwnFaults() || [...this.#open].some(([name, { state }]) => name !== nameOf(target) && state !== 'failed')
    )
  }

  /** Whether another repair is yet to come, or is running. */
  #hasActiveFaults(): boolean {
    return this.#hasOwnFaults() || [...this.#open.values()].some(({ state }) => state === 'active')
  }

  /** At the end of a run, their repairs have begun too, and might never succeed. */
  #hasOwnFaults(): boolean {
    return !this.#options.signal.aborted && this.#options.hasOwnFaults()
  }

  async #awaitStart(node: NodeId): Promise<void> {
    const wait = new AbortController()
    const signal = AbortSignal.any([wait.signal, this.#options.signal])
    this.#starting.set(node, wait)
    if (!(await opensWithin(this.#options.node(node), readyMs, signal)) && !signal.aborted) {
      // `restart` may have started nothing, because the killed process was still there.
      this.#enqueue(deathOf(node), () => this.#repeat(deathOf(node)))
      await opensWithin(this.#options.node(node), Number.POSITIVE_INFINITY, signal)
    }
    if (signal.aborted) return
    this.#starting.delete(node)
    this.#options.emit({ type: 'node-ready', node })
  }

  #enqueue(target: Target, work: () => Promise<void>): void {
    const queue = target.from === undefined ? target.node : nameOf(target)
    this.#unfinished++
    const done = (this.#queues.get(queue) ?? Promise.resolve())
      .then(work)
      .catch((error: unknown) => this.#options.emit({ type: 'harness', what: `${nameOf(target)}: ${String(error)}` }))
      .then(() => {
        if (--this.#unfinished === 0) for (const waiting of this.#waiting.splice(0)) waiting()
      })
    this.#queues.set(queue, done)
  }

  /** Faults of earlier runs on this cluster end by the present commands, as the earlier ones may have been wrong. */
  #corrected(fault: OpenFault, correctedOwn: (fault: OpenFault) => OpenFault | undefined): OpenFault {
    const { nodes } = this.#options.definition
    if (JSON.stringify(fault.nodes) !== JSON.stringify(nodes)) return fault
    const ids = Object.keys(nodes)
    const targets = [...ids.map(deathOf), ...ids.map(pauseOf), ...peerLinks(ids).map(cutOf)]
    const target = targets.find((each) => nameOf(each) === fault.what && this.#commandsOf(each).end !== '')
    return target === undefined ? (correctedOwn(fault) ?? fault) : this.#recordOf(target)
  }

  #recordOf(target: Target): OpenFault {
    const end = filled(this.#commandsOf(target).end, this.#placeholdersOf(target))
    return { what: nameOf(target), end, directory: this.#directory, nodes: this.#options.definition.nodes }
  }

  #commandsOf({ control }: Target): { readonly begin: string; readonly end: string } {
    const [begin = '', end = ''] = commandPairs[control].map((name) => this.#options.definition[name])
    return { begin, end }
  }

  #placeholdersOf({ node, from }: Target): Placeholders {
    return { node: this.#options.node(node), other: from === undefined ? undefined : this.#options.node(from) }
  }

  get #directory(): string {
    return this.#options.definition.directory ?? process.cwd()
  }
}

function filled(command: string, { node, ...more }: Placeholders): string[] {
  return commandFor(command, { ...node, ...more })
}

const deathOf = (node: NodeId): Target => ({ control: 'crash', node })
const pauseOf = (node: NodeId): Target => ({ control: 'pause', node })
const cutOf = ({ from, to }: Link): Target => ({ control: 'links', node: to, from })

/** Records contain these names, so they must not change. */
function nameOf({ control, node, from }: Target): string {
  if (control === 'links') return `the cut from ${from} to ${node}`
  return `the ${control === 'crash' ? 'death' : 'pause'} of ${node}`
}

function beginOf({ control, node, from }: Target): EventWithoutTime {
  if (from !== undefined) return { type: 'link-cut', link: { from, to: node } }
  if (control === 'pause') return { type: 'node-paused', node }
  return { type: 'node-dead', node, wanted: true, how: 'killed by command', cause: 'kill' }
}

function endOf({ control, node, from }: Target): EventWithoutTime {
  if (from !== undefined)
    return { type: 'link-healed', link: { from, to: node }, held: 0, destroyed: 0, isByCommand: true }
  return { type: control === 'pause' ? 'node-resumed' : 'node-started', node }
}
