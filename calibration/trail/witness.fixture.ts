/** A second record of a simulation, against which its trail is tested. `machines.fixture.ts` fills it. */
import { Scheduler } from '../../cluster/runtimes/sim/scheduler.ts'
import { type SimulatedRun, simulateHere } from '../../controller/run/simulate/simulate-here.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'

/** Its times are on the history's clock. */
export interface Witnessed {
  readonly run: SimulatedRun
  /** With those from and to `clients`. */
  readonly messages: readonly Seen[]
  readonly steps: readonly Step[]
}

export interface Seen {
  readonly from: string
  readonly to: string
  sentUs: number
  /** `Infinity` if no process has read it. */
  readUs: number
  readonly json: string
  readonly request?: Seen | undefined
}

export interface Step {
  readonly node: string
  timeUs: number
  readonly type: 'create' | 'write' | 'truncate' | 'sync' | 'rename' | 'remove' | 'read' | 'start' | 'damage'
  readonly path: string
  /** The bytes of a write, or the content that a sync has covered. */
  readonly text: string
  /** The contents of the node's files afterwards. */
  readonly files: ReadonlyMap<string, string>
}

type Method<Self> = (this: Self, ...given: never[]) => unknown
type Given<Each> = Each extends (...given: infer All) => unknown ? All : never
type Result<Each> = Each extends (...given: never[]) => infer Returned ? Returned : never

export class Witness {
  readonly messages: Seen[] = []
  readonly steps: Step[] = []
  readonly #cleanups: (() => void)[] = []
  #scheduler: Scheduler | undefined

  constructor() {
    this.around(Scheduler.prototype, 'after', (scheduler, proceed) => {
      this.#scheduler = scheduler
      return proceed()
    })
  }

  get nowUs(): number {
    return this.#scheduler?.monotonicUs() ?? 0
  }

  around<Self extends object, Name extends keyof Self>(
    owner: Self,
    name: Name,
    wrapper: (self: Self, proceed: () => Result<Self[Name]>, given: Given<Self[Name]>) => Result<Self[Name]>,
  ): void {
    const original = owner[name] as Method<Self>
    Reflect.set(owner, name, function (this: Self, ...given: Given<Self[Name]>) {
      return wrapper(this, () => Reflect.apply(original, this, given), given)
    })
    this.#cleanups.unshift(() => Reflect.set(owner, name, original))
  }

  after<Self extends object, Name extends keyof Self>(
    owner: Self,
    name: Name,
    listener: (self: Self, given: Given<Self[Name]>, result: Result<Self[Name]>) => void,
  ): void {
    this.around(owner, name, (self, proceed, given) => {
      const result = proceed()
      listener(self, given, result)
      return result
    })
  }

  async simulate(plan: Plan): Promise<Witnessed> {
    try {
      const run = await simulateHere(plan, { takesStacks: true, keepsMessages: true })
      const { messages, steps } = this
      for (const step of steps) step.timeUs -= run.startUs
      for (const message of messages) {
        message.sentUs -= run.startUs
        message.readUs -= run.startUs
      }
      return { run, messages, steps }
    } finally {
      for (const cleanup of this.#cleanups) cleanup()
    }
  }
}
