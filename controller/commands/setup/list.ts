/** `faultline list`: prints all registries, for example of systems, workloads and faults. */

import { readFileSync } from 'node:fs'
import { Command } from 'commander'
import { formats } from 'porcupine-ts/formats'
import { models, objects } from 'porcupine-ts/models'
import { packageRoot } from '../../../cluster/base/package-root.ts'
import type { OptionSpec } from '../../../cluster/base/settings.ts'
import { UsageError } from '../../../cluster/base/usage.ts'
import type { Fault } from '../../../cluster/interfaces/fault.ts'
import type { SystemKind } from '../../../cluster/interfaces/system-kind.ts'
import { systems } from '../../../cluster/systems/index.ts'
import { builtInFaults } from '../../../nemesis/registry.ts'
import { shownScenarioName } from '../../../nemesis/scenarios/names.ts'
import { allScenarios, scenarioSummary } from '../../../nemesis/scenarios/scenarios.ts'
import { applicable, inState, type TestRow, testTitle } from '../../../results/analysis/coverage/suite-rows.ts'
import { aimOf } from '../../../results/headline/exposing-test.ts'
import { workloads } from '../../../workloads/index.ts'
import { suiteRuns } from '../../campaign/schedule/planned-runs.ts'
import { systemNamed } from '../../planning/inputs/parts.ts'
import { firstSeed } from '../../planning/inputs/seed.ts'
import { systemGiven } from '../options.ts'
import { obstacleToSimulation } from '../test/setup.ts'

/** The lines of each list, by the word that selects it. */
const topics: Readonly<Record<string, () => string[]>> = {
  systems: () => section('systems (--system NAME, options with --set)', systems),
  workloads: () => section('workloads (--workload NAME, options with --with)', workloads),
  faults: () => section('faults (--faults NAME,NAME:TARGET)', faultEntries()),
  scenarios: () => section('scenarios (--scenario NAME,NAME)', scenarioEntries()),
  bugs: () =>
    section('bugs (--bug NAME)', Object.assign({}, ...Object.values<SystemKind>(systems).map(({ bugs }) => bugs))),
  models: () => [
    'models (--model NAME)',
    ...Object.keys(models).map((name) => `  ${name}`),
    '',
    ...section('objects (--model NAME, for histories that are not from a key-value store)', objects),
  ],
  formats: () => ['history formats (--format NAME)', ...Object.keys(formats).map((name) => `  ${name}`)],
}

export function listCommand(): Command {
  return new Command('list')
    .description(
      'List systems, workloads, faults, scenarios, known bugs, models and history formats, with their options.',
    )
    .argument(
      '[system]',
      `name or definition file of one system, to list only its options, faults, workloads and suite; or one of ${Object.keys(topics).join(', ')}`,
    )
    .option('--system <name>', 'the same as the argument (default: list everything)')
    .action((argument: string | undefined, options: { readonly system?: string }) => {
      console.log(linesOf(systemGiven(argument, options.system)).join('\n'))
    })
}

function linesOf(name: string | undefined): string[] {
  if (name === undefined) return Object.values(topics).flatMap((lines) => lines())
  if (name === 'findings' || name === 'runs')
    throw new UsageError({
      given: `list ${name}`,
      expected: 'a system; stored results have their own commands',
      type: `npx faultline ${name}`,
    })
  const topic = Object.hasOwn(topics, name) ? topics[name] : undefined
  return topic ? topic() : systemLines(name)
}

function systemLines(name: string): string[] {
  const system = systemNamed(name)
  const listed = Object.fromEntries((system.listed ?? []).map((workload) => [workload.name, workload]))
  return [
    ...section('system (options with --set)', { [name]: system }),
    ...(system.listed?.length ? section('its workloads (--workload NAME, options with --with)', listed) : []),
    ...suiteLines(name),
  ]
}

/** The suite of the runtime that `faultline test` tries first. */
function suiteLines(system: string): string[] {
  const given = { system, seed: firstSeed }
  const isSimulated = obstacleToSimulation(given) === undefined
  const rows = suiteRuns({ ...given, isSimulated }).rows()
  const entryOf = (test: TestRow): [string, Listed] => [testTitle(test), { summary: summaryOf(test) }]
  const title = `its suite ${isSimulated ? 'in simulation' : 'on real processes'} (faultline test)`
  return [
    ...section(title, Object.fromEntries(applicable(rows).map(entryOf))),
    ...section('tests that do not apply', Object.fromEntries(inState(rows, 'does not apply').map(entryOf))),
  ]
}

function summaryOf({ aim, kind, name, state, why = '' }: TestRow): string {
  if (state === 'does not apply') return why
  if (kind === 'load') return 'one run has thousands of operations'
  if (kind === 'leader') return aimOf({ kind, name })
  return kind === 'scenario' ? (aim ?? scenarioSummary(name)) : ''
}

/** The sentences are the rows under "Targets" in the manual. Those of `leader` and its like serve several faults. */
function faultEntries(): Record<string, Listed> {
  const [page = ''] = readFileSync(new URL('docs/faults.md', packageRoot), 'utf8').split('\n## Support')
  const rows = new Map(Array.from(page.matchAll(/^\| `(\S+)` \| ([^|]+) \|$/gm), ([, name, text]) => [name, text]))
  const entries = Object.values(builtInFaults).map(({ name, picks, summary }) => {
    const texts = Object.keys(picks).map((pick) => [`${name}:${pick}`, rows.get(`${name}:${pick}`) ?? rows.get(pick)])
    return [name, { summary, targets: Object.fromEntries(texts) }]
  })
  return Object.fromEntries(entries)
}

function scenarioEntries(): Record<string, Listed> {
  const entries = Object.entries(allScenarios).map(([name, { minNodes = 3, summary }]) => {
    const size = minNodes > 3 ? `; needs ${minNodes} nodes` : ''
    const shown = shownScenarioName(name)
    return [shown, { summary: `${summary}${size}${shown === name ? '' : `; stored as ${name}`}` }]
  })
  return Object.fromEntries(entries)
}

interface Listed {
  readonly summary: string
  readonly options?: Readonly<Record<string, OptionSpec>>
  readonly targets?: Readonly<Record<string, string>>
  /** The own faults of a system, or the names of the faults that suit a workload. */
  readonly faults?: readonly (Fault | string)[]
}

function section(title: string, registry: Readonly<Record<string, Listed>>): string[] {
  const lines = [title]
  for (const [name, { summary, options, targets = {}, faults: own = [] }] of Object.entries(registry)) {
    lines.push(`  ${name.padEnd(34)} ${summary}`.trimEnd())
    for (const [option, spec] of Object.entries(options ?? {}))
      lines.push(`      ${`${option}=${spec.default}`.padEnd(30)} ${spec.summary}`)
    for (const [target, text] of Object.entries(targets)) lines.push(`      ${target.padEnd(30)} ${text}`)
    for (const fault of own)
      if (typeof fault !== 'string') lines.push(`      ${`--faults ${fault.name}`.padEnd(30)} ${fault.summary}`)
  }
  return [...lines, '']
}
