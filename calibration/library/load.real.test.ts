import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { checkedPlan } from '../../controller/planning/inputs/read-plan.ts'
import { runSimulated } from '../../controller/run/simulate/simulate.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'

test.for([
  ['new-leader-sends-whole-log', 'stuck'],
  ['snapshot-ahead-of-apply', 'illegal'],
  ['lease-ignored-when-idle', 'illegal'],
] as const)('the plan of %s is %s with that bug, and valid without it', { tags: ['long'] }, async ([name, failure]) => {
  const plan: Plan = JSON.parse(readFileSync(join(import.meta.dirname, 'plans', `${name}.json`), 'utf8'))
  const outcomeWith = async (bug: string) => {
    const options = { ...plan.system.options, bug }
    const system = { ...plan.system, name: join(import.meta.dirname, 'load.yaml'), options }
    const complete = checkedPlan({ ...plan, system }, { mode: 'sim' })
    return (await runSimulated(complete)).outcome.outcome
  }
  expect([await outcomeWith(name), await outcomeWith('none')]).toEqual([failure, 'valid'])
})
