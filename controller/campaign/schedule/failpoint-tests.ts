/**
 * The failpoints that a suite has met, with a test for each way to strike them. Each failpoint first gets one strike, which
 * shows whether its route leads there again, and whether the node survives an error.
 */
import { anyFile, callText, type Failpoint, failpointKey, roleText } from '../../../cluster/interfaces/failpoints.ts'
import type { Sighting } from '../../../nemesis/failpoints/failpoints.ts'
import { strikeName } from '../../../nemesis/failpoints/names.ts'
import { notRunReasons, type TestRow, testStates } from '../../../results/analysis/coverage/suite-rows.ts'
import { type Route, strikeFor, type Way } from '../../planning/suite/failpoints.ts'

export type End = Pick<TestRow, 'run' | 'state' | 'why'>

export interface StrikeTest {
  readonly point: Point
  readonly way: Way
  attempts: number
  /** Its runs that another strike has failed with a known issue. */
  spoiled: number
  end?: End
  /** One of its runs has failed. */
  isInFailedRun?: boolean
}

export interface OpenStrike {
  readonly test: StrikeTest
  readonly way: Way
  readonly route: Route
}

interface Point {
  readonly failpoint: Failpoint
  /** The call, its file, and its two innermost lines. */
  readonly line: string
  /** The one that its next strikes take. */
  route: Route
  otherRoutes: Route[]
  readonly tests: StrikeTest[]
  /** Absent until the first way has struck. */
  hasSurvived?: boolean
  /** The node has exited here, and at the same line with other callers or in another role. That failpoint gets the further ways. */
  isDuplicate?: boolean
}

export const notRun: End = { state: 'not run', why: notRunReasons.waiting }
export const spoiled: End = { state: 'not run', why: notRunReasons.spoiled }
const mostRoutes = 12
/** A call with more files names them after data, such as keys. No strike could find one of them again. */
const mostFiles = 3

export class FailpointTests {
  readonly #waysAt: (sighting: Sighting) => readonly Way[]
  readonly #points = new Map<string, Point>()
  /** The files that a node has read, synced or renamed. Any other one holds no state, as with a log of messages. */
  readonly #stateFiles = new Set<string>()
  /** The files of each call. */
  readonly #filesAt = new Map<string, Set<string>>()
  readonly #fatalLines = new Set<string>()

  constructor(waysAt: (sighting: Sighting) => readonly Way[]) {
    this.#waysAt = waysAt
  }

  /** Takes the routes of one run. */
  meet(routes: readonly Route[]): void {
    const filesAt = ({ failpoint, lines }: Sighting): Set<string> =>
      this.#filesAt.getOrInsert(`${failpointKey({ ...failpoint, file: anyFile })}\n${lines}`, new Set())
    for (const { sighting } of routes) {
      const { call, file } = sighting.failpoint
      filesAt(sighting).add(file)
      if (['read', 'sync', 'rename'].includes(call)) this.#stateFiles.add(file)
    }
    for (const route of routes.toSorted((a, b) => costOf(a) - costOf(b))) {
      const { sighting } = route
      const hasAnyFile = filesAt(sighting).size > mostFiles
      if (hasAnyFile && this.#stateFiles.has(sighting.failpoint.file)) this.#stateFiles.add(anyFile)
      const failpoint = hasAnyFile ? { ...sighting.failpoint, file: anyFile } : sighting.failpoint
      this.#add({ ...route, sighting: { ...sighting, failpoint } })
    }
  }

  /** The strikes that can be tried now, the cheapest first. */
  open(): OpenStrike[] {
    const tests = this.#tests().filter(({ end }) => end === undefined)
    const strikes = tests.map((test) => ({ test, way: test.way, route: test.point.route }))
    return strikes.sort((a, b) => costOf(a.route) - costOf(b.route))
  }

  /** An exit at an error is a death before that call. Without an error path, the other ways would differ only in that death. */
  struck(test: StrikeTest, { hasExited }: { readonly hasExited: boolean }): void {
    const { point } = test
    if (test !== point.tests[0]) return
    point.hasSurvived = !hasExited
    if (!hasExited) return
    point.isDuplicate = this.#fatalLines.has(point.line)
    this.#fatalLines.add(point.line)
  }

  /** A short route may have met a snapshot by chance. A long one meets several, so the next attempt takes that. */
  missed({ route, test: { point } }: OpenStrike): void {
    const [next, ...others] = point.otherRoutes.toSorted((a, b) => promiseOf(b) - promiseOf(a))
    if (next && route === point.route) Object.assign(point, { route: next, otherRoutes: others })
  }

  /** Two tests of one error have the same name, unless they strike different calls. */
  rows(): TestRow[] {
    const rank = ({ end = notRun }: StrikeTest): number => testStates.indexOf(end.state)
    return [...Map.groupBy(this.#tests(), nameOf)].flatMap(([name, tests]) => {
      const [worst] = tests.sort((a, b) => rank(a) - rank(b))
      if (worst === undefined) return []
      const { failpoint } = worst.point
      const { end = worst.isInFailedRun ? spoiled : notRun } = worst
      const place = `${callText(failpoint)} ${roleText(failpoint)}`
      return { kind: 'failpoint', name, failpoint: place, mode: 'sim', ...end } as const
    })
  }

  #add(route: Route): void {
    const { failpoint, lines } = route.sighting
    const point = this.#points.getOrInsertComputed(`${failpointKey(failpoint)}\n${lines}`, () => {
      const line = `${failpoint.call} ${failpoint.file} ${lines}`
      const added: Point = { failpoint, line, route, otherRoutes: [], tests: [] }
      added.tests.push(...this.#waysAt(route.sighting).map((way) => ({ point: added, way, attempts: 0, spoiled: 0 })))
      return added
    })
    const isNew = [point.route, ...point.otherRoutes].every(({ steps }) => steps !== route.steps)
    if (isNew && point.otherRoutes.length < mostRoutes) point.otherRoutes.push(route)
  }

  /** A node may take its first messages before it counts as ready. Those calls are no part of its start. */
  #tests(): StrikeTest[] {
    const points = [...this.#points.values()].filter(({ failpoint }) => this.#stateFiles.has(failpoint.file))
    const keyOf = ({ failpoint }: Point): string => failpointKey({ ...failpoint, role: 'starting' })
    const ofReady = new Set(points.filter(({ failpoint }) => failpoint.role !== 'starting').map(keyOf))
    return points
      .filter((point) => point.failpoint.role !== 'starting' || !ofReady.has(keyOf(point)))
      .flatMap(({ tests }) => tests.filter(applies))
  }
}

export function nameOf({ point: { failpoint, route }, way }: StrikeTest): string {
  return strikeName({ ...strikeFor(route.sighting, way).target, failpoint })
}

function applies(test: StrikeTest): boolean {
  const { hasSurvived, isDuplicate, tests } = test.point
  if (test === tests[0]) return true
  return hasSurvived !== undefined && !isDuplicate && (hasSurvived || !test.way.needsSurvivor)
}

/**
 * A write costs about as much processor time as 20 ms of a quiet cluster. An earlier strike on the way may miss. Routes of
 * about equal cost keep their order, because the first ones are made for the usual calls.
 */
function costOf({ sighting: { afterMs, afterWrites }, steps }: Route): number {
  const cued = steps.reduce((sum, step) => sum + (step.step === 'write' ? step.count : 0), 0)
  const ms = afterMs + 20 * Math.max(afterWrites, cued) + (hasStrike(steps) ? 5000 : 0)
  return Math.floor(ms / 500)
}

function promiseOf({ sighting, steps }: Route): number {
  return hasStrike(steps) ? sighting.calls / 4 : sighting.calls
}

function hasStrike(steps: Route['steps']): boolean {
  return steps.some(({ step }) => step === 'struck')
}
