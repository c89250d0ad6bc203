/** The summaries of a run, in JSON, JUnit's XML and Markdown. */

import { readFileSync } from 'node:fs'
import { join, parse } from 'node:path'
import { type LostAppends, lostAppends } from 'porcupine-ts'
import type { BrokenInvariant } from '../../../cluster/interfaces/system.ts'
import type { Recovery } from '../../../nemesis/plan/plan.ts'
import { upgradeOf } from '../../analysis/timeline/versions.ts'
import { countBy, outcomeWord } from '../../format/figures.ts'
import { escapeWorkflowCommands } from '../../format/html.ts'
import { failureLines, listedExample, listedTitle } from '../../headline/failure-list.ts'
import { exampleWithOutput, headlineOf } from '../../headline/headline.ts'
import { explain } from '../../headline/why.ts'
import { summaryText } from '../../headline/words.ts'
import { type Counts, countsOf, type FaultCounts } from '../../store/counts.ts'
import { brokenRules, failureIn } from '../../store/failure.ts'
import { faultCounts } from '../../store/fault-counts.ts'
import type { Upgrade } from '../../store/origin.ts'
import {
  type Durations,
  type Failure,
  lookOf,
  type Outcome,
  type OutcomeName,
  outcomes,
  type Traffic,
} from '../../store/outcome.ts'
import { installText, type LoadedRun, type Revision, summaryFile } from '../../store/run.ts'
import { endOf, type Latency, latencies, longestOutage } from '../../store/statistics.ts'
import { writeAtomically } from '../../store/store.ts'
import { junitXml } from '../formats/junit.ts'
import { escapeMarkdown } from '../formats/markdown.ts'
import { noteLines } from './notes.ts'
import { paragraphText, type TextReport } from './text.ts'

export const summaryFiles = { json: summaryFile, junit: 'junit.xml', markdown: 'summary.md' } as const

/** Writes the summaries of a run or a campaign. The script of a build may print them, so they have no workflow commands. */
export function writeSummaries(
  dir: string,
  { json, junit, markdown }: { readonly json: object; readonly junit: string; readonly markdown: string },
): void {
  const entity = (character: string): string => `&#${character.charCodeAt(0)};`
  writeAtomically(dir, summaryFiles.json, escapeWorkflowCommands(`${JSON.stringify(json, undefined, 2)}\n`))
  writeAtomically(dir, summaryFiles.junit, escapeWorkflowCommands(junit, entity))
  writeAtomically(dir, summaryFiles.markdown, escapeWorkflowCommands(markdown))
}

/** Reads the summary that `writeReport` has just written. */
export function readSummary(dir: string): RunSummary {
  return JSON.parse(readFileSync(join(dir, summaryFiles.json), 'utf8'))
}

export function runJunit(summary: RunSummary, judged?: Outcome): string {
  const { name, workload, outcome = 'none', title, example, why, seconds, startedAt, system, seed, mode } = summary
  const notes = noteLines(summary.notes, summary.setupWarnings)
  return junitXml('faultline', [
    {
      name: `${system.name} ${workload}`,
      timestamp: startedAt,
      properties: [
        ['seed', seed],
        ['mode', mode],
        ['repeat', summary.repeat],
      ],
      cases: [
        {
          name,
          group: `faultline.${parse(workload).name}`,
          outcome,
          title,
          seconds,
          details: [
            ...example.split('\n'),
            ...(why === undefined ? [] : [why]),
            ...failureLines(judged),
            `repeat: ${summary.repeat}`,
            ...notes,
          ],
        },
      ],
      // A passed case has no details.
      output: summary.passed ? [title, ...notes] : [],
    },
  ])
}

/** The report for a terminal as Markdown: the title, the example and the cause, and then the rest as it is. */
export function runMarkdown({ name, outcome, title, install }: RunSummary, { paragraphs }: TextReport): string {
  const [headline, ...others] = paragraphs
  return `${[
    `# ${lookOf(outcome).sign} ${escapeMarkdown(title)}`,
    ...(headline?.lines ?? []).slice(1).map(({ text }) => escapeMarkdown(text)),
    `The outcome of the run ${escapeMarkdown(name)} is **${outcomeWord(outcome ?? 'missing')}**.`,
    others.map(paragraphText).join('\n\n').replace(/^/gm, '    '),
    escapeMarkdown(install),
  ].join('\n\n')}\n`
}

const summaryVersion = 1

/**
 * The content of `summary.json`: what programs want to know of a run. New fields may be added without a new version. A
 * field that changes its meaning needs one.
 */
export interface RunSummary {
  readonly 'faultline-summary': typeof summaryVersion
  readonly name: string
  /** Absent if the run was interrupted or has not been checked yet. */
  readonly outcome?: OutcomeName
  /** True only if the outcome is `valid`. */
  readonly passed: boolean
  readonly exitCode: number
  /** The name and the damage: `Lost writes: 12 of 210 acknowledged appends (6 %)`. */
  readonly title: string
  /** The sentences below the title. */
  readonly example: string
  /** The summary: what happened, as the run has stored it. */
  readonly cause: string
  /** The cause: what led to the failure. Absent if nothing is known. */
  readonly why?: string
  readonly anomaly?: { readonly key: string; readonly class?: string; readonly sentence: string }
  /** Each kind of failure of the system, the most important first. Absent without any. */
  readonly problems?: readonly ReturnType<typeof listed>[]
  /** The first invariant of Raft that broke inside the nodes. */
  readonly invariant?: BrokenInvariant
  readonly mode: string
  /** `version`: as the program of a third-party system prints it, with the versions of its client packages. */
  readonly system: {
    readonly name: string
    readonly nodes: number
    readonly bug?: string
    readonly version?: string
    readonly revision?: Revision
  }
  readonly workload: string
  readonly clients: number
  readonly seed: string
  readonly startedAt: string
  /** Time from the start of the run to the end of its last op. */
  readonly seconds: number
  readonly ops: Counts
  /** Acknowledged appends that the final reads do not show; absent without any. */
  readonly lostAppends?: LostAppends
  readonly latencies: readonly Latency[]
  /** Messages between servers. Only runs of programs for Maelstrom have it. */
  readonly messages?: Traffic
  /** Absent unless the workload measures some. */
  readonly durations?: readonly Durations[]
  /** The longest time without a successful op. */
  readonly longestGapMs?: number
  /** `kinds`: the number of planned faults of each kind. */
  readonly faults: FaultCounts & { readonly kinds: Readonly<Record<string, number>> }
  readonly recovery?: Recovery
  /** Which node ran which version, and since when. Absent if no node was upgraded. */
  readonly upgrade?: Upgrade
  readonly repeat: string
  /** How to install the faultline that `repeat` needs. */
  readonly install: string
  readonly notes: readonly string[]
  /** The notes that limit what a pass with this setup means, such as an ignored field. Absent without any. */
  readonly setupWarnings?: readonly string[]
  readonly versions: {
    readonly faultline: string
    readonly node: string
    readonly platform: string
    readonly commit?: string
    readonly dirty?: boolean
  }
}

/** Summarizes a run from its stored files only, so that the same run always has the same summary. */
export function summaryOf(
  run: Pick<LoadedRun, 'name' | 'plan' | 'environment' | 'operations' | 'outcome' | 'evidence' | 'notes'> &
    Partial<Pick<LoadedRun, 'events'>>,
  id?: string,
): RunSummary {
  const { name, plan, environment, operations, evidence, outcome } = run
  const lost = lostAppends(operations)
  const upgrade = upgradeOf(run.events ?? [])
  const gap = longestOutage(operations, plan, outcome)
  const { durations, failures = [], messages, recovery } = outcome ?? {}
  const [failure, headline] = [failureIn(outcome, id), headlineOf(outcome, id)]
  const subject = failure ?? outcome
  const { why } = explain(subject ?? {})
  const { anomaly } = failure ?? failures[0] ?? {}
  const [invariant] = failure?.invariant ? [failure.invariant] : brokenRules(outcome)
  const { bug } = plan.system
  const { git, revision, systemVersion: version } = environment
  return {
    'faultline-summary': summaryVersion,
    name,
    ...(subject && { outcome: subject.outcome }),
    passed: outcome?.outcome === 'valid',
    exitCode: outcomes[outcome?.outcome ?? 'unknown'].exitCode,
    title: headline.title,
    example: exampleWithOutput(headline),
    cause: subject ? summaryText(subject) : 'the run ended before its history was checked',
    ...(why && { why }),
    ...(anomaly && {
      anomaly: { key: anomaly.key, ...(anomaly.class && { class: anomaly.class }), sentence: anomaly.sentence },
    }),
    ...(failures.length > 0 && { problems: failures.map((each) => listed(outcome, each)) }),
    ...(invariant === undefined ? {} : { invariant }),
    mode: environment.mode,
    system: {
      name: plan.system.name,
      nodes: plan.system.nodes,
      ...(bug === undefined ? {} : { bug }),
      ...(version === undefined ? {} : { version }),
      ...(revision && { revision }),
    },
    workload: plan.workload.name,
    clients: plan.clients,
    seed: plan.seed,
    startedAt: environment.startedAt,
    seconds: endOf(operations) / 1e6,
    ops: outcome?.counts ?? countsOf(operations),
    ...(lost.lost === 0 ? {} : { lostAppends: lost }),
    latencies: latencies(operations),
    ...(messages === undefined ? {} : { messages }),
    ...(durations === undefined ? {} : { durations }),
    ...(gap === undefined ? {} : { longestGapMs: (gap.toUs - gap.fromUs) / 1000 }),
    faults: {
      kinds: kindsOf(run),
      ...(outcome?.faults ?? { ...faultCounts(evidence), planned: Math.max(evidence.length, plan.faults.length) }),
    },
    ...(recovery === undefined ? {} : { recovery }),
    ...(upgrade === undefined ? {} : { upgrade }),
    repeat: environment.repeat,
    install: installText(environment),
    notes: [...(outcome?.notes ?? []), ...run.notes],
    ...(outcome?.setupWarnings && { setupWarnings: outcome.setupWarnings }),
    versions: {
      faultline: environment.faultline,
      node: environment.node,
      platform: environment.platform,
      ...(git === undefined ? {} : { commit: git.commit, dirty: git.dirty }),
    },
  }
}

/** `firstUs` is absent if the failure has no time. `damage` may differ from `count`, as one response can show several lost writes. */
function listed(judged: Outcome | undefined, failure: Failure) {
  const { id, outcome, type, name, count, anomaly, isAfterFault, timesUs } = failure
  return {
    id,
    outcome,
    type,
    name,
    title: listedTitle(judged, failure),
    count,
    ...(anomaly?.damage !== undefined && { damage: anomaly.damage }),
    ...(timesUs[0] !== undefined && { firstUs: timesUs[0] }),
    ...(isAfterFault !== undefined && { isAfterFault }),
    example: listedExample(judged, failure),
  }
}

function kindsOf({ evidence, plan }: Pick<LoadedRun, 'evidence' | 'plan'>): Record<string, number> {
  // Which faults of scenarios there were is known only after the run.
  const faults = plan.scenarios ? evidence.map(({ planned }) => planned) : plan.faults
  return countBy(faults.map(({ fault }) => fault))
}
