/**
 * The runs of a suite, in rounds. A round has the tests that are still open, with new seeds, and begins when the one before it
 * has ended. So the runs and the state of each test depend only on the first seed, and not on the order in which runs end.
 */

import type { Mode } from '../../../cluster/interfaces/runtime.ts'
import { nameIn } from '../../../nemesis/registry.ts'
import { countOf } from '../../../results/analysis/coverage/coverage.ts'
import {
  longRun,
  notRunReasons,
  stableLeader,
  type TestName,
  type TestRow,
  testTitle,
} from '../../../results/analysis/coverage/suite-rows.ts'
import { type Count, emptyTally, type Tally, withTally } from '../../../results/analysis/coverage/tally.ts'
import { isUnreadable } from '../../../results/analysis/coverage/triggers.ts'
import { plural } from '../../../results/format/figures.ts'
import { summaryText } from '../../../results/headline/words.ts'
import { type ExposingTest, type OutcomeName, outcomes } from '../../../results/store/outcome.ts'
import type { PlanOptions } from '../../planning/inputs/options.ts'
import { seedAfter } from '../../planning/inputs/seed.ts'
import { declaredBy, needsOf } from '../../planning/suite/plan.ts'
import { runsFor, type SuiteRun } from '../../planning/suite/runs.ts'
import { isTour, type Suite, type SuiteTest, suiteOf } from '../../planning/suite/suite.ts'
import { asWord, type PlannedRun } from '../../run/parallel/planned-run.ts'
import type { RunResult, TestRuns } from '../../run/parallel/test-runs.ts'
import { FailpointRuns } from './failpoint-runs.ts'
import { SnapshotTests } from './snapshot-tests.ts'

interface Progress {
  attempts: number
  /** Its count in the runs that have passed. */
  count: Count
  /** Its runs in which another test has failed. They say nothing about this one. */
  spoiled: number
  /** The first attempt that has shown that the store's calls time out too soon for it. */
  tooLate?: { readonly attempt: number; readonly why: string }
}

type State = Pick<TestRow, 'operations' | 'run' | 'state' | 'why'>

/** The seeds that a test gets to reach its aim. */
const mostAttempts = 3
/** A frequent bug spoils most runs, so a test gets only one more. */
const mostSpoiled = 2
/** These runs have the scenarios that most often find a bug, so the failpoints take their turns only after them. */
const firstRuns = 3
/** The aim of the long run. */
const manyOperations = 2000

export class SuiteRuns implements TestRuns {
  readonly #suite: Suite
  readonly #mode: Mode
  readonly #firstSeed: string
  readonly #tests: ReadonlyMap<SuiteTest, Progress>
  /** The runs of this round that have no result, by their ids. */
  readonly #open = new Map<string, SuiteRun>()
  /** The test of each failed run, by the run's id. */
  readonly #failed = new Map<string, TestName>()
  /** The signature of the first failure of each run. Only that failure fails a test, because it may cause the others. */
  readonly #firstFailures = new Map<string, string>()
  #waiting: PlannedRun[] = []
  #planned = 0
  /** The sum of the runs that have passed. */
  #tally = emptyTally
  readonly #snapshots: SnapshotTests
  /** The most operations of a valid run that has waited for thousands of writes. */
  #longest = 0
  /** The rounds before this one have shown that no message can be read. */
  #lacksMessages = false
  /** Exists if the test `failpoints` applies. Its runs take turns with the others. */
  readonly #failpoints: FailpointRuns | undefined
  #isFailpointTurn = false
  #ended = 0
  /** The valid runs whose failpoints have not been handed over, by their ids. */
  readonly #unmet = new Map<string, RunResult>()

  /** The seed of the options is the first one. Throws a `UsageError` for invalid options. */
  constructor(options: PlanOptions) {
    this.#suite = suiteOf(options)
    this.#mode = options.isSimulated ? 'sim' : 'real'
    this.#firstSeed = options.seed
    this.#snapshots = new SnapshotTests(this.#suite)
    this.#tests = new Map(
      this.#suite.tests.map((test) => [test, { attempts: 0, spoiled: 0, count: { tries: 0, effects: 0 } }]),
    )
    const tour = this.#suite.tests.find(isTour)
    this.#failpoints = tour && new FailpointRuns(this.#suite, tour, options.seed)
    this.#beginRound()
  }

  next(): PlannedRun | undefined {
    this.#isFailpointTurn = !this.#isFailpointTurn
    const struck = this.#isFailpointTurn && this.#ended >= firstRuns ? this.#failpoints?.next() : undefined
    return struck ?? this.#waiting.shift() ?? this.#failpoints?.next()
  }

  learn(finished: RunResult, outcome: OutcomeName): void {
    const { id, failures } = finished.run
    if (failures[0]) this.#firstFailures.set(id, failures[0].signature)
    this.#failpoints?.learn(finished, outcome)
    this.#learnOwn(finished, outcome)
    if (this.#open.size > 0 || !this.#failpoints?.isIdle || this.#unmet.size === 0) return
    const ids = [...this.#unmet.keys()].sort()
    this.#failpoints.meet(ids.flatMap((id) => this.#unmet.get(id) ?? []))
    this.#unmet.clear()
  }

  #learnOwn(finished: RunResult, outcome: OutcomeName): void {
    const { id, tally = emptyTally } = finished.run
    const cause = finished.outcome ? summaryText(finished.outcome) : finished.run.cause
    const { tests = [] } = this.#open.get(id) ?? {}
    if (!this.#open.delete(id)) return
    this.#ended++
    if (outcome === 'valid' && this.#failpoints) this.#unmet.set(id, finished)
    if (outcome === 'valid') this.#tally = withTally(this.#tally, tally)
    if (outcome === 'valid' && tests.some((test) => isLong(test, tally)))
      this.#longest = Math.max(this.#longest, tally.operations)
    this.#snapshots.learn(finished.run, outcome === 'valid')
    const hasFailed = outcomes[outcome].exitCode === 1
    const failed = hasFailed ? (this.#testNamed(finished.run.failures[0]?.test) ?? tests.at(-1)) : undefined
    if (failed) this.#failed.set(id, failed)
    for (const [test, progress] of this.#tests) {
      if (!tests.includes(test)) continue
      if (hasFailed) {
        progress.spoiled++
        continue
      }
      progress.attempts++
      const count = countIn(tally, test)
      // A run that is vacuous only for a fault without effect passes no test, but shows why one has missed its aim.
      const isMissed = outcome === 'vacuous' && finished.outcome?.isOfIdleFault && count.effects === 0
      if (outcome === 'valid' || isMissed) progress.count = this.#snapshots.counted(test, count, finished.run)
      else progress.count = { tries: 0, effects: 0, why: `its run was ${outcome}: ${cause}` }
      if (progress.count.isTooLate) progress.tooLate ??= { attempt: progress.attempts, why: count.why ?? '' }
    }
    if (this.#open.size === 0) this.#beginRound()
  }

  blame(run: string, { signature, test }: { readonly signature: string; readonly test: ExposingTest }): void {
    if (this.#firstFailures.get(run) !== signature) return
    this.#failpoints?.blame(run, { test })
    const named = this.#testNamed(test)
    if (named && this.#failed.has(run)) this.#failed.set(run, named)
  }

  rows(): TestRow[] {
    const mode = this.#mode
    return [
      ...[...this.#tests].map(([test, progress]) => ({
        kind: test.kind,
        name: test.name,
        ...(test.own && { aim: test.own.summary }),
        mode,
        ...this.#stateOf(test, progress),
      })),
      ...(this.#failpoints?.rows() ?? []),
      ...this.#suite.inapplicable.map((test) => ({
        kind: test.kind,
        name: test.name,
        ...(test.own && { aim: test.own.summary }),
        ...(test.isReplaced && { isReplaced: test.isReplaced }),
        mode,
        ...(this.#failureOf(test) ?? { why: test.why, state: 'does not apply' as const }),
      })),
    ]
  }

  /** The test of a fault may leave its target to the seed. A suite that is narrowed to scenarios can still fail in its workload. */
  #testNamed(named: ExposingTest | undefined): TestName | undefined {
    const ofKind = [...this.#suite.tests, ...this.#suite.inapplicable].filter(({ kind }) => kind === named?.kind)
    const withName = (wanted: string): TestName | undefined => ofKind.find(({ name }) => name === wanted)
    return named && (withName(named.name) ?? withName(nameIn(named.name)))
  }

  #failureOf(test: TestName): State | undefined {
    const [run] = [...this.#failed].flatMap(([id, each]) => (each === test ? id : [])).sort()
    return run === undefined ? undefined : { state: 'failed', run }
  }

  #stateOf(test: SuiteTest, { attempts, count, spoiled, tooLate }: Progress): State {
    const failure = this.#failureOf(test)
    if (failure) return failure
    if (isTour(test) && this.#failpoints) return this.#failpoints.tourState()
    if (test.kind === longRun.kind && this.#longest >= manyOperations)
      return { state: 'passed', operations: this.#longest }
    if (this.#lacksMessages && needsOf(test).includes('hold'))
      return { state: 'does not apply', why: 'no message between the nodes could be read as Raft' }
    if (count.effects > 0) return { state: 'passed' }
    if (count.isNeedless) return { state: 'does not apply', why: 'the nodes send each other no messages' }
    const hasRemedy = declaredBy(test).forShortCalls && attempts === tooLate?.attempt && attempts < mostAttempts
    if (tooLate && !hasRemedy) return { state: 'does not apply', why: tooLate.why }
    const end = this.#snapshots.endOf(test, count)
    if (end) return end
    const missed = count.why ?? 'the run ended before this test'
    if (attempts >= mostAttempts) return { state: 'not reached', why: missed }
    if (spoiled > 0) return { state: 'not run', why: notRunReasons.spoiled }
    return {
      state: 'not run',
      why: attempts === 0 ? notRunReasons.waiting : `it had seeds left after a miss: ${missed}`,
    }
  }

  #beginRound(): void {
    this.#lacksMessages = isUnreadable(this.#tally)
    this.#snapshots.beginRound()
    const open = [...this.#tests].flatMap(([test, progress]) =>
      !isTour(test) && this.#stateOf(test, progress).state === 'not run' && progress.spoiled < mostSpoiled ? test : [],
    )
    const waiting = this.#planned === 0 ? afterFirstRound(open) : this.#snapshots.waiting(open)
    const tests = waiting.length < open.length ? open.filter((test) => !waiting.includes(test)) : open
    const tooLate = open.filter((test) => this.#tests.get(test)?.tooLate).map(({ name }) => name)
    const suite = { ...this.#suite, ...this.#snapshots.settings, tooLate }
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

/** The first round shows whether the store sends snapshots. A long log in it saves the long run. */
function afterFirstRound(tests: readonly SuiteTest[]): SuiteTest[] {
  const hasLongLog = tests.some((test) => declaredBy(test).setup === 'long-log')
  return tests.filter((test) => declaredBy(test).needsSnapshots || (hasLongLog && test.kind === longRun.kind))
}

/** Whether a test has got thousands of writes in its run. Other runs may have as many operations, but most are reads. */
function isLong(test: SuiteTest, tally: Tally): boolean {
  return (test.kind === longRun.kind || declaredBy(test).setup === 'long-log') && countIn(tally, test).effects > 0
}

/** A workload or a size has reached its aim with any run that has a verdict. */
function countIn(tally: Tally, { kind, name, pick }: SuiteTest): Count {
  if (kind === longRun.kind && tally.operations < manyOperations)
    return { tries: tally.runs, effects: 0, why: `its run ended after ${plural(tally.operations, 'operation')}` }
  if (kind === stableLeader.kind && !tally.hasWatchedLeader)
    return { tries: tally.runs, effects: 0, why: 'the nodes never reported exactly one leader' }
  if (kind !== 'scenario' && kind !== 'fault') return { tries: tally.runs, effects: tally.runs }
  return countOf({ kind, name, ...(pick && { picks: [pick] }) }, tally)
}
