/** Creates the directory of a run. Real and simulated runs have the same files, so all commands work on both. */
import { basename } from 'node:path'
import type { HistoryEvent } from 'porcupine-ts/formats'
import type { Plan } from '../../nemesis/plan/plan.ts'
import { commandOn } from '../../results/format/shell.ts'
import type { LineFile } from '../../results/store/disk.ts'
import type { Environment } from '../../results/store/run.ts'
import { createRun, type RunSetup, runName } from '../../results/store/store.ts'
import type { Workload } from '../../workloads/definition/workload.ts'
import { inlinePlanCall, planFileCommand } from '../planning/inputs/repeat.ts'
import { setOptionsOf } from '../planning/inputs/usual-options.ts'
import { version } from './environment.ts'
import { historyHeader } from './judge/history-header.ts'

export type RunDirectory = ReturnType<typeof createRun>

export interface DirectoryOptions extends Pick<RunSetup, 'keepsLatest'> {
  /** The directory in which the directory of the run is created. */
  readonly root: string
  /** The command that runs the plan again. Default: one that reads the stored plan. */
  readonly repeat?: string | undefined
}

export function createDirectory(
  plan: Plan,
  environment: Environment,
  { root, repeat, keepsLatest, needsReplay }: DirectoryOptions & { readonly needsReplay?: boolean },
): RunDirectory {
  return createRun(root, runName(plan, environment), {
    plan,
    environment: plan.inline
      ? environment
      : { ...environment, setOptions: setOptionsOf(plan.system, environment.mode) },
    keepsLatest,
    repeat(dir) {
      if (repeat !== undefined) return repeat
      if (plan.inline) return inlinePlanCall(plan, dir)
      return needsReplay
        ? commandOn('replay', basename(dir), root)
        : planFileCommand(environment.mode, `${dir}/plan.json`)
    },
  })
}

/** Creates the file of the history, with its header. */
export function createHistory(stored: RunDirectory, plan: Plan, workload: Workload): LineFile<HistoryEvent> {
  return stored.historyWriter({ ...historyHeader(plan, workload), version })
}
