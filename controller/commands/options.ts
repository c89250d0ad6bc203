/** Options that several commands share, and the parsers of their values. */

import { styleText } from 'node:util'
import { type Command, InvalidArgumentError, Option } from 'commander'
import { readDuration } from 'porcupine-ts/base'
import { storedOptions } from '../../cluster/base/secrets.ts'
import { UsageError } from '../../cluster/base/usage.ts'
import { longestMs } from '../../nemesis/plan/numbers.ts'
import { storedScenarioName } from '../../nemesis/scenarios/names.ts'
import { defaultRoot } from '../../results/store/store.ts'
import { bareDurations, type DurationFlag } from '../planning/inputs/durations.ts'
import { defaults, type PlanOptions } from '../planning/inputs/options.ts'
import { firstSeed, parseSeed, randomSeed, seedText } from '../planning/inputs/seed.ts'

/** The settings of a run as they were typed. */
export interface SetupOptions {
  readonly workload?: string
  readonly faults?: readonly string[]
  readonly without?: readonly string[]
  readonly bug?: string
  readonly seed?: string
  readonly system?: string
  readonly nodes?: number
  readonly clients?: number
  readonly time?: number
  readonly faultLength?: number
  readonly calm?: number
  readonly set: Readonly<Record<string, unknown>>
  readonly with: Readonly<Record<string, unknown>>
  readonly opTimeout?: number
  readonly sessions?: number
  readonly availability?: number | 'total'
  readonly recovery?: number
  readonly preferLeader?: boolean
  readonly audit?: boolean
  readonly scenarios?: boolean
  readonly scenario?: readonly string[] | 'all'
  readonly startWith?: readonly string[]
  readonly changes?: boolean
  readonly root: string
}

/** When a command draws the settings that are not given. */
type Drawing = 'never' | 'always' | 'with --for' | 'without --plain'

/** Adds the settings of a run, except workload, faults and seed. If an option is not given, a bug may set its own value. */
export function addSetup(command: Command, drawing: Drawing = 'never', usualSystem: string = defaults.system): Command {
  /** `drawn` describes the values that a campaign draws instead of the `plain` default. */
  const usually = (plain: string, drawn?: string): string => {
    if (drawing === 'without --plain') return `(default: random; with --plain, ${plain})`
    if (drawing === 'never' || drawn === undefined) return `(default: ${plain})`
    if (drawing === 'always') return `(default: random, ${drawn}, unless set by the system)`
    return `(default: ${plain}; with --for, random, ${drawn})`
  }
  return command
    .option('--system <name>', `system under test: a built-in name or a definition file (default: ${usualSystem})`)
    .option(
      '--nodes <n>',
      `number of nodes ${usually('set by the system or bug; 5 for raft-kv', 'usually 3 or 5')}`,
      whole(0),
    )
    .option('--clients <n>', `number of concurrent clients ${usually(`${defaults.clients}`)}`, whole(1))
    .addOption(
      durationOption(
        '--time',
        `duration of the workload${drawing === 'always' ? ' in each random run' : ''} ${usually(`${defaults.durationMs / 1000}, unless set by the system or bug`, 'usually 20 or 30')}`,
      ),
    )
    .addOption(
      durationOption('--fault-length', `duration of each fault ${usually('1 to 4, unless set by the system')}`),
    )
    .addOption(
      durationOption(
        '--calm',
        `time between faults, for systems that recover slowly ${usually('up to 1.5 with some overlaps, unless set by the system')}`,
      ),
    )
    .addOption(setOption())
    .addOption(assignments('--with', 'set a workload option; repeatable, see `npx faultline list workloads`'))
    .addOption(
      durationOption(
        '--op-timeout',
        `timeout of each operation, after which it is indeterminate ${usually(`${defaults.opTimeoutMs}, unless set by the system`, 'usually 150, 300 or 1000')}`,
      ),
    )
    .option(
      '--sessions <ttl>',
      'built-in Raft store only: retry operations in sessions that expire after this many log entries; 0 disables retries (default: 0, unless set by the bug; random in runs with random settings)',
      whole(0, 2 ** 32),
    )
    .option(
      '--availability <share>',
      'share of requests that must succeed, at all nodes: 0 to 1, or total (default: not checked)',
      availability,
    )
    .addOption(
      durationOption(
        '--recovery',
        `time to recover after the last fault, before the outcome is stuck (default: ${defaults.recoveryMs}, unless set by the system; longer for a system that promises progress, or with an --op-timeout above 5000)`,
      ),
    )
    .option(
      '--prefer-leader',
      'send most requests to the leader instead of a node that refuses them; ignored with --availability (default: off, unless set by the system)',
    )
    .option(
      '--audit',
      'check the rules of Raft on the messages between the nodes (default: for a definition with protocol: raft)',
    )
    .option('--no-audit', 'do not check the messages between the nodes (default: see --audit)')
    .option('--root <dir>', 'directory of stored runs', defaultRoot)
}

/** A command takes its definition as an argument or with `--system`. Throws a `UsageError` if the two differ. */
export function systemGiven(argument: string | undefined, flag: string | undefined): string | undefined {
  if (argument === undefined || flag === undefined || argument === flag) return argument ?? flag
  throw new UsageError({ given: `both ${argument} and --system ${flag}`, expected: 'one system' })
}

/** Lets a command with `--system` also take it as its argument. The action finds it among its options either way. */
export function addSystemArgument(command: Command): Command {
  return command
    .argument('[system]', 'definition file, or the name of a built-in system; the same as --system')
    .hook('preAction', () => {
      const [argument] = command.args
      if (argument === undefined) return
      if (command.getOptionValue('plan') !== undefined)
        throw new UsageError({ given: `both ${argument} and --plan`, expected: 'one of them; a plan names its system' })
      command.setOptionValue('system', systemGiven(argument, command.getOptionValue('system')))
    })
}

/** For a command that runs in `withJson`. */
export function jsonOption(what: string): Option {
  return new Option('--json', `print ${what} as JSON, and all other output to standard error`).default(false)
}

/** `usually` says when the command draws changes without the flag. */
export function addChanges(command: Command, usually: string): Command {
  return command
    .option(
      '--changes',
      'add the faults that change the cluster to those that a plain seed draws (default: see --no-changes)',
    )
    .option(
      '--no-changes',
      `do not draw the faults membership, move-leader, wipe, restart and upgrade; ignored with --faults (default: drawn ${usually})`,
    )
}

/** `usually` says what the command plays without the flag. */
export function scenarioOption(usually: string): Option {
  const text = `comma-separated scenarios, which trigger faults on events, such as straggler; or all; or none, for faults at fixed times (default: ${usually})`
  return new Option('--scenario <names>', text).argParser((names) => (names === 'all' ? names : nameList(names)))
}

export function generalScenariosOption(): Option {
  const text = 'play the general scenarios that the faults allow, also with --faults or --bug (default: see --scenario)'
  return new Option('--scenarios', text)
}

export function startWithOption(): Option {
  const text = 'comma-separated scenarios and faults to play first (default: none)'
  return new Option('--start-with <names>', text).argParser(namesInOrder)
}

/** Like `someNames`, but a name may occur several times. */
function namesInOrder(text: string): string[] {
  someNames(text)
  return text.split(',').flatMap((name) => name.trim() || [])
}

export function workloadsOption(): Option {
  return new Option(
    '--workload, --workloads <names>',
    'comma-separated workload names or files (default: all that the system supports; without --for, its usual ones)',
  ).argParser(someNames)
}

export function setOption(): Option {
  return assignments('--set', 'set a system option; repeatable, see `npx faultline list SYSTEM`')
}

function assignments(flag: string, text: string): Option {
  return new Option(`${flag} <name=value>`, text).argParser(assignment).default({}, 'none')
}

export function addYes(command: Command): Command {
  return command.option('--yes', 'do not ask for confirmation before testing a running cluster', false)
}

export interface CampaignOptions extends SetupOptions {
  readonly firstSeed: string
  readonly for?: number
  readonly name?: string
  readonly database?: string
  readonly jobs?: number
}

/** Adds the options of many runs, real or simulated, and those of each run. */
export function addCampaign(command: Command, drawing: Drawing): Command {
  command
    .option(
      '--first-seed <seed>',
      `first of the consecutive seeds${drawing === 'with --for' ? '; a new one if --for is given without --seeds' : ''}`,
      countedSeed,
      firstSeed,
    )
    .option(
      '--for <duration>',
      `time limit for runs, shrinking and retests, such as 90s, 10m or 2h. ${beyondLimit} (default: no limit)`,
      duration,
    )
    .option('--name <name>', 'name of the campaign directory, in campaigns/ next to --root (default: the current time)')
  return addSetup(addDatabase(command), drawing)
}

export function addDatabase(command: Command): Command {
  return command.option(
    '--database <url>',
    'PostgreSQL database that distributes runs to `faultline worker` on other machines (default: run only on this machine)',
  )
}

/** Larger values than `to` are almost certainly typing mistakes. */
export function whole(from: number, to = Number.MAX_SAFE_INTEGER): (text: string) => number {
  const isValid = (value: number, text: string): boolean => /^\d+$/.test(text) && value >= from && value <= to
  return numberIf(isValid, `whole number of at least ${from}${atMost(to)}`)
}

function atMost(to: number): string {
  return to >= Number.MAX_SAFE_INTEGER ? '' : ` and at most ${to}`
}

function availability(text: string): number | 'total' {
  const isShare = (value: number): boolean => text.trim() !== '' && value >= 0 && value <= 1
  return text === 'total' ? text : numberIf(isShare, 'number from 0 to 1, or total')(text)
}

function numberIf(isValid: (value: number, text: string) => boolean, expected: string): (text: string) => number {
  return (text) => {
    if (isValid(Number(text), text)) return Number(text)
    throw new InvalidArgumentError(`expected a ${expected}.`)
  }
}

/** Returns the seed with its prefix. Seeds are counted up from it, so its number must be far below 2^53. */
export function countedSeed(text: string): string {
  if (/^(v\d+-)?(plain-)?\d{1,15}$/.test(text)) return seedText(parseSeed(text, true))
  throw new InvalidArgumentError(`expected a seed such as 1, plain-1 or ${firstSeed}, with at most 15 digits.`)
}

/** The number of runs at once. */
export const jobCount = whole(1, 1_024)

/** For commands that do real runs. `simulated` says what the number means for their simulated runs. */
export function jobsOption(simulated = ''): Option {
  const text = `number of clusters that run at once${simulated} (default: as many as the load allows, or 1 for a definition without \`parallel: true\`)`
  return new Option('--jobs <n>', text).argParser(jobCount)
}

/** `a, b` → `['a', 'b']`; `none` → `[]`. */
export function nameList(text: string): string[] {
  if (text === 'none') return []
  const names = namesIn(text)
  if (names.length === 0) throw new InvalidArgumentError('expected comma-separated names, or none.')
  return names
}

/** Like `nameList`, but at least one name is needed. */
export function someNames(text: string): string[] {
  const names = namesIn(text)
  if (names.length === 0 || names.includes('none')) throw new InvalidArgumentError('expected comma-separated names.')
  return names
}

/** Returns the names without duplicates. */
function namesIn(text: string): string[] {
  const names = text.split(',').map((name) => name.trim())
  return [...new Set(names)].filter((name) => name !== '')
}

/** Adds `name=value` to the earlier assignments. The value stays a text until the type of the option is known. */
function assignment(text: string, before: Readonly<Record<string, unknown>>): Record<string, unknown> {
  const at = text.indexOf('=')
  if (at <= 0) throw new InvalidArgumentError('expected NAME=VALUE.')
  return { ...before, [text.slice(0, at)]: text.slice(at + 1) }
}

/** Converts the options of a command to those of the planner. Chooses a random seed if none is given. */
export function planOptionsFrom(options: SetupOptions): PlanOptions {
  return {
    seed: options.seed ?? randomSeed(),
    systemOptions: storedOptions(options.set),
    workloadOptions: options.with,
    ...(options.system === undefined ? {} : { system: options.system }),
    ...(options.bug === undefined ? {} : { bug: options.bug }),
    ...(options.nodes === undefined ? {} : { nodes: options.nodes }),
    ...(options.workload === undefined ? {} : { workload: options.workload }),
    ...(options.faults === undefined ? {} : { faults: options.faults }),
    ...(options.without && { without: options.without }),
    ...(options.clients === undefined ? {} : { clients: options.clients }),
    ...(options.time === undefined ? {} : { durationMs: Math.max(1, Math.round(options.time * 1000)) }),
    ...(options.faultLength === undefined ? {} : { faultLengthMs: Math.ceil(options.faultLength * 1000) }),
    ...(options.calm === undefined ? {} : { calmMs: Math.ceil(options.calm * 1000) }),
    ...(options.opTimeout === undefined ? {} : { opTimeoutMs: options.opTimeout }),
    ...(options.sessions === undefined ? {} : { sessionTtl: options.sessions }),
    ...(options.availability === undefined ? {} : { availability: options.availability }),
    ...(options.recovery === undefined ? {} : { recoveryMs: options.recovery }),
    ...(options.preferLeader && { prefersLeader: true }),
    ...(options.audit !== undefined && { isAudited: options.audit }),
    ...scenariosFrom(options),
    ...(options.startWith && { startsWith: options.startWith.map(storedScenarioName) }),
    ...(options.changes !== undefined && { hasChanges: options.changes }),
  }
}

function scenariosFrom({
  scenario,
  scenarios,
}: SetupOptions): Pick<PlanOptions, 'hasScenarios' | 'hasAllScenarios' | 'scenarios'> {
  if (scenario === 'all') return { hasScenarios: true, hasAllScenarios: true }
  if (scenario?.length === 0) return { hasScenarios: false }
  return {
    ...(scenarios && { hasScenarios: true }),
    ...(scenario && { scenarios: scenario.map(storedScenarioName) }),
  }
}

/** The settings of a plan that cannot be combined with `--plan`. Only `--set` can change one. */
export const settings = [
  ...['seed', 'system', 'bug', 'nodes', 'workload', 'faults', 'clients', 'time', 'faultLength', 'calm'],
  ...['scenario', 'startWith'],
  ...['with', 'opTimeout', 'sessions', 'availability', 'recovery', 'preferLeader', 'audit', 'scenarios', 'changes'],
]

/** What may exceed the `--for` of a campaign. */
export const beyondLimit = 'A run that has begun always finishes, and a failure keeps at least its plan'

/** Writing the summaries and exiting take about this long. */
const exitMs = 500

/** The remaining time of `--for`, which counts from the start of the process. */
export function timeLeft(forMs: number): number {
  return Math.max(0, forMs - performance.now() - exitMs)
}

const longestHours = 1e9

const withUnit = 'a number with ms, s, m, h or d'

/** A flag whose value is in the unit of its bare numbers. A moment of a run may also be 0 or negative. */
export function durationOption(flag: DurationFlag, text: string, { isMoment = false } = {}): Option {
  const bare = bareDurations[flag]
  const [units, longest] = bare.unit === 's' ? ['seconds', longestMs / 1000] : ['milliseconds', longestMs]
  const help = text.replace(' (default', `; with a unit, as in 500ms or 30s, or else in ${units}$&`)
  return new Option(`${flag} <duration>`, help).argParser((given) => {
    const { value, hint } = readDuration(given, bare) ?? {}
    if (value === undefined) throw new InvalidArgumentError(`expected ${withUnit}, or a number of ${units}.`)
    if (!isMoment && (value <= 0 || value > longest))
      throw new InvalidArgumentError(`expected a duration above 0 and at most ${longest}${bare.unit}.`)
    if (hint !== undefined) console.error(`${styleText('yellow', 'hint:', { stream: process.stderr })} ${flag} ${hint}`)
    return value
  })
}

/** Converts `90s`, `10m`, `2h` or `7d` to ms. A bare number is refused. */
export function duration(text: string): number {
  const durationMs = readDuration(text)?.value ?? -1
  const number = Number(text) > 0 ? Number(text) : 10
  if (durationMs < 0) throw new InvalidArgumentError(`expected ${withUnit}, such as ${number}s or ${number}m.`)
  if (durationMs > longestHours * 3_600_000) throw new InvalidArgumentError(`expected at most ${longestHours}h.`)
  return durationMs
}
