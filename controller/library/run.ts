/** `run`: one run, on real processes or in simulation, for a test or a script. The command `faultline run` calls it too. */

import { asOneCommand } from '../../cluster/base/scratch.ts'
import { masked, storedOptions } from '../../cluster/base/secrets.ts'
import { UsageError } from '../../cluster/base/usage.ts'
import { collectingWarnings } from '../../cluster/base/warnings.ts'
import { type Plan, withPlanning } from '../../nemesis/plan/plan.ts'
import { escapeWorkflowCommands } from '../../results/format/html.ts'
import type { OutcomeName } from '../../results/store/outcome.ts'
import { defaultRoot } from '../../results/store/run.ts'
import { type RunSummary, readSummary } from '../../results/text/run/of-run.ts'
import { type Named, named } from '../planning/inputs/inline.ts'
import { claimLabel, withLabel } from '../planning/inputs/labels.ts'
import type { PlanOptions } from '../planning/inputs/options.ts'
import { partsOf } from '../planning/inputs/parts.ts'
import { checkedPlan, readPlan } from '../planning/inputs/read-plan.ts'
import { planFileCommand } from '../planning/inputs/repeat.ts'
import { randomSeed } from '../planning/inputs/seed.ts'
import type { PlanUse } from '../planning/inputs/validate.ts'
import { repeatablePlan } from '../planning/planner/planner.ts'
import type { DirectoryOptions } from '../run/directory.ts'
import { WaitInterrupted } from '../run/project-turn.ts'
import { type EndedRun, runReal } from '../run/run.ts'
import { endingAfterRule, freezingIf } from '../run/session/end-policy.ts'
import { simulateToStore } from '../run/simulate/explain.ts'
import { storeSimulated } from '../run/simulate/store-simulated.ts'
import { type CheckedOptions, checkedOptions, inOptions, type RunOptions } from './options.ts'

/** The fields of `summary.json`, and the report. */
export interface RunResult extends RunSummary {
  readonly outcome: OutcomeName
  /** The directory of the run, with `report.html`, `plan.json` and `history.jsonl`. */
  readonly dir: string
  /** The report as text. */
  readonly text: string
}

/** What only the command line does. Without it, a run prints nothing and asks nothing. */
export interface Terminal {
  readonly showsProgress: boolean
  /** The nodes run until `onEnded` has finished. */
  readonly keepsRunning: boolean
  onEnded(ended: EndedRun, plan: Plan): Promise<void>
}

/** Rejects with a `UsageError` for wrong input. Each other end of a run is an outcome. */
export async function run(options: RunOptions = {}, terminal?: Terminal): Promise<RunResult> {
  if (terminal !== undefined) return runChecked(checkedOptions(options), terminal)
  const warnings: string[] = []
  try {
    const result = await collectingWarnings(warnings, () => asOneCommand(() => runChecked(checkedOptions(options))))
    const notes = [...new Set(warnings)].map(masked).filter((note) => !result.notes.includes(note))
    const text = escapeWorkflowCommands([result.text, ...notes].join('\n'))
    return { ...result, notes: [...result.notes, ...notes], text }
  } catch (error) {
    if (error instanceof WaitInterrupted) throw error.asUsage()
    throw error instanceof UsageError ? inOptions(error) : error
  }
}

async function runChecked(options: CheckedOptions, terminal?: Terminal): Promise<RunResult> {
  const { plan: stored, root = defaultRoot, signal, failFast = false, yes = false, isSimulated, ...others } = options
  const { system, workload, faults, ...settings } = others
  const names = named({ system, workload, faults })
  if (isSimulated) refuseObjects(names)
  const { plan: given, repeat } =
    stored === undefined
      ? drawn(names, { ...settings, ...(isSimulated && { isSimulated }) })
      : read(stored, names, { ...settings, ...(isSimulated && { isSimulated }) })
  const without = [...new Set([...(given.planning?.without ?? []), ...(settings.without ?? [])])]
  const asked = freezingIf(failFast, without.length > 0 ? withPlanning(given, { without }) : given)
  const plan = withLabel(isSimulated ? asked : endingAfterRule(asked), claimLabel(root, given.system.name))
  // `simulate` has no flag for `without`.
  if (isSimulated)
    return simulated(plan, { root, repeat: (stored ?? settings.without) === undefined ? repeat : undefined })
  const ended = await runReal(plan, {
    parts: partsOf(plan, names.inline),
    root,
    repeat: plan.inline === undefined ? repeat : undefined,
    isShown: terminal?.showsProgress ?? false,
    keepRunning: terminal?.keepsRunning ?? false,
    isLibrary: terminal === undefined,
    mayTouch: yes,
    signal: signal ?? new AbortController().signal,
  })
  try {
    await terminal?.onEnded(ended, plan)
  } finally {
    await ended.stop()
  }
  return { ...ended.summary, outcome: ended.outcome.outcome, dir: ended.dir, text: ended.text }
}

function refuseObjects({ inline }: Named): void {
  const [part] = Object.keys(inline)
  if (part === undefined) return
  throw new UsageError({
    given: `isSimulated with an object in ${part}`,
    expected: 'a name or a file, because the simulation loads it in its own process',
    type: "run({ system: './store.ts', isSimulated: true })",
  })
}

async function simulated(plan: Plan, place: DirectoryOptions): Promise<RunResult> {
  const ended = await simulateToStore(plan)
  const { dir, text } = storeSimulated(plan, ended, place)
  return { ...readSummary(dir), outcome: ended.outcome.outcome, dir, text }
}

type Settings = Omit<CheckedOptions, 'system' | 'workload' | 'faults' | 'plan' | 'root' | 'signal' | 'failFast' | 'yes'>

interface Planned {
  readonly plan: Plan
  /** Absent if only the stored plan repeats the run. */
  readonly repeat: string | undefined
}

function drawn(names: Named, settings: Settings): Planned {
  const options: PlanOptions = {
    ...settings,
    ...names,
    seed: String(settings.seed ?? randomSeed()),
    systemOptions: storedOptions(settings.systemOptions ?? {}),
  }
  return repeatablePlan(options)
}

function read(stored: string | Plan, names: Named, given: Settings): Planned {
  const { isSimulated, without = [], systemOptions = {}, ...settings } = given
  const [setting] = Object.keys(settings)
  if (setting !== undefined)
    throw new UsageError({
      given: `plan with ${setting}`,
      expected: 'either a plan or settings, because a plan contains all settings. Only `systemOptions` can change it',
    })
  const set = storedOptions(systemOptions)
  const use: PlanUse = { mode: isSimulated ? 'sim' : 'real', inline: names.inline, without, set }
  const plan = typeof stored === 'string' ? readPlan(stored, use) : checkedPlan(stored, use)
  for (const part of ['system', 'workload'] as const) {
    const [given, planned] = [names[part], plan[part].name]
    if (given !== undefined && given !== planned)
      throw new UsageError({
        given: `the ${part} '${given}' with a plan`,
        expected: `the plan's ${part}, '${planned}'`,
      })
  }
  const isChanged = without.length > 0 || Object.keys(set).length > 0
  return { plan, repeat: typeof stored === 'string' && !isChanged ? planFileCommand('real', stored) : undefined }
}
