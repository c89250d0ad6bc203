import { expect, test } from 'vitest'
import { shownScenarioName } from '../../../nemesis/scenarios/names.ts'
import { allScenarios, scenarioNamed, scenarioSummary } from '../../../nemesis/scenarios/scenarios.ts'
import { missingText } from '../../../results/text/campaign/coverage-table.ts'
import { planOptionsFrom } from '../../commands/options.ts'
import { checkedOptions } from '../../library/options.ts'

test('each scenario has a description for the page of a campaign', () => {
  expect(Object.keys(allScenarios).filter((name) => scenarioSummary(name) === '')).toEqual([])
})

test('an alias names the same scenario in a flag and in the library, and pages show it', () => {
  const [stored, alias] = ['dwindle', 'shrink-to-one-voter']
  const names = { scenarios: [stored], startsWith: [stored] }
  expect(planOptionsFrom({ root: '', set: {}, with: {}, scenario: [alias], startWith: [alias] })).toMatchObject(names)
  expect(checkedOptions({ scenarios: [alias], startsWith: [stored] })).toMatchObject(names)
  expect(Object.keys(allScenarios).map(shownScenarioName)).toContain(alias)
})

test('a campaign names a scenario that never took effect by its alias', () => {
  const rows = [{ kind: 'scenario', name: 'dwindle', times: 0, isRequired: true }] as const
  expect(missingText({ coverage: { operations: 1, rows }, exitCode: 2 })).toBe(
    'the scenario shrink-to-one-voter never took effect',
  )
})

test('a misspelt alias is answered with the alias', () => {
  expect(() => scenarioNamed('lagging-majorty')).toThrow(/--scenario lagging-majority/)
})
