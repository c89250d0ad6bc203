/** The tests of a suite with their states, as summaries store them. */
import type { Mode } from '../../../cluster/interfaces/runtime.ts'
import { longRunName, shownScenarioName, stableLeaderName } from '../../../nemesis/scenarios/names.ts'

export interface TestName {
  /**
   * A `finding` reruns the plans with which it has failed. `nodes` is a size of the cluster. `load` is `longRun`, and `leader`
   * is `stableLeader`. A `failpoint` is one strike there.
   */
  readonly kind: 'finding' | 'scenario' | 'fault' | 'workload' | 'nodes' | 'load' | 'leader' | 'failpoint'
  /** A fault may have its target: `disk:full`. */
  readonly name: string
}

/**
 * - `passed`: it has reached its aim in a run without a new failure.
 * - `failed`: it has exposed a failure.
 * - `not reached`: it has missed its aim with each of its seeds.
 * - `not run`: another test of its run has failed, or a failure, the time limit or an interrupt has ended the suite before it.
 */
export const testStates = ['failed', 'not reached', 'not run', 'passed', 'does not apply'] as const
export type TestState = (typeof testStates)[number]

export interface TestRow extends TestName {
  readonly mode: Mode
  readonly state: TestState
  /** The summary of a user's scenario. */
  readonly aim?: string
  /** Why it was not reached, has not run, or does not apply. A clause. */
  readonly why?: string
  /** The id of the run that has failed. */
  readonly run?: string
  /** For the kind `failpoint`: its place, which its other strikes share. */
  readonly failpoint?: string
  /** The test does not apply, because the strikes at failpoints do its work. */
  readonly isReplaced?: true
  /** For `longRun`: the successful operations of the run with which it has passed. */
  readonly operations?: number
}

/** The test of each suite whose aim is one run with thousands of operations. */
export const longRun = { kind: 'load', name: longRunName } as const satisfies TestName

/** The test in which a simulated cluster of Raft has no fault, and must keep its leader. */
export const stableLeader = { kind: 'leader', name: stableLeaderName } as const satisfies TestName

/** Why a test has not run. */
export const notRunReasons = {
  spoiled: 'another test of its run failed, so that run says nothing about this one',
  waiting: 'its turn had not come',
} as const

/** A suite in which a larger share is not reached decides nothing. */
const mostUnreached = 1 / 5

export function hasTooFewResults(rows: readonly TestRow[]): boolean {
  return whyTooFewResults(rows) !== undefined
}

/** Says why a suite without a failure is no pass. `undefined` if it is one. */
export function whyTooFewResults(rows: readonly TestRow[]): string | undefined {
  // A pass lists the strikes that it has missed. No definition can exclude one.
  const listed = withoutStrikes(rows)
  const [unreached, all] = [inState(listed, 'not reached'), applicable(listed)]
  if (unreached.length > mostUnreached * all.length)
    return `${unreached.length} of ${all.length} tests were not reached, which is more than a fifth`
  return unreached.some(({ kind }) => kind === longRun.kind) ? 'no run had thousands of operations' : undefined
}

/** The tests that are known before the first run. */
export function withoutStrikes(rows: readonly TestRow[]): TestRow[] {
  return rows.filter(({ kind }) => kind !== 'failpoint')
}

export interface FailpointCounts {
  readonly met: number
  /** The failpoints with at least one strike. */
  readonly struck: number
  readonly strikes: number
  /** The strikes that were not reached. Those at failpoints without any other strike come first. */
  readonly missed: readonly TestRow[]
}

export function failpointCounts(rows: readonly TestRow[]): FailpointCounts {
  const all = rows.filter(({ kind }) => kind === 'failpoint')
  const strikes = inState(all, 'passed', 'failed')
  const struck = new Set(strikes.map(({ failpoint }) => failpoint))
  const rank = ({ failpoint }: TestRow): number => Number(struck.has(failpoint))
  return {
    met: new Set(all.map(({ failpoint }) => failpoint)).size,
    struck: struck.size,
    strikes: strikes.length,
    missed: inState(all, 'not reached').sort((a, b) => rank(a) - rank(b)),
  }
}

export function inState(rows: readonly TestRow[], ...states: readonly TestState[]): TestRow[] {
  return rows.filter(({ state }) => states.includes(state))
}

export function applicable(rows: readonly TestRow[]): TestRow[] {
  return rows.filter(({ state }) => state !== 'does not apply')
}

/** `lagging-majority`, `fault kill`, `workload append`, `nodes 5`. */
export function testTitle({ kind, name }: TestName): string {
  if (kind === longRun.kind || kind === stableLeader.kind || kind === 'failpoint') return name
  return kind === 'scenario' ? shownScenarioName(name) : `${kind} ${name}`
}

/** `sleeper, fault kill`, or `sleeper and 96 more`. */
export function testNames(tests: readonly TestName[]): string {
  const titles = tests.map(testTitle)
  return titles.length > 4 ? `${titles[0]} and ${titles.length - 1} more` : titles.join(', ')
}

export const modeTexts: Readonly<Record<Mode, string>> = { sim: 'in simulation', real: 'on real processes' }

/** A flag may have left out a test that suits the system. */
export function stateWord(state: TestState): string {
  return state === 'does not apply' ? 'left out' : state
}

/** `52 passed, 2 not reached`. */
export function stateCountsText(rows: readonly TestRow[]): string {
  return (['passed', 'failed', 'not reached', 'not run', 'does not apply'] as const)
    .flatMap((state) => (inState(rows, state).length === 0 ? [] : `${inState(rows, state).length} ${stateWord(state)}`))
    .join(', ')
}
