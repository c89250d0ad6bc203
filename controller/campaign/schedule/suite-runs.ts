/**
 * The runs of a suite, in rounds. A round has the tests that are still open, with new seeds, and begins when the one before it
 * has ended. So the runs and the state of each test depend only on the first seed, and not on the order in which runs end.
 */
import type { Mode } from '../../../cluster/interfaces/runtime.ts'
import { countOf } from '../../../results/analysis/coverage/coverage.ts'
import { type TestRow, testTitle } from '../../../results/analysis/coverage/suite-rows.ts'
import { type Count, emptyTally, type Tally, withTally } from '../../../results/analysis/coverage/tally.ts'
import { isUnreadable } from '../../../results/analysis/coverage/triggers.ts'
import { type OutcomeName, outcomes } from '../../../results/store/outcome.ts'
import type { PlanOptions } from '../../planning/inputs/options.ts'
import { seedAfter } from '../../planning/inputs/seed.ts'
import { declaredBy, needsOf } from '../../planning/suite/plan.ts'
import { runsFor, type SuiteRun } from '../../planning/suite/runs.ts'
import { type Suite, type SuiteTest, suiteOf } from '../../planning/suite/suite.ts'
import { asWord, type PlannedRun, type RunResult, type TestRuns } from '../../run/parallel/planned-run.ts'

interface Progress {
  attempts: number
  /** Its count in the runs that have passed. */
  count: Count
  /** The id of its failed run. */
  failedIn?: string
}

/** The seeds that a test gets to reach its aim. */
const mostAttempts = 3

export class SuiteRuns implements TestRuns {
  readonly #suite: Suite
  readonly #mode: Mode
  readonly #firstSeed: string
  readonly #tests: ReadonlyMap<SuiteTest, Progress>
  /** The runs of this round that have no result, by their ids. */
  readonly #open = new Map<string, SuiteRun>()
  #waiting: PlannedRun[] = []
  #planned = 0
  /** The sum of the runs that have passed. */
  #tally = emptyTally
  #hasSeenSnapshot = false
  /** What the rounds before this one have shown the store to lack. */
  #lacks: { readonly messages?: boolean; readonly snapshots?: boolean } = {}

  /** The seed of the options is the first one. Throws a `UsageError` for invalid options. */
  constructor(options: PlanOptions) {
    this.#suite = suiteOf(options)
    this.#mode = options.isSimulated ? 'sim' : 'real'
    this.#firstSeed = options.seed
    this.#tests = new Map(this.#suite.tests.map((test) => [test, { attempts: 0, count: { tries: 0, effects: 0 } }]))
    this.#beginRound()
  }

  next(): PlannedRun | undefined {
    return this.#waiting.shift()
  }

  learn(finished: RunResult, outcome: OutcomeName): void {
    const { id, situations, tally = emptyTally } = finished.run
    const { cause } = finished.outcome ?? finished.run
    const { tests = [] } = this.#open.get(id) ?? {}
    if (!this.#open.delete(id)) return
    if (outcome === 'valid') this.#tally = withTally(this.#tally, tally)
    this.#hasSeenSnapshot ||= Number(situations?.['snapshot-installed']) > 0
    const played = tests.filter((test) => countIn(tally, test).tries > 0)
    for (const [test, progress] of this.#tests) {
      if (!tests.includes(test)) continue
      progress.attempts++
      const count = countIn(tally, test)
      // A run that is vacuous only for a fault without effect passes no test, but shows why one has missed its aim.
      const isMissed = outcome === 'vacuous' && finished.outcome?.isOfIdleFault && count.effects === 0
      if (outcome === 'valid' || isMissed) progress.count = count
      else if (outcomes[outcome].exitCode !== 1)
        progress.count = { tries: 0, effects: 0, why: `its run was ${outcome}: ${cause}` }
      else if (played.includes(test) || played.length === 0) progress.failedIn = id
    }
    if (this.#open.size === 0) this.#beginRound()
  }

  rows(): TestRow[] {
    const mode = this.#mode
    return [
      ...[...this.#tests].map(([test, progress]) => ({
        kind: test.kind,
        name: test.name,
        mode,
        ...this.#stateOf(test, progress),
      })),
      ...this.#suite.inapplicable.map((test) => ({ ...test, mode, state: 'does not apply' as const })),
    ]
  }

  #stateOf(test: SuiteTest, { attempts, count, failedIn }: Progress): Pick<TestRow, 'run' | 'state' | 'why'> {
    if (failedIn !== undefined) return { state: 'failed', run: failedIn }
    if (this.#lacks.messages && needsOf(test).includes('hold'))
      return { state: 'does not apply', why: 'no message between the nodes could be read as Raft' }
    if (count.effects > 0) return { state: 'passed' }
    if (count.isNeedless) return { state: 'does not apply', why: 'the nodes send each other no messages' }
    const needed = this.#lacks.snapshots && declaredBy(test).needsSnapshots
    if (needed === 'sent')
      return { state: 'does not apply', why: 'the store sent no snapshot to a follower that had missed many writes' }
    if (needed === 'taken' && count.tries > 0)
      return {
        state: 'does not apply',
        why: 'its faults met no file beside the log, so the store seems to take no snapshots',
      }
    return attempts < mostAttempts
      ? { state: 'not run' }
      : { state: 'not reached', why: count.why ?? 'the run ended before this test' }
  }

  #beginRound(): void {
    // The tests that the user has named may have too few writes for a snapshot.
    const hasTried = this.#tally.runs > 0 && this.#suite.ranges.given.scenarios === undefined
    this.#lacks = { messages: isUnreadable(this.#tally), snapshots: hasTried && !this.#hasSeenSnapshot }
    const open = [...this.#tests].flatMap(([test, progress]) =>
      this.#stateOf(test, progress).state === 'not run' ? test : [],
    )
    // The first round shows whether the store sends snapshots.
    const others = open.filter((test) => !declaredBy(test).needsSnapshots)
    const tests = this.#planned === 0 && others.length > 0 ? others : open
    const suite = { ...this.#suite, lacksSnapshots: this.#lacks.snapshots === true }
    this.#waiting = runsFor(suite, tests, seedAfter(this.#firstSeed, this.#planned)).map((run) => {
      const id = `${this.#mode === 'sim' ? 'simulated' : 'real'} suite run ${++this.#planned}`
      this.#open.set(id, run)
      return {
        id,
        mode: this.#mode,
        group: asWord(run.plan.workload.name),
        plan: run.plan,
        tests: run.tests.map(testTitle),
      }
    })
  }
}

/** A workload or a size has reached its aim with any run that has a verdict. */
function countIn(tally: Tally, { kind, name, pick }: SuiteTest): Count {
  if (kind !== 'scenario' && kind !== 'fault') return { tries: tally.runs, effects: tally.runs }
  return countOf({ kind, name, ...(pick && { picks: [pick] }) }, tally)
}
