import { expect, test } from 'vitest'
import { scenarioText } from '../../../../results/coverage/scenario-texts.ts'
import { allScenarios } from './scenarios.ts'

test('each scenario has a description for the page of a campaign', () => {
  expect(Object.keys(allScenarios).filter((name) => scenarioText(name) === '')).toEqual([])
})
