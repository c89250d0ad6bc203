/** The page that compares two runs: their outcomes, their figures, and the values of their plans that differ. */

import { count, duration } from '../../format/figures.ts'
import { type Html, html } from '../../format/html.ts'
import { isFields } from '../../store/fields.ts'
import type { RunSummary } from '../../text/run/of-run.ts'
import { badge, tableOf } from '../campaign/frame.ts'
import { framed, runLink } from './frame.ts'

export interface Compared {
  readonly name: string
  readonly plan: unknown
  /** Absent if the run is damaged. */
  readonly summary: RunSummary | undefined
}

const maxDifferences = 300

export function comparePage(left: Compared, right: Compared): string {
  const heads = ['', ...[left, right].map(({ name }) => runLink(name, '', name))]
  const outcomes = [left, right].map(
    ({ summary }) => html`${badge(summary?.outcome ?? 'no outcome')} ${summary?.title}`,
  )
  const figures = sideBySide(figuresOf(left.summary), figuresOf(right.summary)).map(([name, a, b]) => [
    name,
    a?.text ?? '–',
    b?.text ?? '–',
    changeOf(a?.value, b?.value),
  ])
  const differences = sideBySide(leavesOf(left.plan), leavesOf(right.plan))
    .filter(([, a, b]) => a !== b)
    .map(([path, a = '–', b = '–']) => [path, a, b])
  const more = differences.length - maxDifferences
  const body: Html = html`<section class="panel" id="figures"><h1>Two runs compared</h1>
${tableOf([...heads, 'change'], [['outcome', ...outcomes, ''], ...figures])}</section>
<section class="panel" id="plan"><h2>Differences between the plans</h2>
${differences.length === 0 ? html`<p>There are none.</p>` : tableOf(heads, differences.slice(0, maxDifferences))}
${more > 0 ? html`<p>${count(more)} more are not shown.</p>` : undefined}</section>`
  return framed(`${left.name} and ${right.name}`, body)
}

function sideBySide<T>(left: ReadonlyMap<string, T>, right: ReadonlyMap<string, T>) {
  return [...new Set([...left.keys(), ...right.keys()])].map((name) => [name, left.get(name), right.get(name)] as const)
}

interface Figure {
  readonly value: number
  readonly text: string
}

function figuresOf(summary: RunSummary | undefined): ReadonlyMap<string, Figure> {
  const figures = new Map<string, Figure>()
  if (summary === undefined) return figures
  const { ops, faults, seconds, longestGapMs, recovery, latencies } = summary
  const add = (name: string, value: number | undefined, format = count) => {
    if (typeof value === 'number') figures.set(name, { value, text: format(value) })
  }
  const inMs = (ms: number) => duration(ms * 1000)
  add('successful operations', ops.ok)
  add('failed operations', ops.fail)
  add('indeterminate operations', ops.info)
  add('keys', ops.keys)
  add('faults planned', faults.planned)
  add('faults that took effect', faults.tookEffect)
  add('length', seconds * 1000, inMs)
  add('longest outage', longestGapMs, inMs)
  add('served after the last heal', recovery?.servedMs, inMs)
  add('all nodes caught up after the last heal', recovery?.caughtUpMs, inMs)
  for (const { outcome, f, p50Us, p99Us } of latencies) {
    add(`${outcome} ${f}, median`, p50Us, duration)
    add(`${outcome} ${f}, 99 %`, p99Us, duration)
  }
  return figures
}

/** `×1.30`, `more` or `less`; empty if both are equal or one is missing. */
function changeOf(left: number | undefined, right: number | undefined): string {
  if (left === undefined || right === undefined || left === right) return ''
  if (left > 0 && right > 0) return `×${(right / left).toFixed(right / left < 10 ? 2 : 0)}`
  return right > left ? 'more' : 'less'
}

/** The values of a plan as JSON, by their paths, such as `workload.options.keys`. An item of a list is one value. */
function leavesOf(value: unknown, path = '', leaves = new Map<string, string>()): ReadonlyMap<string, string> {
  if (Array.isArray(value)) for (const [at, item] of value.entries()) leaves.set(`${path}.${at}`, JSON.stringify(item))
  else if (!isFields(value)) leaves.set(path, JSON.stringify(value) ?? '–')
  else
    for (const [name, child] of Object.entries(value)) leavesOf(child, path === '' ? name : `${path}.${name}`, leaves)
  return leaves
}
