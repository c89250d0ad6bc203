/** Writes the commands that repeat a run. */

import { relative } from 'node:path'
import { storedOptions } from '../../../cluster/base/secrets.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { testCommand } from '../../../results/findings/advice.ts'
import { quoted } from '../../../results/format/shell.ts'
import { type DurationFlag, durationWord } from './durations.ts'
import { defaults, type PlanOptions } from './options.ts'

/** The command with these options. Without a seed, it draws a random plan. */
export function repeatCommand(options: Partial<PlanOptions>): string {
  const { hasChanges, isSimulated, seed, worldSeed } = options
  return [
    isSimulated ? simulatedRun : realRun,
    ...setupWords(options),
    ...scenarioSwitch(options),
    ...(hasChanges === undefined ? [] : [hasChanges ? '--changes' : '--no-changes']),
    ...(seed === undefined ? [] : ['--seed', quoted(seed)]),
    ...(worldSeed === undefined ? [] : ['--world', quoted(worldSeed)]),
  ].join(' ')
}

/** The command line of `faultline test` with these options. It chooses its own seeds and scenarios. */
export function loopCommand(options: Partial<PlanOptions>, root?: string): string {
  const { bug, system: name = defaults.system, systemOptions = {}, ...others } = options
  const { scenarios: _scenarios, startsWith: _first, without: _without, ...settings } = others
  return [testCommand({ name, bug, setOptions: storedOptions(systemOptions) }, root), ...setupWords(settings)].join(' ')
}

/** The command that runs the plan in a file. Its path is relative if possible, so that it works on other machines. */
export function planFileCommand(mode: 'real' | 'sim', file: string): string {
  return `${mode === 'sim' ? simulatedRun : realRun} --plan ${quoted(portable(file))}`
}

/** The function call that repeats the run in `dir`, whose plan was made from objects. */
export function inlinePlanCall({ inline = [] }: Plan, dir: string): string {
  return `await run({ plan: ${JSON.stringify(portable(`${dir}/plan.json`))}, ${inline.join(', ')} })`
}

function portable(file: string): string {
  const path = relative('', file)
  return path.startsWith('..') ? file : path
}

const realRun = 'npx faultline run'
const simulatedRun = 'npx faultline simulate'

function scenarioSwitch({ hasAllScenarios, hasScenarios, scenarios }: Partial<PlanOptions>): string[] {
  if (scenarios?.length) return []
  if (hasAllScenarios) return ['--scenario', 'all']
  if (hasScenarios === undefined) return []
  return hasScenarios ? ['--scenarios'] : ['--scenario', 'none']
}

function setupWords(options: Partial<PlanOptions>): string[] {
  const words: string[] = []
  const add = (flag: string, value: unknown): void => {
    if (value !== undefined) words.push(flag, quoted(String(value)))
  }
  const addDuration = (flag: DurationFlag, durationMs: number | undefined): void =>
    add(flag, durationMs === undefined ? undefined : durationWord(flag, durationMs))
  add('--system', options.system)
  add('--bug', options.bug)
  add('--nodes', options.nodes)
  add('--workload', options.workload)
  add('--faults', options.faults && (options.faults.join(',') || 'none'))
  add('--without', options.without?.join(',') || undefined)
  add('--scenario', options.scenarios?.join(',') || undefined)
  add('--start-with', options.startsWith?.join(',') || undefined)
  add('--clients', options.clients)
  addDuration('--time', options.durationMs)
  addDuration('--fault-length', options.faultLengthMs)
  addDuration('--calm', options.calmMs)
  addDuration('--op-timeout', options.opTimeoutMs)
  add('--sessions', options.sessionTtl)
  add('--availability', options.availability)
  addDuration('--recovery', options.recoveryMs)
  if (options.prefersLeader) words.push('--prefer-leader')
  if (options.isAudited !== undefined) words.push(options.isAudited ? '--audit' : '--no-audit')
  for (const [name, value] of Object.entries(storedOptions(options.systemOptions ?? {})))
    add('--set', `${name}=${value}`)
  for (const [name, value] of Object.entries(options.workloadOptions ?? {})) add('--with', `${name}=${value}`)
  return words
}
