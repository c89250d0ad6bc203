/** Performs the liveness checks of a run, one at a time. It records what the system did, and the judge decides what that means. */
import assert from 'node:assert/strict'
import type { Cancel } from '../../cluster/base/clock.ts'
import { seededRandom } from '../../cluster/base/random.ts'
import { membersOf, votersOf } from '../../cluster/interfaces/system.ts'
import { Coroutine, type Waiting } from '../coroutine.ts'
import type { Aftermath } from '../due-liveness-checks.ts'
import {
  type LivenessCheck,
  type LivenessResult,
  type Majority,
  measuredFailoverUs,
  type Task,
} from '../plan/liveness-check.ts'
import type { RunWait } from '../recovery/run-wait.ts'
import { needFollowers, prolong, restartMajorities, takeBeside, takeFromCalm } from './absences.ts'
import { ActiveLivenessCheck, type Context } from './active.ts'
import { catchUp, stayBusy, stayIdle, unconfirmedFollowers } from './catch-up.ts'
import { Health } from './health.ts'
import { wipeMember } from './wipe.ts'

export interface LivenessCheckerOptions extends Omit<Context, 'health'> {
  /** See `Health`. */
  readonly catchesUp: boolean | undefined
}

/** What the last faults have done. */
export interface Occasion extends Aftermath {
  /** The cluster has had time to recover from all faults. */
  readonly isCalm: boolean
}

export class LivenessChecker {
  readonly results: LivenessResult[] = []
  readonly #context: Context
  readonly #unsubscribe: Cancel
  #active: { readonly liveness: ActiveLivenessCheck; readonly coroutine: Coroutine } | undefined

  constructor({ catchesUp, ...options }: LivenessCheckerOptions) {
    const health = new Health(options.system.status ? catchesUp : false)
    this.#context = { ...options, health }
    this.#unsubscribe = options.system.subscribe((event) => health.observe(event))
  }

  get isBusy(): boolean {
    return this.#active !== undefined
  }

  /** Whether neither the reports of the nodes nor their messages show that all followers have caught up. */
  get mayHideLag(): boolean {
    const { audit, health, system } = this.#context
    return !health.catchesUp && unconfirmedFollowers(votersOf(system), audit?.replication()).length > 0
  }

  get wait(): RunWait | undefined {
    return this.#active?.liveness.wait
  }

  /** Must be called when no fault is active. Calls `done` unless the liveness check is abandoned. */
  checkLiveness(livenessCheck: LivenessCheck, occasion: Occasion, done?: () => void): void {
    this.#begin((liveness) => performAll(liveness, livenessCheck, occasion), done)
  }

  /** Keeps the active faults until this majority serves. */
  prolong(majority: Majority, sinceUs: number): void {
    this.#begin((liveness) => prolong(liveness, majority, sinceUs))
  }

  /** Ends the liveness check in progress, and its faults. */
  abandon(): void {
    const active = this.#active
    this.#active = undefined
    active?.coroutine.stop()
    if (active) this.results.push(active.liveness.end())
  }

  stop(): void {
    this.abandon()
    this.#unsubscribe()
  }

  #begin(code: (liveness: ActiveLivenessCheck) => Waiting, done?: () => void): void {
    assert(this.#active === undefined, 'two liveness checks overlap')
    const liveness = new ActiveLivenessCheck(`x${this.results.length + 1}`, this.#context)
    const end = (): void => {
      this.abandon()
      done?.()
    }
    this.#active = { liveness, coroutine: new Coroutine(andThen(code(liveness), end), this.#context.clock) }
  }
}

function* performAll(liveness: ActiveLivenessCheck, livenessCheck: LivenessCheck, occasion: Occasion): Waiting {
  const isAtOnce = livenessCheck[0]?.task === 'bare-restart' && !occasion.wipe && liveness.canWork()
  if (!isAtOnce && !(yield* liveness.heal())) return
  if (occasion.wipe && !(yield* wipeMember(liveness, occasion.wipe))) return
  for (const task of livenessCheck) if (!(yield* perform(liveness, task, occasion))) return
  const failoverUs = occasion.isCalm ? measuredFailoverUs(liveness.absences) : undefined
  if (failoverUs !== undefined) liveness.pace = liveness.context.schedule.measured(failoverUs / 1000)
}

/** Returns whether the liveness check can go on. */
function* perform(liveness: ActiveLivenessCheck, task: Task, { isCalm, faulted }: Occasion): Waiting<boolean> {
  if (task.task === 'idle') return yield* stayIdle(liveness)
  if (task.task === 'busy') return yield* stayBusy(liveness)
  if (!('fault' in task))
    return (yield* catchUp(liveness)) && (task.using === undefined || (yield* needFollowers(liveness, task.using)))
  const members = membersOf(liveness.context.system, liveness.context.rotation)
  const hit = (liveness.wiped ? [liveness.wiped] : faulted).filter((node) => members.includes(node))
  const node = seededRandom(task.draw).pick(hit.length > 0 ? hit : members)
  if (task.task === 'bare-restart') return yield* restartMajorities(liveness, task, node)
  if (task.task !== 'restart') return yield* isCalm ? takeFromCalm(liveness, task) : takeBeside(liveness, task, node)
  yield* liveness.hit(task, [node])
  return yield* liveness.heal()
}

function* andThen(code: Waiting, next: () => void): Waiting {
  yield* code
  next()
}
