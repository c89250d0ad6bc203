/** The line of a headline that names the test of a failure. */
import { builtInFaults, nameIn } from '../../nemesis/registry.ts'
import { scenarioSummary } from '../../nemesis/scenarios/scenarios.ts'
import { testTitle } from '../analysis/coverage/suite-rows.ts'
import { plural } from '../format/figures.ts'
import type { ExposingTest } from '../store/outcome.ts'

/** `Test sleeper: a paused leader resumes in isolation, after its successor has acknowledged writes.` */
export function testLines(test: ExposingTest | undefined): string[] {
  if (test === undefined) return []
  const { earlierTests, isBeforeFaults } = test
  const aim = aimOf(test)
  const named = `Test ${testTitle(test)}${aim && `: ${aim}`}.${isBeforeFaults ? ' None of its faults had begun.' : ''}`
  const others = earlierTests && plural(earlierTests, 'other test')
  return [others ? `${named} It followed ${others} on the same cluster, which may have done the damage.` : named]
}

/** Empty for a fault that the user has written, and for the steps of a handwritten plan. */
export function aimOf({ aim, kind, name }: ExposingTest): string {
  if (kind === 'scenario') return aim ?? scenarioSummary(name)
  if (kind === 'failpoint') return 'that node is then needed for a majority, and restarts'
  if (kind === 'fault') return builtInFaults[nameIn(name)]?.summary ?? ''
  if (kind === 'leader') return 'a cluster without faults keeps its leader, both idle and under load'
  return kind === 'load'
    ? 'the cluster takes thousands of writes'
    : 'the cluster serves its clients, outside any scenario'
}
