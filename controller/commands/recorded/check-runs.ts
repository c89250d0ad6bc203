/** The part of `faultline check` that knows stored runs and workloads. `check.ts` loads it only if a file needs it. */
import type { Harness } from 'porcupine-ts/cli'
import { isRunOrFinding, resolveRunOrFinding } from '../../../results/findings/resolve.ts'
import { asWorkloadUsage } from '../../planning/inputs/parts.ts'
import { checkRun } from '../../run/judge/check-run.ts'

/** The directory of the run or the finding with this name; otherwise the name itself. */
export function pathOf(root: string, name: string): string {
  return isRunOrFinding(root, name) ? resolveRunOrFinding(root, name).dir : name
}

export const check: Harness['check'] = (path, history, options) =>
  asWorkloadUsage(`of ${path}`, () => checkRun(path, history, options))
