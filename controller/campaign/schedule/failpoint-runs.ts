/**
 * The runs that strike the failpoints of a store, in rounds like those of the suite. The first round only finds failpoints.
 * Each later one strikes those that are open, and finds the ones behind them. Each failpoint first gets one strike, which
 * shows whether its route leads there again, and whether the node survives an error.
 */
import { callText, type Failpoint, failpointKey, roleText } from '../../../cluster/interfaces/failpoints.ts'
import type { Sighting } from '../../../nemesis/failpoints/failpoints.ts'
import { strikeName } from '../../../nemesis/failpoints/names.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { type TestRow, testStates } from '../../../results/analysis/coverage/suite-rows.ts'
import { type OutcomeName, outcomes } from '../../../results/store/outcome.ts'
import { seedAfter } from '../../planning/inputs/seed.ts'
import { FailpointPlanner, type Route, strikeFor, type Way } from '../../planning/suite/failpoints.ts'
import type { Suite, SuiteTest } from '../../planning/suite/suite.ts'
import { asWord, type PlannedRun } from '../../run/parallel/planned-run.ts'
import type { RunResult, TestRuns } from '../../run/parallel/test-runs.ts'

type End = Pick<TestRow, 'run' | 'state' | 'why'>

interface Point {
  readonly failpoint: Failpoint
  readonly place: string
  /** The call, its file, and its two innermost lines. */
  readonly line: string
  /** The next strikes take the first one. */
  routes: Route[]
  readonly tests: StrikeTest[]
  /** Absent until the first way has struck. */
  hasSurvived?: boolean
  /** The node has exited here, and at the same line with other callers or in another role. That failpoint gets the further ways. */
  isRepetition?: boolean
}

interface StrikeTest {
  readonly point: Point
  readonly way: Way
  readonly sighting: Sighting
  attempts: number
  /** That of its latest attempt. */
  route?: Route
  end?: End
}

interface StrikeRun {
  readonly base: Plan
  readonly plan: Plan
  readonly tests: readonly StrikeTest[]
  result?: { readonly finished: RunResult; readonly outcome: OutcomeName }
}

/** A strike is much shorter than a scenario, so more of them share the start and the final reads of a run. */
const strikesPerRun = 32
const notRun: End = { state: 'not run' }
/** A third try would mostly go to calls that only a race reaches. A try also counts if another strike has ended its run. */
const mostAttempts = 2
const mostRoutes = 12
/** The writes of all routes together. A store that compacts its log after 2,000 writes would need them for each strike there. */
const writeBudget = 30_000
/** The suite's own runs take the seeds below this one. */
const seedOffset = 500

export class FailpointRuns implements TestRuns {
  readonly #planner: FailpointPlanner
  readonly #firstSeed: string
  readonly #points = new Map<string, Point>()
  readonly #runs = new Map<string, StrikeRun>()
  /** The files that a node has read, synced or renamed. Any other one holds no state, as with a log of messages. */
  readonly #stateFiles = new Set<string>()
  readonly #fatalLines = new Set<string>()
  #round: StrikeRun[] = []
  #waiting: PlannedRun[] = []
  #writes = 0

  constructor(suite: Suite, test: SuiteTest, firstSeed: string) {
    this.#firstSeed = seedAfter(firstSeed, seedOffset)
    this.#planner = new FailpointPlanner(suite, test, this.#firstSeed)
    const { tour } = this.#planner
    this.#add({ base: tour, plan: tour, tests: [] })
  }

  /** Whether no run is open. `meet` may open more. */
  get isIdle(): boolean {
    return this.#round.length === 0
  }

  /** The state of the test `failpoints`, whose run only finds them. */
  tourState(): End {
    const [id = '', { result } = {}] = this.#runs.entries().next().value ?? []
    if (result === undefined) return { state: 'not run' }
    const { finished, outcome } = result
    if (outcomes[outcome].exitCode === 1) return { state: 'failed', run: id }
    return outcome === 'valid'
      ? { state: 'passed' }
      : { state: 'not reached', why: `its run was ${outcome}: ${finished.run.cause}` }
  }

  next(): PlannedRun | undefined {
    return this.#waiting.shift()
  }

  learn(finished: RunResult, outcome: OutcomeName): void {
    const run = this.#runs.get(finished.run.id)
    if (run === undefined || run.result) return
    run.result = { finished, outcome }
    const blamed = outcomes[outcome].exitCode === 1 ? finished.run.failures[0]?.test : undefined
    for (const [at, test] of run.tests.entries()) {
      if (blamed?.scenarioId === idAt(at)) test.end = { state: 'failed', run: finished.run.id }
      else if (outcome === 'valid' && finished.strikes?.[idAt(at)]) test.end = { state: 'passed' }
    }
    if (this.#round.every(({ result }) => result)) this.#endRound()
  }

  /** The try may have changed the ids of the scenarios. */
  blame(id: string, { kind, name }: Pick<TestRow, 'kind' | 'name'>): void {
    const { tests = [] } = this.#runs.get(id) ?? {}
    const named = tests.find((test) => kind === 'failpoint' && nameOf(test) === name)
    if (named === undefined || (named.end?.state === 'failed' && named.end.run === id)) return
    for (const test of tests) if (test.end?.run === id) delete test.end
    named.end = { state: 'failed', run: id }
  }

  /** Takes the failpoints that other runs have met. Only while it is idle do its rounds stay the same in each suite. */
  meet(runs: readonly RunResult[]): void {
    for (const finished of runs) if (finished.plan) this.#note(finished, finished.plan)
    this.#beginRound()
  }

  rows(): TestRow[] {
    const tests = this.#statePoints().flatMap(({ tests }) => tests.filter(applies))
    // An error has two sequels.
    return [...Map.groupBy(tests, nameOf)].map(([name, group]) => {
      const ends = group.map(({ end }): End => end ?? notRun)
      const [worst = notRun] = ends.sort((a, b) => testStates.indexOf(a.state) - testStates.indexOf(b.state))
      return { kind: 'failpoint', name, failpoint: group[0]?.point.place ?? '', mode: 'sim', ...worst }
    })
  }

  #endRound(): void {
    for (const { base, result, tests } of this.#round.splice(0)) {
      if (result === undefined) continue
      const { finished, outcome } = result
      for (const [at, test] of tests.entries()) this.#conclude(test, finished.strikes?.[idAt(at)], result)
      if (outcome === 'valid') this.#note(finished, base)
    }
    this.#beginRound()
  }

  #conclude(
    test: StrikeTest,
    strike: { hasExited: boolean } | undefined,
    result: NonNullable<StrikeRun['result']>,
  ): void {
    const { point } = test
    const { finished, outcome } = result
    if (strike && test.end && test === point.tests[0]) this.#noteSurvival(point, !strike.hasExited)
    if (test.end) return
    // A short route may have met a snapshot by chance. A long one meets several.
    if (outcome === 'valid' && test.route && test.route === point.routes[0])
      point.routes = [...point.routes.slice(1).sort((a, b) => promiseOf(b) - promiseOf(a)), test.route]
    if (++test.attempts < mostAttempts) return
    const why = outcome === 'valid' ? 'no node got there again' : `its run was ${outcome}: ${finished.run.cause}`
    test.end = outcomes[outcome].exitCode === 1 ? notRun : { state: 'not reached', why }
  }

  /** An exit at an error is a death before that call. Without an error path, the other ways would differ only in that death. */
  #noteSurvival(point: Point, hasSurvived: boolean): void {
    point.hasSurvived = hasSurvived
    if (hasSurvived || point.tests[0]?.way.fault.startsWith('disk-step')) return
    point.isRepetition = this.#fatalLines.has(point.line)
    this.#fatalLines.add(point.line)
  }

  #note({ plan, sightings = [] }: RunResult, base: Plan): void {
    for (const sighting of sightings) {
      const { failpoint, lines, scenarioId } = sighting
      const { steps = [] } = plan?.scenarios?.list.find(({ id }) => id === scenarioId) ?? {}
      if (['read', 'sync', 'rename'].includes(failpoint.call)) this.#stateFiles.add(failpoint.file)
      const point = this.#points.getOrInsertComputed(`${failpointKey(failpoint)}\n${lines}`, () =>
        this.#pointAt(sighting),
      )
      if (point.routes.length < mostRoutes) point.routes.push({ base, steps, sighting })
    }
  }

  #pointAt(sighting: Sighting): Point {
    const { failpoint, lines } = sighting
    const place = `${callText(failpoint)} ${roleText(failpoint)}`
    const point: Point = {
      failpoint,
      place,
      line: `${failpoint.call} ${failpoint.file} ${lines}`,
      routes: [],
      tests: [],
    }
    point.tests.push(...this.#planner.waysAt(sighting).map((way) => ({ point, way, sighting, attempts: 0 })))
    return point
  }

  /** A node may take its first messages before it counts as ready. Those calls are no part of its start. */
  #statePoints(): Point[] {
    const points = [...this.#points.values()].filter(({ failpoint }) => this.#stateFiles.has(failpoint.file))
    const keyOf = ({ failpoint }: Point): string => failpointKey({ ...failpoint, role: 'starting' })
    const ofReady = new Set(points.filter(({ failpoint }) => failpoint.role !== 'starting').map(keyOf))
    return points.filter((point) => point.failpoint.role !== 'starting' || !ofReady.has(keyOf(point)))
  }

  #beginRound(): void {
    const strikes = this.#statePoints().flatMap((point) => {
      const { hasSurvived, routes, tests } = point
      if (tests[0]?.attempts === 0 && hasSurvived === undefined) routes.sort((a, b) => costOf(a) - costOf(b))
      const open = tests.filter((test) => applies(test) && !test.end)
      return routes.slice(0, 1).flatMap((route) => open.map((test) => ({ test, route, way: test.way })))
    })
    const affordable = strikes.sort((a, b) => costOf(a.route) - costOf(b.route)).filter((each) => this.#afford(each))
    for (const [base, group] of Map.groupBy(affordable, ({ route }) => route.base)) {
      const count = Math.ceil(group.length / strikesPerRun)
      for (const batch of Map.groupBy(group, (_each, at) => Math.floor((at * count) / group.length)).values()) {
        const plan = this.#planner.plan(batch, seedAfter(this.#firstSeed, this.#runs.size))
        this.#add({ base, plan, tests: batch.map(({ test }) => test) })
      }
    }
  }

  #afford({ route, test }: { readonly route: Route; readonly test: StrikeTest }): boolean {
    const { afterWrites } = route.sighting
    test.route = route
    const isAffordable = afterWrites < 50 || this.#writes + afterWrites <= writeBudget
    if (isAffordable) this.#writes += afterWrites
    else test.end = { state: 'not reached', why: "it takes too many writes to get there. Lower the store's threshold" }
    return isAffordable
  }

  #add(run: StrikeRun): void {
    const { plan, tests } = run
    const id = `simulated failpoint run ${this.#runs.size + 1}`
    this.#runs.set(id, run)
    this.#round.push(run)
    const names = tests.length === 0 ? ['failpoints'] : tests.map(nameOf)
    this.#waiting.push({ id, mode: 'sim', group: asWord(plan.workload.name), plan, tests: names })
  }
}

function applies(test: StrikeTest): boolean {
  const { hasSurvived, isRepetition, tests } = test.point
  if (test === tests[0]) return true
  return hasSurvived !== undefined && !isRepetition && (hasSurvived || !test.way.needsSurvivor)
}

function nameOf({ point, sighting, way }: StrikeTest): string {
  const { target } = strikeFor(point.routes[0]?.sighting ?? sighting, way)
  return strikeName({ ...target, failpoint: sighting.failpoint })
}

function idAt(position: number): string {
  return `s${position + 1}`
}

/** A write costs about as much processor time as 20 ms of a quiet cluster. An earlier strike on the way may miss. */
function costOf({ sighting: { afterMs, afterWrites }, steps }: Route): number {
  const cued = steps.reduce((sum, step) => sum + (step.step === 'write' ? step.count : 0), 0)
  return afterMs + 20 * Math.max(afterWrites, cued) + (hasStrike(steps) ? 5000 : 0)
}

function promiseOf({ sighting, steps }: Route): number {
  return hasStrike(steps) ? sighting.calls / 4 : sighting.calls
}

function hasStrike(steps: Route['steps']): boolean {
  return steps.some(({ step }) => step === 'struck')
}
