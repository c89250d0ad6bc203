import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { faultsOf } from '../nemesis/plan/plan.ts'
import { builtInFaults, nameIn } from '../nemesis/registry.ts'
import { type Case, cases, expectedOutcomeOf } from './cases.ts'
import { runCase } from './run-case.ts'

const directory = mkdtempSync(join(tmpdir(), 'faultline-calibration-'))
afterAll(() => rmSync(directory, { recursive: true, force: true }))

test('each built-in fault has a correct system and a broken twin', () => {
  const without = (isCorrect: boolean): string[] => {
    const covered = cases.filter((each) => each.isCorrect === isCorrect).flatMap(faultsIn)
    return Object.keys(builtInFaults).filter((fault) => !covered.includes(fault))
  }
  expect({ correct: without(true), broken: without(false) }).toEqual({ correct: [], broken: [] })
})

/** The kinds of fault that a case names, in `--faults` or in its plan. */
function faultsIn({ options }: Case): string[] {
  const [, file] = /--plan (\S+)/.exec(options) ?? []
  if (file === undefined) return /--faults (\S+)/.exec(options)?.[1]?.split(',').map(nameIn) ?? []
  return faultsOf(JSON.parse(readFileSync(join(import.meta.dirname, '..', file), 'utf8'))).map(({ fault }) => fault)
}

for (const each of cases.filter(({ isShort }) => isShort)) {
  const expected = expectedOutcomeOf(each)
  test.concurrent(`run ${each.options} is ${expected}`, { tags: ['long'] }, async ({ skip }) => {
    const { cause, mistake, outcome } = await runCase(each, 1, directory)
    skip(outcome === 'skipped', cause)
    expect({ outcome, mistake }, cause).toEqual({ outcome: expected, mistake: undefined })
  })
}
