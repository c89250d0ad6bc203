/** The tries of one finding may show another. Commands store it, although no campaign has seen it. */
import { basename } from 'node:path'
import { findingNamed } from '../../results/findings/causes.ts'
import type { RunFailure } from '../../results/findings/failures.ts'
import { findingsOf } from '../../results/findings/findings.ts'
import { isOwn } from '../../results/findings/grouping.ts'
import { readFindings, storeFindings } from '../../results/findings/store.ts'
import type { Wanted } from '../../results/findings/wanted.ts'
import { visible } from '../../results/report/html.ts'
import type { FinishedRun } from '../batch/finished-run.ts'
import { asWord } from '../batch/planned-runs.ts'
import { keepingOthers } from '../batch/try-plans.ts'
import { repeatPlan } from '../run/environment.ts'
import { runSimulated } from '../simulate/simulate.ts'
import { storeSimulated } from '../simulate/store-simulated.ts'

export class OtherFindings {
  /** For `Trials`. Keeps the first run of each other cause. */
  readonly isKept: (finished: FinishedRun) => boolean
  readonly #found: (readonly [FinishedRun, readonly RunFailure[]])[] = []

  constructor(wanted: Wanted) {
    this.isKept = keepingOthers([wanted], (...found) => this.#found.push(found))
  }

  /** Stores and prints them. The command and the time stand in for the name of a campaign. */
  async store(root: string, command: string): Promise<void> {
    const name = `${command}-${new Date().toISOString().replace(/[-:]/g, '').slice(0, 15)}`
    for (const [{ plan, run: tried }, failures] of this.#found.splice(0)) {
      const dir = tried.dir ?? (await storeSimulated(plan, await runSimulated(plan), { root })).dir
      const repeat = repeatPlan(tried.mode ?? 'real', `${dir}/plan.json`)
      const id = `${command} ${basename(dir)}`
      const run = { ...tried, id, group: asWord(plan.workload.name), isFromShrinking: false, failures }
      const known = readFindings(root)
      const seen = findingsOf({ name, modes: [], system: plan.system.name, runs: [run], finished: 1 }, known)
      const withExamples = seen.map((finding) =>
        finding.example.run === undefined
          ? { ...finding, example: { ...finding.example, run: basename(dir), plan, repeat } }
          : finding,
      )
      storeFindings(root, withExamples)
      for (const finding of seen) {
        const { headline = run } = failures.find((failure) => isOwn(failure, finding)) ?? {}
        const status = findingNamed(known, finding.signature) ? 'the known finding' : 'the new finding'
        console.log(visible(`also found ${status} ${finding.signature}: ${headline.title} (${dir})`))
      }
    }
  }
}
