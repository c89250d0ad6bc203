/**
 * The report as one HTML file that opens offline. Outcome, anomaly, proof, messages and tables are static markup and work
 * without JavaScript. The page's program draws the explorer and the inspector, and arranges all panels on one screen.
 */

import { dirname, relative } from 'node:path'
import { effectsText, noDataText } from '../../../nemesis/faults/node-faults.ts'
import { scenarioOf } from '../../../nemesis/plan/fault-id.ts'
import { type FaultEvidence, faultsOf, type Plan } from '../../../nemesis/plan/plan.ts'
import { testOf } from '../../analysis/coverage/exposing-test.ts'
import { testTitle } from '../../analysis/coverage/suite-rows.ts'
import { editStep } from '../../findings/advice.ts'
import { failuresOf, signatureOfFailure } from '../../findings/failures.ts'
import { isSame } from '../../findings/relation.ts'
import { systemOfRun } from '../../findings/rows.ts'
import { labelOf } from '../../findings/signatures.ts'
import { asSentence, count, duration, moment, outcomeWord, plural, shortened } from '../../format/figures.ts'
import { type Html, html, trusted } from '../../format/html.ts'
import { commandOn, quoted, withWholeFlags } from '../../format/shell.ts'
import { failuresHeading, listedFailures, listedTitle, whenOf } from '../../headline/failure-list.ts'
import { headlineOf } from '../../headline/headline.ts'
import { explain } from '../../headline/why.ts'
import { type Failure, failureIn } from '../../store/failure.ts'
import { lookOf } from '../../store/outcome.ts'
import { endOfRun, installText, type LoadedRun } from '../../store/run.ts'
import { type FaultRecovery, recoveries } from '../../store/statistics.ts'
import { experimentsHeading, reproducerLines } from '../../text/run/experiments.ts'
import { notesOf } from '../../text/run/notes.ts'
import { factsOf, hasFailed } from '../../text/run/text.ts'
import { type Additions, furtherFailures, opsAtMost, type PageData, packData, pageData } from './data.ts'
import { leadOf, quotesOf } from './lead.ts'
import { anchorOf } from './links.ts'
import { diagramHint } from './messages/messages.ts'
import { commandBox, pageScript, pageScriptSource } from './page-script.ts'
import { failurePicture } from './panels/anomaly.ts'
import { auditPanel } from './panels/audit.ts'
import { notCoveredList } from './panels/not-covered.ts'
import { pageProgram, policyFor } from './program.ts'
import { style } from './style.ts'

/** The whole page. The same run and program always give the same bytes. */
export function reportHtml(run: LoadedRun, program: string = pageProgram(), additions: Additions = {}): string {
  const [{ outcome }, { id }] = [run, additions]
  const endUs = endOfRun(run)
  // Only our two scripts may run, so no text of a run can be executed.
  const policy = `default-src 'none'; style-src 'unsafe-inline'; script-src ${policyFor(program)}${program && ` ${pageScriptSource}`}`
  const shown = pageData(run, endUs, additions)
  const audit = auditPanel(outcome ?? {})
  const data = html`<script type="application/octet-stream" id="run">${program && packData(shown)}</script>`
  return html`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="${policy}">
<title>${headlineOf(outcome, id).title} · ${run.name}</title>
<style>${trusted(style)}</style>
</head>
<body>
<main class="tone-${lookOf(outcome?.outcome).tone}">
${contents(shown, { hasAudit: audit !== undefined, hasFailed: hasFailed(run) })}
${verdictPanel(run, endUs, id, hasFailed(run) ? undefined : runPanel(run))}
${furtherFailures(run, id).map((failure) => otherFailurePanel(run, endUs, failure, id))}
${audit}
${shown.diagram && programPanel(program, 'diagram', 'Messages between the nodes', diagramHint(shown.diagram))}
${programPanel(program, 'moment', 'State of the nodes', 'Choose a row of the trail, a message, a log line or an operation to move all panels to its moment.')}
${shown.logs.lines.length === 0 ? undefined : programPanel(program, 'logs', 'Logs', logsHint(shown))}
${programPanel(program, 'explorer', 'History', `Each dot is the latency of an operation. Small rings failed, large rings are indeterminate, and shaded areas are faults. The line counts successful operations per second. Red marks at the top are failures. Drag to choose a time range.${sampleHint(run)}`)}
${faultsPanel(run)}
${hasFailed(run) ? runPanel(run) : undefined}
<section id="inspector" tabindex="-1" aria-label="The chosen moment"></section>
</main>
${program === '' ? undefined : [pageScript, data, trusted(program)]}
</body>
</html>
`.markup
}

/** Links to the panels. The page's program turns them into tabs. */
function contents(
  { diagram, logs }: PageData,
  { hasAudit, hasFailed }: Record<'hasAudit' | 'hasFailed', boolean>,
): Html {
  const panels = {
    outcome: 'Outcome',
    ...(hasAudit && { audit: 'Audit' }),
    ...(diagram && { messages: 'Messages' }),
    'moment-panel': 'Nodes',
    ...(logs.lines.length > 0 && { 'logs-panel': 'Logs' }),
    'explorer-panel': 'History',
    faults: 'Faults',
    ...(hasFailed && { 'run-facts': 'Run' }),
  }
  const links = Object.entries(panels).map(([id, title]) => html`<a href="#${id}">${title}</a> `)
  return html`<nav class="contents" aria-label="Contents"><div>${links}</div><span class="keys"><kbd>↑</kbd> <kbd>↓</kbd> choose a row</span></nav>`
}

/** `facts` fill the first screen of a run that has no failure to show. */
function verdictPanel(run: LoadedRun, endUs: number, id: string | undefined, facts: Html | undefined): Html {
  const { outcome } = run
  return html`<section class="panel verdict is-shown tone-${lookOf(outcome?.outcome).tone}" id="outcome">
${headlinePart(run, id)}
<div class="evidence">
${evidenceOf(run, endUs, id)}
${experimentList(run)}${failureList(run, id)}${notCoveredList(run)}
${commandsOf(run, id)}
${noteList(run)}
${facts}</div>
</section>`
}

/** The panel takes the place of the verdict if the address has its anchor, so that the link of a finding opens with that finding. */
function otherFailurePanel(run: LoadedRun, endUs: number, failure: Failure, firstId: string | undefined): Html {
  return html`<section class="panel verdict other-failure tone-${lookOf(failure.outcome).tone}" id="${anchorOf(failure.id)}">
${headlinePart(run, failure.id)}
<div class="evidence">
${evidenceOf(run, endUs, failure.id)}
<p class="note">The report of this run begins with <a href="">${headlineOf(run.outcome, firstId).title}</a>.</p>
${commandsOf(run, failure.id)}
</div>
</section>`
}

/** A failure has the next step of `test`. */
function commandsOf(run: LoadedRun, id: string | undefined): Html {
  const system = hasFailed(run) ? systemOfRun(run) : undefined
  const step = system && editStep(system, rootOf(run))
  const shrink = hasFailed(run) && !run.plan.inline ? shrinkCommand(run, id) : undefined
  return html`${step && html`<h2>${step.purpose}</h2>${commandBox(step.command)}`}<h2>Repeat this run</h2>${commandBox(withWholeFlags(run.environment.repeat))}
<p class="note">${installText(run.environment)}${shrink && html` <code>${shrink}</code> searches for a smaller reproducer.`}</p>`
}

/** `shrink` aims at the worst failure, unless it is given the name of another. It cannot aim at a symptom. */
function shrinkCommand(run: LoadedRun, id: string | undefined): string | undefined {
  const { name, outcome, plan } = run
  const [command, failure] = [commandOn('shrink', name, rootOf(run)), failureIn(outcome, id)]
  if (outcome === undefined || failure === undefined || failure === failureIn(outcome)) return command
  const signature = signatureOfFailure(labelOf(plan), failure)
  const isCause = failuresOf(labelOf(plan), outcome).some((each) => isSame(each, signature))
  return isCause ? `${command} --finding ${quoted(signature)}` : undefined
}

/** The directory of all runs, as a command in the current directory takes it. */
function rootOf({ dir }: LoadedRun): string {
  const root = relative('.', dirname(dir)) || '.'
  return root.startsWith('..') ? dirname(dir) : root
}

function headlinePart(run: LoadedRun, id: string | undefined): Html {
  const outcome = failureIn(run.outcome, id) ?? run.outcome
  const headline = headlineOf(run.outcome, id)
  return html`<header class="headline" tabindex="0">
<p><span class="badge"><span aria-hidden="true">${lookOf(outcome?.outcome).sign}</span>${outcomeWord(outcome?.outcome ?? 'no outcome')}</span> <span class="class">${settingsText(run)}</span></p>
<h1>${headline.title}</h1>
${leadOf(headline)}
</header>`
}

function evidenceOf(run: LoadedRun, endUs: number, id: string | undefined): Html {
  const quotes = quotesOf(headlineOf(run.outcome, id), '')
  const { circumstances = [] } = explain(failureIn(run.outcome, id) ?? run.outcome ?? {})
  const items = circumstances.map((sentence) => html`<li>${sentence}</li>`)
  return html`${failurePicture(run, endUs, id, quotes) ?? quotes}
${items.length === 0 ? undefined : html`<details id="circumstances"><summary>What else happened (${items.length})</summary><ul>${items}</ul></details>`}`
}

function settingsText({ plan: { seed, system, workload } }: LoadedRun): string {
  return `${system.name}${system.bug ? ` with the bug ${system.bug}` : ''} · workload ${workload.name} · seed ${seed}`
}

/** Notes limit a pass. Beside a failure, they are folded unless one is a warning. */
function noteList(run: LoadedRun): Html | undefined {
  const notes = notesOf(run)
  if (notes.length === 0) return undefined
  const isWarning = (note: string) => run.outcome?.setupWarnings?.includes(note)
  const list = html`<ul class="notes">${notes.map((note) => html`<li>${isWarning(note) ? html`<b>Warning:</b> ${note}` : asSentence(note)}</li>`)}</ul>`
  if (!hasFailed(run) || notes.some(isWarning)) return list
  return html`<details id="notes"><summary>Notes on this run (${notes.length})</summary>${list}</details>`
}

function experimentList({ outcome }: LoadedRun): Html | undefined {
  const items = reproducerLines(outcome?.reproducer).map((line) => html`<li>${line}</li>`)
  return items.length === 0 ? undefined : html`<h2>${experimentsHeading}</h2><ul id="experiments">${items}</ul>`
}

/** Each further failure links to its section, which has its trail and its log. */
function failureList({ outcome }: LoadedRun, id: string | undefined): Html | undefined {
  const items = listedFailures(outcome, id).map((failure) => {
    const [title, when] = [
      html`<b>${listedTitle(outcome, failure)}</b>`,
      html`<span class="note">${whenOf(failure)}</span>`,
    ]
    if (failure === failureIn(outcome, id)) return html`<li>${title} ${when}</li>`
    return html`<li><a href="#${anchorOf(failure.id)}">${title}</a> ${when}<br>${headlineOf(outcome, failure.id).example}</li>`
  })
  return items.length === 0 ? undefined : html`<h2>${failuresHeading}</h2><ol id="problems">${items}</ol>`
}

function logsHint({ logs }: PageData): Html {
  const cut = logs.files.filter(({ isCut }) => isCut)
  const links = cut.map(({ node }) => html` <a href="logs/${encodeURIComponent(node)}.log">logs/${node}.log</a>`)
  const part = html` Of long logs, this page has only the part around the failure. All lines are in${links}.`
  return html`The logs of all nodes, merged by their timestamps. Times count from the start of the workload.${cut.length === 0 ? undefined : part}`
}

function sampleHint({ operations: { length } }: LoadedRun): string {
  if (length <= opsAtMost) return ''
  return ` This run has ${count(length)} operations. The page has the ${count(opsAtMost / 2)} around the failure or at the end, and an even sample of the others. history.jsonl has all of them.`
}

/** A panel that the page's program fills. */
function programPanel(program: string, id: string, title: string, hint: string | Html): Html {
  return html`<section class="panel" id="${id === 'diagram' ? 'messages' : `${id}-panel`}"><h2>${title}</h2><p class="note">${hint}</p><div id="${id}">${
    program !== ''
      ? html`<p class="note">This part needs JavaScript. The other parts of the page do not.</p>`
      : html`<p class="note">This part is missing because the page's script had not been built. Run <code>npm run build:page</code>, then write the report again with <code>npx faultline report</code>.</p>`
  }</div></section>`
}

/** A run with at most this many faults shows them all at once. */
const fewFaults = 6
const faultColumns = ['target', 'began', 'ended', 'took effect?', 'next success after']

/** The faults by kind: when each was active, and the evidence that it took effect. */
function faultsPanel({ plan, evidence, operations, outcome }: LoadedRun): Html {
  const planned = faultsOf(plan).length
  if (evidence.length === 0) {
    const missing = `${plural(planned, 'fault')} ${planned === 1 ? 'was' : 'were'} planned, but the run recorded no evidence of faults.`
    return html`<section class="panel" id="faults"><h2>Faults</h2><p class="note">${planned === 0 ? 'No faults were planned.' : missing}</p></section>`
  }
  const served = new Map(recoveries(operations, evidence, outcome?.examinations).map((one) => [one.id, one]))
  const kinds = Map.groupBy(evidence, ({ planned }) => planned.fault)
  return html`<section class="panel" id="faults">
<h2>Faults</h2>
${[...kinds].map(([kind, own]) => {
  const effects = effectsText(own, (proven) => `${proven} took effect`)
  const rows = own.map((one) => faultRow(one, plan, served.get(one.planned.id)))
  const summary = html`<summary>${kind}: ${own.length}, of which ${effects}</summary>`
  const table = html`<div class="wide"><table><thead><tr><th>fault</th>${faultColumns.map((name) => html`<th>${name}</th>`)}</tr></thead><tbody>${rows}</tbody></table></div>`
  return html`<details${evidence.length <= fewFaults ? html` open` : undefined}>${summary}${table}</details>`
})}
</section>`
}

function faultRow(
  { planned, beganUs, endedUs, resolved, effect, hasNoData, skipped, refuted, unconfirmed }: FaultEvidence,
  { scenarios }: Plan,
  recovery?: FaultRecovery,
): Html {
  const unobserved = endedUs === undefined ? '? still active at the end' : '✕ no effect observed'
  const caveat = unconfirmed === undefined ? unobserved : `? unconfirmed: ${unconfirmed}`
  const noEffect = refuted === undefined ? caveat : `✕ refuted: ${refuted}`
  const hit = hasNoData ? `✕ no effect: ${noDataText}` : `✓ yes: ${effect}`
  const took =
    skipped !== undefined
      ? `– skipped: ${skipped}`
      : beganUs === undefined
        ? '– never began'
        : effect === undefined
          ? noEffect
          : hit
  const next = recovery?.nextOkUs === undefined ? 'never' : duration(recovery.nextOkUs - recovery.endedUs)
  const cells = [
    resolved?.text ?? planned.target.pick,
    beganUs === undefined ? '–' : moment(beganUs),
    endedUs === undefined ? '–' : moment(endedUs),
    took,
    recovery === undefined ? '–' : next,
  ]
  const scenario = scenarioOf(scenarios?.list ?? [], planned.id)
  const test = scenario && html` <span class="quiet">in ${testTitle(testOf(scenario))}</span>`
  return html`<tr><th>${planned.id}${test}</th>${cells.map((cell, at) => html`<td data-name="${faultColumns[at]}">${cell}</td>`)}</tr>`
}

/** Figures, settings and files of the run. */
function runPanel(run: LoadedRun): Html {
  const { plan, environment, files } = run
  const { system, workload } = plan
  const { git, mode, startedAt, faultline, node, platform, command } = environment
  const options = [system, workload].flatMap((part) => Object.entries(part.options).map((option) => option.join('=')))
  const { sessionTtl } = plan.retries ?? {}
  const retries = sessionTtl ? `; they retry, in sessions that expire after ${sessionTtl} log entries` : ''
  const facts: [string, string | Html][] = [
    ...factsOf(run),
    [
      'clients',
      `${plan.clients}, for ${plan.scenarios?.endsMain ? plural(plan.scenarios.list.length, 'scenario') : duration(plan.durationMs * 1000)}, ${mode === 'sim' ? 'in simulation' : 'on real processes'}${retries}`,
    ],
    [
      'options',
      html`<details><summary>${plural(options.length, 'option')}</summary><code>${options.join(' ')}</code></details>`,
    ],
    ['started', `${startedAt}, by ${command}`],
    [
      'versions',
      `faultline ${faultline}${git === undefined ? '' : `, commit ${shortened(git.commit, 13)}${git.dirty ? ' with changes' : ''}`}, Node ${node}, ${platform}`,
    ],
  ]
  const link = (file: string) => html`<a href="${file.split('/').map(encodeURIComponent).join('/')}">${file}</a> `
  return html`<section class="panel" id="run-facts"><h2>The run</h2>
<dl>${facts.map(([name, text]) => html`<dt>${name}</dt><dd>${text}</dd>`)}<dt>files</dt><dd>${['report.txt', ...files].map(link)}</dd></dl>
</section>`
}
