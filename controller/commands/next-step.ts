/** Prints what to run next, at the end of a command. */
import type { Mode } from '../../cluster/interfaces/runtime.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import type { NextStep } from '../../results/findings/advice.ts'
import { visible } from '../../results/format/html.ts'
import type { PlanOptions } from '../planning/inputs/options.ts'
import { loopCommand } from '../planning/inputs/repeat.ts'
import { setOptionsOf } from '../planning/inputs/usual-options.ts'
import { wrapped } from '../terminal/display.ts'

export function printStep({ command, purpose }: NextStep): void {
  console.log(`${wrapped(`${purpose}:`)}\n  ${visible(command)}`)
}

interface SingleRun {
  readonly mode: Mode
  readonly root: string
  /** The options from which the plan was drawn. Absent for a stored plan. */
  readonly given?: PlanOptions | undefined
}

/** A single run stores no finding, so `test` has no plan to rerun. It has to find the failure before the first edit. */
export function stepAfterRun({ system, workload }: Plan, { given, mode, root }: SingleRun): NextStep {
  const options: Partial<PlanOptions> = {
    ...(given ?? { systemOptions: setOptionsOf(system, mode) }),
    system: system.name,
    ...(system.bug && { bug: system.bug }),
    workload: workload.name,
  }
  return {
    purpose: 'Run this command to find the failure, and again after each edit',
    command: loopCommand(options, root),
  }
}
