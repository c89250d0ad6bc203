/** `faultline zoo`: measures how often each known bug is found, in simulation and on real processes. */

import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { Command, Option } from 'commander'
import type { KnownBug } from '../../../cluster/base/settings.ts'
import { lookUp, UsageError } from '../../../cluster/base/usage.ts'
import { bugs } from '../../../cluster/systems/raft-kv.ts'
import { outcomeWord, plural } from '../../../results/format/figures.ts'
import { headlineOf } from '../../../results/headline/headline.ts'
import { brokenRules } from '../../../results/store/failure.ts'
import { type Outcome, outcomes } from '../../../results/store/outcome.ts'
import { defaultRoot } from '../../../results/store/store.ts'
import { realRuns, simulatedRuns } from '../../campaign/schedule/planned-runs.ts'
import { firstSeed, plainSeed, seedAfter } from '../../planning/inputs/seed.ts'
import { doPlanned } from '../../run/parallel/do-runs.ts'
import type { PlannedRuns } from '../../run/parallel/planned-run.ts'
import { showProgress } from '../../terminal/display.ts'
import { interruptSignal } from '../../terminal/interrupt.ts'
import { countedSeed, duration, durationOption, jobCount, whole } from '../options.ts'
import { blindRows } from './zoo-blind.ts'

interface ZooOptions {
  readonly runs: number
  readonly simulated: number
  readonly firstSeed: string
  readonly atLeast?: number
  readonly time?: number
  readonly write?: string
  readonly root: string
  readonly blind: boolean
  readonly simulatedFor: number
  readonly realFor: number
}

/** The name that stands for correct nodes. */
const noBug = 'none'
const columns = ['bug', 'what is wrong', 'on real processes', 'in simulation', 'reported by the audit']

export function zooCommand(): Command {
  return new Command('zoo')
    .description('Measure how often each known bug is found, in simulation and on real processes.')
    .argument('[bugs...]', `names of bugs, or ${noBug} for correct nodes (default: all bugs)`)
    .option('--runs <n>', 'real runs per bug, with the settings that expose it', whole(0), 10)
    .option('--simulated <n>', 'simulated runs per bug, with random settings and faults', whole(0), 100)
    .option('--first-seed <seed>', 'first of the consecutive seeds', countedSeed, firstSeed)
    .option(
      '--at-least <n>',
      `exit with 1 unless this many real runs find each bug; for ${noBug}, this many must pass and no run may fail (default: no check)`,
      whole(1),
    )
    .addOption(durationOption('--time', 'duration of a real run (default: 30, unless set by the bug)'))
    .option(
      '--write <file>',
      'update the table of results in this file, such as cluster/raft-kv/known-bugs.md (default: none)',
    )
    .addOption(
      new Option(
        '--blind',
        'test the nodes as a black box, with default options, no traces and no settings for the bug',
      )
        .default(false)
        .conflicts(['runs', 'simulated', 'atLeast', 'time', 'write']),
    )
    .addOption(timeOption('--simulated-for', 'simulated time', 20))
    .addOption(timeOption('--real-for', 'time on real processes', 5))
    .addOption(
      new Option(
        '--audit',
        'for --blind, also audit the messages between the nodes (default: only the clients)',
      ).implies({
        blind: true,
      }),
    )
    .addOption(
      new Option('--jobs <n>', 'number of bugs that --blind searches at once on real processes (default: 1)')
        .argParser(jobCount)
        .implies({ blind: true }),
    )
    .option('--root <dir>', 'directory of stored runs', defaultRoot)
    .action(async (names: readonly string[], options: ZooOptions) => {
      process.exitCode = await zoo(names.length > 0 ? names : Object.keys(bugs), options)
    })
}

function timeOption(flag: string, what: string, minutes: number): Option {
  return new Option(`${flag} <duration>`, `${what} per bug for --blind; 0s skips it`)
    .argParser(duration)
    .default(minutes * 60_000, `${minutes}m`)
    .implies({ blind: true })
}

async function zoo(names: readonly string[], options: ZooOptions): Promise<number> {
  for (const name of names) if (name !== noBug) lookUp('bug', bugs, name, (similar) => `npx faultline zoo ${similar}`)
  const file = options.write
  if (file !== undefined) requireRows(file, names)
  const { signal } = interruptSignal()
  if (options.blind) {
    const rows = await blindRows(new Map(names.map((name) => [name, withBug(name).bug ?? ''])), { ...options, signal })
    console.log(
      [['bug', 'in simulation', 'on real processes'], ['---', '---', '---'], ...rows].map(tableRow).join('\n'),
    )
    return signal.aborted ? outcomes.vacuous.exitCode : 0
  }
  const table = [tableRow(columns), tableRow(columns.map(() => '---'))]
  let exitCode = 0
  for (const name of names) {
    const sessionTtl = name === noBug ? 0 : (lookUp<KnownBug>('bug', bugs, name).sessionTtl ?? 0)
    const seeds = simulatedRuns({ seed: options.firstSeed, ...withBug(name), sessionTtl }, options.simulated)
    const simulated = await outcomesOf(name, seeds, options.root, signal)
    const real = await outcomesOf(name, runsWith(name, options), options.root, signal)
    if (signal.aborted) {
      exitCode = outcomes.vacuous.exitCode
      break
    }
    const cells = [found(real), found(simulated), named([...real, ...simulated])]
    table.push(tableRow([`\`${name}\``, summaryOf(name), ...cells]))
    if (file !== undefined) writeRow(file, name, cells)
    if (options.atLeast !== undefined && !hasMetLimit(name, real, options.atLeast)) {
      console.log(`${name}: expected at least ${options.atLeast}`)
      exitCode = 1
    }
  }
  console.log(table.join('\n'))
  return exitCode
}

async function outcomesOf(name: string, planned: PlannedRuns, root: string, signal: AbortSignal) {
  const { mode, count } = planned
  const seen: Outcome[] = []
  const progress =
    mode === 'sim' ? showProgress(() => `${name}: ${seen.length} of ${plural(count, 'run')} simulated`) : undefined
  await doPlanned(planned, {
    root,
    signal,
    onFinished({ run, outcome }) {
      seen.push(outcome)
      if (mode === 'real')
        console.log(`${run.id}: ${outcomeWord(outcome.outcome)}: ${headlineOf(outcome).title} (${run.dir})`)
    },
  }).finally(() => progress?.stop())
  if (mode === 'sim' && count > 0) console.log(`${name}: in simulation ${found(seen)}`)
  return seen
}

function runsWith(name: string, { runs, firstSeed, time }: ZooOptions): PlannedRuns {
  const common = { ...withBug(name), hasScenarios: false, ...(time === undefined ? {} : { durationMs: time * 1000 }) }
  const seeds = Array.from({ length: runs }, (_none, at) => seedAfter(plainSeed(firstSeed), at))
  return realRuns({
    campaign: 1,
    runs: seeds.map((seed) => ({ id: `${name} seed ${seed}`, asked: { seed, ...common } })),
  })
}

function withBug(name: string): { bug?: string } {
  return name === noBug ? {} : { bug: name }
}

function summaryOf(name: string): string {
  return name === noBug ? 'correct nodes' : lookUp<KnownBug>('bug', bugs, name).summary
}

/** A run can be vacuous although the audit has found something in it. */
function isFound(outcome: Outcome): boolean {
  return outcomes[outcome.outcome].exitCode === 1 || auditedIn(outcome) !== undefined
}

/** The invariant that broke, or the first pattern in the traces that points to a bug. */
function auditedIn(outcome: Outcome): string | undefined {
  return brokenRules(outcome)[0]?.name ?? outcome.readings?.[0]?.name
}

/** For correct nodes, faults without effect and failures of the tester do not count as failures. */
function hasMetLimit(name: string, real: readonly Outcome[], atLeast: number): boolean {
  const failures = real.filter(isFound).length
  if (name !== noBug) return failures >= atLeast
  const valid = real.filter(({ outcome }) => outcome === 'valid').length
  return valid >= atLeast && failures === 0 && real.every(({ outcome }) => outcome !== 'unknown')
}

/** `8 of 10: lost write 6, audit 2`. Clients of the last two noticed nothing. */
function found(runs: readonly Outcome[]): string {
  if (runs.length === 0) return ''
  const kinds = runs.filter(isFound).map(({ outcome, failures }) => {
    const isSeen = outcomes[outcome].exitCode === 1 && outcome !== 'invariant'
    return failures[0]?.anomaly?.class ?? (isSeen ? outcome : 'audit')
  })
  return `${kinds.length} of ${runs.length}${kinds.length === 0 ? '' : `: ${counted(kinds)}`}`
}

function named(runs: readonly Outcome[]): string {
  return counted(runs.flatMap((run) => auditedIn(run) ?? []))
}

/** `lost write 6, stale read 2`, with the most frequent name first. */
function counted(names: readonly string[]): string {
  const groups = [...Map.groupBy(names, (name) => name)].sort(([, a], [, b]) => b.length - a.length)
  return groups.map(([name, { length }]) => `${name} ${length}`).join(', ')
}

/** Checks the file before the runs, which may take hours. */
function requireRows(file: string, names: readonly string[]): void {
  const text = existsSync(file) ? readFileSync(file, 'utf8') : ''
  const missing = names.filter((name) => !rowOf(name).test(text))
  if (missing.length === 0) return
  throw new UsageError({
    given: `--write ${file}, which has no row for ${missing.join(', ')}`,
    expected: 'a file with a table of the known bugs',
    type: '--write cluster/raft-kv/known-bugs.md',
  })
}

/** Replaces the row of a bug. A cell without a result keeps its text. */
function writeRow(file: string, name: string, cells: readonly string[]): void {
  const text = readFileSync(file, 'utf8').replace(rowOf(name), (row) => {
    const old = row.split('|').map((cell) => cell.trim())
    return tableRow([`\`${name}\``, summaryOf(name), ...cells.map((cell, at) => cell || old[at + 3] || '')])
  })
  writeFileSync(file, text)
}

function rowOf(name: string): RegExp {
  return new RegExp(`^\\| \`${name}\` \\|.*$`, 'm')
}

function tableRow(cells: readonly string[]): string {
  return `| ${cells.join(' | ')} |`
}
