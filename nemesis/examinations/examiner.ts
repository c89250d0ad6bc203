/** Performs the examinations of a run, one at a time. It records what the system did, and the judge decides what that means. */
import type { Cancel } from '../../cluster/base/clock.ts'
import { seededRandom } from '../../cluster/base/random.ts'
import { membersOf } from '../../cluster/interfaces/system.ts'
import { Coroutine, type Waiting } from '../coroutine.ts'
import type { Aftermath } from '../due-examinations.ts'
import { type Examination, type Examined, type Majority, measuredFailoverUs, type Task } from '../plan/examination.ts'
import { prolong, restartMajorities, takeBeside, takeFromCalm } from './absences.ts'
import { ActiveExamination, type Context } from './active.ts'
import { catchUp, stayIdle } from './catch-up.ts'
import { Health } from './health.ts'
import { wipeMember } from './wipe.ts'

export interface ExaminerOptions extends Omit<Context, 'health'> {
  /** See `Health`. */
  readonly catchesUp: boolean | undefined
}

/** What the last faults have done. */
export interface Occasion extends Aftermath {
  /** The cluster has had time to recover from all faults. */
  readonly isCalm: boolean
}

export class Examiner {
  readonly examined: Examined[] = []
  readonly #context: Context
  readonly #unsubscribe: Cancel
  #active: { readonly exam: ActiveExamination; readonly coroutine: Coroutine } | undefined

  constructor({ catchesUp, ...options }: ExaminerOptions) {
    const health = new Health(options.system.status ? catchesUp : false)
    this.#context = { ...options, health }
    this.#unsubscribe = options.system.subscribe((event) => health.observe(event))
  }

  get isBusy(): boolean {
    return this.#active !== undefined
  }

  /** The time since the examination in progress began, or since its last wait for a majority ended. */
  get waitedUs(): number | undefined {
    const { exam } = this.#active ?? {}
    return exam && exam.nowUs - (exam.absences.at(-1)?.toUs ?? exam.fromUs)
  }

  /** Must be called when no fault is active. Calls `done` unless the examination is abandoned. */
  examine(examination: Examination, occasion: Occasion, done?: () => void): void {
    this.#begin((exam) => performAll(exam, examination, occasion), done)
  }

  /** Keeps the active faults until this majority serves. */
  prolong(majority: Majority, sinceUs: number): void {
    this.#begin((exam) => prolong(exam, majority, sinceUs))
  }

  /** Ends the examination in progress, and its faults. */
  abandon(): void {
    const active = this.#active
    this.#active = undefined
    active?.coroutine.stop()
    if (active) this.examined.push(active.exam.end())
  }

  stop(): void {
    this.abandon()
    this.#unsubscribe()
  }

  #begin(code: (exam: ActiveExamination) => Waiting, done?: () => void): void {
    const exam = new ActiveExamination(`x${this.examined.length + 1}`, this.#context)
    const end = (): void => {
      this.abandon()
      done?.()
    }
    this.#active = { exam, coroutine: new Coroutine(andThen(code(exam), end), this.#context.clock) }
  }
}

function* performAll(exam: ActiveExamination, examination: Examination, occasion: Occasion): Waiting {
  const isAtOnce = examination[0]?.task === 'bare-restart' && !occasion.wipe && exam.canWork()
  if (!isAtOnce && !(yield* exam.heal())) return
  if (occasion.wipe && !(yield* wipeMember(exam, occasion.wipe))) return
  for (const task of examination) if (!(yield* perform(exam, task, occasion))) return
  const failoverUs = occasion.isCalm ? measuredFailoverUs(exam.absences) : undefined
  if (failoverUs !== undefined) exam.pace = exam.context.schedule.measured(failoverUs / 1000)
}

/** Returns whether the examination can go on. */
function* perform(exam: ActiveExamination, task: Task, { isCalm, faulted }: Occasion): Waiting<boolean> {
  if (!('fault' in task)) return yield* (task.task === 'idle' ? stayIdle : catchUp)(exam)
  const members = membersOf(exam.context.system, exam.context.rotation)
  const hit = (exam.wiped ? [exam.wiped] : faulted).filter((node) => members.includes(node))
  const node = seededRandom(task.draw).pick(hit.length > 0 ? hit : members)
  if (task.task === 'bare-restart') return yield* restartMajorities(exam, task, node)
  if (task.task !== 'restart') return yield* isCalm ? takeFromCalm(exam, task) : takeBeside(exam, task, node)
  yield* exam.hit(task, [node])
  return yield* exam.heal()
}

function* andThen(code: Waiting, next: () => void): Waiting {
  yield* code
  next()
}
