/** A reproducer keeps the plan from which it was made. Shrinking removes paths to the bug that a fix must close too. */

import { readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { isPlan } from '../../../nemesis/plan/plan-schema.ts'
import { migratedPlan } from '../../../results/store/migrations/plan.ts'
import type { RunWithoutHistory } from '../../../results/store/run.ts'
import { writeAtomically } from '../../../results/store/store.ts'

const file = 'original-plan.json'

/** Throws a `StoreError`. */
export function writeOriginal(dir: string, plan: Plan): void {
  writeAtomically(dir, file, `${JSON.stringify(plan, undefined, 2)}\n`)
}

/** Returns `undefined` if the run was not made from another one. The definitions are those of the run, as they may have moved. */
export function originalOf({ dir, plan }: Pick<RunWithoutHistory, 'dir' | 'plan'>): Plan | undefined {
  let original: unknown
  try {
    original = migratedPlan(JSON.parse(readFileSync(join(dir, file), 'utf8')))
  } catch {
    return undefined
  }
  return isPlan(original) ? withDefinitionsOf(plan, original) : undefined
}

/** Returns `other` with the files that `plan` names for the system and the workload. */
export function withDefinitionsOf({ label, system, workload }: Plan, other: Plan): Plan {
  const isSameWorkload = basename(workload.name) === basename(other.workload.name)
  return {
    ...other,
    ...(label !== undefined && { label }),
    system: { ...other.system, name: system.name },
    ...(isSameWorkload && { workload: { ...other.workload, name: workload.name } }),
  }
}
