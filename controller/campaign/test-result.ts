/** What `faultline test --json` prints, and the library's `test` returns. It has the facts of the screen. */

import type { Mode } from '../../cluster/interfaces/runtime.ts'
import type { TestName, TestRow } from '../../results/analysis/coverage/suite-rows.ts'
import type { NextStep } from '../../results/findings/advice.ts'
import type { FindingStatus } from '../../results/findings/finding.ts'
import type { Place } from '../../results/headline/places.ts'
import type { OutcomeName } from '../../results/store/outcome.ts'
import type { Standing } from './reruns/standings.ts'

export interface TestResult {
  readonly 'faultline-test': 1
  /** Only `passed` is a pass, and rare bugs may remain. `harness`: the definition or the machine is at fault. */
  readonly outcome: 'passed' | 'failed' | 'undecided' | 'harness'
  readonly exitCode: number
  readonly system: string
  /** Absent if the command was interrupted before it chose. */
  readonly mode?: Mode
  /** Why the mode is `real`. */
  readonly notSimulated?: string
  /** The lines of `check-system`, if this command has run it. */
  readonly checks?: readonly { readonly mark: 'passed' | 'advice' | 'note' | 'failed'; readonly text: string }[]
  /** Why the outcome is no pass, unless `failure` says that. */
  readonly reason?: string
  /** The failure to fix next. Present if a run has failed. */
  readonly failure?: TestFailure
  /** The names of the further findings that this command has seen. */
  readonly otherFindings: readonly string[]
  /** The findings that were open before this command, the latest first. */
  readonly earlier: readonly Standing[]
  /** Each test of the suite. Empty if the command ended before it. */
  readonly tests: readonly TestRow[]
  /** `--first-seed` with this seed repeats the suite and the search. Absent like the tests. */
  readonly firstSeed?: string
  /** The flags that have narrowed the suite. */
  readonly narrowedBy?: readonly string[]
  /** Present if the outcome is `passed`. */
  readonly covered?: Covered
  /** The page of this command. */
  readonly page?: string
  readonly next: readonly NextStep[]
  /** The end of the screen, without excerpts of your code. */
  readonly text: string
}

export interface TestFailure {
  readonly finding: string
  /** Its id among the `problems` of the run in `dir`. */
  readonly id?: string
  readonly status: FindingStatus
  readonly outcome: OutcomeName
  readonly title: string
  /** The test that has exposed it. `aim` is empty for your own fault. Absent if its run had faults at fixed times. */
  readonly test?: TestName & { readonly aim: string }
  /** The example and the cause. Further lines are the clues, and the end of a crashed node's log. */
  readonly details: string
  /** A heading, and the faults that had hit the nodes. Empty if none had. */
  readonly faults: readonly string[]
  /** The code with a role, the store's new errors, and what the failure needs. */
  readonly clues: readonly string[]
  /** The hints of the audit about its messages, and the usual mistakes behind its broken rule. */
  readonly advice: readonly string[]
  /** The lines of its trail. */
  readonly trail: readonly string[]
  /** The places in the store's code, each with its role. A `sender` is often correct code. */
  readonly sources: readonly {
    readonly role: Place['role']
    readonly text: string
    readonly stack: readonly { file: string; line: number }[]
  }[]
  /** The directory of the run, with `report.txt`, `report.html` and `logs/`. */
  readonly dir?: string
}

export interface Covered {
  /** The runs of plans that failed before, and of plans near them. */
  readonly reruns: number
  /** The runs of the suite and of the search. */
  readonly runs: number
  /** The successful operations of those. */
  readonly operations: number
  /** The number of faults of each kind that took effect in those. */
  readonly faults: Readonly<Record<string, number>>
  /** What looked suspicious in them without failing a run. It may be a bug. `dir` is a run that shows it. */
  readonly hints: readonly { readonly name: string; readonly text: string; readonly dir?: string }[]
  /** The rules of Raft that the audit of messages checked in none of them. `gaps` has the reasons. Absent without Raft. */
  readonly uncheckedRules?: readonly string[]
  /** What they did not cover, each with its remedy. */
  readonly gaps: readonly { readonly text: string; readonly fix: string }[]
}
