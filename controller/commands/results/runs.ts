/** `faultline runs`: lists runs as a table or as JSON. */

import { styleText } from 'node:util'
import { Command, InvalidArgumentError, Option } from 'commander'
import {
  columns,
  type Listing,
  listed,
  type RunFilter,
  type RunRow,
  runsJson,
  sorts,
} from '../../../results/catalog/run-list.ts'
import { count, outcomeWord, plural, shortened } from '../../../results/format/figures.ts'
import { visible } from '../../../results/format/html.ts'
import { outcomes } from '../../../results/store/outcome.ts'
import { defaultRoot } from '../../../results/store/store.ts'
import { readJudgedRows } from '../../run/judge/judge-interrupted.ts'
import { printResult } from '../../terminal/json-output.ts'
import { safeJson } from '../../terminal/safe-output.ts'
import { duration, someNames, whole } from '../options.ts'

interface RunsOptions extends Omit<RunFilter, 'outcomes' | 'text' | 'isAscending' | 'offset'> {
  readonly outcome?: readonly string[]
  readonly ascending: boolean
  readonly json: boolean
  readonly root: string
}

/** The default limit of the table. JSON has no default limit. */
const tableLimit = 40
/** In a terminal, longer texts in its columns are shortened. */
const widest = 36
const names = [...Object.keys(outcomes).map(outcomeWord), 'open', 'damaged']

/** `print` receives the list as text. */
export function runsCommand(print: (text: string) => void = printResult): Command {
  return new Command('runs')
    .description('List stored runs, newest first.')
    .argument('[words...]', 'only runs with all these words in their name, cause, seed or other columns')
    .option(
      '--outcome <names>',
      `only these outcomes, comma-separated: ${names.join(', ')} (default: all)`,
      someOutcomes,
    )
    .option('--workload <name>', 'only runs of this workload (default: all)')
    .option('--system <name>', 'only runs of this system (default: all)')
    .option('--bug <name>', 'only runs with this bug; none selects runs without a bug (default: all)')
    .option(
      '--fault <name>',
      'only runs in which this fault took effect; none selects runs in which no fault did (default: all)',
    )
    .addOption(new Option('--mode <mode>', 'only real or simulated runs (default: both)').choices(['real', 'sim']))
    .option('--since <when>', 'only runs newer than this, such as 2h, 7d or 2026-01-31 (default: all)', since)
    .addOption(new Option('--sort <column>', 'column to sort by').choices(Object.keys(sorts)).default('started'))
    .option('--ascending', 'smallest or oldest first', false)
    .option('--limit <n>', `maximum number of runs (default: ${tableLimit}, no limit with --json)`, whole(1))
    .option('--json', 'print versioned JSON', false)
    .option('--root <dir>', 'directory of stored runs', defaultRoot)
    .action((words: readonly string[], options: RunsOptions) => print(listOf(words, options)))
}

function listOf(words: readonly string[], options: RunsOptions): string {
  const listing = listed(readJudgedRows(options.root), filterBy(words, options))
  return options.json ? safeJson(runsJson(options.root, listing)) : runsTable(listing)
}

function filterBy(words: readonly string[], options: RunsOptions): RunFilter {
  const { outcome, ascending, json, limit = json ? undefined : tableLimit, ...others } = options
  return {
    ...others,
    ...(words.length === 0 ? {} : { text: words.join(' ') }),
    ...(outcome === undefined ? {} : { outcomes: outcome }),
    ...(limit === undefined ? {} : { limit }),
    isAscending: ascending,
  }
}

function someOutcomes(text: string): string[] {
  const given = someNames(text)
  const [unknown] = given.filter((name) => !names.includes(outcomeWord(name)))
  if (unknown !== undefined) throw new InvalidArgumentError(`expected some of ${names.join(', ')}.`)
  return given
}

/** Converts a duration before now (`2h`) or a date to an ISO 8601 time. */
function since(text: string): string {
  if (/^[\d.]+[a-z]+$/.test(text)) return new Date(Date.now() - duration(text)).toISOString()
  const time = new Date(text)
  if (Number.isNaN(time.getTime()) || !/^\d{4}-/.test(text)) {
    throw new InvalidArgumentError('expected 90s, 10m, 2h, 7d, or a date such as 2026-01-31.')
  }
  return time.toISOString()
}

/** The table ends with a line break. Control characters from the files of a run are made visible. */
function runsTable({ rows, total }: Listing): string {
  if (rows.length === 0) return 'no runs\n'
  const width = process.stdout.isTTY ? widest : Number.POSITIVE_INFINITY
  const cells = rows.map((row) => [
    outcomeText(row),
    ...Object.values(columns).map((textOf) => shortened(visible(textOf(row) ?? ''), width)),
    visible(row.name),
  ])
  const table = [['outcome', ...Object.keys(columns), 'name'], ...cells]
  const widths = Object.keys(table[0] ?? []).map((at) =>
    Math.max(...table.map((line) => line[Number(at)]?.length ?? 0)),
  )
  const [head = '', ...lines] = table.map((line) =>
    line
      .map((text, at) => text.padEnd(widths[at] ?? 0))
      .join('  ')
      .trimEnd(),
  )
  const damaged = rows.filter(({ state }) => state === 'damaged')
  return [
    styleText('dim', head),
    ...lines.map((line, at) => coloured(rows[at], line)),
    ...damaged.map(({ name, cause }) => visible(`${name}: ${cause}`)),
    ...(total > rows.length ? [`${plural(rows.length, 'run')} of ${count(total)}; --limit shows more`] : []),
    '',
  ].join('\n')
}

function outcomeText({ outcome, state }: RunRow): string {
  return outcomeWord(outcome ?? (state === 'open' ? 'no outcome' : state))
}

/** Colours a line by its outcome, which the line also contains as a word. */
function coloured({ outcome }: Partial<RunRow> = {}, text: string): string {
  if (outcome === undefined) return styleText('dim', text)
  const { exitCode } = outcomes[outcome]
  return exitCode === 0 ? text : exitCode === 1 ? styleText('red', text) : styleText('yellow', text)
}
