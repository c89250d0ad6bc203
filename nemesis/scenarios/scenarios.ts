/**
 * All scenarios by name. Each one leads a replicated system into a state that independent faults rarely reach. They
 * know nothing about a particular system or bug. `script.ts` has their language, and the planner draws them.
 *
 * - basic: partitions, kills, pauses and power cuts, mostly of the leader
 * - change: changes of members under faults, and clusters of two voters and of one
 * - life: a member joins, hands over, shuts down or loses its disk
 * - role: when a leader must give way, and followers that fail under one leader
 * - disk: deaths at the steps of disk work, and disk errors
 * - disk-error: a chosen call of a disk fails or stalls
 * - failpoint: the routes to each disk call of a simulated store, and the steps after a strike there
 * - aftermath: a fault right after a snapshot, a truncation or a recovery
 * - late: messages that arrive after the cluster has moved on
 * - vote: who stands for election, and which votes arrive
 * - rule: the situation of one rule of Raft each
 * - backlog: a follower misses many bytes
 * - load: a long log, many clients, and a quiet cluster
 * - round: generated rounds of leaders and partitions
 */

import { lookUp, setting, UsageError } from '../../cluster/base/usage.ts'
import { aftermathScenarios } from './aftermath-scenarios.ts'
import { backlogScenarios } from './backlog-scenarios.ts'
import { basicScenarios } from './basic-scenarios.ts'
import { changeScenarios, smallClusterScenarios } from './change-scenarios.ts'
import { diskErrorScenarios } from './disk-error-scenarios.ts'
import { diskScenarios } from './disk-scenarios.ts'
import { failpointScenarios } from './failpoint-scenarios.ts'
import { earlierLifeScenarios, lateScenarios } from './late-scenarios.ts'
import { lifeScenarios } from './life-scenarios.ts'
import { loadScenarios } from './load-scenarios.ts'
import { isFaultless, shownScenarioName } from './names.ts'
import { followerScenarios, leaderScenarios } from './role-scenarios.ts'
import { roundScenarios } from './round-scenarios.ts'
import { ruleScenarios } from './rule-scenarios.ts'
import type { Scenario } from './script.ts'
import { voteScenarios } from './vote-scenarios.ts'

/** `--scenario all` draws from these. */
export const drawnScenarios: Readonly<Record<string, Scenario>> = {
  ...basicScenarios,
  ...changeScenarios,
  ...diskScenarios,
  ...followerScenarios,
  ...aftermathScenarios,
  ...voteScenarios,
  ...lateScenarios,
  ...leaderScenarios,
  ...lifeScenarios,
  ...roundScenarios,
  ...smallClusterScenarios,
  ...ruleScenarios,
  ...backlogScenarios,
}

export const allScenarios: Readonly<Record<string, Scenario>> = {
  ...drawnScenarios,
  ...diskErrorScenarios,
  ...loadScenarios,
  ...earlierLifeScenarios,
  ...failpointScenarios,
}

/** The scenarios of a run that names none, and has no profile. */
export const generalScenarios: readonly string[] = Object.keys({ ...basicScenarios, ...changeScenarios })

export const scenariosByShownName = Object.fromEntries(
  Object.entries(allScenarios).map(([name, scenario]) => [shownScenarioName(name), scenario]),
)

/** The scenarios of a definition, by their names. */
export type OwnScenarios = Readonly<Record<string, Scenario>>

/** Throws a `UsageError` for an unknown name. With `faults`, the error says that one of those would also do. */
export function scenarioNamed(name: string, own?: OwnScenarios, faults?: Readonly<Record<string, unknown>>): Scenario {
  if (isFaultless(name))
    throw new UsageError({
      given: `the test ${name}`,
      expected: 'a scenario, as only the suite has that test',
      type: `npx faultline test --scenario ${name}`,
    })
  const shown = shownScenarioName(name)
  const known = { ...own, ...scenariosByShownName }
  if (faults && !Object.hasOwn(known, shown))
    lookUp('scenario or fault', { ...known, ...faults }, name, (similar) => setting('start-with', [similar]))
  return lookUp('scenario', known, shown, (similar) => setting('scenario', [similar]))
}

/** The summary of a built-in scenario. Empty for any other name. */
export function scenarioSummary(name: string): string {
  return allScenarios[name]?.summary ?? ''
}

export function minNodesOf({ minNodes = 3 }: Pick<Scenario, 'minNodes'>): number {
  return minNodes
}

/** Says what a run lacks for a scenario: one of its faults, or its number of nodes. `undefined` if it can be played. */
export function whyUnplayable(
  scenario: Scenario,
  { hasFault, nodes }: { readonly nodes: number; hasFault(fault: string): boolean },
): { readonly fault: string } | { readonly nodes: number } | undefined {
  const fault = scenario.needs.find((each) => !hasFault(each))
  if (fault !== undefined) return { fault }
  return nodes < minNodesOf(scenario) ? { nodes: minNodesOf(scenario) } : undefined
}
