/** The report as plain text for a terminal. */

import { join } from 'node:path'
import { lostAppends } from 'porcupine-ts'
import { effectsText } from '../../../nemesis/faults/node-faults.ts'
import type { Recovery } from '../../../nemesis/plan/plan.ts'
import { isStillActive, tookEffect } from '../../../nemesis/plan/plan.ts'
import { upgradeOf } from '../../analysis/timeline/versions.ts'
import { count, duration, moment, outcomeWord, plural, share, shortened } from '../../format/figures.ts'
import { escapeWorkflowCommands, visible } from '../../format/html.ts'
import { hanging, prose, type TextLine, textOfLines, whole } from '../../format/lines.ts'
import { quoted } from '../../format/shell.ts'
import { stillServedText } from '../../headline/facts.ts'
import { failureLines } from '../../headline/failure-list.ts'
import { headlineOf, linesBelowTitle } from '../../headline/headline.ts'
import { trailLayout } from '../../headline/trail.ts'
import { upgradeText } from '../../headline/versions.ts'
import { countsOf, type FaultCounts } from '../../store/counts.ts'
import { failureIn } from '../../store/failure.ts'
import { unreachedKinds } from '../../store/fault-counts.ts'
import { actorOf, type ShownOperation } from '../../store/operations.ts'
import { type Anomaly, type Durations, hasNotBegun, type Outcome, outcomes, type Traffic } from '../../store/outcome.ts'
import { type LoadedRun, revisionText } from '../../store/run.ts'
import { longestOutage, recoveries } from '../../store/statistics.ts'
import { hintLines, violationLines } from './audit.ts'
import { experimentsHeading, reproducerLines } from './experiments.ts'
import { livenessText } from './liveness-checks.ts'
import { noteLine, notesOf } from './notes.ts'
import { responseLines } from './responses.ts'

const barWidth = 40
const textWidth = 34
const resultWidth = 12

export interface Paragraph {
  readonly role: 'headline' | 'trail' | 'evidence' | 'statistics' | 'notes' | 'commands'
  /** `warning` is the warning of the setup that a line repeats. `isBackground`: the line says nothing about the failure itself. */
  readonly lines: readonly (TextLine & { readonly warning?: string; readonly isBackground?: boolean })[]
}

export interface TextReport {
  readonly text: string
  /** The same text, for a terminal that arranges it. */
  readonly paragraphs: readonly Paragraph[]
}

export function reportText(run: LoadedRun): string {
  return textReportOf(run).text
}

/** The whole report, which begins with the failure `id`. Control characters and workflow commands are escaped, so that a terminal or a build ignores them. */
export function textReportOf(run: LoadedRun, id?: string): TextReport {
  const { outcome } = run
  const [failure, headline] = [failureIn(outcome, id), headlineOf(outcome, id)]
  // After an error of the setup, the list of failures has the sentence of this anomaly.
  const { anomaly } = failure ?? outcome?.failures[0] ?? {}
  const safe = (each: TextLine): TextLine => ({ ...each, text: escapeWorkflowCommands(visible(each.text)) })
  const line = (text: string): TextLine => safe(prose(text))
  const paragraph = (role: Paragraph['role'], lines: readonly TextLine[]): Paragraph => ({
    role,
    lines: lines.map(safe),
  })
  const hints = hintLines(outcome ?? {}).slice(1)
  const weaker = anomaly?.weaker ? [{ ...line(anomaly.weaker.text), isBackground: true }] : []
  const evidence = [
    violationLines(outcome ?? {}, failure)
      .slice(1)
      .map(line),
    coreLanes(anomaly?.core ?? [])
      .map(whole)
      .map(safe),
    responseLines(anomaly?.core ?? []).map(line),
    [...(anomaly ? proofLines(anomaly) : []).map(safe), ...weaker],
    experimentLines(outcome).map(line),
    failureLines(outcome, id).map(line),
    (hasFailed(run) ? [] : hints).map(line),
  ]
  const { setupWarnings = [] } = outcome ?? {}
  const notes = notesOf(run).map((note) => ({
    ...line(noteLine(note, setupWarnings)),
    ...(setupWarnings.includes(note) && { warning: note }),
  }))
  const all: Paragraph[] = [
    paragraph('headline', [
      prose(`${outcomeWord((failure ?? outcome)?.outcome ?? 'no outcome').toUpperCase()}: ${headline.title}`),
      ...linesBelowTitle(headline),
    ]),
    paragraph('trail', trailLayout(headline.trail)),
    ...evidence.map((lines): Paragraph => ({ role: 'evidence', lines })),
    paragraph(
      'statistics',
      factsOf(run).map(([name, text]) => hanging(`${name.padEnd(9)} `, text)),
    ),
    // The headline of a failure has the hints that belong to it.
    { role: 'notes', lines: hasFailed(run) ? hints.map((text) => ({ ...line(text), isBackground: true })) : [] },
    { role: 'notes', lines: notes },
    paragraph('commands', [
      whole(`report  ${join(run.dir, 'report.html')}`),
      whole(`repeat  ${run.environment.repeat}`),
      ...(hasFailed(run) && !run.plan.inline ? shrinkLines(run) : []),
    ]),
  ]
  const paragraphs = all.filter(({ lines }) => lines.length > 0)
  return { text: `${paragraphs.map(paragraphText).join('\n\n')}\n`, paragraphs }
}

export function paragraphText({ lines }: Paragraph): string {
  return textOfLines(lines)
}

function shrinkLines({ dir, environment, outcome }: LoadedRun): TextLine[] {
  const isNeeded = !environment.keepsCode && outcome?.reproducer === undefined
  return [
    whole(`shrink  npx faultline shrink ${quoted(dir)}`),
    ...(isNeeded ? [prose('        You can fix the bug without it. It only saves verify some tries.')] : []),
  ]
}

/** Whether the system has failed, so that a smaller plan may show the same failure. */
export function hasFailed({ outcome }: LoadedRun): boolean {
  return outcome !== undefined && outcomes[outcome.outcome].exitCode === 1
}

function experimentLines(outcome: Outcome | undefined): string[] {
  const lines = reproducerLines(outcome?.reproducer)
  return lines.length === 0 ? [] : [`${experimentsHeading}:`, ...lines.map((line) => `  ${line}`)]
}

/** The steps of the proof, as on the page. */
function proofLines({ confirmed, core, proof }: Anomaly): TextLine[] {
  const searched = confirmed ? [prose('An exhaustive search of all orders confirms the anomaly.')] : []
  if (proof === undefined) return searched
  const names = core.toSorted((a, b) => a.callUs - b.callUs).map((op) => `${actorOf(op)} ${op.text}: `)
  const steps = proof.map(({ depth, kind, op, text }) => {
    const sign = kind === 'placed' ? '·' : kind === 'seen' ? '…' : '✕'
    return hanging(`  ${'  '.repeat(depth)}${sign} `, `${kind === 'seen' ? '' : (names[op] ?? '')}${text}`)
  })
  return [prose('Why no order is valid:'), ...steps, ...searched]
}

/** One line for each op on a time axis: `├──┤` from call to answer, `├──…?` for an op without an answer. */
export function coreLanes(core: readonly ShownOperation[]): string[] {
  if (core.length === 0) return []
  const inOrder = core.toSorted((a, b) => a.callUs - b.callUs)
  const from = Math.min(...inOrder.map(({ callUs }) => callUs))
  const to = Math.max(from + 1, ...inOrder.map(({ callUs, returnUs }) => returnUs ?? callUs))
  const column = (us: number) => Math.round(((us - from) / (to - from)) * (barWidth - 1))
  const names = inOrder.map((op) => (op.node === undefined ? actorOf(op) : `${actorOf(op)} → ${op.node}`))
  const nameWidth = Math.max(...names.map((name) => name.length))
  const lines = inOrder.map((operation, place) => {
    const name = (names[place] ?? '').padEnd(nameWidth)
    const text = laneText(visible(operation.text)).padEnd(textWidth)
    return `  ${name}  ${text} │${bar(operation, column)}│ ${timesOf(operation)}`
  })
  const start = moment(from)
  const end = moment(to)
  const indent = ' '.repeat(nameWidth + textWidth + 6)
  return [...lines, `${indent}${start}${' '.repeat(Math.max(1, barWidth - start.length - end.length))}${end}`]
}

/** A long text is cut in the middle, because the result stands at its end. */
function laneText(text: string): string {
  const characters = [...text]
  if (characters.length <= textWidth) return text
  return shortened(text, textWidth - resultWidth) + characters.slice(-resultWidth).join('')
}

function bar({ callUs, returnUs }: ShownOperation, column: (us: number) => number): string {
  const left = column(callUs)
  if (returnUs === undefined) {
    const room = barWidth - left
    if (room < 3) return `${' '.repeat(barWidth - 1)}?`
    return `${' '.repeat(left)}├${'─'.repeat(Math.floor((room - 2) / 2))}${'┄'.repeat(Math.ceil((room - 2) / 2))}?`
  }
  const right = column(returnUs)
  const drawn = right === left ? '│' : `├${'─'.repeat(right - left - 1)}┤`
  return `${' '.repeat(left)}${drawn}`.padEnd(barWidth)
}

function timesOf({ callUs, returnUs }: ShownOperation): string {
  return returnUs === undefined
    ? `${moment(callUs)}, no result`
    : `${moment(callUs)}, took ${duration(returnUs - callUs)}`
}

/** The figures of a run, each with its name. */
export function factsOf(run: LoadedRun): [name: string, text: string][] {
  const { environment, operations, outcome, plan } = run
  const counts = outcome?.counts ?? countsOf(operations)
  const bug = plan.system.bug === undefined ? '' : ` with the bug ${plan.system.bug}`
  const version = environment.systemVersion === undefined ? '' : ` (${environment.systemVersion})`
  const facts: [string, string][] = [
    [
      'system',
      `${plan.system.name}${version}${bug}, ${plural(plan.system.nodes, 'node')}, workload ${plan.workload.name}, seed ${plan.seed}`,
    ],
    ...(environment.network === undefined ? [] : [['network', environment.network] satisfies [string, string]]),
  ]
  if (environment.revision) facts.push(['revision', revisionText(environment.revision)])
  if (hasNotBegun(outcome)) return facts
  facts.push([
    'ops',
    `${count(counts.ok)} ok, ${count(counts.fail)} failed, ${count(counts.info)} indeterminate${counts.keys > 1 ? `, on ${plural(counts.keys, 'key')}` : ''}`,
  ])
  if (outcome?.messages !== undefined) facts.push(['messages', trafficText(outcome.messages)])
  for (const each of outcome?.durations ?? []) facts.push(['measured', durationsText(each)])
  const upgrade = upgradeOf(run.events)
  if (upgrade !== undefined) facts.push(['upgrade', upgradeText(upgrade)])
  const { lost, acknowledged } = lostAppends(operations)
  const isInTitle = outcome?.outcome === 'illegal' && outcome.failures[0]?.anomaly?.damage !== undefined
  if (lost > 0 && !isInTitle) {
    const all = `${count(lost)} of ${count(acknowledged)} acknowledged appends (${share(lost, acknowledged)})`
    facts.push(['lost', `${all} are missing in the final reads`])
  }
  const gap = longestOutage(operations, plan, outcome)
  // A liveness check that the end of the run has cut off does not record its wait.
  const mayHideWait = outcome?.examinations !== undefined && outcome.recovery === undefined
  if (gap !== undefined && gap.toUs > gap.fromUs && !mayHideWait) {
    const long = duration(gap.toUs - gap.fromUs)
    facts.push(['outage', `at most ${long} without a successful operation, starting at ${moment(gap.fromUs)}`])
  }
  if (outcome === undefined) return facts
  const recovery = recoveryText(run)
  return [
    ...facts,
    ['faults', faultLine(run, outcome.faults)],
    ...(outcome.examinations ? [['liveness', livenessText(outcome.examinations)] satisfies [string, string]] : []),
    ...(recovery === '' ? [] : [['recovery', recovery] satisfies [string, string]]),
    ...(outcome.audited?.messages
      ? [
          [
            'audit',
            `${count(outcome.audited.understood)} of ${plural(outcome.audited.messages, 'message')} between the nodes were read as Raft`,
          ] satisfies [string, string],
        ]
      : []),
    [
      'checker',
      outcome.verdict === 'unchecked'
        ? 'did not check the history'
        : `${outcome.verdict}, in ${duration(outcome.checker.ms * 1000)}`,
    ],
  ]
}

function trafficText({ betweenNodes, withServices, ops, perOp }: Traffic): string {
  const services = withServices === 0 ? '' : ` and ${count(withServices)} with services`
  return `${perOp.toFixed(2)} per operation: ${count(betweenNodes)} between nodes${services}, for ${plural(ops, 'operation')} before the recovery`
}

function durationsText({ name, count: all, medianMs, p99Ms, maxMs }: Durations): string {
  const [median, p99, max] = [medianMs, p99Ms, maxMs].map((ms) => duration(ms * 1000))
  return `${name}: median ${median}, 99th percentile ${p99}, maximum ${max}, of ${plural(all, 'value')}`
}

function faultLine(run: LoadedRun, faults: FaultCounts): string {
  const { evidence, plan } = run
  const unreached = unreachedKinds(plan, evidence).join(', ')
  if (faults.planned === 0) return unreached === '' ? 'none planned' : `the run ended before any ${unreached}`
  if (evidence.length === 0) return `${count(faults.planned)} planned; it is not known which of them took effect`
  const ineffective = evidence.filter((fault) => !tookEffect(fault) && fault.skipped === undefined)
  const skipped = evidence.flatMap(({ planned, skipped: why }) => (why === undefined ? [] : [`${planned.id} (${why})`]))
  const groups = Map.groupBy(ineffective, (fault) => {
    if (fault.refuted) return 'refuted'
    if (fault.unconfirmed) return 'unconfirmed'
    if (fault.hasNoData) return 'had no effect, as the nodes had written nothing'
    return isStillActive(fault) ? 'still active at the end, with an unknown effect' : 'had no effect'
  })
  const withoutEffect = [...groups]
    .map(([label, group]) => `; ${label}: ${group.map(({ planned }) => `${planned.id} ${planned.fault}`).join(', ')}`)
    .join('')
  const notTried = skipped.length === 0 ? '' : `; skipped: ${skipped.join(', ')}`
  // A failure ends a run, and a strike at a failpoint skips the rest of its route.
  const hasMetAim = hasFailed(run) || evidence.some(({ effect, planned }) => planned.target.failpoint && effect)
  const rest = hasMetAim || unreached === '' ? '' : `; the run ended before it got to ${unreached}`
  return `${count(faults.planned)} planned, ${count(faults.begun)} begun, ${effectsText(evidence, (effects) => `${count(effects)} took effect`)}${withoutEffect}${notTried}${rest}`
}

function recoveryText({ outcome, evidence, operations }: LoadedRun): string {
  const all = recoveries(operations, evidence, outcome?.examinations)
  const never = all.filter(({ nextOkUs }) => nextOkUs === undefined).map(({ id, fault }) => `${id} ${fault}`)
  const times = all.flatMap(({ endedUs, nextOkUs }) => (nextOkUs === undefined ? [] : [nextOkUs - endedUs]))
  return [
    outcome?.recovery === undefined ? [] : recoverySentence(outcome.recovery, outcome.nodes),
    times.length === 0
      ? []
      : `After the end of a fault, the next operation succeeded within ${duration(Math.max(...times))}.`,
    never.length === 0 ? [] : `No operation succeeded after the end of ${never.join(', ')}.`,
  ]
    .flat()
    .join(' ')
}

/** How soon the system recovered. */
function recoverySentence(recovery: Recovery, statuses: Outcome['nodes'] = []): string {
  const { servedMs, caughtUpMs, behind, boundMs, hung, stillServed } = recovery
  const bound = duration(boundMs * 1000)
  if (servedMs === undefined) {
    const others = stillServed ? ` ${stillServedText(stillServed)}.` : ''
    return `After the main phase, the system did not recover within ${bound}.${others}`
  }
  const served = `After the main phase, requests were served within ${duration(servedMs * 1000)}`
  if (hung && behind.length === 0)
    return `${served}, but ${hung.nodes.join(', ')} no longer ${hung.refusals ? 'served any' : 'responded'}.`
  if (caughtUpMs !== undefined && statuses.length > 0 && statuses.every(({ applied }) => applied <= 0))
    return `${served}, but no node reported any applied entry.`
  if (caughtUpMs !== undefined) return `${served}, and every node had caught up after ${duration(caughtUpMs * 1000)}.`
  if (behind.length === 0) return `${served}.`
  return `${served}, but not every node caught up within ${bound} (${behind.join('; ')}).`
}
