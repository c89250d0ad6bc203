/** Gives a simulated run new random numbers at each branch of its plan, and fingerprints the run before the last one. */
import { createHash } from 'node:crypto'
import { type Random, seededRandom, switchingRandom } from '../../../cluster/base/random.ts'
import type { Branch } from '../../../cluster/interfaces/runtime.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'

/** The plan of a run that equals that of `plan` until the branch, and has other operations and timings from there. */
export function withBranch(plan: Plan, branch: Branch): Plan {
  const earlier = plan.world?.branches?.filter(({ atMs }) => atMs < branch.atMs) ?? []
  return { ...plan, world: { ...plan.world, branches: [...earlier, branch] } }
}

export class Branches {
  readonly #branches: readonly Branch[]
  readonly #nowMs: () => number
  readonly #hash = createHash('sha256')
  #draws = 0

  /** `nowMs` is the time on the history's clock, which is negative before the main phase. */
  constructor(branches: readonly Branch[], nowMs: () => number) {
    this.#branches = branches
    this.#nowMs = nowMs
  }

  random(seed: string): Random {
    const streams = [seed, ...this.#branches.map((branch) => `${seed}/${branch.seed}`)].map(seededRandom)
    return switchingRandom(streams, () => {
      const passed = this.#passed()
      if (passed < this.#branches.length) this.#draws++
      return passed
    })
  }

  /** Adds an event of the trace. The count of draws reveals changes that no message shows yet, such as a disk write. */
  observe(event: string): void {
    if (this.#passed() < this.#branches.length) this.#hash.update(`${this.#draws} ${event}`)
  }

  /** Equal for two runs that had the same events and random draws before the last branch. */
  fingerprint(): string {
    return this.#hash.copy().update(String(this.#draws)).digest('hex').slice(0, 16)
  }

  #passed(): number {
    const nowMs = this.#nowMs()
    return this.#branches.findLastIndex(({ atMs }) => atMs <= nowMs) + 1
  }
}
