import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { faults, restartFaults } from '../nemesis/registry.ts'
import { cases, isAlsoSimulated } from './cases.ts'
import { runCase } from './run-case.ts'

const directory = mkdtempSync(join(tmpdir(), 'faultline-calibration-'))
afterAll(() => rmSync(directory, { recursive: true, force: true }))

test('each fault for third-party systems has a correct system and a broken twin', () => {
  for (const fault of [...Object.keys({ ...faults, ...restartFaults }), 'membership']) {
    const under = cases.filter(({ options }) =>
      new RegExp(`(--faults \\S*|"fault": ")${fault}`).test(withPlan(options)),
    )
    expect([fault, new Set(under.map(({ isCorrect }) => isCorrect)).size]).toEqual([fault, 2])
  }
})

/** Replaces the path of a plan by its content. */
function withPlan(options: string): string {
  return options.replace(/--plan (\S+)/, (_all, path) => readFileSync(join(import.meta.dirname, '..', path), 'utf8'))
}

for (const each of cases.filter(({ isShort }) => isShort)) {
  const finding = each.isCrash ? 'node-crash' : each.rule ? 'invariant' : 'illegal'
  const expected = each.isCorrect ? 'valid' : finding
  // CI runs each case once, and prefers the cheaper simulation.
  const tags = [isAlsoSimulated(each) ? 'long' : 'slow']
  test.concurrent(`run ${each.options} is ${expected}`, { tags }, async ({ skip }) => {
    const { cause, mistake, outcome } = await runCase(each, 1, directory)
    skip(outcome === 'skipped', cause)
    expect({ outcome, mistake }, cause).toEqual({ outcome: expected, mistake: undefined })
  })
}
