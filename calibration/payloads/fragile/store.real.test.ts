/** @module-tag slow */
import { appendFileSync, cpSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { Checklist } from '../../../controller/commands/check-system/checklist.ts'
import { tryPayloads } from '../../../controller/commands/check-system/payloads.ts'
import { checkedPlan } from '../../../controller/planning/inputs/read-plan.ts'
import { planOf } from '../../../controller/planning/planner/planner.ts'
import { newlyRefused, withProbedPayloads } from '../../../controller/run/payload-probe.ts'
import { simulateToStore } from '../../../controller/run/simulate/explain.ts'
import { probers } from '../../../controller/run/simulate/probers.ts'
import { planAsRun, runSimulated } from '../../../controller/run/simulate/simulate.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { freshRoot } from '../../../results/catalog/runs.fixture.ts'
import { payloadLines } from '../../../results/headline/payloads.ts'

const options = { prober: probers.sim }

function planWith(on: string, effect: string, system = join(import.meta.dirname, 'kv.yaml')): Plan {
  const settings = { systemOptions: { on, effect }, workloadOptions: { payloads: 'all' }, recoveryMs: 2000 }
  return planOf({ system, seed: 'v6-plain-3', isSimulated: true, ...settings })
}

function definitionWith(line: string): string {
  const directory = freshRoot()
  for (const name of ['kv.yaml', 'kv.mjs']) cpSync(join(import.meta.dirname, name), join(directory, name))
  appendFileSync(join(directory, 'kv.yaml'), `${line}\n`)
  return join(directory, 'kv.yaml')
}

test.for([
  ['large', 'crash', 'node-crash', 'payloads: { maxBytes: 800 }'],
  ['letters', 'crash', 'node-crash', 'payloads: none'],
  ['empty', 'crash', 'node-crash', 'payloads: { without: [empty] }'],
  ['unicode', 'crash-late', 'node-crash', 'payloads: { without: [unicode] }'],
  ['quotes', 'hang', 'stuck', 'payloads: { without: [quotes] }'],
] as const)(
  '%s values that make a node %s fail the run, until its line limits them',
  async ([on, effect, name, line]) => {
    const run = await runSimulated(planWith(on, effect))
    const lines = payloadLines(run.outcome.failures[0]!.payloadNeed!).map(({ text }) => text)
    expect([run.outcome.outcome, lines.at(-1)]).toEqual([name, line])
    expect(lines.join(' ')).not.toContain('passes with numbers')
    const limited = planWith(on, effect, definitionWith(line))
    for (const plan of [limited, planAsRun(limited, run)])
      expect((await runSimulated(plan)).outcome.outcome).toBe('valid')
    expect(await newlyRefused(planAsRun(limited, run), options)).toBeDefined()
  },
)

test('a failure that the probe cannot see says which kind it needs', async () => {
  const { outcome } = await simulateToStore(planWith('quotes', 'forget'))
  expect(payloadLines(outcome.failures[0]!.payloadNeed!).map(({ text }) => text)).toEqual([
    expect.stringMatching(/^The same plan passes with numbers\. .*\(kind quotes\)\.$/),
    expect.stringContaining('kv.yaml'),
    'payloads: { without: [quotes] }',
  ])
})

test.for(['letters', 'large'])('an error in place of a crash on %s values is a fix', async (on) => {
  const crashed = await withProbedPayloads(planWith(on, 'crash'), options)
  const fixed = checkedPlan(crashed, { mode: 'sim', set: { effect: 'refuse' } })
  expect((await runSimulated(fixed)).outcome.outcome).toBe('valid')
  expect(await newlyRefused(fixed, options)).toBeUndefined()
})

test('a crash at the 30th write is not blamed on the payload of that write', async () => {
  const system = join(import.meta.dirname, '../../../controller/tests/fixtures/stores/crashing.yaml')
  const lines: string[] = []
  await tryPayloads(
    new Checklist((line) => lines.push(line)),
    planOf({ system, seed: 'v6-3', isSimulated: true }),
    'sim',
  )
  expect(lines.at(-1)).toMatch(/n1 exited after .*, but not when a new cluster got only that/)
})

test('check-system shows the last lines of a real node that a payload has crashed', async () => {
  const lines: string[] = []
  const checklist = new Checklist((line) => lines.push(line))
  await tryPayloads(checklist, planWith('letters', 'crash'), 'real')
  expect(lines.join('\n')).toMatch(/n1 exited after .*Its log ends with:.*the record does not fit.*payloads: none/s)
  expect(checklist.exitCode).toBe(1)
})
