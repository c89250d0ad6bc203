import { copyFileSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Cause } from 'porcupine-ts/cli'
import { afterAll, expect, test } from 'vitest'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { outcomeJson } from '../../../results/headline/outcome-file.ts'
import { readRun } from '../../../results/store/load.ts'
import { check } from '../../commands/recorded/check.fixture.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { storedPlan } from '../../tests/fixtures/stored-plans.ts'
import { runSimulated } from '../simulate/simulate.ts'
import { storeSimulated } from '../simulate/store-simulated.ts'
import { decideKeyValue } from './key-value.ts'

const root = mkdtempSync(join(tmpdir(), 'faultline-check-run-'))
afterAll(() => rmSync(root, { recursive: true }))

const blind = { system: 'raft-kv-blind', hasScenarios: true, isSimulated: true }

async function causeOf(path: string): Promise<Cause> {
  let text = ''
  const write = (more: string) => {
    text += more
  }
  await check([path, '--json'], { out: write, err: write, hasColour: false })
  return JSON.parse(text).files[0].cause
}

/** Returns the anomaly of the run, after comparing it with what `check` says about the run and about its history alone. */
async function compared(plan: Plan) {
  const run = await runSimulated(plan)
  const { anomaly, verdict } = outcomeJson(run.outcome)
  if (verdict !== 'illegal') return undefined
  const { dir } = storeSimulated(plan, run, { root })
  const file = join(root, 'copy.jsonl')
  copyFileSync(join(dir, 'history.jsonl'), file)
  // The run chooses its example by its faults, which the history does not have.
  const example = decideKeyValue(readRun(dir).header!.model, readRun(dir).history).failures?.[0]?.anomaly
  for (const path of [dir, file]) {
    const { kind, key, damage, text } = await causeOf(path)
    expect([kind, key, damage, text]).toEqual([anomaly?.class, example?.key, anomaly?.damage, example?.sentence])
  }
  return anomaly
}

test('check names the lost writes of a run, although a shorter key has a stale read', { tags: ['long'] }, async () => {
  const anomaly = await compared(storedPlan('blind/many-lost-writes'))
  expect(anomaly).toMatchObject({ class: 'lost acknowledged write', damage: expect.stringMatching(/^128 of /) })
})

test.each(['commit-minority', 'leader-local-read', 'double-vote'])(
  'check names the same anomaly and damage as each illegal run with %s',
  { tags: ['long'], timeout: 300_000 },
  async (bug) => {
    let illegal = 0
    for (let seed = 1; seed <= 40 && illegal < 3; seed++) {
      const workload = seed % 2 === 0 ? 'append' : 'register'
      if (await compared(planOf({ ...blind, systemOptions: { bug }, workload, seed: `${seed}`, durationMs: 15_000 })))
        illegal++
    }
    expect(illegal).toBeGreaterThan(0)
  },
)
