/**
 * The runs that strike the failpoints of a store, in rounds like those of the suite. The first round only finds failpoints.
 * Each later one strikes those that are open, and finds the ones behind them.
 */
import type { Plan } from '../../../nemesis/plan/plan.ts'
import type { TestName, TestRow } from '../../../results/analysis/coverage/suite-rows.ts'
import { type OutcomeName, outcomes } from '../../../results/store/outcome.ts'
import { seedAfter } from '../../planning/inputs/seed.ts'
import { FailpointPlanner, idAt, type Route } from '../../planning/suite/failpoints.ts'
import type { Suite, SuiteTest } from '../../planning/suite/suite.ts'
import { asWord, type PlannedRun } from '../../run/parallel/planned-run.ts'
import type { RunResult, TestRuns } from '../../run/parallel/test-runs.ts'
import { type End, FailpointTests, nameOf, notRun, type OpenStrike, spoiled } from './failpoint-tests.ts'

interface StrikeRun {
  /** The plan whose settings it has. */
  readonly base: Plan
  readonly plan: Plan
  readonly strikes: readonly OpenStrike[]
  result?: Result
}

interface Result {
  readonly finished: RunResult
  /** Without the failures that known issues explain. */
  readonly outcome: OutcomeName
}

/** A strike is much shorter than a scenario, so more of them share the start and the final reads of a run. */
const strikesPerRun = 32
/** A third try would mostly go to calls that only a race reaches. A try also counts if a new failure has ended its run. */
const mostAttempts = 2
/** The writes of all routes together. A store that compacts its log after 2,000 writes would need them for each strike there. */
const writeBudget = 30_000
const fewWrites = 50
/** The suite's own runs take the seeds below this one. */
const seedOffset = 500

export class FailpointRuns implements TestRuns {
  readonly #planner: FailpointPlanner
  readonly #tests: FailpointTests
  readonly #firstSeed: string
  readonly #runs = new Map<string, StrikeRun>()
  readonly #tour: StrikeRun
  readonly #round: StrikeRun[] = []
  readonly #waiting: PlannedRun[] = []
  #writes = 0

  constructor(suite: Suite, test: SuiteTest, firstSeed: string) {
    this.#firstSeed = seedAfter(firstSeed, seedOffset)
    this.#planner = new FailpointPlanner(suite, test, this.#firstSeed)
    this.#tests = new FailpointTests((sighting) => this.#planner.waysAt(sighting))
    this.#tour = { base: this.#planner.tour, plan: this.#planner.tour, strikes: [] }
    this.#add(this.#tour)
  }

  /** Whether no run is open. `meet` may open more. */
  get isIdle(): boolean {
    return this.#round.length === 0
  }

  /** The state of the test `failpoints`, whose run only finds them. */
  tourState(): End {
    const { result } = this.#tour
    if (result === undefined) return notRun
    if (hasFailed(result.outcome)) return { state: 'failed', run: result.finished.run.id }
    return result.outcome === 'valid' ? { state: 'passed' } : unreached(result)
  }

  next(): PlannedRun | undefined {
    return this.#waiting.shift()
  }

  learn(finished: RunResult, outcome: OutcomeName): void {
    const run = this.#runs.get(finished.run.id)
    if (run === undefined || run.result) return
    run.result = { finished, outcome }
    const { id, failures, outcome: ownOutcome } = finished.run
    const isOfKnownIssue = outcome === 'valid' && ownOutcome !== 'valid'
    const isAlone = run.strikes.length === 1
    for (const [at, { test }] of run.strikes.entries()) {
      const isBlamed = hasFailed(ownOutcome) && (isAlone || failures[0]?.test?.scenarioId === idAt(at))
      const hasStruck = finished.strikes?.[idAt(at)] !== undefined
      if (hasFailed(ownOutcome)) test.isInFailedRun = true
      if (isBlamed && !isOfKnownIssue) test.end = { state: 'failed', run: id }
      else if (hasStruck && (ownOutcome === 'valid' || isBlamed)) test.end = { state: 'passed' }
      // A known failure may have kept the other strikes from their calls, or have hidden their damage.
      else if (isOfKnownIssue && !isAlone) test.spoiled++
      else test.attempts++
    }
    if (this.#round.every(({ result }) => result)) this.#endRound()
  }

  /** The try may have changed the ids of the scenarios. */
  blame(id: string, { test: { kind, name } }: { readonly test: TestName }): void {
    const tests = this.#runs.get(id)?.strikes.map(({ test }) => test) ?? []
    const named = tests.filter((test) => kind === 'failpoint' && nameOf(test) === name)
    if (named[0] === undefined || named.some(({ end }) => end?.run === id)) return
    for (const test of tests) if (test.end?.run === id) test.end = spoiled
    named[0].end = { state: 'failed', run: id }
  }

  /** Takes the failpoints that other runs have met. Only while it is idle do its rounds stay the same in each suite. */
  meet(runs: readonly RunResult[]): void {
    this.#tests.meet(runs.flatMap((finished) => (finished.plan ? routesIn(finished, finished.plan) : [])))
    this.#beginRound()
  }

  rows(): TestRow[] {
    return this.#tests.rows()
  }

  #endRound(): void {
    const routes = this.#round.splice(0).flatMap(({ base, result, strikes }) => {
      if (result === undefined) return []
      for (const [at, strike] of strikes.entries()) this.#conclude(strike, idAt(at), result)
      return result.outcome === 'valid' ? routesIn(result.finished, base) : []
    })
    this.#tests.meet(routes)
    this.#beginRound()
  }

  #conclude(strike: OpenStrike, scenarioId: string, result: Result): void {
    const { test } = strike
    const { run, strikes } = result.finished
    const hit = strikes?.[scenarioId]
    if (test.end) return hit && this.#tests.struck(test, hit)
    if (run.outcome === 'valid') this.#tests.missed(strike)
    if (test.attempts >= mostAttempts) test.end = hasFailed(result.outcome) ? spoiled : unreached(result)
  }

  #beginRound(): void {
    const affordable = this.#tests.open().filter((strike) => this.#afford(strike))
    for (const [base, group] of Map.groupBy(affordable, ({ route }) => route.base)) {
      // Each known failure halves the runs, so that in the end it spoils no other strike.
      const size = Math.max(1, strikesPerRun >> Math.max(...group.map(({ test }) => test.spoiled)))
      const count = Math.ceil(group.length / size)
      for (const strikes of Map.groupBy(group, (_strike, at) => Math.floor((at * count) / group.length)).values())
        this.#add({ base, plan: this.#planner.plan(strikes, seedAfter(this.#firstSeed, this.#runs.size)), strikes })
    }
  }

  #afford({ route, test }: OpenStrike): boolean {
    const { afterWrites } = route.sighting
    const isAffordable = afterWrites < fewWrites || this.#writes + afterWrites <= writeBudget
    if (isAffordable) this.#writes += afterWrites
    else test.end = { state: 'not reached', why: "it takes too many writes to get there. Lower the store's threshold" }
    return isAffordable
  }

  #add(run: StrikeRun): void {
    const { plan, strikes } = run
    const id = `simulated failpoint run ${this.#runs.size + 1}`
    this.#runs.set(id, run)
    this.#round.push(run)
    const tests = strikes.length === 0 ? ['failpoints'] : strikes.map(({ test }) => nameOf(test))
    this.#waiting.push({ id, mode: 'sim', group: asWord(plan.workload.name), plan, tests })
  }
}

function routesIn({ plan, sightings = [] }: RunResult, base: Plan): Route[] {
  return sightings.flatMap((sighting) => {
    const scenario = plan?.scenarios?.list.find(({ id }) => id === sighting.scenarioId)
    return scenario ? { base, steps: scenario.steps, sighting } : []
  })
}

function hasFailed(outcome: OutcomeName): boolean {
  return outcomes[outcome].exitCode === 1
}

function unreached({ finished: { run } }: Result): End {
  const why = run.outcome === 'valid' ? 'no node got there again' : `its run was ${run.outcome}: ${run.cause}`
  return { state: 'not reached', why }
}
