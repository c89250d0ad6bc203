/**
 * One simulated node: its program, disk and clock, and whether it is running, paused or dead. Events for a paused node
 * wait until it is resumed.
 */

import assert from 'node:assert/strict'
import type { Random } from '../../base/random.ts'
import type { CrashPoint } from '../../interfaces/controls.ts'
import type { DiskHit } from '../../interfaces/disk.ts'
import type { Env, NetworkListener } from '../../interfaces/program/env.ts'
import type { NodeProgram, NodeSetup, RunningNode } from '../../interfaces/program/program.ts'
import type { ApiAnswer, ApiRequest } from '../../interfaces/program/program-api.ts'
import type { NodeId, Unreachable } from '../../interfaces/system.ts'
import type { DeathCause, ReportedEvent } from '../../interfaces/system-event.ts'
import { MachineClock } from '../../runtimes/node-clock.ts'
import type { Scheduler } from '../../runtimes/sim/scheduler.ts'
import type { RaftEvent } from '../audit/events.ts'
import type { Message } from '../raft/message.ts'
import { SimDisk } from './disk.ts'
import type { SimTape } from './tape.ts'

/** Random crashes: the probability of one at each crash point. The simulator restarts these nodes by itself. */
export interface CrashPointOptions {
  readonly probability: number
  /** No random crashes after this simulated time, so that the system can recover before the run ends. */
  readonly untilUs?: number
}

/** Thrown in the code of the node to end it at once. Only the simulator may catch it. */
class CrashPointReached extends Error {
  override readonly name = 'CrashPointReached'
  /** Whether this is a random crash, not one that was armed. */
  readonly isRandom: boolean
  readonly point: string

  constructor(point: string, isRandom: boolean) {
    super(`crash point ${point}`)
    this.isRandom = isRandom
    this.point = point
  }
}

/** The parts of the simulation that a node uses. */
export interface NodeContext {
  readonly scheduler: Scheduler
  readonly random: Random
  readonly crashPoints: CrashPointOptions | undefined
  /** Called for every event of the node; `undefined` if no trace is wanted. */
  readonly onTrace: ((timeUs: number, node: NodeId, what: string) => void) | undefined
  readonly tape?: SimTape | undefined
  send(from: SimNode, to: NodeId, message: Message): void
  report(node: NodeId, event: ReportedEvent): void
  diskHit?(node: NodeId, hit: DiskHit): void
  trace(node: NodeId, events: readonly RaftEvent[]): void
  ready(node: NodeId): void
  /** The node died by itself, because of a broken disk, or at a crash point. */
  died(node: NodeId, death: Death): void
  log(node: NodeId, line: string): void
}

export interface Death {
  readonly how: string
  readonly cause: DeathCause
  readonly crashPoint?: string
  readonly hadUnsyncedData?: true
  /** The program threw this error or refused to start, like a real child process that crashes. */
  readonly error?: Error
  /** The death was a random crash, after which the node starts again. */
  readonly isRandom?: boolean
}

export class SimNode {
  readonly id: NodeId
  readonly disk: SimDisk
  readonly clock: MachineClock
  readonly #crashRandom: Random
  #armed: CrashPoint | undefined
  #program: NodeProgram
  #setup: NodeSetup
  #context: NodeContext
  #trace: ((what: string) => void) | undefined
  /** Number of starts. Callbacks of earlier incarnations are ignored. */
  #incarnation = 0
  #isAlive = false
  #isPaused = false
  #isWiped = false
  #deferred: (() => void)[] = []
  #running: RunningNode | undefined
  #listener: NetworkListener | undefined

  constructor(program: NodeProgram, setup: NodeSetup, context: NodeContext) {
    const { id } = setup
    const { scheduler, random, onTrace } = context
    this.id = id
    this.#program = program
    this.#setup = setup
    this.#context = context
    this.#trace = onTrace && ((what) => onTrace(scheduler.monotonicUs(), id, what))
    this.disk = new SimDisk(scheduler, random.fork(`disk ${id}`), {
      onOperation: this.#trace,
      onHit: (hit) => context.diskHit?.(id, hit),
      tape: context.tape?.diskOf(id),
    })
    this.clock = new MachineClock(scheduler)
    this.#crashRandom = random.fork(`crash points ${id}`)
  }

  get isAlive(): boolean {
    return this.#isAlive
  }

  get isPaused(): boolean {
    return this.#isPaused
  }

  /** A wiped node must not start before `join`, as it would bootstrap the cluster again. */
  get isWiped(): boolean {
    return this.#isWiped
  }

  /** Deletes all files of the dead node. */
  wipe(): void {
    assert(!this.#isAlive, 'a running node is wiped')
    this.#trace?.('wipe')
    this.#isWiped = true
    this.disk.wipe()
  }

  join(identity: Pick<NodeSetup, 'joinsAs'>): void {
    this.#isWiped = false
    this.#setup = { ...this.#setup, ...identity }
  }

  start(): void {
    if (this.#isAlive) return
    assert(!this.#isPaused && this.#deferred.length === 0, 'a pause has outlasted the death of its node')
    this.#isAlive = true
    const incarnation = ++this.#incarnation
    this.#trace?.('start')
    this.#run(incarnation, () => {
      this.#running = this.#program.start(this.#env(incarnation), this.#setup, (error) => {
        if (error) this.#die(error)
        else this.#context.ready(this.id)
      })
    })
  }

  /** Ends the node between two of its events, as `kill -9` does. */
  kill(): void {
    if (!this.#isAlive) return
    this.#stop()
    this.disk.kill()
  }

  /** Like `kill`, but the disk also loses unsynced data, even if the node is already dead. Returns whether it had any. */
  cutPower(): boolean {
    if (this.#isAlive) this.#stop()
    this.#trace?.('power cut')
    return this.disk.cutPower()
  }

  #stop(): void {
    this.#trace?.('kill')
    this.#isAlive = false
    this.#isPaused = false
    this.#deferred = []
    this.#running = undefined
    this.#listener = undefined
  }

  pause(): void {
    this.#trace?.('pause')
    if (this.#isAlive) this.#isPaused = true
  }

  resume(): void {
    if (!this.#isPaused) return
    this.#trace?.('resume')
    this.#isPaused = false
    const deferred = this.#deferred
    this.#deferred = []
    const incarnation = this.#incarnation
    for (const run of deferred) this.#run(incarnation, run)
  }

  /** Returns false if the node is dead. `onRead` is called right before its program gets the message. */
  deliver(from: NodeId, message: Message, onRead?: () => void): boolean {
    if (!this.#isAlive) return false
    this.#trace?.(`${message.type} of term ${message.term} from ${from}`)
    this.#run(this.#incarnation, () => {
      if (this.#listener) onRead?.()
      this.#listener?.message(from, message)
    })
    return true
  }

  unreachable(to: NodeId, cause: Unreachable): void {
    this.#trace?.(`${to} ${cause}`)
    this.#run(this.#incarnation, () => this.#listener?.unreachable(to, cause))
  }

  /** Returns false if the node is dead. If it dies before it answers, `reply` is never called. */
  handle(request: ApiRequest, reply: (answer: ApiAnswer) => void, onRead?: () => void): boolean {
    if (!this.#isAlive) return false
    this.#trace?.(`${request.method} ${request.path}`)
    this.#run(this.#incarnation, () => {
      onRead?.()
      this.#running?.handle(request, reply)
    })
    return true
  }

  /** Kills the node the next time it passes this crash point. */
  arm(point: CrashPoint | undefined): void {
    this.#armed = point
  }

  #die(error: Error): void {
    const isDiskFault = this.disk.hasReturnedFault
    this.kill()
    const cause = error.cause instanceof Error ? `: ${error.cause.message}` : ''
    this.#context.log(
      this.id,
      `${isDiskFault ? 'the disk failed' : 'invariant broken'}: ${error.stack ?? error.message}`,
    )
    const how = `${isDiskFault ? 'disk: ' : ''}${error.message}${cause}`
    this.#context.died(this.id, { how, cause: isDiskFault ? 'disk' : 'itself', error })
  }

  /** Runs code of the node, unless that incarnation has ended. While the node is paused, the code waits. */
  #run(incarnation: number, run: () => void): void {
    if (!this.#isAlive || incarnation !== this.#incarnation) return
    if (this.#isPaused) {
      this.#deferred.push(run)
      return
    }
    try {
      run()
    } catch (cause) {
      if (!(cause instanceof CrashPointReached))
        return this.#die(cause instanceof Error ? cause : new Error(String(cause)))
      this.#trace?.(cause.message)
      this.kill()
      const { message: how, point: crashPoint, isRandom } = cause
      this.#context.died(this.id, { how, cause: 'crash-point', crashPoint, isRandom })
    }
  }

  #env(incarnation: number): Env {
    const { random } = this.#context
    const enter = (run: () => void): void => this.#run(incarnation, run)
    return {
      clock: {
        monotonicUs: () => this.clock.monotonicUs(),
        wallUs: () => this.clock.wallUs(),
        after: (us, run) =>
          this.clock.after(us, () => {
            if (incarnation === this.#incarnation) this.#trace?.('timer')
            enter(run)
          }),
      },
      random: random.fork(`node ${this.id} ${incarnation}`),
      disk: this.disk.open(enter),
      network: {
        // Only the programs of the store run in the simulation.
        send: (to, message) => this.#context.send(this, to, message as Message),
        listen: (listener) => {
          this.#listener = listener
        },
      },
      report: (event) => this.#context.report(this.id, event),
      trace: (events) => this.#context.trace(this.id, events as readonly RaftEvent[]),
      crashPoint: (name) => this.#passCrashPoint(name),
    }
  }
  /** Kills the node at a named moment of its work, at random or on demand. A real kill hits these moments only by luck. */
  #passCrashPoint(point: string): void {
    if (this.#armed === point) {
      this.#armed = undefined
      throw new CrashPointReached(point, false)
    }
    const { crashPoints, scheduler } = this.#context
    if (!crashPoints || scheduler.monotonicUs() >= (crashPoints.untilUs ?? Number.POSITIVE_INFINITY)) return
    if (this.#crashRandom.chance(crashPoints.probability)) throw new CrashPointReached(point, true)
  }
}
