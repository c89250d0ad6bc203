/**
 * Renders the result of a check as an HTML page: the verdict, its cause, the core with a proof, and all operations with
 * the longest order found. The page is one file without scripts or network access. The same result always gives the same
 * page.
 */

import type { Annotation } from '../../base/annotation.ts'
import { type Focus, focusIn } from '../../base/focus.ts'
import type { Model } from '../../base/model.ts'
import { type Arrow, checksRules } from '../../base/object-model.ts'
import { byCall, isPending, type Operation } from '../../base/operation.ts'
import type { CheckResult, PartitionResult } from '../../base/result.ts'
import { plural } from '../../base/text/plural.ts'
import { longestPrefix } from '../../explain/longest-prefix.ts'
import { type Diagnosed, focusedProof, markOf, orderFor } from './focused.ts'
import { type Html, html, trusted } from './html.ts'
import { type Bar, type Picture, picture, type Row } from './picture.ts'
import { type ProofLine, proofOf, singleCopy, stateAfter } from './proof.ts'
import { style } from './style.ts'
import { transactionsPicture } from './transactions.ts'

export { focusedProof } from './focused.ts'
export { Html, html, type Part, trusted } from './html.ts'
export type { Row } from './picture.ts'
export { type ProofLine, proofOf } from './proof.ts'
export { style } from './style.ts'

/** The unit of times: its name after a number, such as `s`, and its length in units of the operations' clock. */
interface Unit {
  readonly name: string
  readonly size: number
}

export interface VisualizeOptions<Op> {
  /** The name of the history, such as a file name. */
  readonly title?: string
  /** The name of the anomaly, such as `stale read`. It is the heading of the page. */
  readonly kind?: string | undefined
  /** The explanation of an illegal history, as a sentence. */
  readonly cause?: string
  /** The core of the illegal partition, from `minimize`. By default the core that the engine found, if there is one. */
  readonly core?: readonly Op[]
  /** The result of `diagnose`, instead of `core`. The picture then also has the operations of its text, and marks the wrong one. */
  readonly diagnosis?: Diagnosed<Op>
  /** Why operations of the core must come before others of it, by their places. They replace the proof. */
  readonly arrows?: readonly Arrow[]
  /** Sentences to show below the cause. */
  readonly notes?: readonly string[]
  /** The unit of the times. By default they are plain numbers. */
  readonly unit?: Unit
  /** The maximum number of operations to draw, by default 300. If there are more, those near the core are drawn. */
  readonly maxOperations?: number
  /** By default the annotations of the result. */
  readonly annotations?: readonly Annotation[]
}

const maxPartitions = 50
const maxAnnotations = 200
const maxStates = 8
/** In a larger partition, the longest prefix is not searched. */
const maxOperationsToSearch = 20_000
const verdictSigns = { valid: '✓ valid', illegal: '✕ illegal', unknown: '? unknown' } as const
const headings = { valid: 'no anomaly found', illegal: 'no valid order', unknown: 'history not decided' } as const
const tones = { valid: 'good', illegal: 'bad', unknown: 'warn' } as const

/** Returns the text of an HTML file. */
export function visualize<S, I, O, Op extends Operation<I, O>>(
  model: Model<S, I, O>,
  result: CheckResult<Op>,
  options: VisualizeOptions<Op> = {},
): string {
  const { title = 'a history', cause, notes = [] } = options
  const { verdict, partitions } = result
  const count = partitions.reduce((sum, { size }) => sum + size, 0)
  const facts = `${plural(count, 'operation')}${partitions.length > 1 ? ` on ${plural(partitions.length, 'key')}` : ''}`
  const heading = options.kind ?? headings[verdict]
  // biome-ignore lint/plugin: the caller's text, which may repeat the heading
  const lead = cause?.startsWith(`${heading}: `) ? cause.slice(heading.length + 2) : cause
  const chosen = chosenOf(partitions)
  // The policy forbids scripts, even if a history contained one.
  return html`<!doctype html>
<html lang="en"><head><meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${verdictSigns[verdict]}: ${title}</title>
<style>${trusted(style)}</style></head>
<body><main><section class="panel verdict tone-${tones[verdict]}">
<p><span class="badge">${verdictSigns[verdict]}</span> <span class="class">${title} · ${facts}</span></p>
<h1>${heading.charAt(0).toUpperCase()}${heading.slice(1)}</h1>
${lead === undefined ? undefined : html`<p class="lead">${shortened(lead, 4000)}</p>`}
${notes.map((note) => html`<p class="note">${note}</p>`)}
${chosen === undefined ? html`<p>There are no operations.</p>` : drawn(model, chosen, result, options)}
</section>${partitions.length > 1 ? tableOfPartitions(partitions) : undefined}</main></body></html>
`.markup
}

/** The partition to draw: the first illegal one, else the first unknown one that was tried, else the largest. */
function chosenOf<Op>(partitions: readonly PartitionResult<Op>[]): PartitionResult<Op> | undefined {
  const decisive = partitions.find(({ verdict }) => verdict === 'illegal')
  const tried = partitions.find(({ verdict, engine }) => verdict === 'unknown' && engine !== 'none')
  return decisive ?? tried ?? partitions.toSorted((a, b) => b.size - a.size)[0]
}

function drawn<S, I, O, Op extends Operation<I, O>>(
  model: Model<S, I, O>,
  partition: PartitionResult<Op>,
  result: CheckResult<Op>,
  options: VisualizeOptions<Op>,
): Html {
  const {
    unit = { name: '', size: 1 },
    maxOperations = 300,
    annotations = result.annotations ?? [],
    diagnosis,
  } = options
  const { key, verdict, operations } = partition
  const at = (time: number) => timeText(time, unit)
  const core = (
    verdict === 'illegal'
      ? (diagnosis?.shown ??
        options.core ??
        partition.core ??
        (checksRules(model) ? partition.unconfirmedCore : undefined) ??
        [])
      : []
  ).toSorted(byCall)
  const corePart = core.length === 0 ? undefined : coreOf(model, core, options, at)
  if (corePart !== undefined && core.length - (diagnosis?.failedIds?.length ?? 0) === operations.length) return corePart
  const { linearization, stuck } = reachOf(model, partition)
  const ranks = new Map(linearization.map(({ id }, place) => [id, place + 1]))
  const shown = nearest(
    operations.toSorted(byCall),
    core.length > 0 ? core : stuck === undefined ? [] : [stuck],
    maxOperations,
  )
  const coreIds = new Set(core.map(({ id }) => id))
  const rows = shown.map((each): Row => {
    const wrong =
      verdict !== 'valid' && each.id === stuck?.id ? 'the longest order ends before this operation' : undefined
    const kind = coreIds.has(each.id) ? 'core' : 'operation'
    return { ...rowOf(model, each, at), kind, number: ranks.get(each.id), wrong }
  })
  const label = key === undefined ? 'The history' : `Key ${key}`
  const size = `${shown.length === operations.length ? '' : `${shown.length} of `}${plural(operations.length, 'operation')}`
  const order = verdict === 'valid' ? 'A legal order' : 'The longest legal order that was found'
  const states = copyRow(statesAlong(model, linearization))
  const note = checksRules(model)
    ? partition.reason && `Undecided: ${partition.reason}.`
    : `${order} is numbered. The last row shows the state that results from it.`
  return html`${corePart}
<h2>${label}: ${size}</h2>
${note === undefined ? undefined : html`<p class="note">${note}</p>`}
${picture({ label, at, rows: [...rowsOfAnnotations(annotations), ...rows, ...states] })}`
}

/** The operations that contradict each other. */
function coreOf<S, I, O>(
  model: Model<S, I, O>,
  core: readonly Operation<I, O>[],
  { arrows = [], diagnosis }: VisualizeOptions<Operation<I, O>>,
  at: (time: number) => string,
): Html {
  const focus = focusIn(core, diagnosis?.focus)
  const rows = core.map((each): Row => {
    const row = rowOf(model, each, at)
    const text = diagnosis?.failedIds?.includes(each.id) ? `failed: ${row.text}` : row.text
    return { ...row, text, kind: 'core', name: arrows.length === 0 ? row.name : `T${each.id}, ${row.name}` }
  })
  if (checksRules(model)) {
    const title = core.length === 1 ? 'The operation that proves it' : 'The operations that prove it'
    return html`<h2>${title}</h2>${corePicture({ label: 'the proof', at, rows }, [], [], focus)}`
  }
  const proof = () => (diagnosis ? focusedProof(model, diagnosis) : proofOf(model, core))
  return html`<h2>${plural(core.length, 'operation')} that no order fits</h2>
${corePicture({ label: 'the core', at, rows }, arrows, arrows.length === 0 ? proof() : undefined, focus)}`
}

/** Draws operations that contradict each other, with what a single copy would hold, and says why no order fits. The rows keep their order. */
export function corePicture(
  { rows, ...more }: Picture,
  arrows: readonly Arrow[],
  reasons: readonly ProofLine[] = [],
  focus?: Focus<number>,
): Html {
  const core = rows.filter(({ kind }) => kind === 'core')
  const times = core.flatMap(({ bars }) => bars.map(({ start, end = start }) => ({ call: start, return: end })))
  const { values, wrong: refused } = singleCopy(focus ? (orderFor(reasons, focus) ?? []) : reasons, times)
  const wrong = focus ? { op: focus.wrong, text: markOf(focus, refused?.text) } : refused
  const last = shortened(values.at(-1)?.text ?? '', 40)
  const copy = copyRow(values).map((row) => ({ ...row, detail: `${last} after only these operations` }))
  const numbered = rows.map((row): Row => {
    const op = core.indexOf(row)
    return op < 0 ? row : { ...row, number: op + 1, wrong: wrong?.op === op ? wrong.text : undefined }
  })
  const cycle = arrows.length === 0 ? undefined : transactionsPicture(core, arrows)
  return html`${picture({ ...more, rows: [...numbered, ...copy] })}${cycle ?? proofList(reasons, core)}`
}

function rowOf<S, I, O>(
  model: Model<S, I, O>,
  operation: Operation<I, O>,
  at: (time: number) => string,
): Omit<Row, 'kind'> {
  const { id, process, input, output, call, return: end } = operation
  const json = () => `${JSON.stringify(input)} -> ${JSON.stringify(output) ?? '?'}`
  const text = shortened(model.describeOperation?.(input, output) ?? json(), 400)
  const detail = `${at(call)} to ${isPending(operation) ? 'no response' : at(end)}, event ${id}`
  // Explanations name the client, whose process may change.
  const client = 'client' in operation && typeof operation.client === 'number' ? operation.client : process
  return { name: `c${client}`, text, detail, bars: [{ start: call, end, title: text }] }
}

/** What a single copy of the data would hold. */
function copyRow(values: readonly Bar[]): Row[] {
  return values.length === 0 ? [] : [{ kind: 'copy', name: '', text: 'what a single copy would hold', bars: values }]
}

/** The proof as a numbered list. */
function proofList(proof: readonly ProofLine[], operations: readonly Row[]): Html | undefined {
  if (proof.length === 0) return undefined
  return html`<details class="proof" open><summary>Why no order is valid, step by step</summary><ol>${proof.map(
    ({ depth, kind, op, text }) => {
      const { name = '', text: what = '' } = (kind === 'seen' ? undefined : operations[op]) ?? {}
      return html`<li class="${kind}" style="margin-left:${Math.min(5, depth) * 20}px">${what === '' ? undefined : html`<span class="op-number">${op + 1}</span> ${name} <code>${shortened(what, 90)}</code> `}${text}.</li>`
    },
  )}</ol></details>`
}

/** The states along an order. With several possible states, the actual one is unknown. */
function statesAlong<S, I, O>(model: Model<S, I, O>, order: readonly Operation<I, O>[]): readonly Bar[] {
  let states: readonly S[] = [model.init()]
  const lines = order.map(({ input, output }, op) => {
    states = states.flatMap((state) => model.step(state, input, output)).slice(0, maxStates)
    const [state] = states
    const holds = states.length === 1 && state !== undefined ? { holds: stateAfter(state, order, model) } : {}
    return { depth: 0, kind: 'placed' as const, op, text: '', ...holds }
  })
  return singleCopy(lines, order).values
}

/** The longest order and the operation where it gets stuck. Searches for them if the engine did not return them. */
function reachOf<S, I, O, Op extends Operation<I, O>>(
  model: Model<S, I, O>,
  partition: PartitionResult<Op>,
): { readonly linearization: readonly Op[]; readonly stuck?: Op | undefined } {
  const { verdict, operations, stuck, size } = partition
  if (checksRules(model) || verdict !== 'illegal' || stuck !== undefined || size > maxOperationsToSearch)
    return partition
  return longestPrefix(model, operations, { maxConfigurations: 100_000 })
}

/** One row for each tag and each process that has annotations. */
function rowsOfAnnotations(annotations: readonly Annotation[]): Row[] {
  const rows = Map.groupBy(annotations.slice(0, maxAnnotations), ({ tag, process }) => tag ?? `p${process}`)
  return [...rows].map(([name, own]) => ({
    kind: 'context',
    name,
    text: own.length === 1 ? (own[0]?.text ?? '') : '',
    bars: own.map(({ start, end, text, details, textColour: ink, backgroundColour: ground }) => {
      const title = details === undefined ? text : `${text}: ${details}`
      return { start, ...(end === undefined ? {} : { end }), text, title, ink, ground }
    }),
  }))
}

/** Of many operations, those around the first one of the centre; the first ones without a centre. */
function nearest<Op>(ordered: readonly Op[], [first]: readonly Op[], most: number): readonly Op[] {
  const middle = first === undefined ? 0 : ordered.indexOf(first)
  const from = Math.max(0, Math.min(middle - Math.floor(most / 2), ordered.length - most))
  return ordered.slice(from, from + most)
}

function tableOfPartitions(partitions: readonly PartitionResult<unknown>[]): Html {
  const rank = { illegal: 0, unknown: 1, valid: 2 } as const
  const ordered = partitions.toSorted((a, b) => rank[a.verdict] - rank[b.verdict]).slice(0, maxPartitions)
  const more = partitions.length > ordered.length ? `, ${ordered.length} of ${partitions.length}` : ''
  return html`<section class="panel"><h2>All keys${more}</h2>
<div class="wide"><table><thead><tr><th>key</th><th>verdict</th><th>operations</th><th>engine</th><th></th></tr></thead><tbody>
${ordered.map(({ key = '', verdict, size, engine, reason = '' }) => html`<tr>${[key, verdictSigns[verdict], size, engine, reason].map((text) => html`<td>${shortened(String(text), 200)}</td>`)}</tr>`)}
</tbody></table></div></section>`
}

/** A time with its unit. */
function timeText(time: number, { name, size }: Unit): string {
  return `${Number((time / size).toFixed(6))} ${name}`.trim()
}

/** Cuts a text to at most `most` characters, with an ellipsis at the end. */
function shortened(text: string, most: number): string {
  return text.length <= most ? text : `${text.slice(0, most - 1)}…`
}
