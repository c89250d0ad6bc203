/**
 * A finding as the text of an issue, in Markdown that can be pasted as it is. It is written for the maintainers of the
 * system, who may never have heard of faultline.
 */

import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { extname, join, parse } from 'node:path'
import { fileLines } from '../../cluster/base/file-pieces.ts'
import { maskedDefinition } from '../../cluster/base/secrets.ts'
import { changedOptions, type OptionSpec } from '../../cluster/base/settings.ts'
import type { FaultEvidence } from '../../nemesis/plan/plan.ts'
import { longestLogLine, readLogs } from '../analysis/logs/logs.ts'
import type { Finding } from '../findings/finding.ts'
import { confirmationText, keptHeadline, sizeOf, symptomsText } from '../findings/rows.ts'
import { count, moment, plural, share, timestamp } from '../format/figures.ts'
import { visible } from '../format/html.ts'
import { quoted } from '../format/shell.ts'
import { testLines } from '../headline/exposing-test.ts'
import { headlineOf } from '../headline/headline.ts'
import { brokeAt, explainedAt, shownAt } from '../headline/moments.ts'
import { trailLines } from '../headline/trail.ts'
import { type Failure, failureIn } from '../store/failure.ts'
import { actorOf, type ShownOperation, shownOperation } from '../store/operations.ts'
import type { Outcome, OutcomeName } from '../store/outcome.ts'
import { endOfRun, installText, type LoadedRun, revisionText, files as runFiles } from '../store/run.ts'
import { escapeMarkdown, inlineCode } from './formats/markdown.ts'
import { violationLines } from './run/audit.ts'
import { experimentSentences } from './run/experiments.ts'
import { stepsOf } from './run/steps.ts'
import { coreLanes } from './run/text.ts'

/** Log lines from this long before the failure until this long after it are quoted, at most so many of each node. */
const logBeforeUs = 1_000_000
const logAfterUs = 100_000
const logLinesAtMost = 15
/** Enough for the plan of one long scenario. */
const planLengthAtMost = 3_000
/** Larger files of a node are data. */
const configurationBytes = 4_000
const configurations = new Set(['.cnf', '.conf', '.ini', '.json', '.toml', '.yaml', '.yml'])

/** `run` describes the finding, or is a failed run that belongs to none; `options` are those that its system knows. `id` names the failure. */
export function issueText(
  finding: Finding | undefined,
  run: LoadedRun,
  options: Readonly<Record<string, OptionSpec>> = {},
  id?: string,
): string {
  const { plan, environment, outcome } = run
  const { system } = plan
  const shown = failureIn(outcome, id)
  const { title, test, example, cause, clues, output, trail } =
    finding && !outcome ? keptHeadline({ ...finding.example, outcome: finding.outcome }) : headlineOf(outcome, id)
  const endUs = endOfRun(run)
  // Clients may notice much later what went wrong, and a lost write is lost by what happened after it.
  const [broke, failure] = [brokeAt(run, endUs, id), shownAt(run, endUs, id)]
  const isSimulated = environment.mode === 'sim'
  const violation = violationLines(outcome ?? {}, shown).slice(1)
  return `${[
    `# ${escapeMarkdown(`[${parse(system.name).name}] ${title}`)}`,
    ...testLines(test).map(escapeMarkdown),
    escapeMarkdown(example),
    ...(cause === '' ? [] : [escapeMarkdown(cause)]),
    ...[clues.map(({ text }) => text), trailLines(trail), output].flatMap((lines) =>
      lines.length === 0 ? [] : fenced(lines),
    ),
    `**Expected:** ${escapeMarkdown(expectedOf(shown))}`,
    ...section('Messages between the nodes', violation.length === 0 ? [] : [fenced(violation)]),
    ...section('Requests', requestsOf(shown?.anomaly?.core ?? [], run)),
    ...section('Settings', settingsOf(run, options)),
    ...section('How the nodes were started', commandsOf(run)),
    ...section('Faults before the failure', faultsBefore(run, failure.timeUs)),
    ...section(
      `Logs around ${moment(broke.timeUs)}, when ${escapeMarkdown(broke.what)}`,
      logsAround(run, broke.timeUs),
    ),
    '## How to reproduce',
    ...stepLines(run, (explainedAt(outcome, id) ?? failure).timeUs),
    ...experimentLines(outcome),
    `faultline is a test tool. It ${system.names ? '' : 'starts the nodes, '}sends requests, injects faults, and checks the responses. These commands repeat the failure ${isSimulated ? 'exactly, in simulation' : 'on real processes'}:`,
    ...repeatLines(run),
    installText(environment),
    ...(finding === undefined ? [] : [seenLines(finding, run).join('\n')]),
  ].join('\n\n')}\n`
}

function section(title: string, paragraphs: readonly string[]): string[] {
  return paragraphs.length === 0 ? [] : [`## ${title}`, ...paragraphs]
}

function fenced(lines: readonly string[], language = ''): string {
  return ['```'.concat(language), ...lines.map(visible), '```'].join('\n')
}

const linearizable =
  'each key is linearizable. A request takes effect at one moment between its start and its response. So a read that begins after a write was acknowledged returns that write or a later one.'

const expectations: Readonly<Partial<Record<OutcomeName, string>>> = {
  stuck: 'the system serves requests again soon after all faults have ended.',
  'node-crash': 'a node keeps running unless it is killed.',
  runaway: 'a node returns to its event loop, and its messages and memory stay within bounds.',
  'data-race': 'goroutines synchronize their accesses to shared memory.',
  invariant: 'the nodes keep the invariants of Raft.',
}

function expectedOf(failure: Failure | undefined): string {
  const { anomaly, outcome: name = 'unknown' } = failure ?? {}
  return (
    anomaly?.guarantee ??
    expectations[name] ??
    (name === 'illegal' ? linearizable : 'the run completes without an anomaly.')
  )
}

/** Own faults are mostly requests too, such as a compaction. So the steps include the last of each kind among them. */
function requestsOf(core: readonly ShownOperation[], { evidence, operations }: LoadedRun): string[] {
  const sorted = core.toSorted((a, b) => a.callUs - b.callUs)
  const [first, last] = [sorted[0], sorted.at(-1)]
  if (first === undefined || last === undefined) return []
  const requests = [...deletedBy(first, sorted, operations), ...sorted].map((operation) => {
    const { node, key, text, callUs, returnUs } = operation
    const to = node === undefined ? '' : ` to ${node}`
    const end = returnUs === undefined ? 'no result' : `response at ${moment(returnUs)}`
    const on = key === undefined ? '' : ` on key ${inlineCode(key)}`
    return { timeUs: callUs, text: `client ${actorOf(operation)}${to}${on}: ${inlineCode(text)}, ${end}` }
  })
  const faults = evidence.flatMap(({ beganUs = 0, effect, endedUs = Number.POSITIVE_INFINITY, isOwn, planned }) =>
    isOwn && effect !== undefined && endedUs > first.callUs && beganUs < (last.returnUs ?? last.callUs)
      ? { timeUs: beganUs, text: escapeMarkdown(`the fault ${planned.fault}: ${effect}`), name: planned.fault }
      : [],
  )
  const lastOfEach = new Map(faults.toSorted((a, b) => a.timeUs - b.timeUs).map((fault) => [fault.name, fault]))
  const lines = [...requests, ...lastOfEach.values()]
    .toSorted((a, b) => a.timeUs - b.timeUs)
    .map(({ text, timeUs }, at) => `${at + 1}. ${moment(timeUs)}: ${text}`)
  return [lines.join('\n'), fenced(coreLanes(core))]
}

/** Steps that begin with a delete can be repeated only with an earlier write to its key. Returns the last one. */
function deletedBy(
  first: ShownOperation,
  core: readonly ShownOperation[],
  all: LoadedRun['operations'],
): ShownOperation[] {
  if (first.f !== 'delete') return []
  const write = all.findLast(
    ({ completion, invocation: { f, key, value } }) =>
      key === first.key &&
      value !== undefined &&
      completion?.type === 'ok' &&
      completion.timeUs <= first.callUs &&
      core.every((other) => other.f !== f),
  )
  return write === undefined ? [] : [shownOperation(write)]
}

function stepLines({ plan, evidence, outcome }: LoadedRun, untilUs: number): string[] {
  const begun = evidence.filter(({ beganUs = Number.POSITIVE_INFINITY }) => beganUs <= untilUs)
  const { introduction, steps } = stepsOf(plan, begun)
  const list = steps.map((step, at) => `${at + 1}. ${escapeMarkdown(step)}`).join('\n')
  const size = outcome && sizeOf(plan, outcome)
  const ran = size ? [`This run had ${plural(size.faults, 'fault')} and ${plural(size.operations, 'operation')}.`] : []
  return [escapeMarkdown(introduction), ...(list === '' ? [] : [list]), ...ran]
}

function experimentLines(outcome: Outcome | undefined): string[] {
  const sentences = experimentSentences(outcome?.reproducer?.experiments ?? [])
  if (sentences.length === 0) return []
  return [
    'Experiments show what the failure needs:',
    sentences.map((each) => `- It ${escapeMarkdown(each)}.`).join('\n'),
  ]
}

/** A short plan is included. A long one is drawn again from its seed, or attached. */
function repeatLines({ plan, environment, name }: LoadedRun): string[] {
  const text = JSON.stringify(plan)
  const definition = definitionOf(plan.system.name)
  if (text.length > planLengthAtMost)
    return [
      fenced([...definition, environment.repeat], 'sh'),
      `The whole plan is in ${inlineCode(`${name}/${runFiles.plan}`)}.`,
    ]
  const command = `npx faultline ${environment.mode === 'sim' ? 'simulate' : 'run'} --plan plan.json`
  return [fenced([...definition, "cat > plan.json <<'END'", text, 'END', command], 'sh')]
}

/** The command that writes the definition of the system, if it is a text. Its passwords are masked. */
function definitionOf(name: string): string[] {
  if (!/\.(ya?ml|json)$/.test(name) || !existsSync(name)) return []
  return [`cat > ${quoted(name)} <<'END'`, ...maskedDefinition(readFileSync(name, 'utf8')).trimEnd().split('\n'), 'END']
}

/** Settings that were changed come first, as they may explain the finding. */
function settingsOf({ plan, environment }: LoadedRun, specs: Readonly<Record<string, OptionSpec>>): string[] {
  const { system, workload, clients } = plan
  const known = changedOptions(system.options, specs)
  const shown = (name: string) => escapeMarkdown(`${name} = ${system.options[name]}`)
  const changed = known.map(({ name, meaning }) => `- **${shown(name)}** ${escapeMarkdown(meaning)}`)
  const others = Object.keys(system.options).filter((name) => known.every((option) => option.name !== name))
  const bug = system.bug === undefined ? '' : `, with the known bug ${system.bug}`
  const version = environment.systemVersion === undefined ? '' : `: ${environment.systemVersion}`
  return [
    ...(changed.length === 0
      ? []
      : [
          'These settings were changed. If one of them explains the finding, it may be documented behaviour:',
          changed.join('\n'),
          'The others:',
        ]),
    [
      `- ${escapeMarkdown(`${system.name}${version}${bug}`)}, ${plural(system.nodes, 'node')} ${system.names ? 'of a cluster that was already running' : 'on one machine'}`,
      ...(environment.revision ? [`- revision ${escapeMarkdown(revisionText(environment.revision))}`] : []),
      ...(others.length === 0 ? [] : [`- ${others.map(shown).join(', ')}`]),
      `- ${plural(clients, 'client')} on Node.js ${environment.node}, ${environment.platform}; workload ${workload.name}`,
    ].join('\n'),
  ]
}

/** The command lines are in the nodes' logs, and the configuration of the first node in its directory. */
function commandsOf({ dir, files }: LoadedRun): string[] {
  const commands = files.filter((file) => /^logs\/.*\.log$/.test(file)).flatMap((file) => commandsIn(join(dir, file)))
  if (commands.length === 0) return []
  const first = join(dir, 'nodes', 'n1')
  const names = existsSync(first) ? readdirSync(first).filter((name) => configurations.has(extname(name))) : []
  const small = names.filter((name) => statSync(join(first, name)).size <= configurationBytes)
  return [
    fenced([...new Set(commands)].map((line) => line.slice(2))),
    ...small.flatMap((name) => [
      `${inlineCode(name)} of n1:`,
      fenced(readFileSync(join(first, name), 'utf8').trimEnd().split('\n')),
    ]),
  ]
}

/** Faults that began later cannot have caused the failure. */
function faultsBefore({ evidence }: LoadedRun, timeUs: number): string[] {
  const before = evidence.filter(({ beganUs = Number.POSITIVE_INFINITY }) => beganUs <= timeUs)
  if (before.length === 0) return ['None. It happens without any fault.']
  return [before.map((fault) => `- ${faultText(fault, timeUs)}`).join('\n')]
}

/** `1.500 s to 2.576 s: partition, n2 cut off from n1 and n3`. */
function faultText({ planned, resolved, beganUs = 0, endedUs, effect, isOwn }: FaultEvidence, timeUs: number): string {
  const end = endedUs === undefined || endedUs > timeUs ? 'after the failure' : moment(endedUs)
  // Only its evidence says what an own fault did.
  const what = (isOwn && effect) || (resolved?.text ?? planned.target.pick)
  return `${moment(beganUs)} to ${end}: ${escapeMarkdown(`${planned.fault}, ${what}`)}`
}

function logsAround(run: LoadedRun, timeUs: number): string[] {
  return [...Map.groupBy(readLogs(run, timeUs).lines, ({ node }) => node)].flatMap(([node, lines]) => {
    const near = lines.filter(
      (line) => line.timeUs !== undefined && line.timeUs > timeUs - logBeforeUs && line.timeUs < timeUs + logAfterUs,
    )
    const quoted = near.slice(-logLinesAtMost).map((line) => `${timestamp(line.timeUs ?? 0)} ${line.text}`)
    return quoted.length === 0 ? [] : [`${node}:`, fenced(quoted)]
  })
}

function seenLines({ sightings, example, confirmation }: Finding, { name }: LoadedRun): string[] {
  const { rate, run = name } = example
  const plan = run === name ? 'this plan' : 'its plan'
  const hits = sightings.reduce((sum, sighting) => sum + sighting.hits, 0)
  const runs = sightings.reduce((sum, sighting) => sum + sighting.runs, 0)
  const campaigns = sightings.filter((sighting) => sighting.runs > 0)
  const { symptoms } = sightings.findLast((sighting) => sighting.hits > 0) ?? {}
  return [
    `- Seen in ${count(hits)} of ${plural(runs, 'run')} (${share(hits, Math.max(1, runs))}) of ${plural(campaigns.length, 'campaign')}.`,
    ...(symptoms ? [`- Symptoms in the runs of the last one: ${escapeMarkdown(symptomsText({ symptoms }))}.`] : []),
    ...(run === name ? [] : [`- This is the newest stored failure. The reproducer is the run ${inlineCode(run)}.`]),
    ...(!rate?.tries
      ? []
      : [`- When its timing varies, ${plan} fails in ${rate.hits} of ${plural(rate.tries, 'try', 'tries')}.`]),
    ...(confirmation ? [`- Found in simulation, and ${escapeMarkdown(confirmationText(confirmation))}.`] : []),
  ]
}

function commandsIn(log: string): string[] {
  const commands: string[] = []
  for (const line of fileLines(log, longestLogLine)) if (line.startsWith('$ ')) commands.push(line)
  return commands
}
